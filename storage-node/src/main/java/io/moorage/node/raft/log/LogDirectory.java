package io.moorage.node.raft.log;

import io.moorage.node.disk.DurableFiles;
import io.moorage.node.disk.StorageDirectory;
import io.moorage.node.raft.ratis.RatisClient;
import io.moorage.protocol.v1.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.apache.ratis.util.SizeInBytes;
import org.jspecify.annotations.NullMarked;

/** Creates the directory of a Raft log, and reads and writes the members that a closed log starts with. */
@NullMarked
public final class LogDirectory {
    /** Ratis' file with a group's latest committed membership. */
    private static final String CONFIGURATION = "raft-meta.conf";

    /** Any membership in the log has a higher index, and so wins. Ratis refuses -1. */
    private static final long BEFORE_THE_LOG = -2;

    private LogDirectory() {}

    /**
     * Creates an empty log that knows its members, atomically. Ratis keeps them only in memory until the first leader has written them to
     * the log: {@code docs/development/upstream/ratis.md#forgotten-members}. For one thread at a time.
     *
     * @param members empty for a replica that will be added to an existing group
     * @return the directory
     * @throws IOException also if the group has a log
     */
    public static Path create(StorageDirectory directory, UUID group, List<Member> members) throws IOException {
        Path draft = directory.root().resolve("new-log");
        DurableFiles.deleteTree(draft);
        try (RaftStorage storage = RaftStorage.newBuilder()
                .setDirectory(draft.toFile())
                .setOption(RaftStorage.StartupOption.FORMAT)
                .setStorageFreeSpaceMin(SizeInBytes.ZERO)
                .build()) {
            storage.initialize();
        }
        if (!members.isEmpty()) {
            writeMembers(draft, BEFORE_THE_LOG, members);
        }
        Path log = directory.raft().resolve(group.toString());
        DurableFiles.move(draft, log);
        return log;
    }

    /** Ratis uses the membership with the highest index, of this one and those in the log. */
    public static void writeMembers(Path log, long index, List<Member> members) throws IOException {
        RaftConfigurationProto.Builder configuration = RaftConfigurationProto.newBuilder();
        members.forEach(
                member -> configuration.addPeers(RatisClient.peer(member).getRaftPeerProto()));
        LogEntryProto entry = LogEntryProto.newBuilder()
                .setIndex(index)
                .setConfigurationEntry(configuration)
                .build();
        write(log, entry);
    }

    private static void write(Path log, LogEntryProto entry) throws IOException {
        DurableFiles.write(log.resolve("current").resolve(CONFIGURATION), entry.toByteArray());
    }

    /** Writes a membership unless the file has it, or a later one. Ratis ignores a failed write, which leaves the file empty or outdated. */
    public static void ensureMembers(Path log, long term, long index, RaftConfigurationProto members)
            throws IOException {
        LogEntryProto stored = read(log);
        if (!stored.hasConfigurationEntry() || stored.getIndex() < index) {
            write(
                    log,
                    LogEntryProto.newBuilder()
                            .setTerm(term)
                            .setIndex(index)
                            .setConfigurationEntry(members)
                            .build());
        }
    }

    /**
     * Replaces a damaged file by the last membership in the log that is known to be committed, or else by the first. Ratis writes the later ones when
     * it applies them. The first one gets no index, because a leader may yet replace its entry.
     */
    static void mendMembers(Path log, List<LogEntryProto> logged, long commitIndex) throws IOException {
        if (!logged.isEmpty()) {
            write(
                    log,
                    logged.stream()
                            .filter(entry -> entry.getIndex() <= commitIndex)
                            .reduce((earlier, later) -> later)
                            .orElse(logged.get(0).toBuilder()
                                    .setIndex(BEFORE_THE_LOG)
                                    .build()));
        }
    }

    /** Returns the old and new members of the stored membership, and of all later ones in the log. A node may appear several times. */
    static List<Member> readPossibleMembers(Path log) throws IOException {
        LogEntryProto stored = read(log);
        return Stream.concat(
                        Stream.of(stored),
                        new LogFiles(log).memberships().stream().filter(entry -> entry.getIndex() > stored.getIndex()))
                .map(LogEntryProto::getConfigurationEntry)
                .flatMap(each -> Stream.concat(each.getOldPeersList().stream(), each.getPeersList().stream()))
                .map(LogDirectory::member)
                .toList();
    }

    /** Writes the members of a group's only copy again, unless they are right. The file has no checksum. */
    static void mendOnlyMember(Path log, Member self) throws IOException {
        List<Member> stored = readMembers(log);
        if (stored.isEmpty()
                || (stored.size() == 1 && !stored.get(0).getNodeId().equals(self.getNodeId()))) {
            writeMembers(log, BEFORE_THE_LOG, List.of(self));
        }
    }

    static boolean hasDamagedMembers(Path log) throws IOException {
        return Files.exists(log.resolve("current").resolve(CONFIGURATION))
                && readMembers(log).isEmpty();
    }

    /** Returns the latest membership that was committed here, or else the first one; empty if the replica has yet to join, or it is damaged. */
    public static List<Member> readMembers(Path log) throws IOException {
        try {
            return read(log).getConfigurationEntry().getPeersList().stream()
                    .map(LogDirectory::member)
                    .toList();
        } catch (IllegalArgumentException e) {
            return List.of();
        }
    }

    /** Returns an empty entry if the file is missing or damaged. */
    private static LogEntryProto read(Path log) throws IOException {
        Path file = log.resolve("current").resolve(CONFIGURATION);
        try {
            return LogEntryProto.parseFrom(Files.exists(file) ? Files.readAllBytes(file) : new byte[0]);
        } catch (InvalidProtocolBufferException e) {
            return LogEntryProto.getDefaultInstance();
        }
    }

    private static Member member(RaftPeerProto peer) {
        return RatisClient.member(RaftPeer.newBuilder()
                .setId(peer.getId())
                .setAddress(peer.getAddress())
                .setClientAddress(peer.getClientAddress())
                .setPriority(peer.getPriority())
                .build());
    }
}
