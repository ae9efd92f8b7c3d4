package io.moorage.api.files;

import com.google.protobuf.ByteString;
import io.moorage.api.errors.HttpError;
import io.moorage.api.errors.Problem;
import io.moorage.api.errors.RequestOutcome;
import io.moorage.api.http.EntryPath;
import io.moorage.api.http.HttpExchange;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.volume.FileOperations;
import io.moorage.protocol.tasks.DutyCycle;
import io.moorage.protocol.v1.TreeChange;
import io.moorage.sdk.model.FileListing;
import java.io.IOException;
import java.time.Duration;
import java.util.Base64;
import org.jspecify.annotations.NullMarked;

/**
 * Deletes a directory page by page, so it is not atomic. A request with a cursor deletes only a part, and so ends within seconds. Parts
 * are cut by pages and not by time, so that a repeated request gets the same answer.
 *
 * <p>From the second part on, each page is followed by a pause of its own length. That leaves half of the group's time to other writes.
 * While this server has other requests, the pauses are longer, because the nodes also need time to compact the deleted records.
 */
@NullMarked
final class TreeDeletion {
    private static final String CURSOR = "X-Moorage-Cursor";
    private static final String START = "start";

    /** Begins the other cursors, which continue with the last deleted key in Base64. */
    private static final String AFTER = "after-";

    /** Writes to all volumes of the group wait while it applies a page. */
    private static final int PAGE_OF_A_PART = 50;

    private static final int PAGES_OF_A_PART = 100;

    /** A group remembers a limited number of pages, so a request can be repeated for longer if they are large. */
    private static final int PAGE_OF_A_WHOLE = 1000;

    private static final int BUSY_PAUSE_FACTOR = 5;
    private static final Duration MAX_PAUSE = Duration.ofMillis(200);

    private TreeDeletion() {}

    static void run(HttpExchange exchange, EntryPath path, FileOperations store) throws IOException {
        String cursor = exchange.header(CURSOR);
        boolean isPart = !cursor.isEmpty();
        ByteString after = isPart ? keyOf(cursor) : ByteString.EMPTY;
        CallOptions call = exchange.onceInSteps(exchange.callOptions());
        exchange.audit().addOption("recursive");
        long deleted = 0;
        boolean hasMore = true;
        DutyCycle cycle = new DutyCycle(MAX_PAUSE, System::nanoTime);
        long requests = exchange.traffic().requestCount();
        for (long step = 0; hasMore && (!isPart || step < PAGES_OF_A_PART); step++) {
            TreeChange page;
            try {
                page = store.deleteTree(
                        path.key(), after, isPart ? PAGE_OF_A_PART : PAGE_OF_A_WHOLE, call.atStep(step));
            } catch (MoorageException e) {
                if (deleted == 0) {
                    throw e;
                }
                HttpError problem = Problem.of(e).withPossibleEffect().endsAs(RequestOutcome.Kind.PARTLY);
                throw problem.status() == 503 ? problem.header("Retry-After", "1") : problem;
            }
            deleted += page.getEntries();
            after = page.getNextStartAfter();
            hasMore = page.getMore();
            if (hasMore && cursor.startsWith(AFTER)) {
                long formerRequests = requests;
                requests = exchange.traffic().requestCount();
                cycle.endStep(requests == formerRequests ? 1 : BUSY_PAUSE_FACTOR);
            }
        }
        if (hasMore) {
            // A user who may delete but not list must not learn a name. That user's parts step over the earlier
            // deletions.
            boolean mayName = exchange.authorizer().mayName(path.volume(), after.toStringUtf8());
            exchange.context()
                    .header(
                            CURSOR,
                            mayName ? AFTER + Base64.getUrlEncoder().encodeToString(after.toByteArray()) : START);
        }
        exchange.json(200, new FileListing.Deleted(deleted));
    }

    private static ByteString keyOf(String cursor) {
        if (cursor.equals(START)) {
            return ByteString.EMPTY;
        }
        try {
            if (cursor.startsWith(AFTER)) {
                return ByteString.copyFrom(Base64.getUrlDecoder().decode(cursor.substring(AFTER.length())));
            }
        } catch (IllegalArgumentException e) {
            throw invalid(cursor);
        }
        throw invalid(cursor);
    }

    private static Problem invalid(String cursor) {
        return Problem.invalid(
                CURSOR + " '" + cursor + "' must be start, or the value of this header in the last answer");
    }
}
