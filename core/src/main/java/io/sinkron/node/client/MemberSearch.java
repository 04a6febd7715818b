package io.sinkron.node.client;

import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.common.XxHash64;
import io.sinkron.machine.client.ClientLimits;
import io.sinkron.machine.client.ClientMessage;
import io.sinkron.node.NodeEffect;
import io.sinkron.node.Outputs;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Finds a member for a client by managing its connection attempts. An attempt opens a connection, <em>greets</em> the
 * member with a {@code Hello}, and succeeds when the member replies with a {@code Welcome}.
 *
 * <p>Each client tries the addresses in its own order, given by rendezvous hashing (Thaler and Ravishankar, 1998), so
 * clients spread evenly without knowing the members' loads. An attempt that hangs doesn't delay the next one for long
 * (RFC 8305).
 *
 * <p>A load balancer or a DNS name may lead to a different member each time, so a configured address that isn't a
 * member's own is tried again while an earlier attempt to it hangs. Addresses that are unlikely to answer are tried
 * last, and all at once. Uses no threads, clocks or I/O.
 */
@NullMarked
final class MemberSearch {
    private static final long OPEN_NANOS = Duration.ofSeconds(10).toNanos();
    private static final long FIRST_PAUSE_NANOS = Duration.ofMillis(25).toNanos();
    private static final int MAX_DOUBLINGS = 4;

    /**
     * The interval between pings while a greeting is unanswered. The pings are needed because TCP detects a lost
     * connection only when data is sent on it.
     */
    private static final long PING_NANOS = Duration.ofMillis(250).toNanos();

    /** The maximum number of simultaneous attempts to a configured address that may be a load balancer. */
    private static final int MAX_OPENING = 4;

    /**
     * If an attempt is closed after it has been connecting for this long, its address is remembered as <em>silent</em>,
     * which means that it gave no response.
     */
    private static final long SILENT_NANOS = Duration.ofMillis(250).toNanos();

    /**
     * How long an open attempt may wait for its welcome before a newer attempt to the same address replaces it. The
     * time doubles with each replacement.
     */
    private static final long FIRST_GREETING_NANOS = Duration.ofMillis(500).toNanos();

    /** How long the configured addresses must lead only to another cluster before the client stops searching. */
    private static final long FOREIGN_NANOS = Duration.ofSeconds(10).toNanos();

    private final ClientOptions options;
    private final RandomGenerator random;
    private final Outputs outputs;
    private final Map<Long, Attempt> attempts = new LinkedHashMap<>();
    private final ArrayDeque<String> untried = new ArrayDeque<>();

    /** The reason for the most recent failure at each address. */
    private final TreeMap<String, String> failures = new TreeMap<>();

    /**
     * Set to true when an address is found silent ({@link #SILENT_NANOS}), and to false when a connection to it opens.
     * An address to which neither has happened has no entry.
     */
    private final Map<String, Boolean> wasSilent = new HashMap<>();

    /**
     * Whether the client reached its last member at that member's own address, rather than through a load balancer.
     * Initially true.
     */
    private boolean isDirect = true;

    /**
     * When an attempt at a configured address first reached another cluster; empty if none has. The time is cleared
     * when an attempt connects but then fails for some other reason, because it may have reached the right cluster.
     */
    private OptionalLong foreignSinceNanos = OptionalLong.empty();

    private long greetingNanos = FIRST_GREETING_NANOS;
    private long lastConnection;
    private long nextNanos;
    private long pingAtNanos;
    private int rounds;

    /** The state of an attempt. */
    private enum Stage {
        OPENING,
        OPEN,
        GREETED
    }

    /** @param sinceNanos when the attempt entered its current stage */
    private record Attempt(String address, Stage stage, int version, long sinceNanos) {
        long endNanos() {
            return sinceNanos + (stage == Stage.GREETED ? 2 * ClientLimits.GREETING_NANOS : OPEN_NANOS);
        }
    }

    /** An attempt that a member has accepted. */
    record Found(String address, int version, long greetedNanos) {}

    MemberSearch(ClientOptions options, RandomGenerator random, Outputs outputs, long now) {
        this.options = options;
        this.random = random;
        this.outputs = outputs;
        this.nextNanos = now;
    }

    /**
     * Returns the addresses of the live members that serve queues and cache keys, in this client's order of preference.
     */
    List<String> preferred(ClientMessage.Status known) {
        return inOrder(
                known.active().members().stream().filter(Member::isOwner).map(member -> address(member.id(), known)));
    }

    /** Returns a member's address, or its name if it has none. A transport without addresses connects by name. */
    static String address(NodeId member, ClientMessage.Status known) {
        String address = known.group().addresses().getOrDefault(member, "");
        return address.isEmpty() ? member.value() : address;
    }

