package io.moorage.client.pins;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.rpc.GroupCalls;
import io.moorage.client.rpc.GroupDirectory;
import io.moorage.client.rpc.NodeChannels;
import io.moorage.protocol.tasks.Timers;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.PinResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Keeps entries readable while they are read, also if they are replaced or deleted meanwhile. {@link OpenRead} has the rules.
 *
 * <p>The timer only finds out what is due. Each call gets a virtual thread, and a pin or a read has at most one under way. So a group
 * that does not answer delays no other. Thread-safe.
 */
public final class PinManager implements AutoCloseable {
    private static final long STEP_MS = 250;

    private final ScheduledThreadPoolExecutor timer = Timers.named("reader-pins");
    private final AtomicBoolean isStarted = new AtomicBoolean();
    private final ExecutorService threads = Executors.newThreadPerTaskExecutor(
            Thread.ofVirtual().name("reader-pin").factory());
    private final Set<OpenRead> reads = ConcurrentHashMap.newKeySet();
    private final ReaderPins pins;
    private final GraceRenewals graces;

    public PinManager(GroupCalls calls, NodeChannels channels, GroupDirectory directory) {
        this.pins = new ReaderPins(
                (volume, command, options) ->
                        calls.submit(volume, command, options).getPin(),
                threads,
                System::nanoTime);
        this.graces = new GraceRenewals(channels, directory, threads);
    }

    /** A pin with the pinned entry, if any. @param release ends it, without waiting for the group */
    public record Pinned(PinResult pin, Runnable release) {}

    /**
     * Pins an earlier state, so that it outlasts its snapshot or the history window. Needs store format 5.
     *
     * @param version 0: the present state
     * @throws MoorageException COMPACTED if the state is not retained
     */
    public Pinned pinState(VolumeRef volume, long version, CallOptions options) {
        start();
        ReaderPins.Held pin = pins.create(volume, version, options.withAsOfVersion(0));
        return new Pinned(pin.result(), pin::release);
    }

    /** See {@link ReaderPins#share}. */
    public ReaderPins.Held share(VolumeRef volume, Entry entry, long asOfVersion) {
        start();
        return pins.share(volume, entry, asOfVersion);
    }

    /** Protects an entry until the result is closed. Calls no node. @param pin null if the read has none yet */
    public OpenRead protect(
            VolumeRef volume, Entry entry, long asOfVersion, ReaderPins.Held pin, OpenRead.Lookup lookup) {
        start();
        OpenRead read = new OpenRead(volume, entry, asOfVersion, pin, lookup, pins, reads::remove);
        reads.add(read);
        return read;
    }

    private void start() {
        if (!isStarted.get() && isStarted.compareAndSet(false, true)) {
            timer.scheduleWithFixedDelay(this::step, STEP_MS, STEP_MS, TimeUnit.MILLISECONDS);
        }
    }

    private void step() {
        pins.step();
        List<GraceRenewals.Content> unpinned = new ArrayList<>();
        for (OpenRead read : reads) {
            read.step(threads, graces.intervalNanos(), unpinned::add);
        }
        graces.renew(unpinned);
    }

    @Override
    public void close() {
        timer.shutdown();
        threads.shutdown();
    }
}
