package io.moorage.node.store.requests;

import io.moorage.node.kv.Family;
import io.moorage.node.kv.Transaction;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.CommandContext;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.RequestId;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.ResultRetention;
import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the result of a client's first request for ten minutes, whatever other clients do. Used by the apply thread only.
 *
 * <p>{@link Sessions} evicts clients, and can then refuse the repeat of any request but the first, which looks like a new one. A request
 * with an idempotency key is always a first one.
 *
 * <p>A result is stored under the request's client id. An idempotency key has a further record, its <em>claim</em>, with the hash of the
 * first request's content and that client id. So a repeat with another client id gets the first result, or is refused if its content differs.
 *
 * <p>The results are records of their volume, so they migrate and are deleted with it, and take no memory. A queue orders them by their
 * expiry in lease time, which never runs faster than real time. Each new result deletes a few expired ones.
 */
@NullMarked
public final class KeptResults {
    public static final long RETENTION_MS = 10 * 60_000;

    /** Of one volume. That is room for about three million results of small writes, or 5,000 in each second. */
    public static final long MAX_BYTES = 1L << 30;

    /** Counted for each result besides its serialized size: its key, and its place in the queue. */
    private static final int OVERHEAD_BYTES = 128;

    /** Counted besides for the claim of an idempotency key. */
    private static final int CLAIM_BYTES = 80;

    private static final int MAX_DELETIONS = 4;

    /** The queue has the places from first to next, exclusively. */
    private record Queue(long first, long next, long bytes) {
        static Queue parse(byte @Nullable [] record) {
            if (record == null) {
                return new Queue(0, 0, 0);
            }
            ByteBuffer fields = ByteBuffer.wrap(record);
            return new Queue(fields.getLong(), fields.getLong(), fields.getLong());
        }

        byte[] toBytes() {
            return ByteBuffer.allocate(24)
                    .putLong(first)
                    .putLong(next)
                    .putLong(bytes)
                    .array();
        }
    }

    /** The halves of the idempotency key are 0 if the result has no claim. */
    private record Place(long expiresAtMs, long clientHigh, long clientLow, long bytes, long keyHigh, long keyLow) {
        byte[] toBytes() {
            return ByteBuffer.allocate(48)
                    .putLong(expiresAtMs)
                    .putLong(clientHigh)
                    .putLong(clientLow)
                    .putLong(bytes)
                    .putLong(keyHigh)
                    .putLong(keyLow)
                    .array();
        }
    }

    private final CommandContext context;
    private final Sessions sessions;
    private final Transaction transaction;
    private final long volume;
    private final RequestId request;

    public KeptResults(CommandContext context, Sessions sessions, Command command) {
        this.sessions = sessions;
        this.context = context;
        this.transaction = context.transaction();
        this.volume = command.getVolumeId();
        this.request = command.getRequest();
    }

    private boolean applies() {
        return context.format() >= StoreFormat.KEPT_RESULTS
                && request.getSequence() == 1
                && context.volumes().byId(volume) != null;
    }

    /** Whether the request needs no session. */
    public boolean replacesSession() {
        return request.getRetention() == ResultRetention.RESULT_RETENTION_VOLUME && applies();
    }

