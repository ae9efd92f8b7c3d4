package io.moorage.cli.files;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Suppliers;
import io.moorage.cli.Failure;
import io.moorage.cli.JsonText;
import io.moorage.cli.rest.ApiClient;
import io.moorage.cli.rest.ApiRequest;
import io.moorage.protocol.PercentCoding;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Sends the owners and extended attributes of files to one volume, and records those that it does not store. Thread-safe. */
@NullMarked
public final class OwnershipUpload {
    /** Half of what a server accepts for all headers. */
    private static final int MAX_HEADER_LENGTH = 8 * 1024;

    private final ApiClient api;
    private final Transfers transfers;
    private final LocalOwners local;
    private final Supplier<Optional<Boolean>> isMountable;
    private volatile boolean wasRefused;

    /** @param isEnabled false to send and report nothing */
    public OwnershipUpload(ApiClient api, Transfers transfers, String volume, boolean isEnabled) {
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

    /** Whether to send ownership. A user who may not see the settings finds out by trying. */
    boolean isWanted() {
        return !wasRefused && isMountable.get().orElse(true);
    }

    /** Records a file that was stored without its ownership, because the volume takes none. */
    void addUnwanted(Path source, Ownership ownership) {
        local.addNotStored(source, ownership, LocalOwners.NOT_MOUNTABLE);
    }

    /** Sends the PUT of a file with its ownership, and returns the stored entry. */
    JsonNode send(ApiRequest put, Path source, boolean isLink) throws IOException {
        Optional<Ownership> ownership = read(source, isLink);
        boolean isTried = ownership.isPresent() && isWanted();
        if (isTried) {
            try {
                return sendWith(put, source, ownership.get());
            } catch (Failure e) {
                // A refusal before "100 Continue" may arrive without its document.
                if (!e.problem().equals("not-mountable") && !e.problem().equals("http-409")) {
                    throw e;
                }
            }
        }
        JsonNode entry = api.send(put);
        if (isTried) {
            // Only now is it certain that the ownership was the reason for the 409.
            wasRefused = true;
        }
        ownership.ifPresent(unsent -> addUnwanted(source, unsent));
        return entry;
    }

    private JsonNode sendWith(ApiRequest put, Path source, Ownership ownership) throws IOException {
        String header = header(ownership);
        boolean fits = header.length() <= MAX_HEADER_LENGTH;
        JsonNode entry = api.send(put.header("X-Moorage-Posix", fits ? header : header(ownership.withoutAttributes())));
        if (!entry.has("posix")) {
            addUnwanted(source, ownership);
        } else if (Ownership.isFromFormerRelease(entry)) {
            if (!Ownership.of(entry).equals(Optional.of(ownership.withoutAttributes()))) {
                transfers.addNotCarried(LocalOwners.OWNERS, LocalOwners.FORMER_RELEASE, source.toString());
            }
            if (!ownership.attributes().isEmpty()) {
                transfers.addNotCarried(LocalOwners.ATTRIBUTES, LocalOwners.FORMER_RELEASE, source.toString());
            }
        } else if (!fits) {
            transfers.addNotCarried(
                    LocalOwners.ATTRIBUTES,
                    "a file that is sent alone can have about 6 KiB of them",
                    source.toString());
        }
        return entry;
    }

    private static String header(Ownership ownership) throws IOException {
        return PercentCoding.encode(JsonText.mapper().writeValueAsString(ownership), "{}\":,/+=");
    }
}
