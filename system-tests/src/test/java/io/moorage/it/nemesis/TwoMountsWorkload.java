package io.moorage.it.nemesis;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.moorage.client.MoorageException;
import io.moorage.it.nemesis.history.History;
import io.moorage.it.nemesis.history.History.Anomaly;
import io.moorage.it.nemesis.history.Linearizability;
import io.moorage.it.nemesis.history.RegisterModel;
import io.moorage.it.nemesis.history.RegisterModel.Input;
import io.moorage.it.nemesis.history.RegisterModel.Output;
import io.moorage.it.nemesis.history.RegisterModel.Read;
import io.moorage.it.nemesis.history.RegisterModel.Write;
import io.moorage.it.nemesis.history.Timeline;
import io.moorage.protocol.v1.ErrorCode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntConsumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Programs on mounts of one volume, one on each mount. A call that fails with EIO or ESTALE may have taken effect.
 *
 * <ul>
 *   <li>A file that is written, closed and renamed over another is a linearizable register, and is read whole.
 *   <li>So is each block of a shared file that is overwritten in place, and then synced or closed.
 *   <li>Each append is in the log at most once and in one piece, and exactly once if its close has succeeded.
 *   <li>A counter that is incremented under a lock never gives a number twice, and keeps the last one.
 * </ul>
 */
@NullMarked
final class TwoMountsWorkload implements Workload {

    private static final String REPLACED = "replaced-";
    private static final String BLOCK = "block-";
    private static final String BLOCKS = "blocks";
    private static final String LOG = "log";
    private static final String COUNTER = "counter";
    private static final int MAX_FILE_SIZE = 1 << 20;

    /** A block is within one page, because the kernel reads each page at another time. Holes are between the blocks. */
    private static final int BLOCK_BYTES = 1024;

    private static final int BLOCK_DISTANCE = 33 * BLOCK_BYTES;
    private static final int RECORD_BYTES = 100;
    private static final Output WRITTEN = saw(RegisterModel.NOT_TOLD);

    private static final int STEPS_PER_KILL = 300;

    private final List<Path> mounts;
    private final IntConsumer killDaemon;
    private final RotatingKeys files = new RotatingKeys(REPLACED, 2, 40);
    private final RotatingKeys blocks = new RotatingKeys(BLOCK, 2, 40);
    private final AtomicLong contents = new AtomicLong();
    private final History<Input, Output> registers = new History<>();
    private final History<String, Long> others = new History<>();
    private final List<Anomaly> anomalies = new CopyOnWriteArrayList<>();

    /** The consumer kills the daemon of the mount with an index. */
    TwoMountsWorkload(List<Path> mounts, IntConsumer killDaemon) throws IOException {
        this.mounts = mounts;
        this.killDaemon = killDaemon;
        for (String name : List.of(BLOCKS, LOG, COUNTER)) {
            Files.createFile(mounts.get(0).resolve(name));
        }
    }

    @Override
    public String name() {
        return "mounts";
    }

    /** Locks belong to the process, so two threads on one mount would not exclude each other. */
    @Override
    public int clients() {
        return mounts.size();
    }

    @Override
    public void step(int client, SplittableRandom random) throws IOException {
        if (random.nextInt(STEPS_PER_KILL) == 0) {
            // The other client is in the middle of its step.
            killDaemon.accept((client + 1) % mounts.size());
        }
        switch (random.nextInt(6)) {
            case 0 -> replace(client, files.next(random), Content.next(contents, random, MAX_FILE_SIZE));
            case 1 -> read(client, files.next(random));
            case 2 -> overwrite(client, blocks.next(random), random.nextBoolean());
            case 3 -> read(client, blocks.next(random));
            case 4 -> append(client);
            default -> increment(client);
        }
    }

    private void replace(int client, String name, Content content) throws IOException {
        registers.run(name, client, new Write(content.name()), faulty(true, () -> {
            Path temporary = Files.write(mounts.get(client).resolve("new-" + content.number()), content.bytes());
            Files.move(temporary, temporary.resolveSibling(name), StandardCopyOption.ATOMIC_MOVE);
            return WRITTEN;
        }));
    }

    /** In the history, a write that is synced ends before its file is closed. */
    private void overwrite(int client, String block, boolean syncs) throws IOException {
        Content content = new Content(contents.incrementAndGet(), BLOCK_BYTES);
        others.run(BLOCKS, client, "open and close", faulty(true, () -> {
            try (FileChannel file = FileChannel.open(mounts.get(client).resolve(BLOCKS), WRITE)) {
                registers.run(block, client, new Write(content.name()), faulty(true, () -> {
                    file.write(ByteBuffer.wrap(content.bytes()), offset(block));
                    if (syncs) {
                        file.force(false);
                    } else {
                        file.close();
                    }
                    return WRITTEN;
                }));
            }
            return content.number();
        }));
    }

