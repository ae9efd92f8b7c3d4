package io.moorage.sdk;

import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.internal.ApiErrors;
import io.moorage.sdk.internal.RetryingClient;
import io.moorage.sdk.model.ChangeEvent;
import io.moorage.sdk.model.KeyComparison;
import io.moorage.sdk.model.KeyEntry;
import io.moorage.sdk.model.KeyOperation;
import io.moorage.sdk.model.KeyTransaction;
import io.moorage.sdk.model.LeaseInfo;
import io.moorage.sdk.model.WithValue;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * One volume as keys with values of up to 1 MiB: transactions, leases, locks and watches. A key and a file of the same name are the same
 * entry. Each write takes effect once, however often it is retried, and returns its first answer. If the cluster no longer has the
 * values of that answer, the call fails with the code outcome-unknown, and says whether it took effect. Thread-safe.
 */
@NullMarked
public final class KeysClient {
    private static final Duration MAX_SILENCE = Duration.ofMinutes(1);

    private final RetryingClient http;
    private final VolumeView view;

    /** Of each request, besides the time for which it asks the server to wait. */
    private final Duration maxSilence;

    KeysClient(RetryingClient http, VolumeView view) {
        this(http, view, MAX_SILENCE);
    }

    private KeysClient(RetryingClient http, VolumeView view, Duration maxSilence) {
        this.http = http;
        this.view = view;
        this.maxSilence = maxSilence;
    }

    /** Returns the keys as a snapshot has them. They can only be read. */
    public KeysClient inSnapshot(String name) {
        return new KeysClient(http, view.in("snapshot", name));
    }

    /** Returns the keys as of a moment in the volume's history window. */
    public KeysClient at(Instant moment) {
        return new KeysClient(http, view.in("at", moment));
    }

    /** Returns a client whose reads are strong, quorum or eventual, instead of the volume's default. */
    public KeysClient withConsistency(String level) {
        return new KeysClient(http, view.reading(level), maxSilence);
    }

    KeysClient retryingFor(Duration time) {
        return new KeysClient(http.retryingFor(time), view);
    }

    /** Returns a client whose calls end after a time, if they would not end earlier anyway. */
    KeysClient within(Duration limit) {
        return new KeysClient(
                http.retryingFor(Durations.min(http.retryTime(), limit)), view, Durations.min(maxSilence, limit));
    }

    /** Revokes a lease, also if this client is closed. */
    void cleanUpLease(long lease, Duration retryTime) {
        http.cleanUp(retryTime, client -> new KeysClient(client, view).revoke(lease));
    }

    boolean isClosed() {
        return http.isClosed();
    }

    private ApiRequest request(String method, String base, String rest) {
        return view.request(method, base, rest).maxSilence(maxSilence);
    }

    private ApiRequest request(String method, String key) {
        if (key.isEmpty()) {
            throw ApiErrors.invalid("the key is empty; give one of 1 to 1024 bytes");
        }
        return request(method, "/kv/", "/" + ApiRequest.encodeKey(key));
    }

    private ApiRequest write(String method, String key) {
        return request(method, key).onceIn(view.volume());
    }

    public Optional<KeyEntry> get(String key) {
        return http.find(request("GET", key).header("Accept", "application/json"), KeyEntry.class);
    }

    /**
     * Reads a key that must exist.
     *
     * @throws ApiException.NotFound if it does not
     */
    public KeyEntry require(String key) {
        return http.send(request("GET", key).header("Accept", "application/json"), KeyEntry.class);
    }

    public KeyEntry.Written put(String key, String value) {
        return put(key, WithValue.utf8(value));
    }

    public KeyEntry.Written put(String key, byte[] value) {
        return http.send(write("PUT", key).body(RequestBody.of(value)), KeyEntry.Written.class);
    }

    /** Writes a key that is deleted when a lease ends. */
    public KeyEntry.Written put(String key, byte[] value, long lease) {
        return http.send(write("PUT", key).query("lease", lease).body(RequestBody.of(value)), KeyEntry.Written.class);
    }

    /** Deletes a key; also succeeds if there is none. */
    public KeyEntry.Written delete(String key) {
        return http.send(write("DELETE", key), KeyEntry.Written.class);
    }

    /** Writes the key of a comparison, if its value, version or existence is as expected. */
    public KeyEntry.Swapped compareAndSwap(KeyComparison expected, byte[] value) {
        String key = Objects.requireNonNullElse(expected.key(), "");
        return http.send(
                write("POST", key)
                        .query("op", "cas")
                        .json(KeyOperation.put(key, value).expecting(expected)),
                KeyEntry.Swapped.class);
    }

