package io.moorage.cli.files;

import com.google.common.hash.Hashing;
import io.moorage.cli.files.SyncSide.TreeItem;
import io.moorage.protocol.Hashes;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Remembers from one sync to the next which files had equal contents, so that they are not read again. A pair is known by a hash of
 * what every write changes: the version in a volume, and the inode's change time on this machine. A lost or damaged record costs only
 * time. Not thread-safe.
 */
@NullMarked
final class EqualPairs {
    private static final int MAX_PAIRS = 2_000_000;

    /** A file system's clock has steps of up to 2 s, and a second write within one step leaves the same change time. */
    private static final Duration CLOCK_STEP = Duration.ofSeconds(2);

    /** Each sync from a new snapshot has a record of its own, so unused records are deleted. */
    private static final Duration MAX_IDLE = Duration.ofDays(60);

    private final Optional<Path> file;
    private final Instant start;
    private final long[] known;
    private final LongStream.Builder confirmed = LongStream.builder();
    private int count;

    /** The name identifies both sides. The start precedes their listings. */
    EqualPairs(Optional<Path> directory, String name, Instant start) {
        this.file =
                directory.map(path -> path.resolve(HexFormat.of().formatHex(Hashes.sha256(name), 0, 16) + ".pairs"));
        this.start = start;
        this.known = file.map(EqualPairs::read).orElse(new long[0]);
    }

    private static long[] read(Path file) {
        try (InputStream in = Files.newInputStream(file)) {
            ByteBuffer bytes = ByteBuffer.wrap(in.readNBytes(MAX_PAIRS * Long.BYTES));
            long[] pairs = new long[bytes.remaining() / Long.BYTES];
            bytes.asLongBuffer().get(pairs);
            return pairs;
        } catch (IOException e) {
            return new long[0];
        }
    }

    boolean contains(TreeItem source, TreeItem target) {
        return Arrays.binarySearch(known, hash(source, target)) >= 0;
    }

    /** Keeps a pair for the next sync. */
    void add(TreeItem source, TreeItem target) {
        if (count < MAX_PAIRS && isSettled(source) && isSettled(target)) {
            count++;
            confirmed.add(hash(source, target));
        }
    }

    private boolean isSettled(TreeItem item) {
        Instant changedAt = item.changedAt();
        return item.remote() != null
                || (changedAt != null && changedAt.plus(CLOCK_STEP).isBefore(start));
    }

    private static long hash(TreeItem source, TreeItem target) {
        byte[] path = source.path().getBytes(StandardCharsets.UTF_8);
        ByteBuffer facts = ByteBuffer.allocate(path.length + 12 * Long.BYTES).put(path);
        for (TreeItem item : List.of(source, target)) {
            facts.putLong(item.id()).putLong(item.size());
            put(facts, item.mtime());
            put(facts, item.changedAt());
        }
        return Hashing.farmHashFingerprint64().hashBytes(facts.array()).asLong();
    }

    private static void put(ByteBuffer facts, @Nullable Instant time) {
        if (time != null) {
            facts.putLong(time.getEpochSecond()).putLong(time.getNano());
        }
    }

    void save() throws IOException {
        if (file.isEmpty() || count == 0) {
            return;
        }
        ByteBuffer bytes = ByteBuffer.allocate(count * Long.BYTES);
        confirmed.build().sorted().forEach(bytes::putLong);
        Path directory =
                Files.createDirectories(Objects.requireNonNull(file.get().getParent()));
        Files.write(file.get(), bytes.array());
        try (DirectoryStream<Path> records = Files.newDirectoryStream(directory, "*.pairs")) {
            for (Path each : records) {
                if (Files.getLastModifiedTime(each).toInstant().plus(MAX_IDLE).isBefore(start)) {
                    Files.deleteIfExists(each);
                }
            }
        }
    }
}
