package io.sinkron.examples.process;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.sinkron.examples.testkit.ApiCaller;
import io.sinkron.examples.testkit.LocalNodes;
import io.sinkron.examples.testkit.Program;
import io.sinkron.examples.testkit.Specification;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Three server processes with directories of their own, each of which can be killed and started again. */
final class ServerProcesses implements AutoCloseable {
    static final int COUNT = 3;
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final Path directory;
    private final Hosts hosts;
    private final List<String> options;
    private final List<Integer> ports;
    private final Specification specification = new Specification();
    private final List<Program> programs = new ArrayList<>();
    private final List<ApiCaller> callers = new ArrayList<>();

    /** Where nodes run. */
    interface Hosts {
        /** The address of a node. */
        String address(int index);

        /** The command that starts a program there. */
        List<String> command(int index);

        /** Returns the address on which a node listens. */
        default String bindAddress(int index) {
            return address(index);
        }

        /** Returns the port at which the others reach a node that listens on this one. */
        default int publicPort(int index, int port) throws IOException {
            return port;
        }
    }

    /** Nodes on this machine, which are called on loopback wherever they listen. */
    private record ThisMachine(String bind) implements Hosts {
        @Override
        public String address(int index) {
            return "127.0.0.1";
        }

        @Override
        public String bindAddress(int index) {
            return bind;
        }

        @Override
        public List<String> command(int index) {
            return List.of();
        }
    }

    private static final Hosts LOOPBACK = new ThisMachine("127.0.0.1");

    /** Starts all as in containers, on the wildcard address without TLS or tokens, and waits until they serve. */
    static ServerProcesses open(Path directory, List<String> code, List<String> options)
            throws IOException, InterruptedException {
        return new ServerProcesses(directory, new ThisMachine("0.0.0.0"), code, options);
    }

    /** Starts all on loopback and waits until they serve. */
    ServerProcesses(Path directory) throws IOException, InterruptedException {
        this(directory, LOOPBACK);
    }

    /** Starts all, each where it belongs, and waits until they serve. */
    ServerProcesses(Path directory, Hosts hosts) throws IOException, InterruptedException {
        this(directory, hosts, Program.PRESENT, List.of());
    }

    /** Starts all on loopback with this code and these further options, and waits until they serve. */
    ServerProcesses(Path directory, List<String> code, List<String> options) throws IOException, InterruptedException {
        this(directory, LOOPBACK, code, options);
    }

    /** Starts all, each where it belongs, with this code and these further options, and waits until they serve. */
    ServerProcesses(Path directory, Hosts hosts, List<String> code, List<String> options)
            throws IOException, InterruptedException {
        this.options = options;
        this.directory = directory;
        this.hosts = hosts;
        this.ports = LocalNodes.freePorts(2 * COUNT);
        try {
            for (int i = 0; i < COUNT; i++) {
                programs.add(start(i, code));
                callers.add(new ApiCaller(specification, "http://" + hosts.address(i) + ":" + ports.get(COUNT + i)));
            }
            for (int i = 0; i < COUNT; i++) {
                awaitReady(i);
            }
        } catch (IOException | InterruptedException | RuntimeException | AssertionError failed) {
            close(); // or the servers outlive the tests
            throw failed;
        }
    }

    /** Starts a node's process, which the caller ends. */
    Program start(int index, List<String> code) throws IOException {
        StringBuilder peers = new StringBuilder();
        for (int i = 0; i < COUNT; i++) {
            peers.append(i == 0 ? "" : ",")
                    .append(id(i))
                    .append('=')
                    .append(hosts.address(i))
                    .append(':')
                    .append(hosts.publicPort(i, ports.get(i)));
        }
        List<String> arguments = new ArrayList<>(List.of(
                "server",
                "--id",
                id(index),
                "--peers",
                peers.toString(),
                "--http",
                hosts.bindAddress(index) + ":" + ports.get(COUNT + index),
                "--data-dir",
                directory.resolve(id(index)).toString()));
        arguments.addAll(List.of("--bind", hosts.bindAddress(index) + ":" + ports.get(index)));
        arguments.addAll(options);
        // A variable, because the releases before 2.0.0 refuse the option.
        String insecure = Boolean.toString(!hosts.bindAddress(index).startsWith("127."));
        Map<String, String> environment = Map.of("SINKRON_LOG_LEVEL", "INFO", "SINKRON_INSECURE", insecure);
        return Program.start(hosts.command(index), code, environment, arguments.toArray(String[]::new));
    }

    static String id(int index) {
        return "n" + (index + 1);
    }

    /** A client of a node. */
    ApiCaller node(int index) {
        return callers.get(index);
    }

    /** Returns the addresses for a Java client. */
    String addresses() {
        return IntStream.range(0, COUNT)
                .mapToObj(i -> hosts.address(i) + ":" + ports.get(i))
                .collect(Collectors.joining(","));
    }

    /** Where a node serves HTTP. */
    int httpPort(int index) {
        return ports.get(COUNT + index);
    }

    /** Returns what a node's present process has logged. */
    List<String> log(int index) {
        return programs.get(index).out();
    }

    /** The leader, as a node knows it. */
    int leader(int askedNode) {
        String leader = node(askedNode).call("GET", "/cluster").is(200).text("leader");
        return Integer.parseInt(leader.substring(1)) - 1;
    }

    void kill(int index) throws InterruptedException {
        programs.get(index).kill();
    }

    /** Stops a node in order (SIGTERM) and waits for its end. */
    void stop(int index) throws InterruptedException {
        programs.get(index).terminate();
        assertEquals(0, programs.get(index).await(PATIENCE));
    }

    void pause(int index) throws IOException, InterruptedException {
        programs.get(index).pause();
    }

    void resume(int index) throws IOException, InterruptedException {
        programs.get(index).resume();
    }

    void restart(int index) throws IOException, InterruptedException {
        restart(index, Program.PRESENT);
    }

    void restart(int index, List<String> code) throws IOException, InterruptedException {
        programs.set(index, start(index, code));
        awaitReady(index);
    }

    /** Stops all nodes, starts them with this code, and waits until they serve. */
    void restartAll(List<String> code) throws IOException, InterruptedException {
        for (int i = 0; i < COUNT; i++) {
            stop(i);
        }
        for (int i = 0; i < COUNT; i++) {
            programs.set(i, start(i, code));
        }
        for (int i = 0; i < COUNT; i++) {
            awaitReady(i);
        }
    }

    private void awaitReady(int index) throws InterruptedException {
        programs.get(index).awaitLine(line -> line.startsWith("ready node=" + id(index) + " "), PATIENCE);
    }

    @Override
    public void close() {
        programs.forEach(Program::close);
    }
}
