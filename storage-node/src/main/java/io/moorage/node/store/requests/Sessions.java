package io.moorage.node.store.requests;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.kv.Transaction;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.format.StoreFormat;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryChange;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Failure;
import io.moorage.protocol.v1.KeyValue;
import io.moorage.protocol.v1.KvResult;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.RequestId;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.TransactResult;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Makes retried requests take effect once (Ongaro, "Consensus: Bridging Theory and Practice", 2014, §6.3). Used by the apply
 * thread only.
 *
 * <p>Each client numbers its requests, and says with each below which number it will not retry. Until then the group keeps the
 * results, and answers a retry with the first one. The number of clients is bounded: the one whose last request is the oldest in
 * the log is evicted first, which is the same on every replica. {@link KeptResults} covers the first request of an evicted client.
 *
 * <p><b>Slots.</b> A result is stored under the lowest slot of its client that is free, and overwrites what was there. Each
 * request thus costs one record and no deletion. A record also holds the acknowledged number of its time, which tells after a
 * restart which of the older records are obsolete. Only the slots are kept in memory: a retry is rare, and reads its record.
 */
public final class Sessions {
    /** Results of transactions up to this size are kept with all their values. */
    private static final int MAX_WHOLE_RESULT_BYTES = 4096;

    /** Of a record, before its result: sequence number, sequence acknowledged below, version. */
    private static final int HEADER_BYTES = 24;

    private static final int LARGE_SESSION_RECORDS = 16;
    private static final int MAX_LARGE_SESSIONS = 256;

    private record ClientId(long high, long low) {}

    /** @param isWhole whether the record is known to lack nothing, which is not known after a restart */
    private record StoredResult(int slot, long version, boolean isWhole) {}

    private final class Session {
        /** The client will not retry requests with lower numbers. */
        long acknowledgedBelow;

        long lastVersion;
        /** By sequence number. */
        final TreeMap<Long, StoredResult> results = new TreeMap<>();

        final BitSet usedSlots = new BitSet();
        /** Slots that have a record in the store, whether in use or not: 0 to this, exclusively. */
        int records;

        void put(long sequence, StoredResult stored) {
            results.put(sequence, stored);
            usedSlots.set(stored.slot());
        }

        void acknowledgeBelow(long sequence) {
            acknowledgedBelow = Math.max(acknowledgedBelow, sequence);
            while (!results.isEmpty() && results.firstKey() < acknowledgedBelow) {
                StoredResult obsolete = results.pollFirstEntry().getValue();
                usedSlots.clear(obsolete.slot());
                wholeResults.remove(obsolete.version());
            }
        }
    }

    /** Ordered by the last request, oldest first. */
    private final LinkedHashMap<ClientId, Session> sessions = new LinkedHashMap<>();

    private final WholeResults wholeResults = new WholeResults();

    public static Sessions load(KeyValueReader store) {
        Sessions sessions = new Sessions();
        sessions.reload(store);
        return sessions;
    }

    /** Replaces what is in memory by the records of the store. */
    public void reload(KeyValueReader store) {
        Map<ClientId, Session> found = new LinkedHashMap<>();
        Session last = new Session();
        try (Cursor cursor = store.range(Family.SESSIONS, new byte[0], Keys.END)) {
            for (; cursor.valid(); cursor.next()) {
                ByteBuffer key = ByteBuffer.wrap(cursor.key());
                Session session =
                        found.computeIfAbsent(new ClientId(key.getLong(), key.getLong()), id -> new Session());
                if (session != last) {
                    // All records of the last client are read: drop the obsolete ones from memory.
                    last.acknowledgeBelow(last.acknowledgedBelow);
                    last = session;
                }
                ByteBuffer value = ByteBuffer.wrap(cursor.value());
                long sequence = value.getLong();
                session.acknowledgedBelow = Math.max(session.acknowledgedBelow, value.getLong());
                session.lastVersion = Math.max(session.lastVersion, value.getLong());
                int slot = key.getInt();
                session.put(
                        sequence,
                        new StoredResult(slot, resultOf(cursor.value()).getVersion(), false));
                session.records = slot + 1;
            }
        }
        last.acknowledgeBelow(last.acknowledgedBelow);
        sessions.clear();
        wholeResults.clear();
        found.entrySet().stream()
                .sorted(Comparator.comparingLong(client -> client.getValue().lastVersion))
                .forEach(client -> sessions.put(client.getKey(), client.getValue()));
    }

