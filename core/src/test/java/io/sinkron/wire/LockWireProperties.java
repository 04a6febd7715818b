package io.sinkron.wire;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.sinkron.Bytes;
import io.sinkron.NodeId;
import io.sinkron.common.Command.CommandId;
import io.sinkron.common.JobPlan;
import io.sinkron.common.Limits;
import io.sinkron.lock.CycleStep;
import io.sinkron.lock.DeadlockPolicy;
import io.sinkron.lock.JobRun;
import io.sinkron.lock.JobStatus;
import io.sinkron.lock.LastTick;
import io.sinkron.lock.LockGraph;
import io.sinkron.lock.LockGraph.RefusedCycle;
import io.sinkron.lock.LockMode;
import io.sinkron.lock.LockOwner;
import io.sinkron.lock.LockStatus;
import io.sinkron.lock.LockStatus.Holder;
import io.sinkron.lock.SessionStatus;
import io.sinkron.machine.lock.LockAnswer;
import io.sinkron.machine.lock.LockAnswer.LockView;
import io.sinkron.machine.lock.LockCommand;
import io.sinkron.machine.lock.LockCommand.Remember;
import io.sinkron.machine.lock.LockMessage;
import io.sinkron.machine.lock.LockRecord;
import io.sinkron.machine.lock.LockRecord.HoldImage;
import io.sinkron.machine.lock.LockRecord.LevelImage;
import io.sinkron.machine.lock.LockRecord.LockImage;
import io.sinkron.machine.lock.LockRecord.RememberedImage;
import io.sinkron.machine.lock.LockRecord.SessionImage;
import io.sinkron.machine.lock.LockRecord.TicketImage;
import io.sinkron.machine.lock.LockRecord.WaitImage;
import io.sinkron.spi.MalformedMessageException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

/** {@link LockWire} reads what it writes. Bytes that it accepts are written again as the same bytes. */
class LockWireProperties {
    private static final int FIRST_RECORD = 16;

    @Provide
    Arbitrary<Object> values() {
        return Arbitraries.randomValue(random -> new Maker(random).value());
    }

    @Property(tries = 3_000)
    void messagesSurviveEncodingUnchanged(@ForAll("values") Object value) throws MalformedMessageException {
        assertEquals(value, decode(encode(value), kind(value)));
    }

    @Property(tries = 1_000)
    void truncatedInputIsMalformed(@ForAll("values") Object value, @ForAll @IntRange(max = 999) int permille) {
        byte[] bytes = encode(value);
        byte[] cut = Arrays.copyOf(bytes, (int) (bytes.length * (long) permille / 1_000));
        assertThrows(MalformedMessageException.class, () -> decode(cut, kind(value)));
    }

    @Property(tries = 3_000)
    void damagedBytesAreMalformedOrMeanExactlyWhatTheySay(
            @ForAll("values") Object value, @ForAll int at, @ForAll byte damage) {
        byte[] bytes = encode(value);
        bytes[Math.floorMod(at, bytes.length)] ^= damage;
        randomBytesAreMalformedOrReencodeToThemselves(bytes, kind(value));
    }

    @Property(tries = 3_000)
    void arbitraryBytesAreMalformedOrMeanExactlyWhatTheySay(
            @ForAll @Size(min = 1, max = 64) byte[] bytes, @ForAll @IntRange(min = 16, max = 51) int type) {
        for (int kind = 0; kind < 4; kind++) {
            byte[] typed = bytes.clone();
            typed[0] = (byte) (kind == 3 ? FIRST_RECORD + type % 6 : type);
            randomBytesAreMalformedOrReencodeToThemselves(typed, kind);
        }
    }

    private static void randomBytesAreMalformedOrReencodeToThemselves(byte[] bytes, int kind) {
        Object value;
        try {
            value = decode(bytes, kind);
        } catch (MalformedMessageException malformed) {
            return;
        }
        assertArrayEquals(bytes, encode(value), () -> "read as " + value);
    }

    @Example
    void everyKindHasItsOwnTypeByteWithinItsRange() {
        Set<Byte> messages = new HashSet<>();
        Set<Byte> commands = new HashSet<>();
        Set<Byte> answers = new HashSet<>();
        Maker maker = new Maker(new Random(1));
        maker.messages().forEach(value -> messages.add(encode(value)[0]));
        maker.commands().forEach(value -> commands.add(encode(value)[0]));
        maker.answers().forEach(value -> answers.add(encode(value)[0]));
        assertEquals(LockMessage.class.getPermittedSubclasses().length, messages.size());
        assertEquals(LockCommand.class.getPermittedSubclasses().length, commands.size());
        assertEquals(LockAnswer.class.getPermittedSubclasses().length, answers.size());
        assertTrue(messages.stream().allMatch(type -> type >= 48 && type <= 63));
        assertTrue(commands.stream().allMatch(type -> type >= 16 && type <= 47));
        assertTrue(answers.stream().allMatch(type -> type >= 16 && type <= 63));
    }

