package io.moorage.node.disk;

import static io.moorage.protocol.text.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.tree.SystemFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data directory of one storage node. A process holds its lock while it is open.
 *
 * <pre>
 * node.json              format version, node name, incarnation
 * node.json.copy         the same after a checksum; replaces a damaged node.json
 * lock                   locked by the process that uses the directory
 * raft/{group}/          Raft log of each replica; with a file accept-loss or accept-missing-extents until a recovered replica has opened
 * groups/{group}/        state, extents and wrapped keys of each replica
 * locked/{group}/        Raft log of an encrypted replica, only while the node starts
 * lost/                  what a salvage has replaced, or could not use; kept for manual inspection
 * accept-loss            created by the owner, so that the next start opens incomplete replicas that are only copies
 * spare-space            see {@link SpareSpace}
 * new-log/               Raft log of a replica, only while it is created
 * removed/               Raft logs that Ratis moved away when their groups were removed
 * successions/{group}    id of the group that replaced a group without a majority
 * superseded/{group}/    replica of such a group that was not used for the replacement; kept for manual inspection
 * </pre>
 */
public final class StorageDirectory implements AutoCloseable {
    /** Version of the layout and of all files in the directory. A node refuses any other. */
    public static final int FORMAT_VERSION = 2;

    private static final Logger LOG = LoggerFactory.getLogger(StorageDirectory.class);

    /**
     * Identifies a storage node as a Raft member. The incarnation is drawn when the directory is first used, so a node that lost
     * its disk returns as a new member: a Raft peer that forgot what it acknowledged would break Raft.
     *
     * @param name {@code node.name}: stays the same over restarts and disk losses
     * @param incarnation 8 lower-case hex digits
     */
    public record Identity(String name, String incarnation) {
        /** The member id in Raft configurations: "name.incarnation". */
        public String id() {
            return name + "." + incarnation;
        }
    }

    /** The directory cannot be used; the message says why and what to do. */
    public static final class UnusableException extends Exception {
        private static final long serialVersionUID = 1L;

        private UnusableException(String message, Throwable cause) {
            super(message, cause);
        }
    }

    private final Path root;
    private final Identity identity;
    private final FileChannel lockChannel;
    private FileStore fileStore;

    private StorageDirectory(Path root, Identity identity, FileChannel lockChannel) {
        this.root = root;
        this.identity = identity;
        this.lockChannel = lockChannel;
    }

    /**
     * Opens and locks the directory. An empty or missing one is created, with a new incarnation.
     *
     * @throws UnusableException if another process has locked it, or it belongs to another node, has another format version, or
     *     holds files of another program
     */
    public static StorageDirectory open(Path root, String nodeName) throws UnusableException {
        NoSpaceErrors.load();
        FileChannel lock = null;
        try {
            Files.createDirectories(root);
            lock = lock(root);
            boolean hasCopy = restoreIdentity(root);
            Identity identity = readOrCreate(root, nodeName);
            if (!hasCopy) {
                copyIdentity(root);
            }
            LinkedCopies.separate(root);
            Files.createDirectories(root.resolve("raft"));
            Files.createDirectories(root.resolve("groups"));
            Files.createDirectories(root.resolve("removed"));
            Files.createDirectories(root.resolve("successions"));
            Files.createDirectories(root.resolve("superseded"));
            return new StorageDirectory(root, identity, lock);
        } catch (IOException e) {
            closeQuietly(lock);
            throw new UnusableException("storage directory " + root + " cannot be used: " + Reasons.of(e), e);
        } catch (UnusableException e) {
            closeQuietly(lock);
            throw e;
        }
    }

    public Path root() {
        return root;
    }

    public Identity identity() {
        return identity;
    }

    /** Whether the directory is still this node's, and not an empty mount point or the disk of another node. */
    public boolean hasOwnIdentity() {
        try {
            return read(root.resolve("node.json"), identity.name()).equals(identity);
        } catch (IOException | UnusableException e) {
            return false;
        }
    }

    /** When the identity was drawn, by the wall clock. */
    public long createdMs() throws IOException {
        return Files.getLastModifiedTime(root.resolve("node.json")).toMillis();
    }

    public Path raft() {
        return root.resolve("raft");
    }

    public Path removed() {
        return root.resolve("removed");
    }

    /** Directory with a file for each group that was replaced after it had lost its majority. */
    public Path successions() {
        return root.resolve("successions");
    }

    /** Where the replica of a replaced group is kept for inspection. */
    public Path superseded(UUID group) {
        return root.resolve("superseded").resolve(group.toString());
    }

