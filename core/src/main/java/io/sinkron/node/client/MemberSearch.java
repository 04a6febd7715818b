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
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * A client's attempts to connect. It tries the addresses in its own order, by rendezvous hashing (Thaler and
 * Ravishankar, 1998), so clients spread evenly without asking how many a member has. An attempt that hangs doesn't hold
 * up the next one (RFC 8305). Pure.
 */
@NullMarked
final class MemberSearch {
    private static final long OPEN_NANOS = Duration.ofSeconds(10).toNanos();
    private static final long FIRST_PAUSE_NANOS = Duration.ofMillis(25).toNanos();
    private static final int MAX_DOUBLINGS = 4;

    /** The time between two pings of an unanswered greeting. Only an end that sends learns of a lost connection. */
    private static final long PING_NANOS = Duration.ofMillis(250).toNanos();

    private final ClientOptions options;
    private final RandomGenerator random;
    private final Outputs outputs;
    private final Map<Long, Attempt> attempts = new LinkedHashMap<>();
    private final ArrayDeque<String> untried = new ArrayDeque<>();

    /** Why the last attempt at each address has failed. */
    private final TreeMap<String, String> failures = new TreeMap<>();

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

    /** @param sinceNanos when it has reached its stage */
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

    /** Returns the addresses of the live members that own a part of the ring, the best one first. */
    List<String> preferred(ClientMessage.Status known) {
        return inOrder(
                known.active().members().stream().filter(Member::isOwner).map(member -> address(member.id(), known)));
    }

    /** A transport that was given no addresses knows the members by their names. */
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
     * @param last the addresses of the member that the client has just had; they are tried last
     * @param staggerNanos after how long the next address is tried as well
     */
    void search(ClientMessage.Status known, List<String> last, long staggerNanos, long now) {
        if (now - nextNanos < 0) {
            return;
        }
        if (untried.isEmpty()) {
            Set<String> all = new LinkedHashSet<>(preferred(known));
            all.addAll(inOrder(options.servers().stream()));
            all.addAll(inOrder(known.group().memberAddresses().keySet().stream().map(id -> address(id, known))));
            last.forEach(all::remove);
            all.addAll(last);
            failures.keySet().retainAll(all);
            attempts.values().forEach(attempt -> all.remove(attempt.address));
            untried.addAll(all);
            rounds++;
        }
        nextNanos = now + staggerNanos;
        if (!untried.isEmpty()) {
            connect(untried.remove(), now);
        }
    }

    void connect(String address, long now) {
        attempts.put(++lastConnection, new Attempt(address, Stage.OPENING, 0, now));
        outputs.add(new NodeEffect.Connect(lastConnection, address));
    }

    /** Notes that a connection has opened; returns false if it is no attempt. */
    boolean opened(long connection, int version, long now) {
        return attempts.computeIfPresent(
                        connection, (number, old) -> new Attempt(old.address, Stage.OPEN, version, now))
                != null;
    }

    /** Greets the members of all open attempts. The client must have no member, or it could see what they lack. */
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

    /** Ends the search with an attempt that was accepted; empty if there is no such attempt. */
    Optional<Found> accept(long connection) {
        Attempt attempt = attempts.get(connection);
        if (attempt == null || attempt.stage != Stage.GREETED) {
            return Optional.empty();
        }
        attempts.remove(connection);
        end();
        return Optional.of(new Found(attempt.address, attempt.version, attempt.sinceNanos));
    }

    /** Closes all attempts, and forgets their failures. */
    void end() {
        attempts.keySet().forEach(connection -> outputs.add(new NodeEffect.Disconnect(connection, "not needed")));
        attempts.clear();
        untried.clear();
        failures.clear();
        rounds = 0;
    }

    /** Begins a search after this pause. */
    void begin(long pauseNanos, long now) {
        nextNanos = now + pauseNanos;
    }

    /** Closes an attempt; ignores other connections. After a round of failures the pause doubles, up to 0.8 s. */
    void failed(long connection, String reason, long now) {
        Attempt attempt = attempts.remove(connection);
        if (attempt == null) {
            return;
        }
        outputs.add(new NodeEffect.Disconnect(connection, reason));
        failures.put(attempt.address, reason);
        long pause = FIRST_PAUSE_NANOS << Math.min(rounds, MAX_DOUBLINGS);
        nextNanos = untried.isEmpty() ? now + pause + random.nextLong(pause) : now;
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

    /** Returns when {@link #search} or {@link #tick} is next needed. */
    long deadline(boolean isSearching, long far) {
        long first = isSearching && nextNanos - far < 0 ? nextNanos : far;
        for (Attempt attempt : attempts.values()) {
            first = attempt.endNanos() - first < 0 ? attempt.endNanos() : first;
            first = attempt.stage == Stage.GREETED && pingAtNanos - first < 0 ? pingAtNanos : first;
        }
        return first;
    }

    /** Returns what has become of each address, for people. */
    List<String> reasons() {
        TreeMap<String, String> all = new TreeMap<>(failures);
        attempts.values().forEach(attempt -> all.putIfAbsent(attempt.address, "no answer yet"));
        return all.entrySet().stream()
                .map(each -> each.getKey() + ": " + each.getValue())
                .toList();
    }
}