    private List<String> inOrder(Stream<String> addresses) {
        long seed = XxHash64.hash(options.self().value(), 0);
        return addresses
                .sorted(Comparator.comparingLong(address -> XxHash64.hash(address, seed)))
                .toList();
    }

    /**
     * Begins the next attempt if it is due.
     *
     * @param last the addresses of the client's previous member, which are tried last, except that
     *     {@linkplain #isDoubtful doubtful} addresses always come after all others
     * @param staggerNanos how long to wait for an attempt before starting the next one in parallel
     */
    void search(ClientMessage.Status known, List<String> last, long staggerNanos, long now) {
        if (now - nextNanos < 0) {
            return;
        }
        if (untried.isEmpty()) {
            beginRound(known, last, staggerNanos, now);
        }
        nextNanos = now + staggerNanos;
        if (!untried.isEmpty() && !isDoubtful(untried.getFirst())) {
            connect(untried.remove(), now);
        } else if (!untried.isEmpty()) {
            untried.forEach(address -> connect(address, now));
            untried.clear();
            nextNanos = now + Math.min(staggerNanos, pause());
        }
    }

    private void beginRound(ClientMessage.Status known, List<String> last, long staggerNanos, long now) {
        List<String> own =
                inOrder(known.group().memberAddresses().keySet().stream().map(id -> address(id, known)));
        Set<String> all = new LinkedHashSet<>(preferred(known));
        all.addAll(inOrder(options.servers().stream()));
        all.addAll(own);
        last.forEach(all::remove);
        all.addAll(last);
        failures.keySet().retainAll(all);
        wasSilent.keySet().retainAll(all);
        all.removeIf(address -> {
            List<Attempt> open = attempts.values().stream()
                    .filter(attempt -> attempt.address.equals(address))
                    .toList();
            boolean isShared = options.servers().contains(address) && !own.contains(address);
            return open.size() >= (isShared ? MAX_OPENING : 1)
                    || !open.stream().allMatch(attempt -> hangs(attempt, staggerNanos, now));
        });
        all.stream().sorted(Comparator.comparing(this::isDoubtful)).forEach(untried::add);
        rounds++;
    }

    private boolean hangs(Attempt attempt, long staggerNanos, long now) {
        return now - attempt.sinceNanos >= (attempt.stage == Stage.OPENING ? staggerNanos : greetingNanos);
    }

    /**
     * Whether an address is unlikely to answer. If the address has an entry in {@link #wasSilent}, that entry decides.
     * Otherwise it is doubtful only if it isn't configured and the client last connected through a load balancer,
     * because such a client often can't reach the members directly.
     */
    private boolean isDoubtful(String address) {
        return wasSilent.getOrDefault(address, !isDirect && !options.servers().contains(address));
    }

    /**
     * Returns the random pause before the next round through all addresses. Its range doubles with each round, until it
     * is 0.4 to 0.8 s.
     */
    private long pause() {
        long pause = FIRST_PAUSE_NANOS << Math.min(rounds, MAX_DOUBLINGS);
        return pause + random.nextLong(pause);
    }

    void connect(String address, long now) {
        attempts.put(++lastConnection, new Attempt(address, Stage.OPENING, 0, now));
        outputs.add(new NodeEffect.Connect(lastConnection, address));
    }

    /**
     * Records that an attempt's connection has opened. Returns false if the attempt was closed earlier, or is closed
     * here as a duplicate. Only one open attempt per address is kept, because two may have reached the same member,
     * which keeps only a client's newest connection.
     */
    boolean opened(long connection, int version, long now) {
        Attempt attempt = attempts.get(connection);
        if (attempt == null) {
            return false;
        }
        attempts.put(connection, new Attempt(attempt.address, Stage.OPEN, version, now));
        wasSilent.put(attempt.address, false);
        for (Map.Entry<Long, Attempt> each : List.copyOf(attempts.entrySet())) {
            Attempt other = each.getValue();
            if (each.getKey() == connection || other.stage == Stage.OPENING || !other.address.equals(attempt.address)) {
                continue;
            }
            boolean isReplaced = now - other.sinceNanos >= greetingNanos;
            greetingNanos *= isReplaced ? 2 : 1;
            close(isReplaced ? each.getKey() : connection, "not needed", now);
            return isReplaced;
        }
        return true;
    }

    /**
     * Sends a {@code Hello} on every open attempt that has not sent one yet. The client must have left its previous
     * member first, so that its reads never go back in time. The new member is only sure to catch up with what was
     * committed before the greeting, while the previous member could still show the client later commits.
     */
    void greet(long now) {
        attempts.replaceAll((connection, attempt) -> {
            if (attempt.stage != Stage.OPEN) {
                return attempt;
            }
            outputs.add(new NodeEffect.Tell(connection, new ClientMessage.Hello(options.self())));
            pingAtNanos = now + PING_NANOS;
            return new Attempt(attempt.address, Stage.GREETED, attempt.version, now);
        });
    }

