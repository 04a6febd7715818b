package io.sinkron.examples.http;

import io.sinkron.logging.Log;
import io.sinkron.logging.ServingThreads;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;

/**
 * An HTTP response body that is copied from a blocking stream on a dedicated thread, as fast as the client reads it.
 */
@NullMarked
public final class Download implements ResponseStream {
    private static final Log LOG = Log.of(Download.class);
    private static final int PIECE_BYTES = 256 << 10;
    private static final long STALL_SECONDS = 60;
    private static final long PAUSE_MILLIS = 2;

    private final InputStream source;

    private Download(InputStream source) {
        this.source = source;
    }

    /**
     * Returns a response whose body is the content of the stream. The stream is closed whether or not the response
     * completes.
     */
    public static Response of(InputStream source) {
        Download download = new Download(source);
        return Response.streaming("application/octet-stream", download).orElse(download::close);
    }

    @Override
    public Runnable begin(Sink sink) {
        Thread sender = new Thread(ServingThreads.marked(() -> send(sink)), "sinkron-download");
        sender.setDaemon(true);
        sender.start();
        return sender::interrupt;
    }

    @Override
    public boolean mayEndAnywhere() {
        return false;
    }

    private void send(Sink sink) {
        boolean isComplete = false;
        try {
            for (byte[] piece = source.readNBytes(PIECE_BYTES);
                    piece.length > 0;
                    piece = source.readNBytes(PIECE_BYTES)) {
                long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(STALL_SECONDS);
                while (!sink.send(piece)) {
                    if (System.nanoTime() - end > 0) {
                        throw new IOException("the HTTP client has read nothing for " + STALL_SECONDS + " s");
                    }
                    Thread.sleep(PAUSE_MILLIS);
                }
            }
            isComplete = true;
        } catch (InterruptedException hungUp) {
            Thread.currentThread().interrupt();
        } catch (IOException e) {
            if (!Thread.currentThread().isInterrupted()) {
                LOG.warn("An HTTP download was aborted: {}", e.getMessage());
            }
        } finally {
            close();
            sink.end(isComplete);
        }
    }

    private void close() {
        try {
            source.close();
        } catch (IOException e) {
            LOG.debug("The source of a download could not be closed", e);
        }
    }
}
