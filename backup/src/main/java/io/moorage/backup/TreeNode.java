package io.moorage.backup;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.google.common.collect.Range;
import com.google.common.primitives.UnsignedLong;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.moorage.backup.repository.Repository;
import io.moorage.protocol.VersionIds;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.tree.PosixMetadata;
import io.moorage.protocol.v1.Digest;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.Original;
import java.math.BigInteger;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A file or directory in a tree of a repository.
 *
 * @param name as {@link KeyNames} writes it
 * @param mode kind and permissions, as Go's os.FileMode
 * @param mtime the time that {@code moorage put} stored; otherwise equal to {@code ctime}
 * @param ctime when the entry was written
 * @param uid unsigned 32 bits in restic, as is {@code gid}
 * @param inode unsigned 64 bits, or null, in nodes of restic. In ours the version of the entry: tells whether the file has changed
 *     since an earlier backup of the same volume. With {@code hardLink} it is the tag, by which restic finds the other names
 * @param links how many names the file has; null if it has one
 * @param hardLink null unless the entry has a tag of hard links
 * @param attributes extended attributes; one has what is no property of a file
 * @param content blobs of a file, in order
 * @param subtree blob of a directory
 * @param hasBlobDigest true if the entry's last digest is omitted, because it is the SHA-256 that names its only blob; else null. Hashes
 *     do not compress, and every change of a file stores the nodes of all its neighbours again
 * @param exactName the part of the key; null if {@link OldBackups#partOfKey} derives it from the name
 * @param linkTarget of a symbolic link
 * @param rawLinkTarget the same, only if it is not UTF-8
 * @param specialEntry takes the place of the attribute with the entry in links, FIFOs and sockets, on which Linux allows none
 */
@JsonIgnoreProperties(ignoreUnknown = true)
@JsonInclude(JsonInclude.Include.NON_NULL)
record TreeNode(
        String name,
        String type,
        long mode,
        String mtime,
        String atime,
        String ctime,
        long uid,
        long gid,
        BigInteger inode,
        long size,
        Long links,
        @JsonProperty("moorage_link") HardLink hardLink,
        @JsonProperty("extended_attributes") List<Attribute> attributes,
        @JsonDeserialize(as = BlobIds.class) List<String> content,
        String subtree,
        @JsonProperty("moorage_blob_digest") Boolean hasBlobDigest,
        @JsonProperty("moorage_name") String exactName,
        @JsonProperty("linktarget") String linkTarget,
        @JsonProperty("linktarget_raw") byte[] rawLinkTarget,
        @JsonProperty("moorage_entry") byte[] specialEntry) {
    private static final String FILE = "file";
    private static final String DIRECTORY = "dir";
    private static final String LINK = "symlink";
    private static final int DEFAULT_FILE_MODE = 0644;
    private static final int DEFAULT_DIRECTORY_MODE = 0755;
    private static final long GO_DIRECTORY = 1L << 31;
    private static final long GO_SYMLINK = 1L << 27;
    private static final long GO_NAMED_PIPE = 1L << 25;
    private static final long GO_SOCKET = 1L << 24;
    private static final long GO_SETUID = 1L << 23;
    private static final long GO_SETGID = 1L << 22;
    private static final long GO_STICKY = 1L << 20;
    /** Restic cannot read a tree with a year that does not have four digits. */
    private static final Range<Instant> TIMES =
            Range.closedOpen(Instant.parse("0000-01-01T00:00:00Z"), Instant.parse("+10000-01-01T00:00:00Z"));

    private static final String ENTRY = "user.moorage.entry";

    record Attribute(String name, byte[] value) {}

    /** The tag is not among the saved POSIX fields, because an earlier release would restore it there without understanding it. */
    @JsonIgnoreProperties(ignoreUnknown = true)
    record HardLink(long tag, long version) {
        static HardLink of(Entry entry) {
            long tag = FileModes.linkTag(entry.getPosix());
            return tag == 0 ? null : new HardLink(tag, entry.getVersion());
        }
    }

    /** Describes a regular file, a FIFO or a socket. */
    static TreeNode file(String name, Entry entry, List<String> content) {
        return switch (FileModes.type(entry.getPosix())) {
            case FileModes.FIFO -> special(name, "fifo", GO_NAMED_PIPE, entry, null);
            case FileModes.SOCKET -> special(name, "socket", GO_SOCKET, entry, null);
            default -> regular(name, entry, content);
        };
    }

    static TreeNode link(String name, Entry entry, ByteString target) {
        return special(name, LINK, GO_SYMLINK, entry, target);
    }

    private static TreeNode regular(String name, Entry entry, List<String> content) {
        int last = entry.getDigestsCount() - 1;
        boolean hasBlobDigest =
                last >= 0 && content.size() == 1 && entry.getDigests(last).equals(digestOf(content.get(0)));
        String time = mtime(entry);
        return new TreeNode(
                name,
                FILE,
                permissions(entry, false),
                time,
                time,
                ctime(entry).toString(),
                uid(entry),
                gid(entry),
                inode(entry),
                entry.getSize(),
                links(entry),
                HardLink.of(entry),
                attributes(hasBlobDigest ? entry.toBuilder().removeDigests(last).build() : entry),
                content,
                null,
                hasBlobDigest ? true : null,
                null,
                null,
                null,
                null);
    }

    /** @param target null, unless it is a link. Restic keeps blobs only for regular files, so the target is in the node */
    private static TreeNode special(String name, String type, long goType, Entry entry, ByteString target) {
        String time = mtime(entry);
        return new TreeNode(
                name,
                type,
                goType | permissions(entry, false),
                time,
                time,
                ctime(entry).toString(),
                uid(entry),
                gid(entry),
                inode(entry),
                entry.getSize(),
                links(entry),
                HardLink.of(entry),
                null,
                List.of(),
                null,
                null,
                null,
                target == null ? null : target.toStringUtf8(),
                target == null || target.isValidUtf8() ? null : target.toByteArray(),
                described(entry).toByteArray());
    }

    private static BigInteger inode(Entry entry) {
        long tag = FileModes.linkTag(entry.getPosix());
        return UnsignedLong.fromLongBits(tag == 0 ? entry.getVersion() : tag).bigIntegerValue();
    }

    /** A volume that is not mountable keeps tags, and does not count names. */
    private static Long links(Entry entry) {
        return entry.getPosix().hasLinks()
                ? Long.valueOf(Math.max(2, entry.getPosix().getLinks().getOtherNames() + 1))
                : null;
    }

    private static long uid(Entry entry) {
        return Integer.toUnsignedLong(entry.getPosix().getUid());
    }

    private static long gid(Entry entry) {
        return Integer.toUnsignedLong(entry.getPosix().getGid());
    }

    private static Map<String, String> metadata(Entry entry) {
        Map<String, String> metadata = new HashMap<>();
        entry.getMetadataList().forEach(item -> metadata.put(item.getName(), item.getValue()));
        return metadata;
    }

    private static Instant ctime(Entry entry) {
        return Instant.ofEpochMilli(entry.getModifiedAtMs());
    }

    private static String mtime(Entry entry) {
        Optional<Instant> time = entry.hasPosix()
                ? Optional.of(FileModes.instant(entry.getPosix().getModified()))
                : PosixMetadata.mtime(metadata(entry));
        return time.filter(TIMES::contains).orElse(ctime(entry)).toString();
    }

    /** Permissions that no writer has chosen would make a restored file writable for all users of its machine. */
    private static long permissions(Entry entry, boolean isDirectory) {
        int unixMode = entry.hasPosix() && !entry.getPosix().getInheritedMode()
                ? entry.getPosix().getMode()
                : PosixMetadata.mode(metadata(entry), isDirectory)
                        .orElse(isDirectory ? DEFAULT_DIRECTORY_MODE : DEFAULT_FILE_MODE);
        return ((unixMode & 04000) == 0 ? 0 : GO_SETUID)
                | ((unixMode & 02000) == 0 ? 0 : GO_SETGID)
                | ((unixMode & 01000) == 0 ? 0 : GO_STICKY)
                | (unixMode & 0777);
    }

    private static Digest digestOf(String blob) {
        return Digest.newBuilder()
                .setAlgorithm("sha-256")
                .setValue(ByteString.fromHex(blob))
                .build();
    }

    /** @param entry of the directory; null if only entries below it exist */
    static TreeNode directory(String name, Entry entry, String subtree) {
        Entry known = entry == null ? Entry.getDefaultInstance() : entry;
        String time = mtime(known);
        return new TreeNode(
                name,
                DIRECTORY,
                GO_DIRECTORY | permissions(known, true),
                time,
                time,
                ctime(known).toString(),
                uid(known),
                gid(known),
                BigInteger.ZERO,
                0,
                null,
                null,
                entry == null ? null : attributes(entry),
                null,
                subtree,
                null,
                null,
                null,
                null,
                null);
    }

    /** The file's own attributes are in the entry too, where one that has its name cannot displace it. */
    private static List<Attribute> attributes(Entry entry) {
        List<Attribute> attributes =
                new ArrayList<>(List.of(new Attribute(ENTRY, described(entry).toByteArray())));
        entry.getPosix().getAttributesList().stream()
                .filter(own -> !own.getName().equals(ENTRY))
                .forEach(own -> attributes.add(
                        new Attribute(own.getName(), own.getValue().toByteArray())));
        return attributes;
    }

    private static Entry described(Entry entry) {
        Entry.Builder described = Entry.newBuilder()
                .setKind(entry.getKind())
                .setContentType(entry.getContentType())
                .addAllMetadata(entry.getMetadataList())
                .addAllDigests(entry.getDigestsList())
                .addAllAttributes(entry.getAttributesList())
                .setReplacedAtMs(entry.getReplacedAtMs())
                .setLock(entry.getLock());
        if (entry.getVersioned()) {
            described.setVersioned(true).setVersionId(VersionIds.of(entry));
        }
        // The inode of a directory does not have its version.
        if (entry.getKind() == EntryKind.ENTRY_KIND_DIRECTORY) {
            described.setVersion(entry.getVersion());
        }
        if (entry.getCreatedAtMs() != entry.getModifiedAtMs()) {
            described.setCreatedAtMs(entry.getCreatedAtMs());
        }
        return (entry.hasPosix() ? described.setPosix(FileModes.portable(entry.getPosix())) : described).build();
    }

    /** Whether a node that was read has all that the other methods need. */
    @JsonIgnore
    boolean isWellFormed() {
        boolean hasFields = name != null
                && type != null
                && (!isDirectory() || Repository.isId(subtree))
                && (!Boolean.TRUE.equals(hasBlobDigest) || content != null && !content.isEmpty())
                && (attributes == null
                        || attributes.stream()
                                .allMatch(each -> each != null
                                        && each.name() != null
                                        && (each.value() != null || !each.name().equals(ENTRY))));
        try {
            return hasFields && entry() != null;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** Returns the target of a symbolic link, which is the content of its entry; empty for other nodes. */
    Optional<ByteString> target() {
        return type.equals(LINK) && linkTarget != null
                ? Optional.of(
                        rawLinkTarget == null
                                ? ByteString.copyFromUtf8(linkTarget)
                                : ByteString.copyFrom(rawLinkTarget))
                : Optional.empty();
    }

    @JsonIgnore
    boolean isDirectory() {
        return type.equals(DIRECTORY);
    }

    /** Whether this holds a portion of a long directory, and is no part of a key. */
    @JsonIgnore
    boolean isPortion() {
        return exactName == null && name.startsWith(KeyNames.PORTION);
    }

    /** Returns the part of a key that the node stands for. */
    String keyPart() {
        return exactName == null ? OldBackups.partOfKey(name) : exactName;
    }

    /** Metadata of the entry; the default instance if the node is not one, such as a directory of which only entries below it exist. */
    @JsonIgnore
    Entry entry() {
        byte[] described = attributes == null
                ? specialEntry
                : attributes.stream()
                        .filter(attribute -> attribute.name().equals(ENTRY))
                        .map(Attribute::value)
                        .findFirst()
                        .orElse(null);
        try {
            Entry entry = described == null ? Entry.getDefaultInstance() : Entry.parseFrom(described);
            return Boolean.TRUE.equals(hasBlobDigest)
                    ? entry.toBuilder().addDigests(digestOf(content.get(0))).build()
                    : entry;
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("the metadata of '" + name + "' cannot be read", e);
        }
    }

    /** Returns the times of the saved entry. Backups of earlier releases lack the time of its creation. */
    Original original() {
        try {
            return Original.newBuilder()
                    .setCreatedAtMs(entry().getCreatedAtMs())
                    .setModifiedAtMs(ctime == null ? 0 : Instant.parse(ctime).toEpochMilli())
                    .build();
        } catch (DateTimeException | ArithmeticException e) {
            // Another program wrote this node. The file is worth more than its age.
            return Original.getDefaultInstance();
        }
    }

    /** Returns when a version that is not current was replaced or, if that is not known, written. It is never 0. */
    long replacedAtMs() {
        return Math.max(1, Math.max(entry().getReplacedAtMs(), original().getModifiedAtMs()));
    }

    /** Returns the id that S3 has shown for the entry. Backups of earlier releases have only "null". */
    String versionId() {
        return VersionIds.of(entry());
    }

    /** Returns the version number that the entry had. */
    long version() {
        return hardLink != null
                ? hardLink.version
                : isDirectory() || inode == null ? entry().getVersion() : inode.longValue();
    }

    @JsonIgnore
    boolean isDeleteMarker() {
        return entry().getKind() == EntryKind.ENTRY_KIND_DELETE_MARKER;
    }

    /** Whether an entry is this version or a restored copy of it. The time tells null versions apart. */
    boolean isSameVersion(Entry entry) {
        return versionId().equals(VersionIds.of(entry))
                && size == entry.getSize()
                && original().getModifiedAtMs() == entry.getModifiedAtMs();
    }

    /** Returns 0 unless the file has hard links. */
    long linkTag() {
        return hardLink == null ? 0 : hardLink.tag;
    }

    /** Whether this is the same state of a file. The time tells apart equal versions of a group that was recovered or created anew. */
    boolean hasVersionOf(Entry entry) {
        // Only nodes of Moorage have versions, and it writes the time in this form.
        return BigInteger.valueOf(entry.getVersion())
                        .equals(hardLink == null ? inode : BigInteger.valueOf(hardLink.version))
                && size == entry.getSize()
                && ctime(entry).toString().equals(ctime);
    }

    TreeNode withName(String other, String part) {
        return new TreeNode(
                other,
                type,
                mode,
                mtime,
                atime,
                ctime,
                uid,
                gid,
                inode,
                size,
                links,
                hardLink,
                attributes,
                content,
                subtree,
                hasBlobDigest,
                part,
                linkTarget,
                rawLinkTarget,
                specialEntry);
    }
}