    @Example
    void aHugeCountIsRefusedBeforeAnythingIsMade() {
        byte[] bytes = new WireWriter()
                .u8(FIRST_RECORD)
                .varint(0)
                .varint(Integer.MAX_VALUE)
                .toByteArray();
        assertThrows(MalformedMessageException.class, () -> decode(bytes, 3));
    }

    private static int kind(Object value) {
        return value instanceof LockMessage
                ? 0
                : value instanceof LockCommand ? 1 : value instanceof LockAnswer ? 2 : 3;
    }

    private static byte[] encode(Object value) {
        WireWriter out = new WireWriter();
        if (value instanceof LockMessage message) {
            LockWire.write(out, message);
        } else if (value instanceof LockCommand command) {
            LockWire.writeCommand(out, command);
        } else if (value instanceof LockAnswer answer) {
            LockWire.writeAnswer(out, answer);
        } else {
            ImageWire.write(out, (LockRecord) value);
        }
        return out.toByteArray();
    }

    private static Object decode(byte[] bytes, int kind) throws MalformedMessageException {
        WireReader in = new WireReader(Bytes.wrap(bytes));
        int type = in.u8();
        Object value = switch (kind) {
            case 0 -> LockWire.read(type, in);
            case 1 -> LockWire.readCommand(type, in);
            case 2 -> LockWire.readAnswer(type, in);
            default -> ImageWire.read(type, in);
        };
        in.end();
        return value;
    }

    /** Creates random values of every type. Lists have one to a few elements. */
    private static final class Maker {
        private static final List<String> TEXTS =
                List.of("", "a", "default", "orders/42", "naïve", "\uD83D\uDD12", "x".repeat(128), "é".repeat(100));
        private final Random random;

        Maker(Random random) {
            this.random = random;
        }

        Object value() {
            List<Object> all = new ArrayList<>(messages());
            all.addAll(commands());
            all.addAll(answers());
            all.addAll(records());
            return all.get(random.nextInt(all.size()));
        }

        List<LockMessage> messages() {
            return List.of(
                    new LockMessage.KeepAlive(number(), text()),
                    new LockMessage.KeepAliveAnswer(number(), text(), number()),
                    new LockMessage.KeepAliveRefused(number()));
        }

        List<LockCommand> commands() {
            return List.<LockCommand>of(
                    new LockCommand.OpenSession(text(), number(), text(), node()),
                    new LockCommand.CloseSession(text()),
                    new LockCommand.ExpireSession(text(), number()),
                    new LockCommand.Acquire(owner(), text(), mode(), -number(), text(), policy(), remember(), terms()),
                    new LockCommand.AcquireAll(
                            owner(), List.of(wanted(), wanted()), -number(), text(), policy(), remember()),
                    new LockCommand.CloseGrant(id()),
                    new LockCommand.PassTime(),
                    new LockCommand.Release(owner(), text(), number(), remember()),
                    new LockCommand.CancelWait(id(), flag(), flag()),
                    new LockCommand.Downgrade(owner(), text(), number(), remember()),
                    new LockCommand.ForceRelease(text()),
                    new LockCommand.RevokeHold(owner(), text(), number()),
                    new LockCommand.ReadLock(text()),
                    new LockCommand.ReadLocks(text(), text(), random.nextInt()),
                    new LockCommand.ForgetTick(text()),
                    new LockCommand.FinishTick(owner(), text(), number(), -number()),
                    new LockCommand.ReadTicks(text(), text(), random.nextInt()),
                    new LockCommand.ReportJob(text(), new JobPlan(number(), number()), number(), run()),
                    new LockCommand.ControlJob(text(), LockCommand.JobAction.values()[random.nextInt(4)], number()),
                    new LockCommand.ReadJob(text(), number()),
                    new LockCommand.ReadJobs(text(), text(), random.nextInt(), number()),
                    new LockCommand.ReadGraph(),
                    new LockCommand.ReadSessions(text()));
        }

        List<LockAnswer> answers() {
            List<LockAnswer> answers = new ArrayList<>(List.of(
                    new LockAnswer.SessionOpened(text(), number()),
                    new LockAnswer.Done(),
                    granted(),
                    new LockAnswer.Released(text(), depth()),
                    new LockAnswer.ForceReleased(text(), List.of(owner(), owner())),
                    view(),
                    new LockAnswer.LockViews(List.of(view(), view()), text()),
                    new LockAnswer.Ticks(List.of(tick(text()), tick(text())), text()),
                    new LockAnswer.TickPast(text(), random.nextLong()),
                    new LockAnswer.JobView(Optional.of(job()), new JobPlan(number(), number()), number()),
                    new LockAnswer.Jobs(List.of(job(), job()), text()),
                    new LockAnswer.WrongJobState(text(), LockAnswer.WrongJobState.Reason.values()[random.nextInt(5)]),
                    new LockAnswer.WaitCancelled(text()),
                    new LockAnswer.SessionExpired(text()),
                    new LockAnswer.IdempotencyMismatch(text()),
                    new LockAnswer.TooMany(text(), number()),
                    new LockAnswer.NotHolder(text(), owner(), -number()),
                    new LockAnswer.Deadlock(text(), List.of(step(), step())),
                    new LockAnswer.LockTimeout(text(), List.of(holder()), number(), number(), text())));
            answers.add(new LockAnswer.GrantedAll(List.of(granted(), granted())));
            answers.add(new LockAnswer.GraphView(
                    List.of(new LockGraph.Edge(owner(), owner(), text())), List.of(refused())));
            answers.add(new LockAnswer.SessionViews(List.of(new SessionStatus(
                    text(),
                    text(),
                    number(),
                    node(),
                    List.of(new SessionStatus.Hold(text(), text(), mode(), number())),
                    List.of(new SessionStatus.Wait(text(), text(), mode(), depth()))))));
            return answers;
        }

