package io.sinkron.redis;

import io.sinkron.redis.RedisAddress.Host;
import io.sinkron.redis.SentinelConnection.Report;
import io.sinkron.runtime.Waits;
import io.sinkron.spi.StoreException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Asks the Redis Sentinels for the primary, and ends the connections to a primary that is being replaced. Thread-safe.
 *
 * <p>In a planned failover, the old primary accepts writes for ten more seconds, and then discards them. The Sentinel
 * that runs the failover announces it a few tenths of a second before it promotes the replica. This class reports no
 * primary between the announcement and the promotion, so that no write is acknowledged that the replica would miss. The
 * other Sentinels still name the old primary during that time. This class therefore listens to all Sentinels, including
 * those that the URI omits, and trusts the newest configuration.
 */
@NullMarked
final class Sentinels {
    /**
     * The primary, as the Sentinels have named it.
     *
     * @param epoch the epoch of the Sentinel configuration that names it
     * @param announcements how many fail-overs had been announced before the Sentinels were asked
     */
    record Primary(Host host, long epoch, long announcements) {}

    /** The maximum number of Sentinels to connect to, unless the URI names more. */
    private static final int MAX_SENTINELS = 16;

    /** Once the connected Sentinels have answered, how much longer a query waits for those that are not connected. */
    private static final long GRACE_MILLIS = 500;

    /** The pause between two queries during a failover. */
    private static final long POLL_MILLIS = 50;

    private final RedisDialer dialer;
    private final RedisAddress address;
    private final Duration timeout;
    private final ScheduledExecutorService timer;

    /** The known Sentinels. This field and those below are guarded by {@code this}. */
    private final Map<Host, SentinelConnection> sentinels = new LinkedHashMap<>();

    /** One entry for each open connection: the future whose completion ends it, and the primary that it leads to. */
    @SuppressWarnings("UndefinedEquals") // futures are equal by identity
    private final Map<CompletableFuture<String>, Primary> followers = new HashMap<>();

    private long announcements;

    Sentinels(RedisDialer dialer, RedisAddress address, Duration timeout, ScheduledExecutorService timer) {
        this.dialer = dialer;
        this.address = address;
        this.timeout = timeout;
        this.timer = timer;
        address.hosts().forEach(this::add);
    }

    private void add(Host host) {
        sentinels.computeIfAbsent(
                host, key -> new SentinelConnection(dialer, address, host, timeout, this::announced, this::check));
    }

    /** Returns the primary. During a fail-over it waits for the promotion, for at most {@code patience}. */
    CompletableFuture<Primary> primary(Duration patience) {
        return primary(System.nanoTime() + patience.toNanos());
    }

    private CompletableFuture<Primary> primary(long deadline) {
        long before = announcements();
        return ask().thenCompose(report -> {
            if (!report.isFailingOver()) {
                return CompletableFuture.completedFuture(new Primary(report.primary(), report.epoch(), before));
            } else if (System.nanoTime() - deadline >= 0) {
                return CompletableFuture.failedFuture(new StoreException(failingOver(), false));
            }
            return after(POLL_MILLIS).thenCompose(later -> primary(deadline));
        });
    }

    private CompletableFuture<Boolean> after(long millis) {
        CompletableFuture<Boolean> over = new CompletableFuture<>();
        var _ = timer.schedule(() -> over.complete(true), millis, TimeUnit.MILLISECONDS);
        return over;
    }

    private synchronized long announcements() {
        return announcements;
    }

    /**
     * Registers a new connection to the primary, so that a failover ends it.
     *
     * @param end is completed with the reason as soon as the answers on this connection can't be trusted any more
     */
    void follow(Primary primary, CompletableFuture<String> end) {
        synchronized (this) {
            followers.keySet().removeIf(CompletableFuture::isDone);
            if (primary.announcements() == announcements) {
                followers.put(end, primary);
                return;
            }
        }
        end.complete(failingOver());
    }

