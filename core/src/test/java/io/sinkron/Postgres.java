package io.sinkron;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;

/**
 * An empty database in a real PostgreSQL. The first call starts the server on a free port, and the server ends with the
 * JVM. A test that uses it is tagged {@code slow}, and is skipped on a machine without PostgreSQL. Thread-safe.
 */
public final class Postgres {
    /** Debian keeps the server's programs here, in a folder for each version, and off the path. */
    private static final Path VERSIONS = Path.of("/usr/lib/postgresql");

    private static final long START_NANOS = TimeUnit.MINUTES.toNanos(2);

    /** The shell's input closes when the JVM ends, even by {@code kill -9}. The shell then removes the server. */
    private static final String SCRIPT = """
            data=$(mktemp -d /tmp/sinkron-postgres.XXXXXX) || exit
            trap 'rm -rf "$data"' EXIT
            "$1/initdb" -D "$data" -U test -A trust -E UTF8 --no-locale --no-sync || exit
            "$1/postgres" -D "$data" -h 127.0.0.1 -p "$2" -k '' -F -N 200 &
            trap '' HUP INT TERM
            read -r _
            kill -QUIT $!
            wait
            """;

    /** Kept, because the server ends when the pipe to this process is closed. */
    private static Process server;

    private static int port;
    private static int databases;

    private final String name;

    private Postgres(String name) {
        this.name = name;
    }

    /** Creates a database. */
    public static Postgres database() {
        return create("template0");
    }

    /** Returns a copy of this database, as a restored backup is one. No connection to this database may be open. */
    public Postgres copy() {
        return create(name);
    }

    /** Returns the JDBC URL, which includes the user. There is no password. */
    public String url() {
        return "jdbc:postgresql://127.0.0.1:" + port + "/" + name + "?user=test";
    }

    public Connection connect() throws SQLException {
        return DriverManager.getConnection(url());
    }

    /** Runs statements, which semicolons separate. */
    public void execute(String sql) {
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        } catch (SQLException e) {
            throw new AssertionError(sql, e);
        }
    }

    /** Returns the first column of a query's rows, as text. */
    public List<String> column(String query) {
        try (Connection connection = connect();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            List<String> values = new ArrayList<>();
            while (rows.next()) {
                values.add(rows.getString(1));
            }
            return values;
        } catch (SQLException e) {
            throw new AssertionError(query, e);
        }
    }

    /** Returns the number in the first row of a query. */
    public long number(String query) {
        return Long.parseLong(column(query).get(0));
    }

    private static synchronized Postgres create(String template) {
        if (server == null) {
            try {
                server = start();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        Postgres database = new Postgres("test" + ++databases);
        new Postgres("postgres").execute("CREATE DATABASE " + database.name + " TEMPLATE " + template);
        return database;
    }

    private static Process start() throws IOException {
        List<String> command = new ArrayList<>();
        if (System.getProperty("user.name").equals("root")) {
            // PostgreSQL refuses to run as root.
            command.addAll(List.of("setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups"));
        }
        port = FreePorts.next();
        command.addAll(List.of("sh", "-c", SCRIPT, "sh", programs().toString(), Integer.toString(port)));
        Path log = Files.createDirectories(Path.of("target")).resolve("postgres-" + port + ".log");
        Process shell = new ProcessBuilder(command)
                .directory(VERSIONS.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        long end = System.nanoTime() + START_NANOS;
        while (true) {
            try {
                new Postgres("postgres").connect().close();
                return shell;
            } catch (SQLException notYet) {
                if (!shell.isAlive() || System.nanoTime() - end > 0) {
                    shell.getOutputStream().close();
                    throw new IOException("PostgreSQL did not start: " + Files.readString(log), notYet);
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
            }
        }
    }

    private static Path programs() throws IOException {
        try (Stream<Path> versions = Files.isDirectory(VERSIONS) ? Files.list(VERSIONS) : Stream.empty()) {
            return versions.map(version -> version.resolve("bin"))
                    .filter(folder -> Files.isExecutable(folder.resolve("initdb")))
                    .max(Comparator.naturalOrder())
                    .orElseGet(() -> Assumptions.abort("this needs the package postgresql of Debian or Ubuntu"));
        }
    }
}
