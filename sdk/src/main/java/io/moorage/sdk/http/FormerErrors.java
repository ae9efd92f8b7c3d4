package io.moorage.sdk.http;

import io.moorage.sdk.model.ProblemDocument;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Derives the codes that servers of former releases do not send. No other class of this client reads the text of an error. */
@NullMarked
final class FormerErrors {
    private static final Pattern BUSY = Pattern.compile("' is (being restored to an earlier state|a clone )");
    private static final Pattern NO_SNAPSHOT = Pattern.compile("volume '[^']*' has no snapshot '");
    private static final Set<String> NO_ROUTE = Set.of("no route has this path", "the console has no such page");

    private FormerErrors() {}

    /** Returns the {@link ProblemDocument#reason} that a current server would send. */
    static @Nullable String reasonOf(int status, String detail) {
        if (status == 404 && NO_ROUTE.contains(detail)) {
            return ProblemDocument.NO_ROUTE;
        }
        return status == 503 && BUSY.matcher(detail).find() ? ProblemDocument.VOLUME_BUSY : null;
    }

    /** Whether an error reports a missing snapshot with the code of a missing key. */
    static boolean lacksSnapshot(ApiRequest request, ApiException error) {
        return error.code().equals("not-found")
                && request.path().contains("snapshot=")
                && NO_SNAPSHOT.matcher(error.getMessage()).lookingAt();
    }
}