    public Path group(UUID group) {
        return root.resolve("groups").resolve(group.toString());
    }

    /** Bytes that this process can still write to the file system. */
    public long freeBytes() throws IOException {
        return fileStore().getUsableSpace();
    }

    public long capacityBytes() throws IOException {
        return fileStore().getTotalSpace();
    }

    /** Finding it takes a search of all mounts of the machine, so that is done once. */
    private synchronized FileStore fileStore() throws IOException {
        if (fileStore == null) {
            fileStore = Files.getFileStore(root);
        }
        return fileStore;
    }

    @Override
    public void close() {
        closeQuietly(lockChannel);
    }

    private static FileChannel lock(Path root) throws IOException, UnusableException {
        FileChannel channel =
                FileChannel.open(root.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock lock = null;
        try {
            lock = channel.tryLock();
        } catch (OverlappingFileLockException e) {
            // Another node in this process has the lock.
        }
        if (lock == null) {
            channel.close();
            throw new UnusableException(
                    "storage directory " + root + " is in use by another storage node; stop that node first", null);
        }
        return channel;
    }

    /** Replaces node.json if it differs from an intact copy. Returns whether there is such a copy. */
    private static boolean restoreIdentity(Path root) throws IOException {
        Path file = root.resolve("node.json");
        byte[] copy = readIfPossible(root.resolve("node.json.copy"));
        byte[] content = Arrays.copyOfRange(copy, Math.min(Integer.BYTES, copy.length), copy.length);
        if (content.length == 0 || ByteBuffer.wrap(copy).getInt() != Crc32c.of(content)) {
            return false;
        }
        if (!Arrays.equals(content, readIfPossible(file))) {
            LOG.warn("{} is damaged or missing; restoring it from its copy", file);
            DurableFiles.write(file, content);
        }
        return true;
    }

    private static byte[] readIfPossible(Path file) {
        try {
            return Files.readAllBytes(file);
        } catch (IOException e) {
            return new byte[0];
        }
    }

    /** A full disk must not prevent the start. */
    private static void copyIdentity(Path root) {
        try {
            byte[] content = Files.readAllBytes(root.resolve("node.json"));
            DurableFiles.write(
                    root.resolve("node.json.copy"),
                    ByteBuffer.allocate(Integer.BYTES + content.length)
                            .putInt(Crc32c.of(content))
                            .put(content)
                            .array());
        } catch (IOException e) {
            LOG.warn("cannot copy node.json in {}: {}", root, e.toString());
        }
    }

    private static Identity readOrCreate(Path root, String nodeName) throws IOException, UnusableException {
        Path file = root.resolve("node.json");
        if (Files.exists(file)) {
            return read(file, nodeName);
        }
        for (Path entry : SystemFiles.listOthers(root)) {
            if (!entry.endsWith("lock") && !entry.endsWith("node.json.new")) {
                throw new UnusableException(
                        "storage directory " + root + " contains " + entry.getFileName()
                                + " but no node.json: it is damaged or belongs to another "
                                + "program; set storage.directory to an empty directory",
                        null);
            }
        }
        byte[] random = new byte[4];
        new SecureRandom().nextBytes(random);
        Identity identity = new Identity(nodeName, HexFormat.of().formatHex(random));
        ObjectNode json = JSON.createObjectNode();
        json.put("formatVersion", FORMAT_VERSION).put("name", nodeName).put("incarnation", identity.incarnation());
        DurableFiles.write(file, JSON.writerWithDefaultPrettyPrinter().writeValueAsString(json) + "\n");
        return identity;
    }

    private static Identity read(Path file, String nodeName) throws IOException, UnusableException {
        JsonNode json = JSON.readTree(Files.readString(file));
        int version = json.path("formatVersion").asInt(-1);
        if (version != FORMAT_VERSION) {
            throw new UnusableException(
                    file + " has format version " + version + "; this version of Moorage needs format version "
                            + FORMAT_VERSION,
                    null);
        }
        Identity identity = new Identity(
                json.path("name").asText(), json.path("incarnation").asText());
        if (!identity.name().equals(nodeName)) {
            throw new UnusableException(
                    file.getParent() + " belongs to node '" + identity.name() + "', and this node is '" + nodeName
                            + "': correct node.name or storage.directory",
                    null);
        }
        return identity;
    }

    private static void closeQuietly(FileChannel channel) {
        if (channel != null) {
            try {
                channel.close();
            } catch (IOException e) {
                // The operating system releases the lock when the process ends.
            }
        }
    }
}