    /**
     * Removes the keys and values of a volume that has migrated from the kept results. A retry is redirected to the target, which has a
     * copy of them. Results from before store format 8 do not name their volume, and become OUTCOME_UNKNOWN.
     */
    public void redact(Transaction transaction, long volume, Failure redirect) {
        try (Cursor cursor = transaction.range(Family.SESSIONS, new byte[0], Keys.END)) {
            for (; cursor.valid(); cursor.next()) {
                ByteBuffer value = ByteBuffer.wrap(cursor.value());
                Result result = resultOf(value.array());
                if (!result.hasVolumeId() || result.getVolumeId() == volume) {
                    Result redacted = Result.newBuilder()
                            .setVersion(result.getVersion())
                            .setVolumeId(0)
                            .setFailure(
                                    result.hasVolumeId()
                                            ? redirect
                                            : outcomeUnknown().failure())
                            .build();
                    transaction.put(
                            Family.SESSIONS,
                            cursor.key(),
                            record(value.getLong(), value.getLong(), value.getLong(), redacted));
                }
            }
        }
        reload(transaction);
    }

    /**
     * Returns the result of an earlier attempt, or null if the request must be applied.
     *
     * @throws Refusal OUTCOME_UNKNOWN if the request may have been applied, but its result is no longer kept
     */
    public Result replay(KeyValueReader store, RequestId request) {
        Session session = sessions.get(new ClientId(request.getClientHigh(), request.getClientLow()));
        if (session != null) {
            StoredResult stored = session.results.get(request.getSequence());
            if (stored != null) {
                return replayed(read(store, request, stored.slot()), stored.isWhole());
            }
        }
        boolean forgotten = session == null
                ? request.getAttempt() > 0 && request.getAcknowledgedBelow() > 1
                : request.getSequence() < session.acknowledgedBelow;
        if (forgotten) {
            throw outcomeUnknown();
        }
        return null;
    }

    /** Returns the answer to a retry: the stored result, with its large parts if they are still in memory. */
    Result replayed(Result stored, boolean isWhole) {
        Result whole = wholeResults.get(stored.getVersion());
        Result result = whole == null ? stored : whole;
        return result.toBuilder()
                .clearVolumeId()
                .setReplayed(true)
                .setWhole((whole != null || isWhole) && result.hasTransact())
                .build();
    }

    /** Keeps the large parts of a result that {@link KeptResults} stores, while there is room for them. */
    void keepInMemory(Result result) {
        wholeResults.add(result);
    }

    private static Result read(KeyValueReader store, RequestId request, int slot) {
        byte[] record = store.get(Family.SESSIONS, Keys.session(request.getClientHigh(), request.getClientLow(), slot));
        Invariant.check(
                record != null && ByteBuffer.wrap(record).getLong() == request.getSequence(),
                "slot %d of a session lacks the record of request %d",
                slot,
                request.getSequence());
        return resultOf(record);
    }

    private static Result resultOf(byte[] record) {
        return Invariant.parse(
                "a session's record", Result.parser(), Arrays.copyOfRange(record, HEADER_BYTES, record.length));
    }

    private static Refusal outcomeUnknown() {
        return Refusal.of(
                ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN,
                "this request was sent before, and what became of it is no longer known: look at the entry, then decide");
    }

    /** Keeps a result until the client acknowledges it. Its large parts are only in {@link WholeResults}. */
    public void remember(Transaction transaction, RequestId request, Result result, long version, int format) {
        ClientId client = new ClientId(request.getClientHigh(), request.getClientLow());
        Session known = sessions.remove(client);
        Session session = known == null ? new Session() : known;
        sessions.put(client, session);
        session.lastVersion = version;
        session.acknowledgeBelow(Math.min(request.getAcknowledgedBelow(), request.getSequence()));
        if (session.results.size() >= StoreLimits.MAX_RESULTS_PER_SESSION) {
            session.acknowledgeBelow(Math.min(session.results.firstKey() + 1, request.getSequence()));
        }
        Result slim = withoutLargeParts(result, format);
        int slot = session.usedSlots.nextClearBit(0);
        boolean isWhole = slim.equals(result);
        session.put(request.getSequence(), new StoredResult(slot, result.getVersion(), isWhole));
        if (!isWhole && !result.hasMount()) {
            wholeResults.add(result);
        }
        session.records = Math.max(session.records, slot + 1);
        transaction.put(
                Family.SESSIONS,
                Keys.session(client.high, client.low, slot),
                record(request.getSequence(), session.acknowledgedBelow, version, slim));
        evict(transaction);
    }

    /**
     * Drops the results of the oldest large sessions if that of a request has just become one. A client leaves the results of its last batch behind,
     * which would be a million for all sessions.
     */
    public void limitLargeSessions(Transaction transaction, RequestId request) {
        Session grown = sessions.get(new ClientId(request.getClientHigh(), request.getClientLow()));
        if (grown == null || grown.records != LARGE_SESSION_RECORDS || grown.results.size() != LARGE_SESSION_RECORDS) {
            return;
        }
        List<ClientId> large = sessions.entrySet().stream()
                .filter(each -> each.getValue().records >= LARGE_SESSION_RECORDS)
                .map(Map.Entry::getKey)
                .toList();
        for (ClientId client : large.subList(0, Math.max(0, large.size() - MAX_LARGE_SESSIONS))) {
            forgetResults(transaction, client);
        }
    }

