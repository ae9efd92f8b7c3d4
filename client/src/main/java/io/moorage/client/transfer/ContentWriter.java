package io.moorage.client.transfer;

import com.google.protobuf.ByteString;
import io.moorage.client.BodyLengthException;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.form.BodyBuffer;
import io.moorage.client.form.Chunker;
import io.moorage.client.form.ClusterKeys;
import io.moorage.client.form.ExtentEncoder;
import io.moorage.client.pins.PinManager;
import io.moorage.client.rpc.ExtentCalls;
import io.moorage.client.rpc.GroupCalls;
import io.moorage.client.rpc.GroupDirectory;
import io.moorage.client.rpc.NodeChannels;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.format.ExtentLists;
import io.moorage.protocol.v1.Codec;
import io.moorage.protocol.v1.Content;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ExtentList;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.Volume;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.function.Function;

/**
 * Stores the content of a body, then lets the caller commit the entry. Up to 64 KiB travel inside the command; longer
 * bodies are uploaded as extents before. {@link UploadMemory} bounds their memory.
 * Thread-safe.
 */
public final class ContentWriter {
    /** How long a replica may accept no data before the upload continues without it. */
    private static final Duration STALL = Duration.ofSeconds(3);

    /** Leaves room for 5 TiB in long extents after the last hole. */
    private static final int MAX_SPARSE_EXTENTS = 16_384;

    private final NodeChannels channels;
    private final GroupDirectory directory;
    private final GroupCalls calls;
    private final ExtentPlacement placement;
    private final PinManager pins;
    private final UploadMemory.Limits limits;

    /**
     * Describes the file to which a body belongs.
     *
     * @param contentType may be empty
     * @param position of the body in the file, estimated for a part of an upload; {@link #APPENDED} if unknown
     * @param keyName the cluster's key that must protect the body; "": the volume's default, if it has one. Such a body never travels in the log, which is plain, and is
     *     not deduplicated, because other files and the key of the hashes are not protected
     */
    public record FilePart(String contentType, long position, String keyName, Cutting cutting) {

        /** Appended bytes are deduplicated only when they are joined: a file would run out of extents. */
        public static final long APPENDED = -1;

        public FilePart(String contentType, long position, String keyName) {
            this(contentType, position, keyName, Cutting.BY_LENGTH);
        }
    }

    /** Extents that no entry names yet. Closing discards them, unless they are kept. */
    public final class Uploaded implements AutoCloseable {
        private final ContentUpload upload;
        private final Deduplication deduplication;
        private Content content = Content.getDefaultInstance();

        private Uploaded(ContentUpload upload, Deduplication deduplication) {
            this.upload = upload;
            this.deduplication = deduplication;
        }

        public Content content() {
            return content;
        }

        /** For extents that a command names, or may do so. */
        public void keep() {
            upload.keep();
        }

        @Override
        public void close() {
            try (upload) {
                deduplication.close();
            }
        }
    }

    /** How a body that is not deduplicated is cut into extents. */
    public enum Cutting {
        /** See {@link ContentWriter#extentBytes}. */
        BY_LENGTH,
        /** Like BY_LENGTH, but aligned runs of 512 KiB of zeros become holes. Needs store format 11. */
        SPARSE,
        /** As seldom as possible, because the body is one of many in its file. */
        WHOLE,
        /** Not at all, because the body is the target of a symbolic link. A default encryption does not apply to it. */
        LINK_TARGET
    }

    /** @param maxUploads how many long bodies may be uploaded at once */
    public ContentWriter(
            NodeChannels channels, GroupDirectory directory, GroupCalls calls, PinManager pins, int maxUploads) {
        this.pins = pins;
        this.channels = channels;
        this.directory = directory;
        this.calls = calls;
        this.placement = new ExtentPlacement(directory, calls);
        this.limits = UploadMemory.Limits.of(maxUploads);
    }

