package io.moorage.mount.exclusive;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import io.moorage.mount.budget.BufferPool;
import io.moorage.mount.files.Listings;
import io.moorage.mount.files.MountContext;
import io.moorage.mount.files.MountedTree.Shown;
import io.moorage.mount.files.ReadAhead;
import io.moorage.mount.files.Segment;
import io.moorage.mount.files.Stat;
import io.moorage.mount.linux.Errno;
import io.moorage.mount.remote.Waiter;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.ReadCall;
import io.moorage.protocol.v1.SeekCall;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Reads bytes and directories for an exclusive mount. Thread-safe.
 *
 * <p>A range comes from the log if all of it is unsent, and from the cluster if none of it is. Otherwise the log is committed first. The
 * same holds for a directory, unless the cache has all its names. While the cluster refuses the log, its answers are merged with the log.
 */
@NullMarked
final class ExclusiveReads implements Listings.Source {
    /** A listing from the cache is one page. */
    private static final int MAX_CACHED_PAGE = 4 * Listings.PAGE_ENTRIES;

    /**
     * How a read gets its bytes.
     *
     * @param unsent all of them, if the log had them
     * @param cleanSize the size of the file; 0 if it has unsent bytes
     * @param mergesAfter the last committed record, if the cluster lacks later ones in the range; else -1
     */
    private record Plan(
            int length, @Nullable ByteBuffer unsent, long generation, long version, long cleanSize, long mergesAfter) {}

    /** A page from the cache; or else the last committed record, if the directory has later ones. */
    private record PagePlan(@Nullable MountResponse cached, long mergesAfter) {}

    private final MountContext mount;
    private final LogSender sender;
    private final TreeCache cache;
    private final CallRunner calls;
    private final BufferPool buffers;

    ExclusiveReads(MountContext mount, LogSender sender, TreeCache cache, CallRunner calls) {
        this.mount = mount;
        this.sender = sender;
        this.cache = cache;
        this.calls = calls;
        this.buffers = mount.budget().replies();
    }

    void read(
            Waiter waiter, ExclusiveHandles.Handle handle, long offset, int length, Consumer<List<ByteBuffer>> reply) {
        while (!tryRead(waiter, handle, offset, length, reply)) {
            waiter.check();
        }
    }

    /** Returns false if a commit has come between the cluster's answer and the log. */
    private boolean tryRead(
            Waiter waiter, ExclusiveHandles.Handle handle, long offset, int length, Consumer<List<ByteBuffer>> reply) {
        long fileId = handle.fileId();
        Plan plan = calls.read(waiter, () -> plan(waiter, cache.existing(fileId), offset, length));
        if (plan.unsent != null) {
            try {
                reply.accept(List.of(plan.unsent.flip()));
            } finally {
                buffers.give(plan.unsent);
            }
        } else if (plan.length == 0) {
            reply.accept(List.of());
        } else if (plan.mergesAfter >= 0
                || !handle.readAhead().read(waiter, sourceOf(fileId, plan), offset, plan.length, reply)) {
            return fetch(waiter, fileId, offset, plan, reply);
        }
        return true;
    }

    private Plan plan(Waiter waiter, Node file, long offset, int wanted) {
        file.checkRegular();
        long size = file.file().getSize();
        int length = (int) Math.max(0, Math.min(wanted, size - offset));
        long unsent = length == 0 ? 0 : file.unsent.count(offset, offset + length);
        if (unsent == 0) {
            return new Plan(length, null, file.generation, file.version, file.unsent.isEmpty() ? size : 0, -1);
        }
        if (unsent < length) {
            return new Plan(
                    length,
                    null,
                    0,
                    0,
                    0,
                    sender.tryDrain(waiter, file.changedBy) ? -1 : sender.log().committed());
        }
        ByteBuffer buffer = TreeCache.Missing.bufferOf(buffers);
        try {
            file.unsent.read(offset, offset + length, buffer);
        } catch (RuntimeException e) {
            buffers.give(buffer);
            throw e;
        }
        return new Plan(length, buffer, 0, 0, 0, -1);
    }

