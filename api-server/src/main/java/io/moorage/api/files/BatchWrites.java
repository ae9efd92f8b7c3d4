package io.moorage.api.files;

import io.moorage.api.errors.Problem;
import io.moorage.api.errors.RequestOutcome;
import io.moorage.api.http.BatchedRequest;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.limits.LimitExceededException;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.volumes.AuthorizedVolumes;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VersionedStore.DirectoryOptions;
import io.moorage.client.volume.FileBatches.SmallFile;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.errors.Reasons;
import io.moorage.sdk.model.FileBatch;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Stores many small files and directories with one request. Each counts as a PUT of its own for rights, rate limits and the audit log,
 * and becomes the same command, so that the group applies quotas, versioning and locks as usual. Thread-safe.
 *
 * <p>A batch is not atomic. A file that is refused gets its problem as its result. If the cluster is unavailable, the whole request
 * fails, because each further file would wait for its own deadline.
 */
@NullMarked
public final class BatchWrites {
    private static final int MAX_BODY_BYTES = 2 << 20;

    /** A group remembers the results of 8,192 commands of one API server, and retries rely on them. */
    private static final int MAX_BATCHES_PER_GROUP = 8;

    private final AuthorizedVolumes volumes;
    private final Predicate<String> storesOwners;
    private final Map<GroupId, Semaphore> turns = new ConcurrentHashMap<>();

    /** @param storesOwners tests the name of a volume that exists */
    public BatchWrites(AuthorizedVolumes volumes, Predicate<String> storesOwners) {
        this.volumes = volumes;
        this.storesOwners = storesOwners;
    }

    public void post(HttpExchange exchange) throws IOException {
        exchange.requireJson();
        exchange.withBody(MAX_BODY_BYTES, body -> {
            FileBatch sent = BatchFile.parse(body);
            if (Objects.requireNonNullElse(sent.once(), false)) {
                FileWrites.requireSession(exchange, "once");
            }
            Batch batch = new Batch(exchange, BatchFile.of(sent), sent.positions());
            batch.store();
            exchange.json(200, new FileBatch.Results(batch.results()));
        });
    }

    /** Two files at one position would count as repetitions of each other. */
    private static void checkPositions(HttpExchange exchange, List<Integer> positions, int files) {
        FileWrites.requireSession(exchange, "positions");
        long valid = positions.stream()
                .filter(each -> each != null && each >= 0 && each < BatchFile.MAX_FILES)
                .distinct()
                .count();
        if (positions.size() != files || valid != files) {
            throw Problem.invalid("positions must have a different number from 0 to " + (BatchFile.MAX_FILES - 1)
                    + " for each of the " + files + " files");
        }
    }

    private static final class Item {
        private final BatchFile file;
        private final BatchedRequest request;
        private final int position;
        private @Nullable Problem problem;

        Item(BatchFile file, BatchedRequest request, int position) {
            this.position = position;
            this.file = file;
            this.request = request;
        }

        void refuse(Problem refusal) {
            problem = refusal;
            request.setOutcome(refusal.outcome());
        }
    }

    private final class Batch {
        private final HttpExchange exchange;
        private final String volume;
        private final CallOptions call;
        private final Map<String, Item> items = new LinkedHashMap<>();

        Batch(HttpExchange exchange, List<BatchFile> files, @Nullable List<Integer> positions) {
            if (positions != null) {
                checkPositions(exchange, positions, files.size());
            }
            this.exchange = exchange;
            this.volume = exchange.pathParam("volume");
            this.call = exchange.onceInSteps(exchange.callOptions());
            for (BatchFile file : files) {
                BatchedRequest request = new BatchedRequest(exchange, "PUT", volume, file.key());
                items.put(
                        file.key(),
                        new Item(file, request, positions == null ? items.size() : positions.get(items.size())));
            }
        }

