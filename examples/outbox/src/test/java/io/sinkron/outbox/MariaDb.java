package io.sinkron.outbox;

import io.sinkron.FreePorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Assumptions;

/** Empty databases in a real MariaDB. The first call starts the server on a free port, and it ends with the JVM. */
final class MariaDb {
    private static final Path PROGRAM = Path.of("/usr/sbin/mariadbd");

    /** The shell's input closes when the JVM ends. The server's time zone is neither UTC nor that of the JVM. */
    private static final String SCRIPT = """
            data=$(mktemp -d /tmp/sinkron-mariadb.XXXXXX) || exit
            trap 'rm -rf "$data"' EXIT
            "$1" --no-defaults --datadir="$data" --socket="$data/socket" --bind-address=127.0.0.1 --port="$2" \
                --user="$(id -un)" --skip-grant-tables --default-time-zone=-08:00 --innodb-log-file-size=32M \
                --innodb-flush-log-at-trx-commit=0 &
            trap '' HUP INT TERM
            read -r _
            kill -KILL $!
            wait
            """;

    private static Process server;
    private static String address;
    private static int databases;

    private MariaDb() {}

    /** Creates a database, and returns its JDBC URL. */
    static synchronized String database() throws IOException {
        Assumptions.assumeTrue(Files.isExecutable(PROGRAM), "this needs Debian's package mariadb-server-core");
        if (server == null) {
            String port = Integer.toString(FreePorts.next());
            address = "jdbc:mariadb://127.0.0.1:" + port + "/";
            server = new ProcessBuilder("sh", "-c", SCRIPT, "sh", PROGRAM.toString(), port)
                    .redirectErrorStream(true)
                    .redirectOutput(new File("target/mariadb.log"))
                    .start();
        }
        String name = "test" + ++databases;
        TestDatabase.await("MariaDB has started; see target/mariadb.log", () -> tryCreate(name));
        return address + name + "?user=test";
    }

    private static boolean tryCreate(String name) {
        try (Connection connection = DriverManager.getConnection(address + "?user=test");
                Statement statement = connection.createStatement()) {
            statement.execute("CREATE DATABASE " + name);
            return true;
        } catch (SQLException notYet) {
            return false;
        }
    }
}
