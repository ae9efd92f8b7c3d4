package io.moorage.sdk.internal;

import io.moorage.sdk.http.ApiClient;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.model.FileBatch;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Sends a batch, and then the files that a rate limit has refused, until each has another result. Used once, by one thread.
 *
 * <p>A refused file may have been stored by an earlier copy of the request, whose answer was lost. The group knows each file by the
 * request's number and its position. So once a copy is possible, the later rounds keep both, and no file is written twice.
 */
@NullMarked
final class BatchRounds {
    /** A rate limit holds the requests of one second. */
    private static final long PAUSE_SECONDS = 1;

    private final RetryingClient client;
    private final ApiRequest request;
    private final WriteSessions.Session session;
    private final List<FileBatch.Item> files;
    private final ApiClient.Reader<List<FileBatch.Result>> reader;

    /** By the index in {@link #files}. */
    private final Map<Integer, FileBatch.Result> results = new TreeMap<>();

    /** The position of each file that was sent with the present number, by its index. */
    private final Map<Integer, Integer> positions = new HashMap<>();

    private boolean keepsNumber;

    BatchRounds(
            RetryingClient client,
            ApiRequest request,
            WriteSessions.Session session,
            List<FileBatch.Item> files,
            ApiClient.Reader<List<FileBatch.Result>> reader) {
        this.client = client;
        this.request = request;
        this.session = session;
        this.files = files;
        this.reader = reader;
    }

    List<FileBatch.Result> run() {
        send(IntStream.range(0, files.size()).boxed().toList());
        try {
            if (!client.retryTime().isZero()) {
                sendLimitedFiles();
            }
        } catch (ApiException e) {
            throw ApiErrors.with(e, e.getMessage() + "; other files of the batch may have been stored", true);
        }
        return List.copyOf(results.values());
    }

    private void sendLimitedFiles() {
        RetryBudget budget = new RetryBudget(client.retryTime(), Duration.ZERO);
        int leftBefore = files.size();
        for (List<Integer> left = limited(); !left.isEmpty(); left = limited()) {
            int admitted = leftBefore - left.size();
            leftBefore = left.size();
            if (admitted > 0) {
                budget.refill();
            }
            OptionalLong pauseMs = budget.recordFailure(Duration.ZERO, 0, PAUSE_SECONDS);
            if (pauseMs.isEmpty()) {
                throw ApiErrors.unavailable(
                        "a rate limit has refused " + left.size() + " of " + files.size()
                                + " files for the whole retry time",
                        null);
            }
            client.sleep(pauseMs.getAsLong());
            // Many more files than the limit has just admitted would be sent in vain.
            send(left.subList(0, Math.min(left.size(), 2 * admitted + 8)));
        }
    }

    private List<Integer> limited() {
        return results.entrySet().stream()
                .filter(each -> each.getValue().status() == 429)
                .map(Map.Entry::getKey)
                .toList();
    }

    private void send(List<Integer> indexes) {
        if (!keepsNumber) {
            session.advance();
            positions.clear();
        }
        indexes.forEach(index -> positions.putIfAbsent(index, positions.size()));
        FileBatch batch = new FileBatch(
                indexes.stream().map(files::get).toList(),
                true,
                keepsNumber ? indexes.stream().map(positions::get).toList() : null);
        ApiClient.Reader<List<FileBatch.Result>> noting = response -> {
            keepsNumber |= response.mayBeRepetition();
            return reader.read(response);
        };
        List<FileBatch.Result> answered = new ApiCall<>(
                        client, request.json(batch), noting, ApiCall.Server.MOORAGE, Duration.ZERO)
                .runIn(session, keepsNumber);
        if (answered.size() != indexes.size()) {
            String message =
                    "the answer has " + answered.size() + " results for a batch of " + indexes.size() + " files";
            throw ApiErrors.withEffect(ApiErrors.failed(message, null), true);
        }
        for (int i = 0; i < answered.size(); i++) {
            results.put(indexes.get(i), answered.get(i));
        }
    }
}