    /** Adds to the decimal number in a key, which is 0 if the key is missing. Returns the sum. */
    public long increment(String key, long by) {
        return http.send(write("POST", key).query("op", "increment").query("by", by), KeyEntry.Incremented.class)
                .number();
    }

    public KeyTransaction.Outcome commit(KeyTransaction transaction) {
        return http.send(
                request("POST", "/kv/", "").query("op", "txn").json(transaction).onceIn(view.volume()),
                KeyTransaction.Outcome.class);
    }

    /** Lists the keys that begin with a prefix, with their values, in byte order. Each page of 1000 is of one moment. */
    public Stream<KeyEntry> list(String prefix) {
        return list(prefix, false, 1000);
    }

    /** Lists keys in pages of 1 to 1000. */
    public Stream<KeyEntry> list(String prefix, boolean keysOnly, int pageSize) {
        ApiRequest request = request("GET", "/kv/", "")
                .query("prefix", prefix)
                .query("keysOnly", keysOnly)
                .query("limit", pageSize);
        return Pages.stream(after -> {
            KeyEntry.Page page = http.send(request.query("startAfter", after), KeyEntry.Page.class);
            return new Pages.Page<>(page.items(), page.next());
        });
    }

    /** Watches the changes from now on of the files and keys that begin with a prefix. To miss nothing, watch first and then list. */
    public ChangeWatch watch(String prefix) {
        return watch(prefix, "now");
    }

    /**
     * Watches the changes after a position: oldest, now, a version, or a {@link ChangeWatch#position}.
     *
     * @throws ApiException.Compacted if they are no longer retained, or the position is of another volume
     */
    public ChangeWatch watch(String prefix, String since) {
        KeysClient own = retryingFor(http.retryTime());
        return new ChangeWatch(
                (position, wait, slack) -> own.within(slack).changes(prefix, position, wait),
                own.http::close,
                since,
                System::nanoTime);
    }

    /** The epoch of a position is a parameter of its own. */
    ChangeEvent.Page changes(String prefix, String since, Duration wait) {
        int at = since.indexOf('@');
        return http.send(
                request("GET", "/changes/", "")
                        .query("prefix", prefix)
                        .query("since", at < 0 ? since : since.substring(0, at))
                        .query("epoch", at < 0 ? null : since.substring(at + 1))
                        .query("wait", wait)
                        .maxSilence(Durations.min(maxSilence.plus(wait), MAX_SILENCE)),
                ChangeEvent.Page.class);
    }

    /** Grants a lease of 1 s to 24 h. It ends unless {@link #renew} is called in time; {@link #lease} does that. */
    public LeaseInfo grant(Duration ttl) {
        return http.send(
                request("POST", "/leases/", "")
                        .json(new LeaseInfo.Request(ttl.toMillis()))
                        .onceIn(view.volume()),
                LeaseInfo.class);
    }

    /**
     * Starts the time to live of a lease again.
     *
     * @throws ApiException.NotFound if it has ended
     */
    public LeaseInfo renew(long lease) {
        return http.send(request("POST", "/leases/", "/" + lease), LeaseInfo.class);
    }

    /** Ends a lease, and deletes its keys. */
    public LeaseInfo.Revoked revoke(long lease) {
        return http.send(request("DELETE", "/leases/", "/" + lease).onceIn(view.volume()), LeaseInfo.Revoked.class);
    }

    /** Grants a lease that a thread renews until it is closed. */
    public RenewedLease lease(Duration ttl) {
        return RenewedLease.start(this, this, ttl);
    }

    /**
     * Waits until this client holds a lock. Contenders are served in order of arrival.
     *
     * @param ttl how long the lock outlives a holder that has died
     */
    public HeldLock lock(String name, Duration ttl) {
        return campaign(name, "", ttl);
    }

    /**
     * Waits at most so long for a lock.
     *
     * @throws ApiException.Unavailable if the cluster has not answered 5 s after the wait, or for the retry time
     */
    public Optional<HeldLock> tryLock(String name, Duration ttl, Duration wait) {
        return HeldLock.acquire(this, name, "", ttl, wait);
    }

    /** Waits until this client leads an election. That is a lock whose holder publishes a value, such as its address. */
    public HeldLock campaign(String name, String value, Duration ttl) {
        return HeldLock.acquire(this, name, value, ttl, Durations.UNLIMITED).orElseThrow();
    }

    /** Returns the value of the client that leads an election or holds a lock. Its version is the fencing token. */
    public Optional<KeyEntry> leader(String name) {
        return HeldLock.contenders(withConsistency("strong"), name, false)
                .min(Comparator.comparingLong(KeyEntry::version));
    }
}
