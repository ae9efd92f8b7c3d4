package io.moorage.node.replica;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.moorage.node.disk.DurableFiles;
import io.moorage.node.rpc.PeerClient;
import io.moorage.node.store.command.Versions;
import io.moorage.node.store.record.ExtentRef;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.CheckpointChunk;
import io.moorage.protocol.v1.CheckpointFile;
import io.moorage.protocol.v1.CloseCheckpointRequest;
import io.moorage.protocol.v1.Member;
import io.moorage.protocol.v1.OpenCheckpointRequest;
import io.moorage.protocol.v1.OpenCheckpointResponse;
import io.moorage.protocol.v1.ReadCheckpointFileRequest;
import io.moorage.protocol.v1.ReadInlineRequest;
import io.moorage.protocol.v1.ReplicaServiceGrpc;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Copies the state of a group from its other members, and verifies checksums on the way. Thread-safe. */
final class PeerDownloads {
    private static final Logger LOG = LoggerFactory.getLogger(PeerDownloads.class);
    private static final int ATTEMPTS_PER_FILE = 5;

    private final UUID group;
    private final ByteString groupId;
    private final Supplier<List<Member>> members;
    private final PeerClient client;

    /** @param members the group's other members, the leader first if it is known */
    PeerDownloads(UUID group, Supplier<List<Member>> members, PeerClient client) {
        this.group = group;
        this.groupId = GroupId.bytes(group);
        this.members = members;
        this.client = client;
    }

    /**
     * Copies a checkpoint of the group's state.
     *
     * @param directory is created, or emptied
     * @param leader address that is tried first; empty if unknown
     * @return the position of the copy
     * @throws IOException if no member has applied {@code minIndex}, or none could be copied from
     */
    Versions.Position state(Path directory, long minIndex, String leader) throws IOException {
        IOException last = new IOException("group " + group + ": no other member is known");
        Set<String> addresses = new LinkedHashSet<>();
        if (!leader.isEmpty()) {
            addresses.add(leader);
        }
        members.get().forEach(member -> addresses.add(member.getServiceAddress()));
        for (String address : addresses) {
            try {
                return stateFrom(address, directory, minIndex);
            } catch (StatusRuntimeException | IOException e) {
                LOG.warn("group {}: cannot copy the state from {}: {}", group, address, e.toString());
                last = new IOException("group " + group + ": cannot copy the state from " + address, e);
            }
        }
        throw last;
    }

    /** Asks the members in turn for the bytes of an inline extent, until {@code accepts} returns true. Returns whether it did. */
    boolean inline(ExtentRef extent, Predicate<ByteString> accepts) {
        ReadInlineRequest request = ReadInlineRequest.newBuilder()
                .setGroupId(groupId)
                .setVolumeId(extent.volumeId())
                .setIdHigh(extent.idHigh())
                .setIdLow(extent.idLow())
                .build();
        for (Member member : members.get()) {
            try {
                if (accepts.test(ReplicaServiceGrpc.newBlockingStub(client.channel(member.getServiceAddress()))
                        .withDeadlineAfter(2, TimeUnit.SECONDS)
                        .readInline(request)
                        .getData())) {
                    return true;
                }
            } catch (StatusRuntimeException e) {
                LOG.debug("group {}: {} gives no inline extent: {}", group, member.getNodeId(), e.toString());
            }
        }
        return false;
    }

    private Versions.Position stateFrom(String address, Path directory, long minIndex) throws IOException {
        ReplicaServiceGrpc.ReplicaServiceBlockingStub stub =
                ReplicaServiceGrpc.newBlockingStub(client.channel(address));
        OpenCheckpointResponse checkpoint = stub.withDeadlineAfter(60, TimeUnit.SECONDS)
                .openCheckpoint(OpenCheckpointRequest.newBuilder()
                        .setGroupId(groupId)
                        .setMinIndex(Math.max(0, minIndex))
                        .setOmitFileChecksums(true)
                        .build());
        try {
            DurableFiles.deleteTree(directory);
            Files.createDirectories(directory);
            long bytes = checkpoint.getFilesList().stream()
                    .mapToLong(CheckpointFile::getSize)
                    .sum();
            LOG.info("group {}: copying a state of {} bytes from {}", group, bytes, address);
            for (CheckpointFile file : checkpoint.getFilesList()) {
                copyFile(stub, checkpoint, file, directory);
            }
            LOG.info(
                    "group {}: copied the state at log index {} from {}: {} files, {} bytes",
                    group,
                    checkpoint.getIndex(),
                    address,
                    checkpoint.getFilesCount(),
                    bytes);
            return new Versions.Position(checkpoint.getTerm(), checkpoint.getIndex(), 0, 0, 0, 0);
        } finally {
            try {
                stub.withDeadlineAfter(5, TimeUnit.SECONDS)
                        .closeCheckpoint(CloseCheckpointRequest.newBuilder()
                                .setCheckpointId(checkpoint.getCheckpointId())
                                .build());
            } catch (StatusRuntimeException e) {
                // The other member drops idle checkpoints by itself.
            }
        }
    }

    /** Copies one file; after a broken connection it resumes at the last byte received. */
    private static void copyFile(
            ReplicaServiceGrpc.ReplicaServiceBlockingStub stub,
            OpenCheckpointResponse checkpoint,
            CheckpointFile file,
            Path directory)
            throws IOException {
        String name = file.getName();
        if (name.contains("/") || name.startsWith(".")) {
            throw new IOException("checkpoint has a file with the forbidden name '" + name + "'");
        }
        try (FileChannel out =
                FileChannel.open(directory.resolve(name), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            for (int attempt = 1; out.size() < file.getSize(); attempt++) {
                try {
                    appendFrom(stub, checkpoint.getCheckpointId(), name, out);
                } catch (StatusRuntimeException e) {
                    if (attempt == ATTEMPTS_PER_FILE) {
                        throw e;
                    }
                    LOG.info("resuming the copy of {} at byte {} after {}", name, out.size(), e.toString());
                }
            }
            if (out.size() != file.getSize()) {
                throw new IOException("file " + name + " has a wrong size after copying");
            }
            out.force(true);
        }
    }

    private static void appendFrom(
            ReplicaServiceGrpc.ReplicaServiceBlockingStub stub, String checkpoint, String name, FileChannel out)
            throws IOException {
        Iterator<CheckpointChunk> chunks = stub.withDeadlineAfter(10, TimeUnit.MINUTES)
                .readCheckpointFile(ReadCheckpointFileRequest.newBuilder()
                        .setCheckpointId(checkpoint)
                        .setName(name)
                        .setOffset(out.size())
                        .build());
        while (chunks.hasNext()) {
            CheckpointChunk chunk = chunks.next();
            if (Crc32c.of(chunk.getData()) != chunk.getCrc32C()) {
                throw new IOException("a chunk of " + name + " has a wrong checksum");
            }
            ByteBuffer data = chunk.getData().asReadOnlyByteBuffer();
            while (data.hasRemaining()) {
                out.write(data, out.size());
            }
        }
    }
}
