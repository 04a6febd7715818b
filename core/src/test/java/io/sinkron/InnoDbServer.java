package io.sinkron;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Assumptions;

/** Empty databases in a real MariaDB or MySQL. The first call starts the server on a free port, until the JVM ends. */
public final class InnoDbServer {
    public static final InnoDbServer MARIADB = new InnoDbServer("mariadb", "Debian's package mariadb-server-core");
    public static final InnoDbServer MYSQL = new InnoDbServer("mysql", "MySQL's mysqld on the path");

    /** The shell's input closes when the JVM ends. The server's time zone is neither UTC nor that of the JVM. */
    private static final String SCRIPT = """
            data=$(mktemp -d "/tmp/sinkron-$3.XXXXXX") || exit
            trap 'rm -rf "$data"' EXIT
            options='--skip-grant-tables --innodb-log-file-size=32M'
            if [ "$3" = mysql ]; then
                "$1" --no-defaults --datadir="$data" --user="$(id -un)" --initialize-insecure || exit
                options='--mysqlx=0 --sync-binlog=0'
            fi
            "$1" --no-defaults --datadir="$data" --socket="$data/socket" --bind-address=127.0.0.1 --port="$2" \
                --user="$(id -un)" --default-time-zone=-08:00 --innodb-flush-log-at-trx-commit=0 $options &
            trap '' HUP INT TERM
            read -r _
            kill -KILL $!
            wait
            """;

    /** Without TLS, so that a test's proxy can read the statements. */
    private static final String OPTIONS = "?user=root&sslMode=DISABLED";

    private final String product;
    private final String requirement;
    private Process server;
    private String address;
    private int databases;

    private InnoDbServer(String product, String requirement) {
        this.product = product;
        this.requirement = requirement;
    }

    /** Creates a database, and returns its JDBC URL. */
    public synchronized String database() throws IOException {
        String log = "target/" + product + ".log";
        if (server == null) {
            String port = Integer.toString(FreePorts.next());
            address = "jdbc:" + product + "://127.0.0.1:" + port + "/";
            server = new ProcessBuilder("sh", "-c", SCRIPT, "sh", program().toString(), port, product)
                    .redirectErrorStream(true)
                    .redirectOutput(new File(log))
                    .start();
        }
        String name = "test" + ++databases;
        long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        while (!tryCreate(name)) {
            assertTrue(System.nanoTime() - end < 0, "the server has not started; see " + log);
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
        }
        return address + name + OPTIONS;
    }

    private Path program() throws IOException {
        for (String folder : (System.getenv("PATH") + File.pathSeparator + "/usr/sbin").split(File.pathSeparator, 0)) {
            Path program = Path.of(folder, product + "d");
            // MariaDB installs a link with the name mysqld.
            if (Files.isExecutable(program) && program.toRealPath().endsWith(product + "d")) {
                return program;
            }
        }
        return Assumptions.abort("this needs " + requirement);
    }

    private boolean tryCreate(String name) {
        try (Connection connection = DriverManager.getConnection(address + OPTIONS);
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE DATABASE " + name);
            return true;
        } catch (SQLException notYet) {
            return false;
        }
    }
}