        private List<LockRecord> records() {
            SessionImage session = new SessionImage(text(), text(), number(), node(), List.of(), List.of());
            LockImage lock = new LockImage(
                    text(),
                    List.of(new HoldImage(
                            owner(),
                            mode(),
                            number(),
                            depth(),
                            number(),
                            List.of(new LevelImage(Optional.of(text()), number(), List.of(id(), id()))),
                            text())),
                    List.of(wait(number(), List.of())),
                    List.of(wait(number(), List.of(wait(0, List.of())))),
                    List.of(wait(number(), List.of())),
                    number());
            RememberedImage remembered = new RememberedImage(flag(), text(), random.nextLong(), granted());
            return List.of(
                    new LockRecord.Head(number(), List.of(refused())),
                    new LockRecord.OfSession(number(), session),
                    new LockRecord.OfKey(number(), text(), remembered),
                    new LockRecord.OfLock(number(), lock),
                    new LockRecord.OfTick(
                            tick(lock.lock()),
                            flag() ? Optional.of(id()) : Optional.empty(),
                            flag() ? Optional.of(tick(lock.lock())) : Optional.empty()));
        }

        private JobStatus job() {
            return new JobStatus(text(), flag(), flag(), flag(), millis(), millis(), run(), run(), run());
        }

        private Optional<JobRun> run() {
            JobRun.Outcome outcome = JobRun.Outcome.values()[random.nextInt(5)];
            return Optional.of(new JobRun(-number(), number(), text(), text(), number(), millis(), outcome, text()))
                    .filter(run -> flag());
        }

        private OptionalLong millis() {
            return flag() ? OptionalLong.of(number()) : OptionalLong.empty();
        }

        private LastTick tick(String name) {
            return new LastTick(name, random.nextLong(), number());
        }

        private WaitImage wait(long order, List<WaitImage> followers) {
            return new WaitImage(
                    owner(),
                    mode(),
                    text(),
                    policy(),
                    remember(),
                    terms(),
                    random.nextInt(Limits.MAX_LOCKS_AT_ONCE + 1),
                    order,
                    List.of(new TicketImage(id(), number())),
                    followers);
        }

        private LockCommand.Terms terms() {
            return new LockCommand.Terms(
                    depth(), number(), number(), flag() ? OptionalLong.of(random.nextLong()) : OptionalLong.empty());
        }

        private LockCommand.Wanted wanted() {
            return new LockCommand.Wanted(text(), mode());
        }

        private LockAnswer.Granted granted() {
            return new LockAnswer.Granted(owner(), text(), mode(), number(), depth());
        }

        private LockView view() {
            return new LockView(
                    text(),
                    List.of(new Holder(owner(), mode(), number(), depth(), text())),
                    List.of(new LockStatus.Waiter(owner(), mode(), depth(), number(), text())),
                    number());
        }

        private Holder holder() {
            return new Holder(owner(), mode(), number(), depth());
        }

        private RefusedCycle refused() {
            return new RefusedCycle(-number(), List.of(step()));
        }

        private CycleStep step() {
            return new CycleStep(owner(), text(), text(), mode(), owner(), mode());
        }

        private LockOwner owner() {
            return new LockOwner(text(), text());
        }

        private CommandId id() {
            return new CommandId(node(), Math.max(1, number()), Math.max(1, number()));
        }

        private NodeId node() {
            return NodeId.of("n" + random.nextInt(20));
        }

        private Optional<Remember> remember() {
            return flag() ? Optional.of(new Remember(text(), random.nextLong())) : Optional.empty();
        }

        private LockMode mode() {
            return flag() ? LockMode.EXCLUSIVE : LockMode.SHARED;
        }

        private DeadlockPolicy policy() {
            return flag() ? DeadlockPolicy.WAIT : DeadlockPolicy.REJECT;
        }

        private String text() {
            return TEXTS.get(random.nextInt(TEXTS.size()));
        }

        /** Returns mostly small numbers, sometimes up to the greatest. */
        private long number() {
            return random.nextLong() >>> 1 + random.nextInt(63);
        }

        private int depth() {
            return 1 + (random.nextInt() >>> 1 + random.nextInt(30)) % 1_000_000;
        }

        private boolean flag() {
            return random.nextBoolean();
        }
    }
}
