package io.sinkron.benchmarks.hops;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The table of hops in the manual is what the code does. A change that adds a hop or a sync to a call fails here. */
@Tag("slow")
class HopsTest {
    /** Above the simulator's jitter, and below a round trip for one of the three homes, which adds 0.67. */
    private static final double TOLERANCE = 0.4;

    @Test
    void theManualHasTheCountsOfEveryCall() throws IOException {
        List<String> documented = Files.readAllLines(Path.of("..", "docs", "benchmarks.md")).stream()
                .dropWhile(line -> !line.equals(Hops.HEAD))
                .takeWhile(line -> !line.isEmpty())
                .skip(2)
                .toList();
        List<Hops.Row> counted = Hops.count();
        String table = counted.stream().map(Hops.Row::toString).collect(Collectors.joining("\n", "\n", "\n"));
        assertEquals(counted.size(), documented.size(), table);
        for (int i = 0; i < counted.size(); i++) {
            Hops.Row row = counted.get(i);
            String[] cells = documented.get(i).split("\\|", -1);
            assertEquals(row.call(), cells[1].strip(), table);
            for (int column = 0; column < row.counts().size(); column++) {
                double wanted = Double.parseDouble(cells[column + 2]);
                assertEquals(wanted, row.counts().get(column), TOLERANCE, row.call() + " differs:" + table);
            }
        }
    }
}
