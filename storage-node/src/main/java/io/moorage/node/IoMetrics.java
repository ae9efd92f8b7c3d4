package io.moorage.node;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The kernel's counters for the disk and the network of a node. They include what other programs do on the same device or in the same
 * network namespace. A counter is NaN where Linux does not offer it, as on a file system without a block device.
 */
@NullMarked
final class IoMetrics implements MeterBinder {
    /** Linux counts in these, whatever the device's sectors are. */
    private static final int SECTOR_BYTES = 512;

    private static final Splitter FIELDS =
            Splitter.on(CharMatcher.anyOf(" :\n")).omitEmptyStrings();

    private final Path root;
    private final Path data;

    /**
     * @param root has the directories proc and sys
     * @param data a directory on the node's disk
     */
    IoMetrics(Path root, Path data) {
        this.root = root;
        this.data = data;
    }

    /** The registry refers to this object weakly, so the caller must keep it. */
    @Override
    public void bindTo(MeterRegistry registry) {
        FunctionCounter.builder("moorage.disk.reads", this, io -> io.disk(0))
                .description("read operations of the block device of the data directory; NaN without one")
                .register(registry);
        FunctionCounter.builder("moorage.disk.read.bytes", this, io -> io.disk(2) * SECTOR_BYTES)
                .description("bytes read from the block device of the data directory; NaN without one")
                .register(registry);
        FunctionCounter.builder("moorage.disk.writes", this, io -> io.disk(4))
                .description("write operations of the block device of the data directory; NaN without one")
                .register(registry);
        FunctionCounter.builder("moorage.disk.written.bytes", this, io -> io.disk(6) * SECTOR_BYTES)
                .description("bytes written to the block device of the data directory; NaN without one")
                .register(registry);
        FunctionCounter.builder("moorage.network.received.bytes", this, io -> io.network(1))
                .description("bytes that the node's pod or machine has received, without loopback")
                .register(registry);
        FunctionCounter.builder("moorage.network.sent.bytes", this, io -> io.network(9))
                .description("bytes that the node's pod or machine has sent, without loopback")
                .register(registry);
    }

    private double disk(int field) {
        try {
            Path stat = root.resolve("sys/dev/block")
                    .resolve(deviceName((Long) Files.getAttribute(data, "unix:dev")))
                    .resolve("stat");
            return Double.parseDouble(FIELDS.splitToList(Files.readString(stat)).get(field));
        } catch (IOException | RuntimeException e) {
            return Double.NaN;
        }
    }

    /** Returns major:minor, which a device number interleaves as makedev(3) does. */
    static String deviceName(long device) {
        long major = ((device >>> 8) & 0xfff) | ((device >>> 32) & 0xffff_f000L);
        long minor = (device & 0xff) | ((device >>> 12) & 0xffff_ff00L);
        return major + ":" + minor;
    }

    private double network(int field) {
        try {
            List<String> lines = Files.readAllLines(root.resolve("proc/net/dev"));
            return lines.stream()
                    .filter(line -> line.contains(":"))
                    .map(FIELDS::splitToList)
                    .filter(fields -> !fields.get(0).equals("lo"))
                    .mapToDouble(fields -> Double.parseDouble(fields.get(field)))
                    .sum();
        } catch (IOException | RuntimeException e) {
            return Double.NaN;
        }
    }
}
