package io.moorage.sdk;

import io.moorage.sdk.http.ApiClient;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.model.ChangeEvent;
import io.moorage.sdk.model.KeyComparison;
import io.moorage.sdk.model.KeyEntry;
import io.moorage.sdk.model.KeyOperation;
import io.moorage.sdk.model.KeyTransaction;
import io.moorage.sdk.model.LeaseInfo;
import io.moorage.sdk.model.WithValue;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * One volume as keys with values of up to 1 MiB: transactions, leases, locks and watches. A key and a file of the same name are the same
 * entry. Each write takes effect once, however often it is retried. Thread-safe.
 */
@NullMarked
public final class KeysClient {
    private final ApiClient http;
    private final VolumeView view;

    KeysClient(ApiClient http, VolumeView view) {
        this.http = http;
        this.view = view;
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
        return new KeysClient(http, view.reading(level));
    }

    KeysClient retryingFor(Duration time) {
        return new KeysClient(http.retryingFor(time), view);
    }

    private ApiRequest request(String method, String key) {
        if (key.isEmpty()) {
            throw ApiException.invalid("the key is empty; give one of 1 to 1024 bytes");
        }
        return view.request(method, "/kv/", "/" + ApiRequest.encodeKey(key));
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
                view.request("POST", "/kv/", "")
                        .query("op", "txn")
                        .json(transaction)
                        .onceIn(view.volume()),
                KeyTransaction.Outcome.class);
    }

    /** Lists the keys that begin with a prefix, with their values, in byte order. Each page of 1000 is of one moment. */
    public Stream<KeyEntry> list(String prefix) {
        return list(prefix, false, 1000);
    }

    /** Lists keys in pages of 1 to 1000. */
    public Stream<KeyEntry> list(String prefix, boolean keysOnly, int pageSize) {
        ApiRequest request = view.request("GET", "/kv/", "")
                .query("prefix", prefix)
                .query("keysOnly", keysOnly)
                .query("limit", pageSize);
        return Pages.stream(after -> {
            KeyEntry.Page page = http.send(request.query("startAfter", after), KeyEntry.Page.class);
            return new Pages.Page<>(page.items(), page.next());
        });
    }

    /** Watches the changes from now on of the files and keys that begin with a prefix. */
    public ChangeWatch watch(String prefix) {
        return watch(prefix, "now");
    }

    /**
     * Watches the changes after a position: oldest, now, a version, or a {@link ChangeWatch#position}.
     *
     * @throws ApiException.Compacted if they are no longer retained
     */
    public ChangeWatch watch(String prefix, String since) {
        return new ChangeWatch((position, wait) -> changes(prefix, position, wait), since, System::nanoTime);
    }

    private ChangeEvent.Page changes(String prefix, String since, Duration wait) {
        return http.send(
                view.request("GET", "/changes/", "")
                        .query("prefix", prefix)
                        .query("since", since)
                        .query("wait", wait),
                ChangeEvent.Page.class);
    }

    /** Grants a lease of 1 s to 24 h. It ends unless {@link #renew} is called in time; {@link #lease} does that. */
    public LeaseInfo grant(Duration ttl) {
        return http.send(
                view.request("POST", "/leases/", "")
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
        return renew(lease, Duration.ofMinutes(1));
    }

    LeaseInfo renew(long lease, Duration maxSilence) {
        return http.send(view.request("POST", "/leases/", "/" + lease).maxSilence(maxSilence), LeaseInfo.class);
    }

    /** Ends a lease, and deletes its keys. */
    public LeaseInfo.Revoked revoke(long lease) {
        return http.send(view.request("DELETE", "/leases/", "/" + lease), LeaseInfo.Revoked.class);
    }

    /** Grants a lease that a thread renews until it is closed. */
    public RenewedLease lease(Duration ttl) {
        return RenewedLease.start(this, ttl);
    }

    /**
     * Waits until this client holds a lock. Contenders are served in order of arrival.
     *
     * @param ttl how long the lock outlives a holder that has died
     */
    public HeldLock lock(String name, Duration ttl) {
        return campaign(name, "", ttl);
    }

    /** Waits at most so long for a lock. */
    public Optional<HeldLock> tryLock(String name, Duration ttl, Duration wait) {
        return HeldLock.acquire(this, name, "", ttl, wait);
    }

    /** Waits until this client leads an election. That is a lock whose holder publishes a value, such as its address. */
    public HeldLock campaign(String name, String value, Duration ttl) {
        return HeldLock.acquire(this, name, value, ttl, ChronoUnit.CENTURIES.getDuration())
                .orElseThrow();
    }

    /** Returns the value of the client that leads an election or holds a lock. Its version is the fencing token. */
    public Optional<KeyEntry> leader(String name) {
        return withConsistency("strong").list(name + "/").min(Comparator.comparingLong(KeyEntry::version));
    }
}
