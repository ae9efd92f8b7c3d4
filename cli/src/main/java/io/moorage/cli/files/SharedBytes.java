package io.moorage.cli.files;

import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.protocol.StoreLimits;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.FileInfo;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** A copy inside a volume shares the bytes without reading them, so it would succeed for a lost file, and replace a good one. */
@NullMarked
public final class SharedBytes {
    static final String REFUSAL = "not copied, because its bytes cannot be read; restore it";

    private SharedBytes() {}

    /** Refuses to replace a file by a lost one of the same volume. The caller need not have the right to read either. */
    public static void checkReplacement(MoorageApi api, RemotePath source, RemotePath target, Consumer<String> warn) {
        RemoteFiles remote = new RemoteFiles(api);
        LostFiles lost = new LostFiles(api, List.of(source), warn);
        if (TargetChecks.holds(() -> remote.find(target).isPresent()
                && remote.find(source)
                        .filter(file -> areLost(api, lost, source, file, true))
                        .isPresent())) {
            throw Failure.of(ExitCode.FAILED, source + " was " + REFUSAL + " first");
        }
    }

    /** The source is the file, or a directory above it. */
    static boolean areLost(MoorageApi api, LostFiles lost, RemotePath source, FileInfo file, boolean replaces) {
        if (source.state().isEmpty() && !source.key().startsWith(".snapshot/")) {
            return file.size() > 0 && lost.contains(file.key());
        }
        // The list of lost files does not cover earlier states. The server reads small files itself.
        if (!replaces || file.size() <= StoreLimits.MAX_INLINE_BYTES) {
            return false;
        }
        try (InputStream in = RemoteFiles.Entry.of(file).open(source.files(api), Long.MAX_VALUE)) {
            in.transferTo(OutputStream.nullOutputStream());
            return false;
        } catch (IOException e) {
            return true;
        } catch (ApiException e) {
            // A file with a customer's key is refused, but can be copied.
            return e.status() / 100 != 4 || e.status() == 429;
        }
    }
}