    /**
     * Returns the result of an earlier attempt, or null if the request must be applied. The repeat need not ask for retention, because an API
     * server of an earlier release does not.
     *
     * @throws Refusal SLOW_DOWN if there is no room for the result of a request with an idempotency key; INVALID_ARGUMENT if the key was
     *     used for other content
     */
    public @Nullable Result replay() {
        if (!applies()) {
            return null;
        }
        byte[] record = transaction.get(Family.DATA, firstResultKey());
        if (record != null) {
            Result stored = Invariant.parse("a kept result", Result.parser(), record);
            return sessions.replayed(stored, stored.getWhole());
        }
        if (replacesSession() && !hasRoom(queue())) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_SLOW_DOWN,
                    "the answers to the idempotency keys of the last ten minutes fill this volume's 1 GiB for them;"
                            + " retry later, or number the writes with X-Moorage-Session");
        }
        return null;
    }

    private byte[] firstResultKey() {
        byte[] record = request.hasKey() ? transaction.get(Family.DATA, claimKey()) : null;
        if (record == null) {
            return resultKey();
        }
        ByteBuffer claim = ByteBuffer.wrap(record);
        if (claim.getLong() != request.getKey().getContentHash()) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_INVALID_ARGUMENT,
                    "an earlier request to this path had this Idempotency-Key, but another body, parameter, condition or"
                            + " content type; repeat that request unchanged to get its answer, or use a new key");
        }
        return Keys.keptResult(volume, claim.getLong(), claim.getLong());
    }

    /** Keeps the result of a request that {@link #replay} has not known. */
    public void keep(Result result) {
        if (request.getRetention() == ResultRetention.RESULT_RETENTION_UNSPECIFIED || !applies()) {
            return;
        }
        Queue queue = queue();
        if (!hasRoom(queue)) {
            return;
        }
        queue = deleteExpired(queue);
        Result slim = Sessions.withoutLargeParts(result, context.format());
        boolean isWhole = slim.equals(result);
        if (!isWhole && replacesSession()) {
            sessions.keepInMemory(result);
        }
        byte[] record = slim.toBuilder().setWhole(isWhole).build().toByteArray();
        Place place = new Place(
                context.leaseMs() + RETENTION_MS,
                request.getClientHigh(),
                request.getClientLow(),
                (long) record.length + OVERHEAD_BYTES + (request.hasKey() ? CLAIM_BYTES : 0),
                request.getKey().getHigh(),
                request.getKey().getLow());
        transaction.put(Family.DATA, resultKey(), record);
        if (request.hasKey()) {
            ByteBuffer claim = ByteBuffer.allocate(24)
                    .putLong(request.getKey().getContentHash())
                    .putLong(request.getClientHigh())
                    .putLong(request.getClientLow());
            transaction.put(Family.DATA, claimKey(), claim.array());
        }
        transaction.put(Family.DATA, Keys.keptResultPlace(volume, queue.next), place.toBytes());
        transaction.put(
                Family.DATA,
                Keys.keptResults(volume),
                new Queue(queue.first, queue.next + 1, queue.bytes + place.bytes).toBytes());
    }

    private boolean hasRoom(Queue queue) {
        return queue.bytes < MAX_BYTES || place(queue.first).expiresAtMs <= context.leaseMs();
    }

    private Queue deleteExpired(Queue queue) {
        long first = queue.first;
        long bytes = queue.bytes;
        for (; first < Math.min(queue.next, queue.first + MAX_DELETIONS); first++) {
            Place place = place(first);
            if (place.expiresAtMs > context.leaseMs()) {
                break;
            }
            transaction.delete(Family.DATA, Keys.keptResult(volume, place.clientHigh, place.clientLow));
            if (place.keyHigh != 0 || place.keyLow != 0) {
                transaction.delete(Family.DATA, Keys.keptResult(volume, place.keyHigh, place.keyLow));
            }
            transaction.delete(Family.DATA, Keys.keptResultPlace(volume, first));
            bytes -= place.bytes;
        }
        return new Queue(first, queue.next, bytes);
    }

    private Queue queue() {
        return Queue.parse(transaction.get(Family.DATA, Keys.keptResults(volume)));
    }

    private Place place(long number) {
        byte[] record = transaction.get(Family.DATA, Keys.keptResultPlace(volume, number));
        Invariant.check(record != null, "the queue of kept results lacks place %d", number);
        ByteBuffer fields = ByteBuffer.wrap(record);
        return new Place(
                fields.getLong(),
                fields.getLong(),
                fields.getLong(),
                fields.getLong(),
                fields.getLong(),
                fields.getLong());
    }

    /** Claims lie among the results. Both ids are hashes or random, so they do not collide. */
    private byte[] claimKey() {
        return Keys.keptResult(
                volume, request.getKey().getHigh(), request.getKey().getLow());
    }

    private byte[] resultKey() {
        return Keys.keptResult(volume, request.getClientHigh(), request.getClientLow());
    }
}
