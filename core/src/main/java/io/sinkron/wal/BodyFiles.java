package io.sinkron.wal;

import io.sinkron.Bytes;
import io.sinkron.snapshot.BodyRef;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The files with the bodies of a member's waiting messages. A file is a plain sequence of bodies, whose lengths and
 * checksums are in the references to them. {@link BodyWriter} appends to the files, and this class reads them and
 * decides when each may be deleted.
 *
 * <p>A file is kept while the saved snapshot refers to it, while it is {@linkplain #pin pinned}, or if it was still
 * being written when that snapshot began. The member's state can refer to no other file, because every message in it is
 * either in that snapshot or arrived later. Nor can it refer to a file that has only {@linkplain #abandon abandoned}
 * bodies.
 *
 * <p>Thread-safe. No method waits for the disk while it holds this object's lock, so the event loop may pin files.
 */
@NullMarked
public final class BodyFiles {
    private static final Pattern NAME = Pattern.compile("bodies-(0[0-9]{9})\\.dat");

    /** A compaction begins when the saved snapshot's files have more than this part of its bodies as waste. */
    private static final int WASTE_PART = 4;

    private final Disk disk;
    private final TreeMap<Integer, Long> sizes = new TreeMap<>();
    private final Map<Integer, Integer> pins = new HashMap<>();
    private final Map<Integer, Long> abandoned = new HashMap<>();

    /** The bytes that the saved snapshot refers to in each file. */
    private Map<Integer, Long> saved = Map.of();

    /** The first file that may have bodies from after the beginning of the saved snapshot. */
    private int firstLater = 1;

    private volatile @Nullable IOException failure;

    BodyFiles(Disk disk) {
        this.disk = disk;
    }

    static String name(int number) {
        return String.format(Locale.ROOT, "bodies-%010d.dat", number);
    }

    /** Whether a file of a data directory contains the bodies of messages. */
    public static boolean isBodyFile(String name) {
        return NAME.matcher(name).matches();
    }

    /** Finds the existing files. Returns the lowest number that is above all of theirs. */
    int open() throws IOException {
        int next = 1;
        for (String name : disk.list()) {
            Matcher matcher = NAME.matcher(name);
            if (matcher.matches()) {
                int number = Integer.parseInt(matcher.group(1));
                try (Disk.File file = disk.open(name, false)) {
                    grown(number, file.size());
                }
                next = Math.max(next, number + 1);
            }
        }
        saved(Map.of(), next);
        return next;
    }

    synchronized void grown(int number, long size) {
        sizes.put(number, size);
    }

    /** Checks that a body's file exists and is long enough, without reading it. */
    synchronized void require(BodyRef ref) throws DamagedLogException {
        Long size = sizes.get(ref.file());
        if (size == null) {
            throw damaged(ref.file(), 0, "the file is missing, although it has the bodies of waiting messages");
        } else if (ref.offset() < 0 || (long) ref.offset() + ref.length() > size) {
            throw damaged(ref.file(), size, "the file ends before the body of a waiting message");
        }
    }

    private DamagedLogException damaged(int file, long offset, String reason) {
        return new DamagedLogException(disk.describe(), name(file), offset, reason);
    }

    /** Keeps files from being deleted until as many calls of {@link #unpin} have named them. */
    public synchronized void pin(Collection<Integer> files) {
        files.forEach(file -> pins.merge(file, 1, Integer::sum));
    }

    public synchronized void unpin(Collection<Integer> files) {
        files.forEach(file -> pins.computeIfPresent(file, (_, count) -> count == 1 ? null : count - 1));
    }

    /** Notes that a snapshot is durable, and that all earlier ones are deleted. */
    synchronized void saved(Map<Integer, Long> bytesByFile, int firstLaterFile) {
        saved = bytesByFile;
        firstLater = firstLaterFile;
    }

    /** Notes that nothing will ever refer to so many bytes of each file. */
    synchronized void abandon(Map<Integer, Long> bytesByFile) {
        bytesByFile.forEach((file, bytes) -> abandoned.merge(file, bytes, Long::sum));
    }

    /** The newest file may still get bodies. */
    private synchronized boolean isInUse(int file) {
        boolean isAbandoned = file < sizes.lastKey() && Objects.equals(sizes.get(file), abandoned.get(file));
        return (file >= firstLater && !isAbandoned) || saved.containsKey(file);
    }

    /** Returns the size of the files that the member's state may refer to. */
    synchronized long usedBytes() {
        return sizes.entrySet().stream()
                .filter(file -> isInUse(file.getKey()))
                .mapToLong(Map.Entry::getValue)
                .sum();
    }

    /** Deletes the files that nothing refers to any more. */
    void deleteUnused() throws IOException {
        for (int file : takeUnused()) {
            disk.delete(name(file));
        }
    }

    private synchronized List<Integer> takeUnused() {
        List<Integer> unused = sizes.keySet().stream()
                // planted: body-02
                .filter(file -> !isInUse(file) && !pins.containsKey(file))
                .toList();
        unused.forEach(sizes::remove);
        unused.forEach(abandoned::remove);
        return unused;
    }

    /**
     * Chooses the files whose bodies the next snapshot copies forward, the emptiest first. It copies about half of the
     * backlog at most, which bounds the disk space that a compaction needs.
     *
     * @param toleratedBytes the waste that is never worth a compaction
     */
    synchronized Set<Integer> sparse(long toleratedBytes) {
        record Use(int file, long live, long size) {}
        List<Use> uses = new ArrayList<>();
        new TreeMap<>(saved)
                .headMap(firstLater)
                .forEach((file, live) -> uses.add(new Use(file, live, sizes.getOrDefault(file, live))));
        uses.sort(Comparator.comparingDouble(use -> (double) use.live / use.size));
        long live = uses.stream().mapToLong(Use::live).sum();
        long waste = uses.stream().mapToLong(Use::size).sum() - live;
        long copied = 0;
        Set<Integer> sparse = new HashSet<>();
        for (Use use : uses) {
            if (waste <= live / WASTE_PART + toleratedBytes || copied > live / 2 + toleratedBytes) {
                break;
            }
            sparse.add(use.file);
            waste -= use.size - use.live;
            copied += use.live;
        }
        return sparse;
    }

    /** Records a failure that must stop the member, which {@link #requireSound} reports from now on. */
    <E extends IOException> E failed(E cause) {
        if (failure == null) {
            failure = cause;
        }
        return cause;
    }

    void requireSound() throws IOException {
        IOException cause = failure;
        if (cause != null) {
            throw cause;
        }
    }

    /**
     * Reads bodies and verifies their checksums. The caller must have pinned their files.
     *
     * @throws DamagedLogException naming the file and offset of the first damaged body
     */
    public List<Bytes> read(List<BodyRef> refs) throws IOException {
        List<Bytes> bodies = new ArrayList<>(refs.size());
        try (Reader reader = new Reader()) {
            for (BodyRef ref : refs) {
                bodies.add(reader.read(ref));
            }
        }
        return bodies;
    }

    Reader reader() {
        return new Reader();
    }

    /** Reads bodies, and keeps the last file open for the next one. For one thread. */
    final class Reader implements AutoCloseable {
        private Disk.@Nullable File file;
        private int number;

        private Reader() {}

        Bytes read(BodyRef ref) throws IOException {
            require(ref);
            if (file == null || number != ref.file()) {
                close();
                number = ref.file();
                file = disk.open(name(number), false);
            }
            ByteBuffer into = ByteBuffer.allocate(ref.length());
            file.read(ref.offset(), into);
            Bytes body = Bytes.wrap(into.array());
            if (into.hasRemaining() || BodyRef.checksum(body) != ref.checksum()) {
                throw damaged(number, ref.offset(), "wrong checksum of a message's body of " + ref.length() + " bytes");
            }
            return body;
        }

        @Override
        public void close() throws IOException {
            if (file != null) {
                file.close();
                file = null;
            }
        }
    }
}
