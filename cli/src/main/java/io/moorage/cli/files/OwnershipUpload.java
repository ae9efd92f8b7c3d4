package io.moorage.cli.files;

import com.google.common.base.Suppliers;
import io.moorage.sdk.FilesClient;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.WriteOptions;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.model.FileInfo;
import io.moorage.sdk.model.PosixOwner;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Sends the owners and extended attributes of files to one volume, and records those that it does not store. Thread-safe. */
@NullMarked
public final class OwnershipUpload {
    /** Half of what a server accepts for all headers. */
    private static final int MAX_HEADER_LENGTH = 8 * 1024;

    private final MoorageApi api;
    private final Transfers transfers;
    private final LocalOwners local;
    private final Supplier<Optional<Boolean>> isMountable;
    private volatile boolean wasRefused;

    /** @param isEnabled false to send and report nothing */
    public OwnershipUpload(MoorageApi api, Transfers transfers, String volume, boolean isEnabled) {
        this.api = api;
        this.transfers = transfers;
        this.local = new LocalOwners(transfers, isEnabled);
        this.isMountable = Suppliers.memoize(() -> new RemoteFiles(api).isMountable(volume));
    }

    /** False also if the user may not see the volume's settings. */
    boolean isMountable() {
        return isMountable.get().orElse(false);
    }

    /** @param isLink whether to describe a symbolic link itself */
    Optional<Ownership> read(Path source, boolean isLink) throws IOException {
        return local.read(source, isLink);
    }

    /** See {@link LocalOwners#metadataOf}. */
    Map<String, String> metadataOf(Path source, LocalFile file) {
        return local.metadataOf(source, file);
    }

    /** Whether to send ownership. A user who may not see the settings finds out by trying. */
    boolean isWanted() {
        return !wasRefused && isMountable.get().orElse(true);
    }

    /** Records a file that was stored without its ownership, because the volume takes none. */
    void addUnwanted(Path source, Ownership ownership) {
        local.addNotStored(source, ownership, LocalOwners.NOT_MOUNTABLE);
    }

    /** Sends the PUT of a file with its ownership, and returns the stored entry. */
    FileInfo send(RemotePath target, RequestBody body, WriteOptions options, Path source, boolean isLink)
            throws IOException {
        FilesClient files = target.files(api);
        Optional<Ownership> ownership = read(source, isLink);
        boolean isTried = ownership.isPresent() && isWanted();
        if (isTried) {
            try {
                return sendWith(
                        owner -> files.put(target.key(), body, options.withOwner(owner)), source, ownership.get());
            } catch (ApiException.Conflict e) {
                if (!e.code().equals("not-mountable")) {
                    throw e;
                }
            }
        }
        FileInfo entry = files.put(target.key(), body, options);
        if (isTried) {
            wasRefused = true;
        }
        ownership.ifPresent(unsent -> addUnwanted(source, unsent));
        return entry;
    }

    private FileInfo sendWith(Function<PosixOwner, FileInfo> put, Path source, Ownership ownership) {
        boolean fits = WriteOptions.headerOf(ownership.toOwner()).length() <= MAX_HEADER_LENGTH;
        FileInfo entry = put.apply((fits ? ownership : ownership.withoutAttributes()).toOwner());
        if (entry.posix() == null) {
            addUnwanted(source, ownership);
        } else if (!fits) {
            transfers.addNotCarried(
                    LocalOwners.ATTRIBUTES,
                    "a file that is sent alone can have about 6 KiB of them",
                    source.toString());
        }
        return entry;
    }
}