    /**
     * Reads the whole body, stores it, and commits it.
     *
     * @param length announced length, or -1 if unknown
     * @param commit submits the command that refers to the content; if it fails without effect, the extents are
     *     discarded
     * @throws BodyLengthException if the body has another length than announced
     */
    public <T> T write(
            VolumeRef volume,
            FilePart named,
            InputStream stream,
            long length,
            CallOptions options,
            Function<Content, T> commit)
            throws IOException {
        FilePart part = length == 0 ? named : withDefaultKey(volume, named, options);
        BodyBuffer body = new BodyBuffer(stream, length);
        try (UploadMemory memory = admit(volume, part, body, options)) {
            int filled = body.fill(StoreLimits.MAX_INLINE_BYTES);
            if (body.endsAfter(filled) && (filled == 0 || part.keyName().isEmpty())) {
                try {
                    return commit.apply(Content.newBuilder()
                            .setInline(ByteString.copyFrom(body.bytes(), 0, filled))
                            .build());
                } catch (MoorageException e) {
                    if (filled > 0 && lacksNewDefault(e, volume, part, options)) {
                        part = withDefaultKey(volume, named, options);
                    } else if (e.code() != ErrorCode.ERROR_CODE_DISK_FULL
                            || filled == 0
                            || !placement.hasRoom(volume, options)) {
                        throw e;
                    }
                    // The bytes need a key, or only the disk of the home group's leader is full: store them as extents.
                }
            }
            // The key belongs to the command that commits, and not to those that prepare it.
            return writeExtents(volume, part, body, memory, length, options.withoutRequest(), commit);
        }
    }

    private UploadMemory admit(VolumeRef volume, FilePart part, BodyBuffer body, CallOptions options) {
        FormPolicy policy = body.remaining() > StoreLimits.MAX_INLINE_BYTES
                ? placement.describe(volume, options).getSpec().getForm()
                : FormPolicy.getDefaultInstance();
        boolean isEncrypted = !part.keyName().isEmpty() || policy.getKeyGeneration() != 0;
        return new UploadMemory(limits, body, policy.getCodec() != Codec.CODEC_NONE, isEncrypted, options);
    }

    /**
     * Returns the cluster's key that new bytes of a volume need unless their file names one; "" if they need none. The answer may be 5 s old.
     * The home group refuses bytes that lack the key.
     */
    public String defaultKeyName(VolumeRef volume, CallOptions options) {
        io.moorage.protocol.v1.VolumeSpec spec =
                placement.describe(volume, options).getSpec();
        if (!EntryEncryption.isRequired(spec)) {
            return "";
        }
        // An S3 client may name the key by an ARN or an alias that ends with its name.
        String named = spec.getDefaultEncryption().getKeyName();
        return named.isEmpty()
                ? channels.clusterKeys().current().orElse(ClusterKeys.DEFAULT_NAME)
                : named.substring(named.lastIndexOf('/') + 1);
    }

    /** Whether all new files of a volume are encrypted, by its recent settings. */
    public boolean encryptsNewFiles(VolumeRef volume, CallOptions options) {
        return EntryEncryption.coversNewFiles(
                placement.describe(volume, options).getSpec());
    }

    private FilePart withDefaultKey(VolumeRef volume, FilePart part, CallOptions options) {
        return part.keyName().isEmpty() && part.cutting() != Cutting.LINK_TARGET
                ? new FilePart(part.contentType(), part.position(), defaultKeyName(volume, options), part.cutting())
                : part;
    }

    /** Whether plain bytes were refused because the volume has got a default encryption since its settings were read. */
    private boolean lacksNewDefault(MoorageException refusal, VolumeRef volume, FilePart part, CallOptions options) {
        if (refusal.code() != ErrorCode.ERROR_CODE_CONFLICT
                || refusal.mayHaveTakenEffect()
                || !part.keyName().isEmpty()) {
            return false;
        }
        placement.forget(volume.name());
        return !withDefaultKey(volume, part, options).keyName().isEmpty();
    }

