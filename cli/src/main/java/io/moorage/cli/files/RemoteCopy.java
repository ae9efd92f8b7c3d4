package io.moorage.cli.files;

import com.google.common.base.CharMatcher;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.protocol.tree.PosixMetadata;
import io.moorage.sdk.WriteOptions;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.model.FileInfo;
import io.moorage.sdk.model.S3Fields;
import java.io.InputStream;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/** Copies single entries into a volume. The bytes from another volume pass through this process. Thread-safe. */
@NullMarked
public final class RemoteCopy {
    private static final String FIELDS = "S3 headers or tags";

    /** The server accepts 16 KiB, including the path and the credentials. */
    private static final int MAX_HEADER_BYTES = 12 << 10;

    private final TransferRun run;
    private final VolumeSide volume;
    private final Map<String, Optional<Boolean>> encryptedVolumes = new ConcurrentHashMap<>();

    public RemoteCopy(TransferRun run, VolumeSide volume) {
        this.run = run;
        this.volume = volume;
    }

    /** Copies the described version of a file, or a directory without its contents. */
    public void copy(RemotePath source, FileInfo file, RemotePath target, boolean replaces) {
        // In a mountable volume, the server would give its copy a new time.
        if (source.volume().equals(target.volume()) && !file.isDirectory() && !volume.isFileSystem()) {
            source.files(run.api()).copy(source.key(), target.key(), replaces);
        } else {
            WriteOptions options = describe(source, file, replaces ? WriteOptions.NONE : WriteOptions.ifAbsent());
            FileInfo stored = run.inParts()
                    .run(
                            file.size(),
                            () -> target.files(run.api())
                                    .put(target.key(), body(source, file), withFields(options, file)));
            reportMissingFields(run, source.toString(), file, stored);
            if (fieldsOf(file).encrypted()) {
                reportPlainNames(source, target);
            }
        }
        if (!file.isDirectory()) {
            run.progress().moved(file.size());
            run.progress().fileDone();
            run.transfers().addDone(file.size());
        }
    }

    static S3Fields fieldsOf(FileInfo file) {
        return Objects.requireNonNullElse(file.s3(), S3Fields.NONE);
    }

    /** Whether a copy has all of these tags. Tags that the user may not read are not compared. */
    static boolean hasTags(S3Fields copy, S3Fields original) {
        return copy.incomplete()
                || copy.tags().entrySet().containsAll(original.tags().entrySet());
    }

    /** Reports the headers and the tags that a copy lacks. */
    static void reportMissingFields(TransferRun run, String source, FileInfo file, FileInfo copy) {
        S3Fields wanted = fieldsOf(file);
        S3Fields present = fieldsOf(copy);
        Transfers transfers = run.transfers();
        if (wanted.incomplete()) {
            transfers.addNotCarried(FIELDS, "you may not read all of them", "ask for s3:GetObjectTagging", source);
        } else if (!hasTags(present, wanted)
                || (copy.s3() == null && !wanted.headers().isEmpty())) {
            transfers.addNotCarried(FIELDS, "they are too long", "copy these files with an S3 client", source);
        }
    }

    /** Whether a copy of the file must be encrypted. The target of a link is no content: only an encrypted volume protects it. */
    static boolean needsEncryption(FileInfo file) {
        return fieldsOf(file).encrypted()
                && !file.isDirectory()
                && !RemoteFiles.Entry.of(file).isLink();
    }

    private void reportPlainNames(RemotePath source, RemotePath target) {
        if (isEncrypted(source.volume()).orElse(false)
                && !isEncrypted(target.volume()).orElse(true)) {
            run.transfers()
                    .addNotCarried(
                            "the volume's keys",
                            "the contents have a key of the cluster, but only an encrypted volume also protects names and metadata",
                            "`" + run.moorage() + " volume encrypt " + target.volume() + "` encrypts them",
                            source.toString());
        }
    }

    /** Returns empty if the user may not see the volume's settings. */
    private Optional<Boolean> isEncrypted(String name) {
        return encryptedVolumes.computeIfAbsent(name, unknown -> {
            try {
                return Optional.of(run.api().volumes().get(name).encryption() != null);
            } catch (ApiException e) {
                return Optional.empty();
            }
        });
    }

    private static WriteOptions withFields(WriteOptions options, FileInfo file) {
        S3Fields wanted = fieldsOf(file);
        Map<String, String> headers = new TreeMap<>(wanted.headers());
        WriteOptions typed = options;
        String type = file.contentType();
        if (type != null && CharMatcher.inRange(' ', '~').matchesAllOf(type)) {
            typed = options.withContentType(type);
        } else if (type != null) {
            headers.put("content-type", type);
        }
        boolean encrypts = needsEncryption(file);
        if (headers.isEmpty() && wanted.tags().isEmpty() && !encrypts) {
            return typed;
        }
        String keyId = encrypts ? wanted.kmsKeyId() : null;
        WriteOptions all = typed.withS3(new S3Fields(headers, wanted.latin1(), wanted.tags(), false, encrypts, keyId));
        return all.headers().toString().length() <= MAX_HEADER_BYTES
                ? all
                : typed.withS3(new S3Fields(headers, wanted.latin1(), Map.of(), false, encrypts, keyId));
    }

    private WriteOptions describe(RemotePath source, FileInfo file, WriteOptions condition) {
        RemoteFiles.Entry entry = RemoteFiles.Entry.of(file);
        if (entry.isFifoOrSocket() || (entry.isLink() && !volume.isFileSystem())) {
            throw Failure.usage(
                    source + " is a " + entry.type() + ", which cannot be copied to that volume; name a file");
        }
        WriteOptions options = condition.withMetadata(entry.metadata());
        if (entry.isLink()) {
            options = options.withMetadata(Map.of(PosixMetadata.SYMLINK, "true"));
        }
        if (run.choices().verifies() && !file.isDirectory() && entry.sha256().isPresent()) {
            options = options.withSha256(entry.sha256().get());
        }
        if (run.choices().carriesOwners() && entry.ownership().isPresent()) {
            if (volume.isFileSystem()) {
                return options.withOwner(entry.ownership().get().toOwner());
            }
            run.transfers()
                    .addNotCarried(
                            LocalOwners.OWNERS + " and " + LocalOwners.ATTRIBUTES,
                            LocalOwners.NOT_MOUNTABLE,
                            source.toString());
        }
        return options;
    }

    private RequestBody body(RemotePath source, FileInfo file) {
        if (file.content() != null) {
            return RequestBody.of(Base64.getDecoder().decode(file.content()));
        }
        return file.size() == 0
                ? RequestBody.NONE
                : new RemoteBody(file.size(), offset -> download(source, file, offset));
    }

    private InputStream download(RemotePath source, FileInfo file, long offset) {
        try {
            return RemoteFiles.Entry.of(file).open(source.files(run.api()), offset);
        } catch (ApiException.ConditionFailed e) {
            throw Failure.of(ExitCode.CONFLICT, source + " was replaced meanwhile; run the command again", e);
        }
    }
}
