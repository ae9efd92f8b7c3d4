package io.moorage.mount.files;

import com.google.protobuf.ByteString;
import io.moorage.mount.budget.BufferPool;
import io.moorage.mount.remote.MountClient;
import io.moorage.mount.remote.Waiter;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.MountedFile;
import io.moorage.protocol.v1.ReadCall;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Reads bytes for open files: from their {@link ReadAhead}, or else from the cluster. Thread-safe.
 *
 * <p>While the attributes of a file are {@linkplain Freshness fresh}, a read names their version, and the API server need not ask the home
 * group. Those bytes are as recent as the pages that the kernel keeps. A lock ends the freshness, and a read with O_DIRECT names no version.
 */
@NullMarked
final class HandleReads {
    /** The call that checks a file at its opening also brings its bytes, if it is this small. */
    static final int SMALL_FILE_BYTES = 128 * 1024;

    private final MountContext mount;
    private final Inodes inodes;
    private final WriteBack writeBack;

    HandleReads(MountContext mount, Inodes inodes, WriteBack writeBack) {
        this.mount = mount;
        this.inodes = inodes;
        this.writeBack = writeBack;
    }

    /** Asks the cluster for the file of a new handle. */
    MountedFile askAtOpen(Waiter waiter, HandleTable.Handle handle) {
        Inode inode = handle.inode;
        Stat known = inode.statIfKnown();
        if (handle.writable
                || known == null
                || known.size() == 0
                || known.size() > SMALL_FILE_BYTES
                || inode.hasPages()) {
            return inodes.ask(waiter, inode);
        }
        return fetch(waiter, inode, range(0, SMALL_FILE_BYTES), (response, body) -> {
                    long generation = inode.generation();
                    boolean current = !writeBack.isDirty(inode.id())
                            && inode.stat().version() == response.getFile().getVersion();
                    Segment segment = current && response.getLength() > 0
                            ? handle.readAhead.startWith((int) response.getLength(), generation)
                            : null;
                    if (segment != null) {
                        try {
                            segment.fill(body);
                        } finally {
                            segment.end();
                        }
                    }
                })
                .getFile();
    }

    /** Passes the bytes of a range to {@code reply}, in direct buffers; fewer at the end of the file. */
    void read(
            Waiter waiter,
            HandleTable.Handle handle,
            long offset,
            int length,
            boolean direct,
            Consumer<List<ByteBuffer>> reply) {
        Inode inode = handle.inode;
        if (writeBack.affects(inode, offset, length)) {
            writeBack.drain(waiter, inode.id());
        }
        if (handle.readAhead.read(waiter, sourceOf(inode), offset, length, reply)) {
            return;
        }
        BufferPool pool = mount.budget().replies();
        ReadCall.Builder call = range(offset, length);
        if (!direct && inodes.isFresh(inode)) {
            call.setKnownVersion(inode.stat().version());
        }
        fetch(waiter, inode, call, (response, body) -> {
            ByteBuffer buffer = pool.take(waiter);
            try {
                buffer.limit((int) Math.min(length, response.getLength()));
                while (buffer.hasRemaining()) {
                    body.readSome(buffer);
                }
                reply.accept(List.of(buffer.flip()));
            } finally {
                pool.give(buffer);
            }
        });
    }

    /** As {@link #read}, from a copy of the whole file. */
    void readCopy(Waiter waiter, ByteString copy, long offset, int length, Consumer<List<ByteBuffer>> reply) {
        BufferPool pool = mount.budget().replies();
        ByteBuffer buffer = pool.take(waiter);
        try {
            copy.substring((int) Math.min(offset, copy.size()), (int) Math.min(offset + length, copy.size()))
                    .copyTo(buffer);
            reply.accept(List.of(buffer.flip()));
        } finally {
            pool.give(buffer);
        }
    }

    private ReadAhead.Source sourceOf(Inode inode) {
        return new ReadAhead.Source() {
            @Override
            public long generation() {
                return inode.generation();
            }

            /** Nothing is read ahead in a file that has unsent writes. */
            @Override
            public long size() {
                Stat stat = writeBack.isDirty(inode.id()) ? null : inode.statIfKnown();
                return stat == null ? 0 : stat.size();
            }

            @Override
            public void fetch(Segment segment) {
                mount.budget().threads().execute(() -> fill(inode, segment));
            }
        };
    }

    private void fill(Inode inode, Segment segment) {
        segment.fetch(receiver -> fetch(segment, inode, range(segment.offset, segment.length), receiver));
    }

    private static ReadCall.Builder range(long offset, int length) {
        return ReadCall.newBuilder().setOffset(offset).setLength(length);
    }

    private MountResponse fetch(Waiter waiter, Inode inode, ReadCall.Builder call, MountClient.Receiver receiver) {
        call.setFile(inodes.ref(inode.id()));
        long askedAt = mount.clock().nanos();
        return mount.client().call(waiter, MountRequest.newBuilder().setRead(call), null, (response, body) -> {
            if (response.hasFile()) {
                inode.observe(
                        Stat.of(response.getFile()), askedAt, mount.clock().nanos());
            }
            receiver.receive(response, body);
        });
    }
}