    private static long offset(String block) {
        String[] parts = block.split("-", -1);
        return (2 * Long.parseLong(parts[1]) + Long.parseLong(parts[2])) * BLOCK_DISTANCE;
    }

    /** Returns whether the read was answered. */
    private boolean read(int client, String key) throws IOException {
        return registers
                .run(key, client, new Read(), faulty(false, () -> {
                    byte[] bytes = key.startsWith(BLOCK) ? readBlock(client, key) : readFile(client, key);
                    return bytes == null
                            ? new Output(true, null, 0)
                            : saw(Content.identify(
                                    bytes,
                                    name -> report("the " + bytes.length + " bytes of '" + key
                                            + "' differ from content " + name)));
                }))
                .isPresent();
    }

    private byte @Nullable [] readFile(int client, String name) throws IOException {
        try {
            return Files.readAllBytes(mounts.get(client).resolve(name));
        } catch (NoSuchFileException e) {
            return null;
        }
    }

    private byte @Nullable [] readBlock(int client, String block) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(BLOCK_BYTES);
        try (FileChannel file = FileChannel.open(mounts.get(client).resolve(BLOCKS), READ)) {
            file.read(bytes, offset(block));
        }
        return Arrays.equals(bytes.array(), new byte[BLOCK_BYTES]) ? null : bytes.array();
    }

    private void append(int client) throws IOException {
        long number = contents.incrementAndGet();
        others.run(LOG, client, "append " + number, faulty(true, () -> {
            Files.write(mounts.get(client).resolve(LOG), new Content(number, RECORD_BYTES).bytes(), WRITE, APPEND);
            return number;
        }));
    }

    private void increment(int client) throws IOException {
        others.run(COUNTER, client, "increment", faulty(true, () -> {
            // Closing releases the lock.
            try (FileChannel file = FileChannel.open(mounts.get(client).resolve(COUNTER), READ, WRITE)) {
                file.lock();
                long next = count(file) + 1;
                file.write(ByteBuffer.allocate(Long.BYTES).putLong(0, next), 0);
                return next;
            }
        }));
    }

    private static long count(FileChannel file) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES);
        file.read(bytes, 0);
        return bytes.getLong(0);
    }

    /** Turns the errors that a fault or the other mount explains into those of the history. Others are anomalies. */
    private static <O> History.Call<O> faulty(boolean writes, History.Call<O> call) {
        return () -> {
            try {
                return call.run();
            } catch (IOException e) {
                String message = String.valueOf(e.getMessage());
                if (message.contains("Input/output error") || message.contains("Stale file handle")) {
                    throw new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, message, 0, writes, Duration.ZERO, e);
                }
                throw e;
            }
        };
    }

    private static Output saw(String content) {
        return new Output(true, content, RegisterModel.UNKNOWN_VERSION);
    }

    private void report(String what) {
        anomalies.add(new Anomaly(name(), what, ""));
    }

    /** Reads everything through each mount. */
    @Override
    public void finish() throws IOException {
        for (int client = 0; client < mounts.size(); client++) {
            for (String key : registers.keys()) {
                if (!read(client, key)) {
                    report("'" + key + "' cannot be read from a healthy cluster");
                }
            }
            checkLog(Files.readAllBytes(mounts.get(client).resolve(LOG)));
            try (FileChannel file = FileChannel.open(mounts.get(client).resolve(COUNTER), READ)) {
                checkCounter(count(file));
            }
        }
    }

    private void checkLog(byte[] log) {
        Set<String> found = new HashSet<>();
        for (int at = 0; at < log.length; at += RECORD_BYTES) {
            String place = "the record at byte " + at + " of the log";
            String name = Content.identify(
                    Arrays.copyOfRange(log, at, at + RECORD_BYTES), torn -> report(place + " is torn"));
            if (!found.add(name)) {
                report(place + " repeats " + name);
            }
        }
        acknowledged(LOG).stream()
                .filter(number -> !found.contains(new Content(number, RECORD_BYTES).name()))
                .forEach(number -> report("append " + number + " is lost"));
    }

    private void checkCounter(long last) {
        List<Long> given = acknowledged(COUNTER);
        if (new HashSet<>(given).size() < given.size()) {
            report("the counter gave a number twice: " + given);
        }
        int tried = others.of(COUNTER).size();
        if (last > tried || given.stream().anyMatch(number -> number > last)) {
            report("the counter is " + last + " after " + tried + " attempts, which gave " + given);
        }
    }

    private List<Long> acknowledged(String file) {
        return others.of(file).stream()
                .filter(operation -> !operation.hasUnknownOutcome())
                .map(History.Operation::output)
                .toList();
    }

    @Override
    public List<Anomaly> check(Timeline timeline) {
        List<Anomaly> all = new ArrayList<>(anomalies);
        all.addAll(Linearizability.check(name(), new RegisterModel(), registers, timeline));
        return all;
    }

    @Override
    public History.Counts counts() {
        return registers.counts().plus(others.counts());
    }
}