    /** Stores a body as extents, for a caller that commits several bodies together. */
    public Uploaded upload(VolumeRef volume, FilePart part, InputStream stream, long length, CallOptions options)
            throws IOException {
        try {
            FilePart keyed = withDefaultKey(volume, part, options);
            BodyBuffer body = new BodyBuffer(stream, length);
            try (UploadMemory memory = admit(volume, keyed, body, options)) {
                body.fill(StoreLimits.BLOCK_BYTES);
                return upload(volume, keyed, body, memory, length, options);
            }
        } catch (MoorageException e) {
            throw explain(e, volume, options);
        }
    }

    private <T> T writeExtents(
            VolumeRef volume,
            FilePart part,
            BodyBuffer body,
            UploadMemory memory,
            long length,
            CallOptions options,
            Function<Content, T> commit)
            throws IOException {
        try (Uploaded stored = upload(volume, part, body, memory, length, options)) {
            return stored.upload.commit(() -> commit.apply(stored.content));
        } catch (MoorageException e) {
            if (lacksNewDefault(e, volume, part, options)) {
                throw MoorageException.retryable(ErrorCode.ERROR_CODE_SLOW_DOWN, Reasons.of(e), Duration.ofSeconds(1));
            }
            throw explain(e, volume, options);
        }
    }

    private Uploaded upload(
            VolumeRef volume, FilePart part, BodyBuffer body, UploadMemory memory, long length, CallOptions options)
            throws IOException {
        Volume state = placement.describe(volume, options);
        // A policy takes effect in store format 7, which gives it a revision.
        FormPolicy policy = state.getFormRevision() == 0
                ? FormPolicy.getDefaultInstance()
                : ExtentEncoder.policyFor(state.getSpec().getForm(), part.contentType(), length);
        boolean isChunked = policy.getDeduplicate()
                && part.position() != FilePart.APPENDED
                && part.keyName().isEmpty();
        memory.countAsLong();
        ContentUpload upload = begin(volume, policy, state.getFormRevision(), options);
        upload.setMemory(memory);
        Uploaded stored = new Uploaded(
                upload, new Deduplication(volume, calls, new ExtentCalls(channels, directory), pins, options));
        try {
            ExtentList.Builder extents = ExtentList.newBuilder();
            if (isChunked) {
                extents.addAllExtents(stored.deduplication.write(
                        new Chunker(policy.getChunkKey()), body, part.position(), length, upload, memory));
            } else if (part.cutting() == Cutting.SPARSE) {
                memory.beginHoles();
            }
            while (!body.endsAfter(0)) {
                if (extents.getExtentsCount() == StoreLimits.MAX_EXTENTS) {
                    throw new MoorageException(
                            ErrorCode.ERROR_CODE_TOO_LARGE,
                            "the content has more than " + StoreLimits.MAX_EXTENTS
                                    + " extents: cut it into several files");
                }
                boolean findsHoles = part.cutting() == Cutting.SPARSE && extents.getExtentsCount() < MAX_SPARSE_EXTENTS;
                upload.setEndsAtZeros(findsHoles);
                int hole = findsHoles ? skipZeros(body, memory) : 0;
                if (hole > 0) {
                    extents.addAllExtents(ExtentLists.holes(hole));
                    continue;
                }
                int maxBytes = isChunked || part.cutting() == Cutting.WHOLE
                        ? StoreLimits.MAX_EXTENT_BYTES
                        : extentBytes(length < 0 ? body.consumed() : length);
                extents.addExtents(upload.write(body, maxBytes, part.keyName()));
            }
            body.release();
            stored.content = Content.newBuilder()
                    .setStored(extents.setOpenedAtMs(upload.finish()))
                    .build();
            return stored;
        } finally {
            if (!stored.content.hasStored()) {
                stored.close();
            }
        }
    }

    /** Begins an upload of new extents, for a caller that cuts the bodies and commits the entries itself. */
    public ContentUpload begin(VolumeRef volume, FormPolicy policy, int formRevision, CallOptions options) {
        return new ContentUpload(
                calls,
                options,
                policy,
                formRevision,
                channels::clusterKeys,
                directory,
                keeper -> startRun(placement.choose(volume, options), keeper, options));
    }