    /** The cluster has fewer bytes if an unsent write has left a hole before it. */
    private boolean fetch(Waiter waiter, long fileId, long offset, Plan plan, Consumer<List<ByteBuffer>> reply) {
        AtomicBoolean isAnswered = new AtomicBoolean();
        mount.client().call(waiter, request(fileId, offset, plan.length, plan.version), null, (response, body) -> {
            int length = observe(fileId, offset, plan, response);
            ByteBuffer buffer = buffers.take(waiter);
            try {
                buffer.limit((int) Math.min(plan.length, response.getLength()));
                while (buffer.hasRemaining()) {
                    body.readSome(buffer);
                }
                UnsentRanges.putZeros(buffer.limit(plan.length), buffer.remaining());
                if (plan.mergesAfter < 0 || merge(fileId, offset, plan, buffer)) {
                    reply.accept(List.of(buffer.flip().limit(length)));
                    isAnswered.set(true);
                }
            } finally {
                buffers.give(buffer);
            }
        });
        return isAnswered.get();
    }

    private boolean merge(long fileId, long offset, Plan plan, ByteBuffer bytes) {
        synchronized (sender) {
            Node file = cache.peek(fileId);
            if (file == null || sender.log().committed() != plan.mergesAfter) {
                return false;
            }
            file.unsent.overlay(offset, offset + plan.length, bytes);
            return true;
        }
    }

    /** Learns the version of a file. Returns the length of a read, which a truncation may have overtaken. */
    private int observe(long fileId, long offset, Plan plan, MountResponse response) {
        synchronized (sender) {
            Node file = cache.peek(fileId);
            if (file == null) {
                return plan.length;
            }
            if (response.hasFile() && plan.cleanSize > 0 && file.generation == plan.generation) {
                file.version = response.getFile().getVersion();
            }
            return (int) Math.max(0, Math.min(plan.length, file.file().getSize() - offset));
        }
    }

    private static MountRequest.Builder request(long fileId, long offset, int length, long version) {
        return MountRequest.newBuilder()
                .setRead(ReadCall.newBuilder()
                        .setFile(TreeCache.refOf(fileId))
                        .setOffset(offset)
                        .setLength(length)
                        .setKnownVersion(version));
    }

    private ReadAhead.Source sourceOf(long fileId, Plan plan) {
        return new ReadAhead.Source() {
            @Override
            public long generation() {
                synchronized (sender) {
                    Node file = cache.peek(fileId);
                    return file == null ? -1 : file.generation;
                }
            }

            @Override
            public long size() {
                return generation() == plan.generation ? plan.cleanSize : 0;
            }

            @Override
            public void fetch(Segment segment) {
                mount.budget()
                        .threads()
                        .execute(() -> segment.fetch(receiver -> mount.client()
                                .call(segment, request(fileId, segment.offset, segment.length, 0), null, receiver)));
            }
        };
    }

    long seek(Waiter waiter, long fileId, long offset, boolean toHole) {
        record Unsent(RangeSet<Long> written, long size) {}
        Optional<Unsent> unsent = calls.read(waiter, () -> {
            Node file = cache.existing(fileId);
            return sender.tryDrain(waiter, file.changedBy)
                    ? Optional.empty()
                    : Optional.of(new Unsent(file.unsent.written(), file.file().getSize()));
        });
        return unsent.isEmpty()
                ? seekInCluster(waiter, fileId, offset, toHole)
                : seekWith(unsent.get().written, unsent.get().size, waiter, fileId, offset, toHole);
    }

    private long seekInCluster(Waiter waiter, long fileId, long offset, boolean toHole) {
        SeekCall.Builder call = SeekCall.newBuilder()
                .setFile(TreeCache.refOf(fileId))
                .setOffset(offset)
                .setToHole(toHole);
        return mount.client()
                .call(waiter, MountRequest.newBuilder().setSeek(call))
                .getLength();
    }