    /**
     * Ends the search because a member has welcomed this connection. Returns empty, and does nothing, if the connection
     * is not a greeted attempt.
     */
    Optional<Found> accept(long connection, ClientMessage.Status member, long now) {
        Attempt attempt = attempts.get(connection);
        if (attempt == null || attempt.stage != Stage.GREETED) {
            return Optional.empty();
        }
        attempts.remove(connection);
        isDirect = attempt.address.equals(address(member.member(), member));
        end(now);
        wasSilent.put(attempt.address, false);
        return Optional.of(new Found(attempt.address, attempt.version, attempt.sinceNanos));
    }

    /** Closes all attempts, and forgets their failures. */
    void end(long now) {
        List.copyOf(attempts.keySet()).forEach(connection -> close(connection, "not needed", now));
        foreignSinceNanos = OptionalLong.empty();
        greetingNanos = FIRST_GREETING_NANOS;
        untried.clear();
        failures.clear();
        rounds = 0;
    }

    /** Schedules the first attempt of a search for {@code pauseNanos} from now. */
    void begin(long pauseNanos, long now) {
        nextNanos = now + pauseNanos;
    }

    private void close(long connection, String reason, long now) {
        Attempt attempt = Objects.requireNonNull(attempts.remove(connection));
        outputs.add(new NodeEffect.Disconnect(connection, reason));
        if (attempt.stage == Stage.OPENING && now - attempt.sinceNanos >= SILENT_NANOS) {
            wasSilent.put(attempt.address, true);
        }
    }

    /** Closes a failed attempt and records the reason. Does nothing if the connection is not an attempt. */
    void failed(long connection, String reason, long now) {
        Attempt attempt = attempts.get(connection);
        if (attempt == null) {
            return;
        }
        if (attempt.stage != Stage.OPENING) {
            // The connection had opened, so the member may belong to this client's cluster and just not be serving yet.
            // Restart the timer for giving up.
            foreignSinceNanos = OptionalLong.empty();
        }
        close(connection, reason, now);
        failures.put(attempt.address, reason);
        nextNanos = untried.isEmpty() ? now + pause() : now;
    }

    /**
     * Closes an attempt that has reached another cluster. Returns true if the client should give up, because its
     * configured addresses have led only to another cluster for {@link #FOREIGN_NANOS}.
     */
    boolean foreign(long connection, String reason, long now) {
        Attempt attempt = attempts.get(connection);
        boolean isConfigured = attempt != null && options.servers().contains(attempt.address);
        OptionalLong since = foreignSinceNanos;
        failed(connection, reason, now);
        foreignSinceNanos = isConfigured ? OptionalLong.of(since.orElse(now)) : since;
        return isConfigured && now - since.orElse(now) >= FOREIGN_NANOS;
    }

    /** Closes the attempts that have taken too long, and pings those that wait for their welcome. */
    void tick(long heardUntil, long now) {
        boolean isPingDue = now - pingAtNanos >= 0;
        for (Map.Entry<Long, Attempt> each : List.copyOf(attempts.entrySet())) {
            if (heardUntil - each.getValue().endNanos() >= 0) {
                failed(each.getKey(), "no answer", now);
            } else if (isPingDue && each.getValue().stage == Stage.GREETED) {
                outputs.add(new NodeEffect.Tell(each.getKey(), new ClientMessage.Ping(now)));
                pingAtNanos = now + PING_NANOS;
            }
        }
    }

    boolean hasAttempts() {
        return !attempts.isEmpty();
    }

    boolean hasOpenAttempt() {
        return attempts.values().stream().anyMatch(attempt -> attempt.stage != Stage.OPENING);
    }

    /** Returns when {@link #search} or {@link #tick} is next needed. */
    long deadline(boolean isSearching, long far) {
        long first = isSearching && nextNanos - far < 0 ? nextNanos : far;
        for (Attempt attempt : attempts.values()) {
            first = attempt.endNanos() - first < 0 ? attempt.endNanos() : first;
            first = attempt.stage == Stage.GREETED && pingAtNanos - first < 0 ? pingAtNanos : first;
        }
        return first;
    }

    /** Returns a line about each tried address for error messages: its last failure, or else "no answer yet". */
    List<String> reasons() {
        TreeMap<String, String> all = new TreeMap<>(failures);
        attempts.values().forEach(attempt -> all.putIfAbsent(attempt.address, "no answer yet"));
        return all.entrySet().stream()
                .map(each -> each.getKey() + ": " + each.getValue())
                .toList();
    }
}
