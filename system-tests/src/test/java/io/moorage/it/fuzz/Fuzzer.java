package io.moorage.it.fuzz;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import com.sun.management.ThreadMXBean;
import io.moorage.api.files.BatchesTarget;
import io.moorage.api.s3.auth.PoliciesTarget;
import io.moorage.api.s3.auth.SignaturesTarget;
import io.moorage.api.s3.bucket.XmlTarget;
import io.moorage.backup.ResticTarget;
import io.moorage.mount.fuse.FuseTarget;
import io.moorage.protocol.bulk.BulkFramesTarget;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** Jazzer's entry point. Runs one {@link FuzzTarget}, and fails if an input takes too much memory or CPU time. */
@NullMarked
public final class Fuzzer {

    static final Map<String, Callable<FuzzTarget>> TARGETS = new TreeMap<>(Map.of(
            "aws-chunked", AwsChunkedTarget::new,
            "batches", BatchesTarget::new,
            "bulk-frames", BulkFramesTarget::new,
            "fuse", FuseTarget::new,
            "policies", PoliciesTarget::new,
            "restic", ResticTarget::new,
            "signatures", SignaturesTarget::new,
            "xml", XmlTarget::new));

    /** For an input of at most 32 KiB. Garbage counts too. */
    private static final long MAX_ALLOCATED_BYTES = 128 << 20;

    private static final long MAX_CPU_MS = 3000;
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    private static @Nullable FuzzTarget fuzzed;

    private Fuzzer() {}

    /** Writes the seeds of each target into a directory of its name, below the one given. */
    public static void main(String[] arguments) throws Exception {
        for (Map.Entry<String, Callable<FuzzTarget>> target : TARGETS.entrySet()) {
            Path directory = Files.createDirectories(Path.of(arguments[0], target.getKey()));
            List<byte[]> seeds = target.getValue().call().seeds();
            for (int i = 0; i < seeds.size(); i++) {
                Files.write(directory.resolve("seed-" + i), seeds.get(i));
            }
        }
    }

    /** Creates the target that the only argument names. */
    public static void fuzzerInitialize(String[] arguments) throws Exception {
        // Parsers log their refusals, of which there are millions.
        ((Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME)).setLevel(Level.OFF);
        fuzzed = Objects.requireNonNull(TARGETS.get(arguments[0]), arguments[0]).call();
    }

    public static void fuzzerTestOneInput(byte[] input) throws Exception {
        checkWithinBounds(Objects.requireNonNull(fuzzed), input);
    }

    static void checkWithinBounds(FuzzTarget target, byte[] input) throws Exception {
        // The first attempt may have paid for loading and instrumenting classes.
        if (excess(target, input).isPresent()) {
            excess(target, input).ifPresent(cost -> {
                throw new AssertionError("an input of " + input.length + " bytes takes " + cost);
            });
        }
    }

    /** Checks an input, and returns its cost if that is above a bound. */
    private static Optional<String> excess(FuzzTarget target, byte[] input) throws Exception {
        long bytesBefore = THREADS.getCurrentThreadAllocatedBytes();
        long nanosBefore = THREADS.getCurrentThreadCpuTime();
        target.check(input);
        long bytes = THREADS.getCurrentThreadAllocatedBytes() - bytesBefore;
        long ms = (THREADS.getCurrentThreadCpuTime() - nanosBefore) / 1_000_000;
        return bytes > MAX_ALLOCATED_BYTES || ms > MAX_CPU_MS
                ? Optional.of((bytes >> 20) + " MiB and " + ms + " ms of CPU time")
                : Optional.empty();
    }
}
