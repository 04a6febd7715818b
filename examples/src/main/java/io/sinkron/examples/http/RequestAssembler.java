package io.sinkron.examples.http;

import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import java.io.ByteArrayOutputStream;
import java.util.Optional;

/** Assembles a request from its head and the pieces of its body, and reports errors in it. Confined to its connection's thread. */
final class RequestAssembler {
    private final HttpRequest head;
    private final int maxBodyBytes;
    private final ByteArrayOutputStream body;

    RequestAssembler(HttpRequest head, int maxBodyBytes) {
        this.head = head;
        this.maxBodyBytes = maxBodyBytes;
        this.body = new ByteArrayOutputStream(0);
    }

    /** Why the head is refused, if it is. */
    Optional<Problem> refusal() {
        Throwable failure = head.decoderResult().cause();
        if (failure instanceof TooLongHttpLineException) {
            return Optional.of(Problem.of(
                    414,
                    "uri-too-long",
                    "The request line is too long",
                    "The URL is too long; shorten its path or query"));
        }
        if (failure instanceof TooLongHttpHeaderException) {
            return Optional.of(Problem.of(
                    431,
                    "headers-too-large",
                    "The header is too large",
                    "There are too many header fields, or too long ones"));
        }
        if (failure != null) {
            return Optional.of(Problem.badRequest("", "Malformed HTTP: the request line or a header is not valid"));
        }
        int hosts = head.headers().getAll(HttpHeaderNames.HOST).size();
        if (hosts > 1 || hosts < 1 && isVersion11()) {
            return Optional.of(Problem.badRequest("Host", "An HTTP/1.1 request needs exactly one Host field"));
        }
        if (head.headers().getAll(HttpHeaderNames.ORIGIN).size() > 1) {
            return Optional.of(Problem.badRequest("Origin", "The request has more than one Origin header"));
        }
        if (!isVersion11() && head.headers().contains(HttpHeaderNames.TRANSFER_ENCODING)) {
            return Optional.of(Problem.badRequest(
                    "Transfer-Encoding", "An HTTP/1.0 request must not have a Transfer-Encoding header"));
        }
        if (expects() && !HttpUtil.is100ContinueExpected(head)) {
            return Optional.of(Problem.of(
                    417,
                    "expectation-failed",
                    "The expectation cannot be met",
                    "Only Expect: 100-continue is supported"));
        }
        if (HttpUtil.getContentLength(head, 0L) > maxBodyBytes) {
            return Optional.of(Problem.tooLarge(maxBodyBytes));
        }
        return Optional.empty();
    }

    private boolean expects() {
        return isVersion11() && head.headers().contains(HttpHeaderNames.EXPECT);
    }

    /** Whether the client waits for 100 before it sends the body. */
    boolean waitsForContinue() {
        return expects();
    }

    /** Takes a piece of the body; false if the body is over the limit now. */
    boolean add(ByteBuf piece) {
        int size = piece.readableBytes();
        if (body.size() + size > maxBodyBytes) {
            return false;
        }
        if (size > 0) {
            byte[] bytes = new byte[size];
            piece.readBytes(bytes);
            body.writeBytes(bytes);
        }
        return true;
    }

    /** The whole request, with HEAD as GET. */
    Request request() {
        String method = isHead() ? "GET" : head.method().name();
        return Request.of(method, head.uri(), this::field, body.toByteArray());
    }

    /** The lines of a condition form one list (RFC 9110, section 5.3); of other fields the first line counts. */
    private String field(String name) {
        return name.startsWith("If-") && head.headers().contains(name)
                ? String.join(", ", head.headers().getAll(name))
                : head.headers().get(name);
    }

    int size() {
        return body.size();
    }

    boolean isHead() {
        return HttpMethod.HEAD.equals(head.method());
    }

    /** Whether another request may follow. HTTP/1.0 has one request a connection here, so that the end of its input always means a hang-up. */
    boolean isKeepAlive() {
        return isVersion11() && HttpUtil.isKeepAlive(head);
    }

    /** Whether the client speaks HTTP/1.1: it skips interim answers, and may close its sending half while it waits. */
    boolean isVersion11() {
        return head.protocolVersion().compareTo(HttpVersion.HTTP_1_1) >= 0;
    }
}
