package io.sinkron.examples.cli;

import io.sinkron.examples.demo.Demo;
import io.sinkron.examples.http.OriginCheck;
import io.sinkron.examples.server.HostPort;
import io.sinkron.examples.server.StartException;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/** {@code demo}: three nodes in this process, and a tour. */
@Command(
        name = "demo",
        description = "Starts three nodes in this process, runs a tour of the services with checks, and keeps serving.")
final class DemoCommand extends Subcommand {
    private static final int DEFAULT_PORT = 8081;
    private static final int MAX_PORT = 65_533;

    @Mixin
    private CommonOptions common;

    @Option(names = "--once", description = "Exits after the tour, with status 0 only if every check passed.")
    private boolean once;

    @Option(
            names = "--http-port",
            paramLabel = "PORT",
            description = "The port of the first node's HTTP API; the other nodes use the next two. 0 chooses"
                    + " free ports. Default: " + DEFAULT_PORT + ", or free ports if one of the three is in use.")
    private Integer httpPort;

    @Option(
            names = "--http-host",
            converter = OptionValues.Name.class,
            defaultValue = "127.0.0.1",
            paramLabel = "HOST",
            description = "The address at which the HTTP APIs listen; 0.0.0.0 in a container. They need no token, and"
                    + " any caller can stop the nodes. Default: ${DEFAULT-VALUE}")
    private String httpHost;

    @Option(
            names = "--data-dir",
            paramLabel = "DIR",
            description = "Where the nodes keep their logs. Default: a temporary directory that is removed at the end.")
    private Path dataDirectory;

    @Option(
            names = "--redis",
            paramLabel = "URI",
            description = "Stores messages and cache entries in this Redis. Default: the members store them.")
    private RedisUri redis;

    @Override
    public Integer call() throws StartException {
        if (httpPort != null && (httpPort < 0 || httpPort > MAX_PORT)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "Invalid value for option '--http-port': " + httpPort + " is not within 0 to " + MAX_PORT);
        }
        if (!OriginCheck.isHost(httpHost)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "Invalid value for option '--http-host': '" + httpHost
                            + "' is not a host name or address; leave out the scheme, brackets and the port");
        }
        HostPort http = new HostPort(httpHost, httpPort == null ? DEFAULT_PORT : httpPort);
        boolean needsOtherPorts = httpPort == null && !Demo.arePortsFree(http);
        Demo demo = Demo.start(
                out(),
                Optional.ofNullable(dataDirectory),
                needsOtherPorts ? http.withPort(0) : http,
                Optional.ofNullable(redis).map(RedisUri::text));
        Shutdown shutdown = Shutdown.onSignal(demo::close);
        if (needsOtherPorts) {
            out().println("Port " + DEFAULT_PORT + " or one of the next two is in use, so the nodes serve HTTP at "
                    + String.join(" ", demo.urls()));
        }
        int status = demo.play() ? 0 : 1;
        shutdown.status(status);
        if (!once) {
            out().println();
            demo.openShop();
            out().println("Open " + demo.urls().get(0)
                    + " to see what the nodes do, and to break them. They serve at "
                    + String.join(" ", demo.urls()) + " until this process is ended.");
            shutdown.await();
        }
        demo.close();
        return status;
    }
}
