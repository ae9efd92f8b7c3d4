package io.moorage.cli.files;

import io.moorage.sdk.FilesClient;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.FileInfo;
import io.moorage.sdk.model.FileListing;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the entries of files that come directory by directory, with one listing for each directory. Holds one page; a file that this
 * page does not settle costs a request of its own. Not thread-safe.
 */
@NullMarked
final class SiblingLookup {
    private final MoorageApi api;
    private final Map<String, FileInfo> entries = new HashMap<>();
    private Optional<String> listedKey = Optional.empty();
    private boolean isComplete;

    SiblingLookup(MoorageApi api) {
        this.api = api;
    }

    Optional<FileInfo> find(RemotePath file) {
        String directory = file.key().substring(0, file.key().lastIndexOf('/') + 1);
        if (!listedKey.equals(Optional.of(directory))) {
            list(file.withKey(directory));
        }
        FileInfo entry = entries.get(file.key());
        return entry != null || isComplete ? Optional.ofNullable(entry) : new RemoteFiles(api).find(file);
    }

    private void list(RemotePath directory) {
        listedKey = Optional.of(directory.key());
        entries.clear();
        isComplete = false;
        try {
            FileListing page =
                    directory.files(api).page(new FilesClient.Query(directory.key(), false, false, "", 1000));
            page.items().forEach(item -> entries.put(item.key(), item));
            isComplete = !page.truncated();
        } catch (ApiException e) {
            // A grant may cover files without their directory.
            if (e instanceof ApiException.Unavailable) {
                throw e;
            }
        }
    }
}
