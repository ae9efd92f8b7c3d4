package io.moorage.cli.files;

import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.protocol.PosixMetadata;
import io.moorage.sdk.WriteOptions;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.model.FileInfo;
import io.moorage.sdk.model.S3Fields;
import java.io.InputStream;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;

/** Copies single entries into a volume. The bytes from another volume pass through this process. Thread-safe. */
@NullMarked
public final class RemoteCopy {
    private static final String FIELDS = "S3 headers or tags";

    private final TransferRun run;
    private final VolumeSide volume;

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
            S3Fields fields = readableFields(run, source, file);
            boolean hasFields = !fields.equals(S3Fields.NONE);
            FileInfo stored = target.files(run.api())
                    .put(target.key(), body(source, file), hasFields ? options.withS3(fields) : options);
            if (hasFields && stored.s3() == null) {
                run.transfers()
                        .addNotCarried(
                                FIELDS, LocalOwners.FORMER_RELEASE, "run `sync` after the update", source.toString());
            }
        }
        if (!file.isDirectory()) {
            run.progress().moved(file.size());
            run.progress().fileDone();
            run.transfers().addDone(file.size());
        }
    }

    /** Returns the headers and tags that a copy gets, and reports if the source has more. */
    static S3Fields readableFields(TransferRun run, RemotePath source, FileInfo file) {
        S3Fields fields = Objects.requireNonNullElse(file.s3(), S3Fields.NONE);
        if (fields.incomplete()) {
            run.transfers()
                    .addNotCarried(
                            FIELDS, "you may not read all of them", "ask for s3:GetObjectTagging", source.toString());
        }
        return new S3Fields(fields.headers(), fields.latin1(), fields.tags(), false);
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
        if (file.contentType() != null) {
            options = options.withContentType(file.contentType());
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
                : new RequestBody() {
                    @Override
                    public InputStream open() {
                        try {
                            return RemoteFiles.Entry.of(file).open(source.files(run.api()), Long.MAX_VALUE);
                        } catch (ApiException.ConditionFailed e) {
                            throw Failure.of(
                                    ExitCode.CONFLICT, source + " was replaced meanwhile; run the command again", e);
                        }
                    }

                    @Override
                    public long size() {
                        return file.size();
                    }
                };
    }
}