    /** One record stays, by which every repeat gets OUTCOME_UNKNOWN. */
    private void forgetResults(Transaction transaction, ClientId client) {
        Session session = sessions.get(client);
        session.acknowledgeBelow(session.results.isEmpty() ? 0 : session.results.lastKey() + 1);
        for (int slot = 1; slot < session.records; slot++) {
            transaction.delete(Family.SESSIONS, Keys.session(client.high, client.low, slot));
        }
        session.records = 1;
        transaction.put(
                Family.SESSIONS,
                Keys.session(client.high, client.low, 0),
                record(
                        0,
                        session.acknowledgedBelow,
                        session.lastVersion,
                        Result.newBuilder().setVolumeId(0).build()));
    }

    private void evict(Transaction transaction) {
        while (sessions.size() > StoreLimits.MAX_SESSIONS) {
            forget(transaction, sessions.keySet().iterator().next());
        }
    }

    private void forget(Transaction transaction, ClientId client) {
        Session session = sessions.remove(client);
        for (int slot = 0; slot < session.records; slot++) {
            transaction.delete(Family.SESSIONS, Keys.session(client.high, client.low, slot));
        }
        session.acknowledgeBelow(Long.MAX_VALUE);
    }

    private static byte[] record(long sequence, long acknowledgedBelow, long version, Result result) {
        byte[] bytes = result.toByteArray();
        return ByteBuffer.allocate(HEADER_BYTES + bytes.length)
                .putLong(sequence)
                .putLong(acknowledgedBelow)
                .putLong(version)
                .put(bytes)
                .array();
    }

    /** @param format of the store; what is left out is replicated state */
    static Result withoutLargeParts(Result result, int format) {
        if (result.hasMount()) {
            return result.getSerializedSize() <= MAX_WHOLE_RESULT_BYTES ? result : withoutExtendedAttributes(result);
        }
        if (result.hasTransact()) {
            return result.getSerializedSize() <= MAX_WHOLE_RESULT_BYTES
                    ? result
                    : result.toBuilder()
                            .setTransact(withoutValues(result.getTransact(), format))
                            .build();
        }
        if (result.hasTree() && result.getTree().getEntry().getAttributesCount() > 0) {
            Result.Builder slim = result.toBuilder();
            slim.getTreeBuilder().getEntryBuilder().clearAttributes();
            return slim.build();
        }
        boolean large = result.hasChange()
                && (!result.getChange().getPreviousInline().isEmpty()
                        || result.getChange().getEntry().getAttributesCount() > 0
                        || result.getChange().getPrevious().getAttributesCount() > 0);
        if (!large) {
            return result;
        }
        Result.Builder slim = result.toBuilder();
        EntryChange.Builder change = slim.getChangeBuilder().clearPreviousInline();
        if (change.hasEntry()) {
            change.getEntryBuilder().clearAttributes();
        }
        if (change.hasPrevious()) {
            change.getPreviousBuilder().clearAttributes();
        }
        return slim.build();
    }

    private static Result withoutExtendedAttributes(Result result) {
        Result.Builder slim = result.toBuilder();
        MountResponse.Builder response = slim.getMountBuilder();
        if (response.hasFile()) {
            response.getFileBuilder().getPosixBuilder().clearAttributes();
        }
        response.getParentsBuilderList()
                .forEach(parent -> parent.getPosixBuilder().clearAttributes());
        return slim.build();
    }

    private static TransactResult withoutValues(TransactResult transact, int format) {
        TransactResult.Builder slim = transact.toBuilder().clearResults();
        for (KvResult each : transact.getResultsList()) {
            KvResult.Builder result = each.toBuilder();
            if (each.hasEntry()) {
                result.setEntry(withoutValue(each.getEntry(), format));
            }
            if (each.hasPrevious()) {
                result.setPrevious(withoutValue(each.getPrevious(), format));
            }
            if (each.getEntriesCount() > 0) {
                result.clearEntries().setTruncated(true);
            }
            slim.addResults(result);
        }
        return slim.build();
    }

    private static KeyValue withoutValue(KeyValue value, int format) {
        KeyValue.Builder slim = value.toBuilder();
        Entry.Builder entry = slim.getEntryBuilder().clearAttributes();
        if (format >= StoreFormat.SHORT_RESULTS) {
            // A request of a few bytes for each key could otherwise leave a record of megabytes.
            entry.clearMetadata().clearDigests();
            if (entry.hasPosix()) {
                entry.getPosixBuilder().clearAttributes();
            }
        }
        return value.getValue().isEmpty()
                ? slim.build()
                : slim.setValue(ByteString.EMPTY).setValueOmitted(true).build();
    }
}