    private MoorageException explain(MoorageException e, VolumeRef volume, CallOptions options) {
        if (e.code() == ErrorCode.ERROR_CODE_UNAVAILABLE) {
            directory.refresh();
            if (!e.mayHaveTakenEffect()) {
                directory.checkUnlockable(volume.group());
            }
        }
        if (e.code() == ErrorCode.ERROR_CODE_DISK_FULL && placement.hasRoom(volume, options)) {
            return MoorageException.retryable(
                    ErrorCode.ERROR_CODE_UNAVAILABLE,
                    "the disks that were to store the content are full, others are not: try again (" + e.getMessage()
                            + ")",
                    Duration.ofSeconds(1));
        }
        return e;
    }

    /** Consumes the next pieces that have only zeros, up to the length of a hole. Returns their length. */
    private static int skipZeros(BodyBuffer body, UploadMemory memory) throws IOException {
        int skipped = 0;
        while (skipped < ExtentLists.MAX_HOLE_BYTES && memory.hasPiece()) {
            int zeros = body.zerosAt(0, ExtentEncoder.PIECE_BYTES);
            if (zeros == 0) {
                break;
            }
            body.consume(zeros);
            skipped += zeros;
        }
        return skipped;
    }

    /** Returns the settings and the usage of a volume. They may be 5 s old, unless {@link #forgetSettings} was called. */
    public Volume describe(VolumeRef volume, CallOptions options) {
        return placement.describe(volume, options);
    }

    /** Makes the next write read the settings of a volume anew. */
    public void forgetSettings(String volume) {
        placement.forget(volume);
    }

    /** Begins an upload of extents that will replace existing ones. Even the home group holds them as a data group. */
    public ContentUpload replacements(VolumeRef volume, Volume state) {
        CallOptions options = CallOptions.DEFAULT;
        return new ContentUpload(
                calls,
                options,
                state.getSpec().getForm(),
                state.getFormRevision(),
                channels::clusterKeys,
                directory,
                keeper -> startRun(
                        ExtentPlacement.Place.held(
                                placement.choose(volume, options).group().group(), volume, state),
                        keeper,
                        options));
    }

    /** Begins an upload of stored bytes as they are, which a group will hold as a data group. */
    public ContentUpload copies(VolumeRef volume, Volume state, GroupId group) {
        ExtentPlacement.Place held = ExtentPlacement.Place.held(group, volume, state);
        ExtentPlacement.Place place =
                new ExtentPlacement.Place(held.group(), held.owner(), StoreLimits.MAX_ENCODED_EXTENT_BYTES);
        return new ContentUpload(
                calls,
                CallOptions.DEFAULT,
                FormPolicy.getDefaultInstance(),
                0,
                channels::clusterKeys,
                directory,
                keeper -> startRun(place, keeper, CallOptions.DEFAULT));
    }

    private ExtentUpload startRun(ExtentPlacement.Place place, UploadKeeper keeper, CallOptions options) {
        VolumeRef target = place.group();
        GroupDirectory.Route route = directory
                .route(target.group())
                .orElseThrow(() -> MoorageException.retryable(
                        ErrorCode.ERROR_CODE_UNAVAILABLE,
                        "no node that answers holds group " + target.group() + " of volume '" + target.name() + "'",
                        Duration.ofSeconds(2)));
        return new ExtentUpload(place, route, channels, keeper, STALL, options.deadline());
    }

    /**
     * Returns how long the extents of a body are: a quarter of it, 4 to 128 MiB. So even 5 TiB in 10,000 parts are fewer than 65,536
     * extents.
     *
     * @param bodyBytes length of the body; of one of unknown length, the bytes so far
     */
    static int extentBytes(long bodyBytes) {
        int piece = ExtentEncoder.PIECE_BYTES;
        long quarter = (bodyBytes / 4 + piece - 1) / piece * piece;
        return (int) Math.max(StoreLimits.EXTENT_BYTES, Math.min(StoreLimits.MAX_EXTENT_BYTES, quarter));
    }

    /** Returns how many uploads wait for memory. */
    public int waitingUploads() {
        return limits.waiting();
    }
}