        void store() throws IOException {
            if (items.isEmpty()) {
                volumes.findVisible(exchange, volume);
                return;
            }
            items.values().forEach(this::checkRight);
            List<Item> allowed =
                    items.values().stream().filter(item -> item.problem == null).toList();
            if (allowed.isEmpty()) {
                charge(items.values().iterator().next());
                return;
            }
            VolumeStore store = volumes.volumes().store(volume);
            exchange.chargeVolume(volume);
            charge(allowed.get(0));
            List<SmallFile> files = check(allowed);
            Semaphore turn = awaitTurn(store.volume().group());
            try {
                submit(store, files);
            } finally {
                turn.release();
            }
            allowed.stream()
                    .filter(item -> item.problem == null)
                    .forEach(item -> item.request.setOutcome(RequestOutcome.of(200)));
        }

        private void checkRight(Item item) {
            String key = item.file.key();
            try {
                item.request.authorizer().check(Permission.WRITE, AuthorizedVolumes.scopeOf(volume, key));
            } catch (Problem e) {
                item.refuse(e);
            }
        }

        /** Applies the rate limits, and adds the files to the audit log. The request itself has paid for one of them. */
        private void charge(Item paid) {
            for (Item item : items.values()) {
                exchange.addBatched(item.request);
                try {
                    if (!item.equals(paid)) {
                        exchange.chargeBatched(item.problem == null);
                    }
                } catch (LimitExceededException e) {
                    Problem limited = new Problem(429, "rate-limited", Reasons.of(e));
                    limited.refusedBy(Reasons.of(e));
                    item.refuse(limited);
                }
            }
        }

        private List<SmallFile> check(List<Item> allowed) {
            boolean refusesOwners =
                    allowed.stream().anyMatch(item -> item.file.posix() != null) && !storesOwners.test(volume);
            Instant now = Instant.now();
            List<SmallFile> files = new ArrayList<>();
            for (Item item : allowed) {
                try {
                    if (item.problem == null && refusesOwners && item.file.posix() != null) {
                        item.refuse(PosixBody.notMountable(volume));
                    } else if (item.problem == null) {
                        files.add(item.file.check(now));
                    }
                } catch (Problem e) {
                    item.refuse(e);
                }
            }
            return files;
        }

        private Semaphore awaitTurn(GroupId group) {
            Semaphore turn = turns.computeIfAbsent(group, any -> new Semaphore(MAX_BATCHES_PER_GROUP, true));
            try {
                if (turn.tryAcquire(call.deadline().toMillis(), TimeUnit.MILLISECONDS)) {
                    return turn;
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            throw new Problem(503, "slow-down", "too many batches wait for the group of '" + volume + "'; retry")
                    .header("Retry-After", "1");
        }

        /** Directories come last, because each new name changes the time of its directory in a mountable volume. */
        private void submit(VolumeStore store, List<SmallFile> all) throws IOException {
            List<SmallFile> files = new ArrayList<>();
            List<DirectoryOptions> directories = new ArrayList<>();
            for (SmallFile each : all) {
                if (each.options().key().endsWith("/")) {
                    directories.add(FileWrites.asDirectory(each.options()));
                } else {
                    files.add(each);
                }
            }
            if (!files.isEmpty()) {
                store.batches()
                        .put(
                                files,
                                call,
                                this::position,
                                (file, e) -> refuse(file.options().key(), e));
            }
            if (!directories.isEmpty()) {
                store.batches()
                        .putDirectories(
                                directories, call, this::position, (directory, e) -> refuse(directory.key(), e));
            }
        }

        private int position(String key) {
            return Objects.requireNonNull(items.get(key)).position;
        }

        private void refuse(String key, MoorageException failure) {
            Problem problem = Problem.of(failure);
            if (problem.status() == 503) {
                // Other files of the batch may have been stored.
                throw problem.withPossibleEffect().header("Retry-After", "1");
            }
            Objects.requireNonNull(items.get(key)).refuse(problem);
        }

        List<FileBatch.Result> results() {
            return items.values().stream()
                    .map(item -> item.problem == null
                            ? FileBatch.Result.stored(item.file.key())
                            : FileBatch.Result.refused(
                                    item.file.key(), item.problem.body(item.request.path(), exchange.requestId())))
                    .toList();
        }
    }
}