    /** Takes for data what the cluster or the log has written. lseek(2) allows that an unsent hole is reported as data. */
    private long seekWith(RangeSet<Long> written, long size, Waiter waiter, long fileId, long offset, boolean toHole) {
        if (offset < 0 || offset >= size) {
            throw new Errno(Errno.ENXIO);
        }
        long found = offset;
        do {
            Range<Long> run = written.rangeContaining(found);
            found = toHole && run != null ? run.upperEndpoint() : found;
            try {
                found = seekInCluster(waiter, fileId, found, toHole);
            } catch (Errno e) {
                // The cluster has a shorter file, or none yet.
                if (e.number() != Errno.ENXIO && e.number() != Errno.ESTALE) {
                    throw e;
                }
                found = toHole ? found : size;
            }
        } while (toHole && written.contains(found));
        RangeSet<Long> ahead = written.subRangeSet(Range.atLeast(offset));
        found = toHole || ahead.isEmpty() ? found : Math.min(found, ahead.span().lowerEndpoint());
        if (!toHole && found >= size) {
            throw new Errno(Errno.ENXIO);
        }
        return Math.min(found, size);
    }

    /** A listing need not show what changes after its first page. */
    @Override
    public MountResponse page(Waiter waiter, long directoryId, String after) {
        while (true) {
            PagePlan plan = calls.read(waiter, () -> planPage(waiter, cache.node(directoryId), after));
            if (plan.cached != null) {
                return plan.cached;
            }
            MountResponse page = cache.list(waiter, directoryId, after, Listings.PAGE_ENTRIES);
            if (plan.mergesAfter < 0) {
                return page;
            }
            synchronized (sender) {
                Node directory = cache.peek(directoryId);
                if (directory != null && cache.hasChangesAfter(plan.mergesAfter)) {
                    return directory.names.withChanges(page, after, plan.mergesAfter);
                }
            }
        }
    }

    private PagePlan planPage(Waiter waiter, Node directory, String after) {
        if (directory.isGone) {
            return new PagePlan(MountResponse.getDefaultInstance(), -1);
        }
        if (after.isEmpty() && (directory.createdBy > sender.log().committed() || isWorthListingFromCache(directory))) {
            return new PagePlan(pageOf(directory), -1);
        }
        boolean isCommitted = after.isEmpty()
                ? sender.tryDrain(waiter, directory.changedBy)
                : directory.changedBy <= sender.log().committed();
        return new PagePlan(null, isCommitted ? -1 : sender.log().committed());
    }

    /** Programs look at the files that they have listed. One page brings the attributes of all that were evicted. */
    private boolean isWorthListingFromCache(Node directory) {
        Collection<DirectoryNames.Name> names = directory.names.all().values();
        return directory.names.isComplete()
                && names.stream().filter(DirectoryNames.Name::exists).count() <= MAX_CACHED_PAGE
                && (directory.changedBy > sender.log().committed()
                        || names.stream().allMatch(name -> !name.exists() || cache.peek(name.id()) != null));
    }

    private static MountResponse pageOf(Node directory) {
        MountResponse.Builder page = MountResponse.newBuilder();
        new TreeMap<>(directory.names.all()).forEach((name, known) -> {
            if (known.exists()) {
                known.addTo(page, name);
            }
        });
        return page.build();
    }

    @Override
    public @Nullable Shown confirm(long directoryId, String name, Stat listed, long askedAt) {
        synchronized (sender) {
            Node directory = cache.peek(directoryId);
            DirectoryNames.Name known = directory == null ? null : directory.names.get(name);
            Node file =
                    known != null && known.id() == listed.id() && sender.isCurrent() ? cache.peek(listed.id()) : null;
            return file == null ? null : file.show();
        }
    }
}
