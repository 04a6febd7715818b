package io.sinkron.examples.cli;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.JsonNode;

/**
 * Sends messages to a queue in batches, and fills the next batch while one is under way. The messages are stored in
 * their order, and none is sent after a failure. Not thread-safe.
 */
@NullMarked
final class MessageBatches implements AutoCloseable {
    private static final int MAX_MESSAGES = 100;

    /** Half of the server's limit for a request. A larger message is sent alone. */
    private static final int MAX_BYTES = 512 << 10;

    private final ApiClient api;
    private final String path;
    private final Consumer<List<String>> stored;
    private final BackgroundRequest request = new BackgroundRequest();
    private final List<byte[]> batch = new ArrayList<>();
    private int bytes;

    /** Creates a sender that passes the ids of each stored batch to {@code stored}, possibly on another thread. */
    MessageBatches(ApiClient api, String queue, Consumer<List<String>> stored) {
        this.api = api;
        this.path = ApiClient.path("/queues/", queue, "/enqueue");
        this.stored = stored;
    }

    /** Adds a message, given as a JSON object. If the batch is full, this first starts to send it. */
    void add(byte[] message) {
        if (batch.size() == MAX_MESSAGES || (bytes > 0 && bytes + message.length > MAX_BYTES)) {
            List<byte[]> full = take();
            request.start(() -> send(full));
        }
        batch.add(message);
        bytes += message.length;
    }

    /** Waits for the batch that is under way, if any. */
    void await() {
        request.await();
    }

    /** Returns when all added messages are stored. */
    void flush() {
        request.await();
        if (!batch.isEmpty()) {
            send(take());
        }
    }

    private List<byte[]> take() {
        List<byte[]> taken = List.copyOf(batch);
        batch.clear();
        bytes = 0;
        return taken;
    }

    /** A queue stores a batch whole or not at all, so one that doesn't fit is sent in halves. */
    private void send(List<byte[]> messages) {
        JsonNode answer;
        try {
            answer = api.post(path, body(messages), Duration.ZERO);
        } catch (CommandFailure.Refused refused) {
            if (messages.size() == 1 || !refused.code().equals("queue-full")) {
                throw refused;
            }
            send(messages.subList(0, messages.size() / 2));
            send(messages.subList(messages.size() / 2, messages.size()));
            return;
        }
        stored.accept(answer.path("messages").findValuesAsString("id"));
    }

    private static byte[] body(List<byte[]> messages) {
        ByteArrayOutputStream body = new ByteArrayOutputStream(
                messages.stream().mapToInt(message -> message.length + 1).sum() + 16);
        for (byte[] message : messages) {
            body.writeBytes((body.size() == 0 ? "{\"messages\":[" : ",").getBytes(StandardCharsets.UTF_8));
            body.writeBytes(message);
        }
        body.writeBytes("]}".getBytes(StandardCharsets.UTF_8));
        return body.toByteArray();
    }

    /** Waits for the batch that is under way, but sends no further one. */
    @Override
    public void close() {
        request.close();
    }
}
