package io.moorage.api.feed;

import com.google.protobuf.ByteString;
import io.moorage.api.errors.Problem;
import io.moorage.api.security.Authorizer;
import io.moorage.api.volumes.AuthorizedFeed;
import io.moorage.api.volumes.SystemRecords;
import io.moorage.api.volumes.SystemRecords.Versioned;
import io.moorage.api.volumes.VolumeAccess;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VersionedStore;
import io.moorage.client.VolumeRef;
import io.moorage.client.kv.Election;
import io.moorage.client.kv.Kv.ChangeSet;
import io.moorage.client.kv.Lock;
import io.moorage.client.kv.Position;
import io.moorage.protocol.http.IpRange;
import io.moorage.protocol.memory.SharedLimit;
import io.moorage.protocol.tasks.ExponentialBackoff;
import io.moorage.protocol.tasks.Timers;
import io.moorage.protocol.v1.ChangeFeed;
import io.moorage.protocol.v1.ErrorCode;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers changes to webhooks, at least once and in order, and retries failed deliveries with back-off.
 *
 * <p>One API server of the cluster does it for all webhooks. It is elected by a lease in the volume {@code system}, and writes the
 * progress of a webhook only together with a check that it still holds that lease (a fencing token). Its successor continues from the
 * stored progress, so a receiver may get the last batch twice.
 *
 * <p>{@link #poll} runs every 2 s. It takes part in the election while there are webhooks, and starts a chain of steps for each new
 * one. A step delivers one batch and schedules the next step: at once after a delivery, after 300 ms if there was no change, with
 * jittered exponential back-off (1 s to 5 min) after an error. Changes that are compacted meanwhile, or hidden from its owners, are
 * skipped, which the webhook shows as {@code missedUpTo}.
 */
public final class WebhookDelivery implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(WebhookDelivery.class);
    private static final String ELECTION = "feeds/delivery";
    private static final Duration TTL = Duration.ofSeconds(15);
    private static final long POLL_MS = 2000;
    private static final int MAX_SKIPPED_POLLS = 30;
    private static final long IDLE_MS = 300;
    private static final ExponentialBackoff BACK_OFF = ExponentialBackoff.ofSeconds(1, 300);

    private static final Duration IDLE_SAVE_INTERVAL = Duration.ofSeconds(30);

    /** A feed with fewer changes may turn over between two polls. */
    private static final int SHORT_FEED_CHANGES = 1000;

    private static final int THREADS = 8;

    private final VolumeAccess volumes;
    private final SystemRecords<Webhook> webhooks;
    private final SystemRecords<Webhook.Progress> progresses;
    private final SystemRecords<NotificationTarget> targets;
    private final NotificationEvents events;
    private final WebhookRights rights;
    private final WebhookSender sender;
    private volatile LongSupplier requests = () -> 0;

    /** The number of requests before the last poll, if that found no webhook; otherwise -1. Only polls use this and the next. */
    private long requestsWithoutWebhooks = -1;

    private int skippedPolls;

    /** Of the threads, which a slow receiver occupies. */
    private final SharedLimit threads = new SharedLimit(THREADS);

    private final ScheduledThreadPoolExecutor executor;
    private final Set<String> running = ConcurrentHashMap.newKeySet();

    private record PassedFeed(ChangeFeed feed, long nanos) {}

    /** For each running webhook, the state of its feed when its progress was last stored without a delivery. */
    private final Map<String, PassedFeed> passedFeeds = new ConcurrentHashMap<>();

    private volatile Lock.Held elected;
    private volatile boolean closed;

    /** @param allowedNetworks see {@link ReceiverAddresses} */
    public WebhookDelivery(
            VolumeAccess volumes, WebhookRights rights, List<IpRange> allowedNetworks, NotificationEvents events) {
        this.events = events;
        this.targets = new SystemRecords<>(volumes, NotificationTarget.RECORDS, NotificationTarget.class).forPolling();
        this.rights = rights;
        this.sender = new WebhookSender(new ReceiverAddresses(allowedNetworks, InetAddress::getAllByName));
        this.volumes = volumes;
        this.webhooks = new SystemRecords<>(volumes, Webhook.RECORDS, Webhook.class).forPolling();
        this.progresses = new SystemRecords<>(volumes, Webhook.Progress.RECORDS, Webhook.Progress.class).forPolling();
        this.executor = Timers.named("webhooks", SharedLimit.withReserve(THREADS) + 1);
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /** @param answered counts the requests that this server has answered, and whatever else can create a webhook */
    public void start(LongSupplier answered) {
        requests = answered;
        executor.scheduleWithFixedDelay(this::poll, POLL_MS, POLL_MS, TimeUnit.MILLISECONDS);
    }

    /** Whether a poll can be left out. A server that has created a webhook finds it, and the others find it later. */
    private boolean isQuiet() {
        return requests.getAsLong() == requestsWithoutWebhooks && skippedPolls++ < MAX_SKIPPED_POLLS;
    }

    private void poll() {
        try {
            if (isQuiet()) {
                return;
            }
            long requestsBefore = requests.getAsLong();
            List<String> found = webhooks.names("");
            // A request that creates a webhook is counted when it ends.
            requestsWithoutWebhooks = found.isEmpty() ? requestsBefore : -1;
            skippedPolls = 0;
            if (found.isEmpty()) {
                resign();
                return;
            }
            if (!isElected()) {
                resign();
                Election election = volumes.systemKeys().election(ELECTION, TTL);
                elected = election.isContested()
                        ? null
                        : election.campaign(ByteString.EMPTY, Duration.ofSeconds(1))
                                .orElse(null);
            }
            if (isElected()) {
                found.forEach(name -> {
                    if (running.add(name)) {
                        executor.execute(() -> step(name, 0));
                    }
                });
            }
        } catch (MoorageException e) {
            LOG.debug("polling for webhooks failed; retrying: {}", e.getMessage());
        } catch (RuntimeException e) {
            LOG.warn("polling for webhooks failed; retrying", e);
        }
    }

    private boolean isElected() {
        Lock.Held held = elected;
        return held != null && held.isHeld() && !closed;
    }

    private void resign() {
        Lock.Held held = elected;
        elected = null;
        if (held != null) {
            held.close();
        }
    }

    /** Delivers one batch of one webhook, and schedules the next step. */
    private void step(String name, long lastBackoff) {
        long pause = -1;
        try {
            if (isElected()) {
                pause = deliver(name, lastBackoff);
            }
        } catch (MoorageException e) {
            LOG.debug("webhook {}: {}", name, e.getMessage());
            pause = POLL_MS;
        } catch (RuntimeException | OutOfMemoryError e) {
            LOG.warn("delivery to webhook {} failed; retrying", name, e);
            pause = POLL_MS;
        } finally {
            if (pause < 0 || closed) {
                passedFeeds.remove(name);
                running.remove(name);
            } else {
                long next = pause;
                executor.schedule(() -> step(name, next > IDLE_MS ? next : 0), next, TimeUnit.MILLISECONDS);
            }
        }
    }

    /** @return milliseconds until the next step; -1 if the webhook or its volume is gone */
    private long deliver(String name, long lastBackoff) {
        Optional<Versioned<Webhook>> found = webhooks.get(name);
        Optional<VolumeRef> volume = Webhook.volumeOf(name, volumes);
        if (found.isEmpty() || volume.isEmpty()) {
            return -1;
        }
        Webhook webhook = found.get().value();
        if (OldWebhooks.lacksAuthor(webhook)) {
            // Keeps a later user of the same name from inheriting the webhook of an earlier release.
            webhooks.put(
                    name,
                    webhook.withAuthor(rights.authorOf(webhook)),
                    found.get().version());
            return IDLE_MS;
        }
        String owner = rights.shareOf(webhook);
        if (!threads.tryAcquire(owner, 1)) {
            return Math.max(IDLE_MS, lastBackoff);
        }
        try {
            return deliver(name, volume.get(), webhook, lastBackoff);
        } finally {
            threads.release(owner, 1);
        }
    }

    /** Whether compaction could soon pass the stored position of an idle webhook. A busy volume must not cost a write for each poll. */
    private boolean mayBeOvertaken(String name, Optional<Position> stored, ChangeSet set) {
        PassedFeed last = passedFeeds.get(name);
        ChangeFeed feed = set.feed();
        if (last == null || feed.equals(last.feed())) {
            return last == null;
        }
        return feed.getCount() < SHORT_FEED_CHANGES
                || System.nanoTime() - last.nanos() > IDLE_SAVE_INTERVAL.toNanos()
                || stored.map(Position::version).orElse(0L)
                        < (feed.getHorizon() + set.next().version()) / 2;
    }

    private long deliver(String name, VolumeRef volume, Webhook webhook, long lastBackoff) {
        String[] path = name.split("/", 3);

        Optional<Versioned<Webhook.Progress>> stored = progresses.get(name);
        Webhook.Progress progress = stored.map(Versioned::value).orElse(Webhook.Progress.NONE);
        long version = stored.map(Versioned::version).orElse(0L);
        if (OldWebhooks.lacksGapTime(progress)) {
            save(name, progress.afterGap(progress.position(), progress.missedUpTo()), version);
            return 0;
        }
        Optional<NotificationTarget> receiver =
                webhook.receiver(target -> targets.get(target).map(Versioned::value));
        if (receiver.isEmpty()) {
            return pause(
                    name,
                    progress,
                    version,
                    "there is no notification target '" + webhook.rules().get(0).target()
                            + "'; create it, or change the bucket's notifications");
        }
        Authorizer owners = rights.ofOwners(webhook, receiver.get().url());
        Optional<String> refusal = rights.refusal(owners, webhook, path[0]);
        if (refusal.isPresent()) {
            return pause(name, progress, version, refusal.get());
        }
        AuthorizedFeed.Batch batch;
        try {
            batch = AuthorizedFeed.ofWebhook(owners, volumes, volume, webhook.countsFromFirstRead())
                    .read(webhook.nextBatch(progress), webhook.prefixes(), Duration.ofSeconds(1));
        } catch (Problem e) {
            // The rights have changed during the wait. The next step records the reason.
            return IDLE_MS;
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_COMPACTED) {
                throw e;
            }
            LOG.warn(
                    "webhook {} missed the changes up to version {}: they were compacted before they could be delivered",
                    name,
                    e.currentVersion());
            save(name, progress.afterGap(Long.toString(e.currentVersion()), e.currentVersion()), version);
            return 0;
        }
        ChangeSet set = batch.shown();
        boolean hasGap = batch.hiddenUpTo() > 0;
        Webhook.Progress passed = hasGap ? progress.afterGap(progress.position(), batch.hiddenUpTo()) : progress;
        if (set.changes().isEmpty()) {
            // Moves past the changes of other prefixes too. Otherwise their compaction would look like a gap.
            if (mayBeOvertaken(name, webhook.position(progress), set)
                    || set.more()
                    || hasGap
                    || progress.failures() > 0) {
                save(name, passed.afterDelivery(set.next().toString(), 0, progress.lastDeliveredAt()), version);
                passedFeeds.put(name, new PassedFeed(set.feed(), System.nanoTime()));
            }
            return set.more() ? 0 : IDLE_MS;
        }
        String error = webhook.rules().isEmpty()
                ? sender.send(path[0], path[2], webhook, set.next().toString(), set.changes())
                : notifyTarget(path[0], path[2], receiver.get(), webhook.rules(), set);
        if (error.isEmpty()) {
            save(
                    name,
                    passed.afterDelivery(
                            set.next().toString(),
                            set.changes().size(),
                            Instant.now().toString()),
                    version);
            return 0;
        }
        save(name, progress.afterFailure(error), version);
        return BACK_OFF.nextJitteredMs(lastBackoff);
    }

    /** @return "" if the receiver confirmed the events, else the error */
    private String notifyTarget(
            String volume, String name, NotificationTarget receiver, List<NotificationRule> rules, ChangeSet set) {
        VersionedStore store = volumes.store(volume).versions();
        Map<String, Object> body = events.of(
                volume,
                rules,
                set.changes(),
                change -> store.find(change.getKey(), VersionedStore.version(change.getVersion()), CallOptions.DEFAULT)
                        .entry());
        return sender.send(volume, name, receiver, set.next().toString(), body);
    }

    /** Records why a webhook cannot deliver, and returns the milliseconds until it is tried again. It keeps its position. */
    private long pause(String name, Webhook.Progress progress, long version, String reason) {
        if (!reason.equals(progress.lastError())) {
            LOG.warn("webhook {} delivers nothing: {}", name, reason);
            save(name, progress.afterFailure(reason), version);
        }
        return POLL_MS;
    }

    private void save(String name, Webhook.Progress progress, long version) {
        Lock.Held held = elected;
        if (held == null || !progresses.put(name, progress, version, held.condition())) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_CONFLICT,
                    "another API server took over the delivery, or the webhook was changed");
        }
    }

    @Override
    public void close() {
        closed = true;
        executor.shutdownNow();
        sender.close();
        try {
            resign();
        } catch (RuntimeException e) {
            LOG.debug("cannot resign from the election, which ends with its lease: {}", e.getMessage());
        }
    }
}
