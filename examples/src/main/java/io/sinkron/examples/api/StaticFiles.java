package io.sinkron.examples.api;

import io.sinkron.examples.http.Handler;
import io.sinkron.examples.http.Pending;
import io.sinkron.examples.http.Problem;
import io.sinkron.examples.http.ProblemException;
import io.sinkron.examples.http.Request;
import io.sinkron.examples.http.Response;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * The dashboard's files, resources of the program. They are the same for everybody and need no token. A path is plain names between slashes, so it leads nowhere
 * else. Stateless.
 */
final class StaticFiles implements Handler {
    private static final String FOLDER = "/io/sinkron/examples/dashboard";
    private static final String INDEX = "/index.html";
    private static final Pattern PATH = Pattern.compile("(/[A-Za-z0-9_-][A-Za-z0-9._-]{0,99}){1,8}");
    private static final Map<String, String> MEDIA_TYPES = Map.of(
            "html", "text/html; charset=utf-8",
            "js", "text/javascript; charset=utf-8",
            "mjs", "text/javascript; charset=utf-8",
            "css", "text/css; charset=utf-8",
            "json", "application/json",
            "svg", "image/svg+xml",
            "png", "image/png",
            "ico", "image/x-icon",
            "woff2", "font/woff2",
            "txt", "text/plain; charset=utf-8");

    /** The hash of the script in {@code index.html}. If the script changes, the browser's console prints the new hash. */
    private static final String INLINE_SCRIPT = "'sha256-fXnKqLOSGr/xnMvJyeBADeR89l9AUlYoqeJ9q41H1sM='";

    /** The pages use nothing from elsewhere, and no other page may show them in a frame. */
    private static final Map<String, String> HEADERS = Map.of(
            "Content-Security-Policy",
            "default-src 'self'; img-src 'self' data:; object-src 'none'; base-uri 'none'; form-action 'none';"
                    + " frame-ancestors 'none'; script-src 'self' " + INLINE_SCRIPT,
            "X-Content-Type-Options",
            "nosniff",
            "Referrer-Policy",
            "no-referrer");

    @Override
    public Pending<Response> handle(Request request) {
        byte[] file = find(request.rawPath());
        if (file == null) {
            throw new ProblemException(Problem.noSuchRoute());
        }
        if (!request.method().equals("GET")) {
            throw new ProblemException(Problem.methodNotAllowed("GET, HEAD"));
        }
        String path = request.rawPath().equals("/") ? INDEX : request.rawPath();
        byte[] content = path.equals(DashboardScript.PATH) ? DashboardScript.of(StaticFiles::find) : file;
        return Pending.of(Response.of(200, mediaType(path), content).withHeaders(HEADERS));
    }

    private static String mediaType(String path) {
        return MEDIA_TYPES.get(path.substring(path.lastIndexOf('.') + 1));
    }

    /** The content; null if there is no such file. */
    private static byte[] find(String rawPath) {
        String path = rawPath.equals("/") ? INDEX : rawPath;
        if (!PATH.matcher(path).matches() || mediaType(path) == null) {
            return null;
        }
        try (InputStream in = StaticFiles.class.getResourceAsStream(FOLDER + path)) {
            return in == null ? null : in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
