package io.moorage.api.limits;

import com.google.common.primitives.Ints;
import io.moorage.admin.control.RateLimits;
import io.moorage.api.limits.RateBucket.Owner;
import io.moorage.api.limits.RateBucket.Unit;
import io.moorage.api.security.Principal;
import io.moorage.api.users.Users.User;
import io.moorage.protocol.bulk.BufferOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Charges one request to the rate limits of its user and volume, and reports it to {@link Busiest} and the {@link TrafficMeter}:
 *
 * <ol>
 *   <li>{@link #chargeSender}, after authentication. Wrong credentials therefore cost a user nothing.
 *   <li>{@link #chargeVolume}, after a right for the volume was checked. Only from here on are bodies paced, so that the cluster can be
 *       administered while transfers queue.
 *   <li>{@link #finish}. A request that a later check refuses gets its tokens back.
 * </ol>
 *
 * Not thread-safe, but several threads may repeat a call of {@link #chargeVolume} that has returned.
 */
@NullMarked
public final class RequestAllowance {
    public static final long UNKNOWN_LENGTH = BytePacer.UNKNOWN_LENGTH;

    private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long REPORT_BYTES = 1 << 20;

    /** The debt of a volume locks out all of its users. */
    private static final int MAX_VOLUME_DEBT_SECONDS = 10;

    /** Enough for 1,000 mounts of one user. */
    private static final RateLimits RENEWALS = new RateLimits(100, 0);

    private final RateLimiter limiter;
    private final BytePacer pacer;
    /** Buckets from which this request has a token. */
    private final List<RateBucket> charged = new ArrayList<>();
    /** The first one pays for the bytes. A copy has a second one. */
    private final List<String> volumes = new ArrayList<>();

    private @Nullable Principal sender;
    private @Nullable String key;
    private List<RateBucket> byteBuckets = List.of();
    private long refreshedNanos;
    private long unreportedBytes;
    private long totalBytes;
    private int batchedFiles;
    private boolean hasBody;
    private boolean isRead;
    private boolean isRenewal;

    public RequestAllowance(RateLimiter limiter) {
        this.limiter = limiter;
        this.pacer = new BytePacer(limiter, this::presentByteBuckets);
    }

    /** A token that signs in as several users is charged to each. @throws LimitExceededException if one is above its limit */
    public void chargeSender(Principal principal) {
        sender = principal;
        for (User user : principal.payers()) {
            chargeRequest(Owner.USER, user.share(), user.sharedLimits());
        }
    }

    /**
     * Charges the request to a volume, once however often it is called.
     *
     * @param allowedKey null if the request is not about a single key
     * @param bodyLength of the request, or {@link #UNKNOWN_LENGTH}
     * @throws LimitExceededException if the volume is above its limit, or too many transfers wait
     */
    public void chargeVolume(String volume, @Nullable String allowedKey, long bodyLength) {
        boolean isFirst = volumes.isEmpty();
        if (key == null && (isFirst || volumes.get(0).equals(volume))) {
            key = allowedKey;
        }
        if (volumes.contains(volume)) {
            return;
        }
        RateLimits limits = limiter.limits(Owner.VOLUME, volume);
        volumes.add(volume);
        chargeRequest(Owner.VOLUME, volume, limits);
        if (isFirst) {
            hasBody = bodyLength != 0;
            findByteBuckets(User::sharedLimits, limits);
            pacer.begin(bodyLength, true);
            // Some handlers must read the body to know which rights it needs.
            for (long unpaid = unreportedBytes; unpaid > 0; ) {
                int paid = pacer.await(Ints.saturatedCast(unpaid));
                pacer.moved(paid);
                unpaid -= paid;
            }
        }
    }

    /**
     * Charges one more file of a batch as a request: to the sender, and after {@link #chargeVolume} to the volume if it is allowed.
     *
     * @throws LimitExceededException if one is above its limit; the others then do not count the file
     */
    public void chargeBatched(boolean isAllowed) {
        int before = charged.size();
        try {
            if (sender != null) {
                chargeSender(sender);
            }
            if (isAllowed) {
                chargeRequest(Owner.VOLUME, volumes.get(0), limiter.limits(Owner.VOLUME, volumes.get(0)));
                batchedFiles++;
            }
        } catch (LimitExceededException e) {
            while (charged.size() > before) {
                charged.remove(charged.size() - 1).giveBack(1);
            }
            throw e;
        }
    }

    /**
     * Charges more keys as requests, to the limits that have admitted this one. Later requests are refused until the debt is paid.
     *
     * @param refusedKeys for which the sender lacks the right; they cost the volume nothing
     */
    public void chargeOnCredit(int keys, int refusedKeys) {
        for (RateBucket bucket : Set.copyOf(charged)) {
            long amount = bucket.limit().owner() == Owner.USER
                    ? (long) keys + refusedKeys
                    : Math.min(keys, (long) ((MAX_VOLUME_DEBT_SECONDS - bucket.debtSeconds())
                            * bucket.limit().perSecond()));
            if (amount > 0) {
                bucket.take(amount);
            }
        }
        batchedFiles += Math.max(0, keys);
    }

    /**
     * Charges this request to a separate limit of its sender, wherever a limit of requests applies. A mount that could not renew its lease
     * would lose its locks and its unsent changes.
     */
    public void countAsRenewal() {
        isRenewal = true;
    }

    private void chargeRequest(Owner owner, String name, RateLimits limits) {
        RateBucket bucket = isRenewal && sender != null && limits.requestsPerSecond() > 0
                ? limiter.bucket(Owner.USER, sender.name() + " (renewals of mounts)", Unit.REQUESTS, RENEWALS)
                : limiter.bucket(owner, name, Unit.REQUESTS, limits);
        if (bucket != null) {
            if (!bucket.tryTakeOne()) {
                throw limiter.refusal(bucket);
            }
            charged.add(bucket);
        }
    }

    private List<RateBucket> presentByteBuckets() {
        if (limiter.nanoTime() - refreshedNanos >= REFRESH_NANOS) {
            findByteBuckets(
                    user -> limiter.limits(Owner.USER, user.name()), limiter.limits(Owner.VOLUME, volumes.get(0)));
            report(0, true);
        }
        return byteBuckets;
    }

    private void findByteBuckets(Function<User, RateLimits> ofUser, RateLimits ofVolume) {
        List<RateBucket> found = new ArrayList<>();
        for (User user : sender == null ? List.<User>of() : sender.payers()) {
            addIfLimited(found, Owner.USER, user.share(), ofUser.apply(user));
        }
        addIfLimited(found, Owner.VOLUME, volumes.get(0), ofVolume);
        byteBuckets = found;
        refreshedNanos = limiter.nanoTime();
    }

    private void addIfLimited(List<RateBucket> found, Owner owner, String name, RateLimits limits) {
        RateBucket bucket = limiter.bucket(owner, name, Unit.BYTES, limits);
        if (bucket != null) {
            found.add(bucket);
        }
    }

    /** Returns the body of the request, paced. */
    public InputStream pace(InputStream body) {
        return new FilterInputStream(body) {
            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
            }

            @Override
            public int read(byte[] target, int offset, int length) throws IOException {
                int n = in.read(target, offset, await(length));
                moved(Math.max(0, n));
                return n;
            }
        };
    }

    /**
     * Begins the body of the response, and waits until its first bytes may be sent.
     *
     * @param length or {@link #UNKNOWN_LENGTH}
     * @param mayRefuse whether the request has had no effect
     * @return whether all bytes are paid for; the caller may then call {@link #moved} instead of {@link #pace(OutputStream)}
     * @throws LimitExceededException if too many transfers wait
     */
    public boolean beginResponse(long length, boolean mayRefuse) {
        if (!volumes.isEmpty()) {
            pacer.begin(length, mayRefuse);
        }
        return pacer.isPaid();
    }

    /** Returns the body of the response, paced. Follows {@link #beginResponse}. */
    public OutputStream pace(OutputStream body) {
        BufferOutputStream out = BufferOutputStream.of(body);
        return new BufferOutputStream() {
            @Override
            public void flush() throws IOException {
                out.flush();
            }

            @Override
            public void close() throws IOException {
                try (out) {
                    out.flush();
                }
            }

            @Override
            public void accept(ByteBuffer bytes) throws IOException {
                while (bytes.hasRemaining()) {
                    int n = await(bytes.remaining());
                    out.accept(take(bytes, n));
                    moved(n);
                    if (pacer.isTurnOver()) {
                        // At low rates, filling the buffer would take longer than clients wait.
                        out.flush();
                    }
                }
            }
        };
    }

    /** Waits until some bytes of a body may move, and returns how many of the wanted ones. The caller reports them by {@link #moved}. */
    public int await(int wanted) {
        return volumes.isEmpty() ? wanted : pacer.await(wanted);
    }

    /** Whether the next {@link #await} may sleep. */
    public boolean mustWait() {
        return pacer.isTurnOver();
    }

    /** Counts the bytes as read, although the request has a body. */
    public void countAsRead() {
        isRead = true;
    }

    /** Counts bytes of a body. */
    public void moved(int bytes) {
        unreportedBytes += bytes;
        totalBytes += bytes;
        if (!volumes.isEmpty()) {
            pacer.moved(bytes);
            if (unreportedBytes >= REPORT_BYTES) {
                report(0, true);
            }
        }
    }

    /** How long the limits have delayed this request. */
    public long waitedNanos() {
        return pacer.waitedNanos();
    }

    /** How a request ended. */
    public enum Outcome {
        /** It was served, or failed for another reason. */
        ANSWERED,
        /** A right was missing. Only the sender pays. */
        FORBIDDEN,
        /** A limit refused it. The other limits do not count it. */
        LIMITED
    }

    public void finish(Outcome outcome) {
        pacer.end();
        for (RateBucket bucket : charged) {
            if (outcome == Outcome.LIMITED
                    || (outcome == Outcome.FORBIDDEN && bucket.limit().owner() == Owner.VOLUME)) {
                bucket.giveBack(1);
            }
        }
        report(1 + batchedFiles, outcome != Outcome.FORBIDDEN);
    }

    /**
     * Counts the request if it was about entries, or has failed. Its time counts unless it was a transfer of more than 1 MiB.
     *
     * @param mayWait whether the client has asked to wait for an event, so that the time says nothing about the server
     */
    public void measure(boolean hasFailed, boolean mayWait, long nanos) {
        if (hasFailed || !volumes.isEmpty()) {
            limiter.traffic().countRequest(hasFailed);
            if (!mayWait && totalBytes <= REPORT_BYTES) {
                limiter.traffic().countLatency(nanos);
            }
        }
    }

    private void report(int requests, boolean isAllowed) {
        if (!volumes.isEmpty()) {
            limiter.traffic().countBytes(hasBody && !isRead, unreportedBytes);
        }
        Busiest busiest = limiter.busiest();
        if (sender != null) {
            busiest.countUser(sender, requests, unreportedBytes);
        }
        for (int i = 0; isAllowed && i < volumes.size(); i++) {
            busiest.countVolume(volumes.get(i), i == 0 ? key : null, requests, i == 0 ? unreportedBytes : 0);
        }
        unreportedBytes = 0;
    }
}
