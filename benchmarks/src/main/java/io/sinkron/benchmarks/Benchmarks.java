package io.sinkron.benchmarks;

import io.sinkron.benchmarks.hops.BusyName;
import io.sinkron.benchmarks.hops.Hops;
import io.sinkron.benchmarks.report.Report;
import java.util.Arrays;

/**
 * The main class of {@code benchmarks.jar}. {@code report} compares whole systems, {@code hops} counts the network hops
 * of calls, {@code busy} measures the rates of one busy key, lock or message group, {@code footprint} measures
 * what an idle node costs, and other arguments go to JMH.
 */
public final class Benchmarks {
    private Benchmarks() {}

    /** Starts one of the five. */
    public static void main(String[] arguments) throws Exception {
        if (arguments.length > 0 && arguments[0].equals("report")) {
            Report.main(Arrays.copyOfRange(arguments, 1, arguments.length));
        } else if (arguments.length > 0 && arguments[0].equals("hops")) {
            Hops.main(arguments);
        } else if (arguments.length > 0 && arguments[0].equals("busy")) {
            BusyName.main(arguments);
        } else if (arguments.length > 0 && arguments[0].equals("footprint")) {
            Footprint.measure();
        } else {
            org.openjdk.jmh.Main.main(arguments);
        }
    }
}
