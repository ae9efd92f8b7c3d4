package io.moorage.node.raft.log;

import io.moorage.node.disk.DurableFiles;
import io.moorage.node.encryption.LogCipher;
import io.moorage.node.raft.ratis.RatisSettings;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * Changes the key of a closed log, or deletes its beginning; {@link LogSegment} has the file format. Terms and indexes stay as they are, and Raft compares nothing
 * else. Purging would not do, because Ratis keeps the open segment and thousands of entries before a snapshot.
 */
public final class LogRewrite {
    private interface EntryVisitor {
        void visit(LogEntryProto entry) throws IOException;
    }

    private LogRewrite() {}

    /** Tells the cipher which keys a log needs. @param log directory of a group's log */
    public static void trackKeys(Path log, LogCipher cipher) throws IOException {
        if (!cipher.hasKeys()) {
            cipher.trackPlain();
            return;
        }
        for (Path segment : segments(log)) {
            read(segment, entry -> {
                if (entry.hasStateMachineLogEntry()) {
                    cipher.track(entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer());
                }
            });
        }
    }

    /** Encrypts all entries with the active key. Replaces each file atomically, so a crash leaves a valid log with both keys. */
    public static void run(Path log, LogCipher cipher) throws IOException {
        Path temporary = log.resolve("rewritten");
        for (Path segment : segments(log)) {
            if (LogSegment.check(segment).state() != LogSegment.State.WHOLE) {
                throw new IOException(segment + " is damaged");
            }
            try (FileOutputStream file = new FileOutputStream(temporary.toFile())) {
                CRC32C crc = new CRC32C();
                DataOutputStream out =
                        new DataOutputStream(new CheckedOutputStream(new BufferedOutputStream(file), crc));
                out.write(LogSegment.HEADER);
                read(segment, entry -> {
                    crc.reset();
                    rewrite(entry, cipher).writeDelimitedTo(out);
                    out.writeInt((int) crc.getValue());
                });
                out.flush();
                file.getFD().sync();
                DurableFiles.move(temporary, segment);
            } finally {
                Files.deleteIfExists(temporary);
            }
        }
    }

    /**
     * Deletes the segments that begin at or before an index, oldest first, so that a crash leaves a valid log. Ratis closes a segment when
     * the term changes.
     *
     * @param durableIndex the state needs no entry up to here
     * @return false, and deletes nothing, if one of these segments is open or still needed
     */
    public static boolean deleteThrough(Path log, long index, long durableIndex) throws IOException {
        TreeMap<Long, Path> obsolete = new TreeMap<>();
        for (Path segment : segments(log)) {
            String[] range =
                    segment.getFileName().toString().replaceFirst("\\D+", "").split("-");
            if (Long.parseLong(range[0]) <= index) {
                if (range.length == 1 || Long.parseLong(range[1]) > durableIndex) {
                    return false;
                }
                obsolete.put(Long.parseLong(range[0]), segment);
            }
        }
        for (Path segment : obsolete.values()) {
            DurableFiles.delete(segment);
        }
        return true;
    }

    private static LogEntryProto rewrite(LogEntryProto entry, LogCipher cipher) throws IOException {
        if (!entry.hasStateMachineLogEntry()) {
            return entry;
        }
        ByteBuffer decrypted =
                cipher.decrypt(entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer());
        byte[] plain = new byte[decrypted.remaining()];
        decrypted.get(plain);
        LogEntryProto rewritten = entry.toBuilder()
                .setStateMachineLogEntry(entry.getStateMachineLogEntry().toBuilder()
                        .setLogData(UnsafeByteOperations.unsafeWrap(cipher.encrypt(plain))))
                .build();
        if (rewritten.getSerializedSize() > RatisSettings.MAX_ENTRY_BYTES - 64) {
            throw new IOException("log entry " + entry.getIndex()
                    + " of an earlier release is too long to be encrypted; it has to be purged first");
        }
        return rewritten;
    }

    private static List<Path> segments(Path log) throws IOException {
        try (var files = Files.list(log.resolve("current"))) {
            return files.filter(file -> file.getFileName().toString().matches("log_(inprogress_|\\d+-)\\d+"))
                    .toList();
        }
    }

    /** Visits the entries that have valid checksums. */
    private static void read(Path segment, EntryVisitor visitor) throws IOException {
        long entries = LogSegment.check(segment).goodEntries();
        try (InputStream in = new BufferedInputStream(Files.newInputStream(segment))) {
            in.readNBytes(LogSegment.HEADER.length);
            for (long i = 0; i < entries; i++) {
                visitor.visit(LogEntryProto.parseDelimitedFrom(in));
                in.skipNBytes(Integer.BYTES);
            }
        }
    }
}
