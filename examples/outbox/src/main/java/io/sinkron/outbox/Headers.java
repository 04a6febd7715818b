package io.sinkron.outbox;

import io.sinkron.Bytes;
import io.sinkron.queue.Message;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Adds the outbox's two headers to a message, and converts the application's headers to and from the URL-encoded text
 * that is stored in the table.
 */
@NullMarked
final class Headers {
    static final String BUSINESS_KEY = "idempotency-key";
    static final String SEND_ID = "send-id";

    private Headers() {}

    /**
     * Adds the outbox's headers. If the message already has them, for example as copies from a received message, its
     * business key is kept and its send id is replaced.
     */
    static Message<Bytes> stamp(Message<Bytes> message, String rowKey, String sendId) {
        return message.header(BUSINESS_KEY, message.headers().getOrDefault(BUSINESS_KEY, rowKey))
                .header(SEND_ID, sendId);
    }

    static String encode(Map<String, String> headers) {
        return headers.entrySet().stream()
                .map(header -> URLEncoder.encode(header.getKey(), StandardCharsets.UTF_8) + "="
                        + URLEncoder.encode(header.getValue(), StandardCharsets.UTF_8))
                .collect(Collectors.joining("&"));
    }

    static Map<String, String> decode(String text) {
        Map<String, String> headers = new HashMap<>();
        for (String pair : text.isEmpty() ? new String[0] : text.split("&", -1)) {
            String[] parts = pair.split("=", 2);
            if (parts.length != 2) {
                throw new IllegalArgumentException(
                        "The column 'headers' of sinkron_outbox must have the form name=value&other=value");
            }
            headers.put(
                    URLDecoder.decode(parts[0], StandardCharsets.UTF_8),
                    URLDecoder.decode(parts[1], StandardCharsets.UTF_8));
        }
        return headers;
    }
}