    private void announced() {
        List<CompletableFuture<String>> ends;
        synchronized (this) {
            announcements++;
            ends = List.copyOf(followers.keySet());
        }
        ends.forEach(end -> end.complete(failingOver()));
    }

    /** Ends the connections to a former primary. Call this periodically, since announcements can be lost. */
    void check() {
        Map<CompletableFuture<String>, Primary> open;
        synchronized (this) {
            open = Map.copyOf(followers); // copied first: a later connection may be based on a newer answer
        }
        var _ = ask().thenAccept(report -> open.forEach((end, primary) -> {
            if (report.epoch() < primary.epoch()) {
                return; // only Sentinels that have missed a fail-over have answered
            }
            if (report.isFailingOver()) {
                end.complete(failingOver());
            } else if (!report.primary().equals(primary.host())) {
                end.complete("Sentinel names " + report.primary() + " as the primary");
            }
        }));
    }

    /**
     * Queries all Sentinels, and returns the report with the highest epoch. It waits for every connected Sentinel,
     * because any of them may be running a fail-over.
     */
    private CompletableFuture<Report> ask() {
        List<SentinelConnection> all;
        synchronized (this) {
            all = List.copyOf(sentinels.values());
        }
        List<CompletableFuture<Report>> reports = new ArrayList<>();
        List<CompletableFuture<Report>> awaited = new ArrayList<>();
        CompletableFuture<Boolean> anyAnswer = new CompletableFuture<>();
        for (SentinelConnection sentinel : all) {
            boolean isConnected = sentinel.isConnected();
            CompletableFuture<Report> report = sentinel.ask();
            var _ = report.thenRun(() -> anyAnswer.complete(true));
            reports.add(report);
            if (isConnected) {
                awaited.add(report);
            }
        }
        CompletableFuture<Boolean> enough =
                anyAnswer.thenCompose(any -> ended(awaited)).thenCompose(done -> after(GRACE_MILLIS));
        return ended(reports).applyToEither(enough, done -> newest(all, reports));
    }

    private static CompletableFuture<Boolean> ended(List<CompletableFuture<Report>> reports) {
        return CompletableFuture.allOf(reports.toArray(CompletableFuture[]::new))
                .handle((all, error) -> true);
    }

    private Report newest(List<SentinelConnection> asked, List<CompletableFuture<Report>> answers) {
        List<Report> reports = answers.stream()
                .filter(answer -> answer.isDone() && !answer.isCompletedExceptionally())
                .map(Waits::join)
                .toList();
        if (reports.isEmpty()) {
            String troubles =
                    asked.stream().map(SentinelConnection::trouble).distinct().collect(Collectors.joining("; "));
            StoreException none = new StoreException("no Sentinel names the primary: " + troubles, false);
            List<Throwable> failures = answers.stream()
                    .map(answer -> Waits.join(answer.handle((report, error) -> error)))
                    .toList();
            // Startup is retried if an attached failure shows that a Sentinel didn't answer. A retry can't help if any
            // Sentinel has refused the password or the primary's name, so attach no failures in that case.
            if (failures.stream().noneMatch(StoreErrors::isRefusal)) {
                failures.forEach(none::addSuppressed);
            }
            throw new CompletionException(none);
        }
        discover(reports.stream().flatMap(report -> report.others().stream()).collect(Collectors.toSet()));
        return Collections.max(reports, Comparator.comparingLong(Report::epoch).thenComparing(Report::isFailingOver));
    }

    private synchronized void discover(Set<Host> others) {
        sentinels
                .entrySet()
                .removeIf(each -> !others.contains(each.getKey())
                        && !address.hosts().contains(each.getKey())
                        && each.getValue().hasFailed());
        for (Host host : others) {
            if (sentinels.size() < MAX_SENTINELS) {
                add(host);
            }
        }
    }

    private String failingOver() {
        return "Sentinel is replacing the primary of '" + address.primaryName() + "'";
    }
}
