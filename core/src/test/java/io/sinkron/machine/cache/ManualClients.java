package io.sinkron.machine.cache;

import static org.junit.jupiter.api.Assertions.assertNull;

import io.sinkron.Answer;
import io.sinkron.NodeId;
import io.sinkron.cluster.Member;
import io.sinkron.cluster.View;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/** Two real members and any number of real clients. Messages arrive in order, unless the test holds them back. */
final class ManualClients {
    private static final List<NodeId> IDS = List.of(NodeId.of("n1"), NodeId.of("n2"));

    final Party.Member first = new Party.Member(IDS.get(0));
    final Party.Member second = new Party.Member(IDS.get(1));
    final MemoryTable memory = new MemoryTable();
    final Map<Long, Answer> answers = new HashMap<>();
    final List<CacheEffect.Compute> functions = new ArrayList<>();
    final List<CacheEffect.Changed> changes = new ArrayList<>();
    /** The parties that take no message and no tick. */
    final Set<Party> paused = new HashSet<>();

    long now;
    /** How many attempts the clients have sent. */
    int attempts;

    private final List<Party> parties = new ArrayList<>(List.of(first, second));
    /** The two ends of each connection, by its number. */
    private final List<Link> links = new ArrayList<>();

    private final Map<Party, Integer> present = new HashMap<>();
    private final List<Delivery> way = new ArrayList<>();
    private long calls;

    private record Link(Party client, Party member) {}

    private record Delivery(Party to, Party.Event event) {}

    ManualClients() {
        View view = new View(1, IDS.stream().map(id -> new Member(id, 1, 1)).toList());
        for (Party member : parties) {
            take(member, new Party.Among(new Replica.Active(view, Replica.FixedPlacement.of(view, IDS.get(1)))));
        }
    }

    /** Adds a client of the first member. */
    Party.Client client() {
        return client(CacheOptions.DEFAULT);
    }

    Party.Client client(CacheOptions options) {
        Party.Client client = new Party.Client(parties.size(), options);
        parties.add(client);
        connect(client, first);
        return client;
    }

    private void connect(Party client, Party.Member member) {
        present.put(client, links.size());
        links.add(new Link(client, member));
        take(client, new Party.Connect());
    }

    /** Breaks a client's connection, unnoticed by its member, and connects it to the second member. */
    @SuppressWarnings("ReferenceEquality") // asks for the same instance
    void failOver(Party client) {
        way.removeIf(delivery -> delivery.to() == client);
        client.take(new Party.Close(0), now);
        connect(client, second);
        settle();
    }

    /** Makes a call without delivering its messages. */
    long begin(Party party, CacheRequest request) {
        long call = ++calls;
        take(party, new Party.Call(call, request));
        return call;
    }

    /** Makes a call, and delivers all messages. Returns its answer, null if it has none yet. */
    Answer call(Party party, CacheRequest request) {
        long call = begin(party, request);
        settle();
        return answers.get(call);
    }

    /** Gives the first member a message as if from its first client, and delivers all that follow. */
    void forge(LoanMessage message) {
        take(first, new Party.Receive(0, message));
        settle();
    }

    void settle() {
        settleUntil(message -> false);
    }

    /** Delivers messages until the next one is of this kind on a connection, and pauses its receiver. */
    void settleUntil(Predicate<LoanMessage> kind) {
        for (int i = 0; i < way.size(); i++) {
            Delivery next = way.get(i);
            if (next.event() instanceof Party.Receive receive && kind.test(receive.message())) {
                paused.add(next.to());
            } else if (!paused.contains(next.to())) {
                way.remove(i);
                take(next.to(), next.event());
                i = -1;
            }
        }
    }

    /** Returns the messages that are on their way on connections. */
    List<LoanMessage> onConnections() {
        return way.stream()
                .map(Delivery::event)
                .filter(Party.Receive.class::isInstance)
                .map(event -> ((Party.Receive) event).message())
                .toList();
    }

    /** Lets time pass in steps of 100 ms. */
    void pass(long millis) {
        for (long left = millis; left > 0; left -= 100) {
            now += 100_000_000;
            parties.stream().filter(party -> !paused.contains(party)).forEach(party -> take(party, new Party.Tick()));
            settle();
        }
    }

    /** Ends the function that has run longest, at this client. */
    void compute(Party.Client client) {
        CacheEffect.Compute run = functions.remove(0);
        run.function()
                .start(
                        run.present(),
                        run.clusterMillis(),
                        change -> client.cache.computed(run.call(), run.run(), change, now));
        take(client, new Party.Tick());
        settle();
    }

    private void take(Party party, Party.Event event) {
        for (CacheEffect effect : party.take(event, now)) {
            if (effect instanceof CacheEffect.Send send) {
                NodeId from = IDS.get(parties.indexOf(party));
                way.add(new Delivery(
                        parties.get(IDS.indexOf(send.to())),
                        new Party.Among(new Replica.Deliver(from, send.message()))));
            } else if (effect instanceof CacheEffect.ToMember send) {
                attempts += send.message() instanceof LoanMessage.Ask ? 1 : 0;
                int link = present.get(party);
                way.add(new Delivery(links.get(link).member(), new Party.Receive(link, send.message())));
            } else if (effect instanceof CacheEffect.ToClient send) {
                Party client = links.get((int) send.client()).client();
                if (present.get(client) == send.client()) {
                    way.add(new Delivery(client, new Party.Receive(0, send.message())));
                }
            } else if (effect instanceof CacheEffect.Memory asked) {
                way.add(new Delivery(
                        party, new Party.Among(new Replica.Answered(asked.operation(), memory.apply(asked.op())))));
            } else if (effect instanceof CacheEffect.Complete done) {
                assertNull(answers.put(done.call(), done.answer()), "a call is answered twice");
            } else if (effect instanceof CacheEffect.Compute function) {
                functions.add(function);
            } else if (effect instanceof CacheEffect.Changed change) {
                changes.add(change);
            }
        }
    }
}
