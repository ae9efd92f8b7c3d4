package io.moorage.node.store.operations;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.entries.ChangeFeedWriter.Cause;
import io.moorage.node.store.entries.CurrentEntries;
import io.moorage.node.store.entries.EntryQuota;
import io.moorage.node.store.extents.LostContent;
import io.moorage.node.store.record.EntryRecords;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Compare;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.Failure;
import io.moorage.protocol.v1.KeyValue;
import io.moorage.protocol.v1.KvDelete;
import io.moorage.protocol.v1.KvIncrement;
import io.moorage.protocol.v1.KvOperation;
import io.moorage.protocol.v1.KvPut;
import io.moorage.protocol.v1.KvRange;
import io.moorage.protocol.v1.KvResult;
import io.moorage.protocol.v1.Relation;
import io.moorage.protocol.v1.Transact;
import io.moorage.protocol.v1.TransactResult;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Transactions over keys: compare, then carry out one of two lists of operations. All operations are checked before the first one
 * changes anything. That is possible because a list writes no key twice.
 */
public final class TransactOperations {
    private static final long MAX_RANGE_BYTES = 1 << 20;

    /** Characters of the longest 64-bit number, {@link Long#MIN_VALUE}. */
    private static final int MAX_NUMBER_LENGTH = 20;

    private final OperationContext context;
    private final CurrentEntries entries;

    public TransactOperations(OperationContext context, CurrentEntries entries) {
        this.context = context;
        this.entries = entries;
    }

    public TransactResult transact(VolumeState volume, Transact transact) {
        boolean holds = transact.getCompareList().stream()
                .allMatch(compare ->
                        holds(volume, compare, context.currentEntry(volume.id, Keys.utf8(compare.getKey()))));
        List<KvOperation> operations = holds ? transact.getSuccessList() : transact.getOtherwiseList();
        Map<String, Long> counters = check(volume, operations);
        TransactResult.Builder result = TransactResult.newBuilder().setSucceeded(holds);
        ResponseBudget budget = new ResponseBudget();
        int ordinal = 0;
        for (KvOperation operation : operations) {
            result.addResults(
                    switch (operation.getOperationCase()) {
                        case PUT -> put(volume, operation.getPut(), ordinal++, budget);
                        case GET -> get(volume, operation.getGet().getKey(), budget);
                        case DELETE -> delete(volume, operation.getDelete(), budget);
                        case RANGE -> range(volume, operation.getRange(), budget);
                        case INCREMENT -> {
                            String key = operation.getIncrement().getKey();
                            yield increment(volume, key, counters.get(key), ordinal++);
                        }
                        case OPERATION_NOT_SET -> throw new AssertionError("the validator refuses it");
                    });
        }
        return result.build();
    }

    /** @param present the current entry, or null; it then compares like version, size and lease 0 */
    private boolean holds(VolumeState volume, Compare compare, Entry present) {
        return switch (compare.getTargetCase()) {
            case VALUE -> valueHolds(volume, compare, present);
            case VERSION ->
                holds(
                        compare.getRelation(),
                        Long.compareUnsigned(present == null ? 0 : present.getVersion(), compare.getVersion()));
            case EXISTS -> holds(compare.getRelation(), Boolean.compare(present != null, compare.getExists()));
            case SIZE ->
                holds(
                        compare.getRelation(),
                        Long.compareUnsigned(present == null ? 0 : present.getSize(), compare.getSize()));
            case LEASE_ID ->
                holds(
                        compare.getRelation(),
                        Long.compareUnsigned(present == null ? 0 : present.getLeaseId(), compare.getLeaseId()));
            case TARGET_NOT_SET -> throw new AssertionError("the validator refuses it");
        };
    }

    private boolean valueHolds(VolumeState volume, Compare compare, Entry present) {
        Relation relation = compare.getRelation();
        boolean equality = relation == Relation.RELATION_EQUAL || relation == Relation.RELATION_NOT_EQUAL;
        if (present == null
                || equality && present.getSize() != compare.getValue().size()) {
            return relation == Relation.RELATION_NOT_EQUAL;
        }
        ByteString value = value(volume.id, present)
                .orElseThrow(() -> Refusal.invalid("the value of " + KeyRules.show(compare.getKey())
                        + " is kept in extent files and cannot be compared; compare its version"));
        return holds(relation, ByteString.unsignedLexicographicalComparator().compare(value, compare.getValue()));
    }

    private static boolean holds(Relation relation, int order) {
        return switch (relation) {
            case RELATION_EQUAL -> order == 0;
            case RELATION_NOT_EQUAL -> order != 0;
            case RELATION_LESS -> order < 0;
            case RELATION_GREATER -> order > 0;
            case RELATION_UNSPECIFIED, UNRECOGNIZED -> throw new AssertionError("the validator refuses it");
        };
    }

    /**
     * Checks everything that may forbid the operations.
     *
     * @return the new values of the counters that are incremented, by key
     */
    private Map<String, Long> check(VolumeState volume, List<KvOperation> operations) {
        Map<String, Long> counters = new HashMap<>();
        Map<Long, Integer> attached = new HashMap<>();
        List<String> added = new ArrayList<>();
        EntryQuota quota = entries.entryQuota(volume);
        long moreEntries = 0;
        long moreBytes = 0;
        for (KvOperation operation : operations) {
            switch (operation.getOperationCase()) {
                case PUT -> {
                    KvPut put = operation.getPut();
                    Entry old = context.currentEntry(volume.id, Keys.utf8(put.getKey()));
                    quota.write(Keys.utf8(put.getKey()), old);
                    moreEntries += old == null ? 1 : 0;
                    moreBytes +=
                            growth(volume, put.getKey(), old, put.getValue().size());
                    if (old == null) {
                        added.add(put.getKey());
                    }
                    if (put.getLeaseId() != 0) {
                        checkLease(volume, put.getLeaseId(), attached.merge(put.getLeaseId(), 1, Integer::sum));
                    }
                }
                case DELETE -> {
                    String key = operation.getDelete().getKey();
                    Entry old = context.currentEntry(volume.id, Keys.utf8(key));
                    quota.delete(Keys.utf8(key), old);
                    moreEntries -= old == null ? 0 : 1;
                    moreBytes += growth(volume, key, old, 0);
                }
                case INCREMENT -> {
                    KvIncrement increment = operation.getIncrement();
                    Entry old = context.currentEntry(volume.id, Keys.utf8(increment.getKey()));
                    quota.write(Keys.utf8(increment.getKey()), old);
                    long number = sum(volume, increment, old);
                    counters.put(increment.getKey(), number);
                    if (old == null) {
                        added.add(increment.getKey());
                    }
                    moreEntries += old == null ? 1 : 0;
                    moreBytes += growth(
                            volume,
                            increment.getKey(),
                            old,
                            Long.toString(number).length());
                }
                case RANGE -> checkRange(volume, operation.getRange(), operations.size());
                default -> {}
            }
        }
        quota.check();
        volume.checkQuota(moreEntries, moreBytes);
        context.tree().checkPlaces(volume, added);
        return counters;
    }

    /** @throws Refusal LOCKED if the entry must not be replaced */
    private long growth(VolumeState volume, String name, Entry old, long size) {
        byte[] key = Keys.utf8(name);
        entries.checkReplaceable(volume, key, name, old);
        return entries.growth(volume, key, old, size);
    }

    private void checkLease(VolumeState volume, long id, int more) {
        if (context.leases().requireLive(context, volume, id).getKeys() + more > StoreLimits.MAX_LEASE_KEYS) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_TOO_LARGE,
                    "lease " + id + " would have more than " + StoreLimits.MAX_LEASE_KEYS
                            + " keys; attach some to another one");
        }
    }

    private long sum(VolumeState volume, KvIncrement increment, Entry old) {
        if (old == null) {
            return increment.getBy();
        }
        Optional<ByteString> value = old.getSize() > MAX_NUMBER_LENGTH ? Optional.empty() : value(volume.id, old);
        try {
            return Math.addExact(Long.parseLong(value.orElse(ByteString.EMPTY).toStringUtf8()), increment.getBy());
        } catch (NumberFormatException e) {
            throw notCounted(increment.getKey(), old, "is not a whole number of 64 bits, and cannot be incremented");
        } catch (ArithmeticException e) {
            throw notCounted(increment.getKey(), old, "would no longer be a whole number of 64 bits");
        }
    }

    private static Refusal notCounted(String key, Entry present, String why) {
        return new Refusal(Failure.newBuilder()
                .setCode(ErrorCode.ERROR_CODE_PRECONDITION_FAILED)
                .setMessage("the value of " + KeyRules.show(key) + " " + why)
                .setCurrentVersion(present.getVersion())
                .build());
    }

    private KvResult put(VolumeState volume, KvPut put, int ordinal, ResponseBudget budget) {
        byte[] key = Keys.utf8(put.getKey());
        Entry old = context.currentEntry(volume.id, key);
        KvResult.Builder result = KvResult.newBuilder().setExisted(old != null);
        if (put.getReturnPrevious() && old != null) {
            result.setPrevious(budget.withValue(volume.id, put.getKey(), old));
        }
        Entry now = write(volume, key, old, put.getValue(), put.getContentType(), put.getLeaseId(), ordinal);
        return result.setEntry(withoutValue(put.getKey(), now)).build();
    }

    private KvResult increment(VolumeState volume, String name, long number, int ordinal) {
        byte[] key = Keys.utf8(name);
        Entry old = context.currentEntry(volume.id, key);
        ByteString value = ByteString.copyFromUtf8(Long.toString(number));
        String type = old == null ? "text/plain" : old.getContentType();
        Entry now = write(volume, key, old, value, type, old == null ? 0 : old.getLeaseId(), ordinal);
        return KvResult.newBuilder()
                .setExisted(old != null)
                .setEntry(withoutValue(name, now))
                .setNumber(number)
                .build();
    }

    private Entry write(
            VolumeState volume, byte[] key, Entry old, ByteString value, String type, long lease, int ordinal) {
        Entry.Builder entry = context.newEntry(EntryKind.ENTRY_KIND_FILE, old, value.size(), type)
                .setLeaseId(lease);
        if (!value.isEmpty()) {
            entries.references().addInline(volume, value, ordinal, false, entry);
        }
        return entries.replace(volume, key, old, entry.build(), Cause.PUT);
    }

    private KvResult get(VolumeState volume, String key, ResponseBudget budget) {
        Entry entry = context.currentEntry(volume.id, Keys.utf8(key));
        KvResult.Builder result = KvResult.newBuilder().setExisted(entry != null);
        return entry == null
                ? result.build()
                : result.setEntry(budget.withValue(volume.id, key, entry)).build();
    }

    private KvResult delete(VolumeState volume, KvDelete delete, ResponseBudget budget) {
        byte[] key = Keys.utf8(delete.getKey());
        Entry old = context.currentEntry(volume.id, key);
        KvResult.Builder result = KvResult.newBuilder().setExisted(old != null);
        if (old != null && delete.getReturnPrevious()) {
            result.setPrevious(budget.withValue(volume.id, delete.getKey(), old));
        }
        entries.replace(volume, key, old, null, Cause.DELETED);
        return result.build();
    }

    private static Cursor open(KeyValueReader reader, VolumeState volume, KvRange range) {
        byte[] prefix = Keys.utf8(range.getPrefix());
        byte[] end = prefix.length == 0 ? Keys.to(volume.id) : Keys.after(Keys.entry(volume.id, prefix));
        byte[] from = prefix.length == 0 ? Keys.visibleFrom(volume.id) : Keys.entry(volume.id, prefix);
        if (!range.getStartAfter().isEmpty()) {
            byte[] after = Keys.entry(volume.id, Keys.utf8(range.getStartAfter()));
            byte[] next = Arrays.copyOf(after, after.length + 1);
            from = Arrays.compareUnsigned(next, from) > 0 ? next : from;
        }
        return reader.range(Family.HEAD, Arrays.compareUnsigned(from, end) < 0 ? from : end, end);
    }

    /**
     * Walks a range in advance if an {@code EntryOverlay} may refuse it, which is not allowed after the first write.
     *
     * @param operations of the transaction; each may delete a key of the range
     */
    private void checkRange(VolumeState volume, KvRange range, int operations) {
        if (volume.isUsableClone || volume.isHalfRestored()) {
            try (Cursor cursor = open(context.boundedReader(volume), volume, range)) {
                for (int left = range.getLimit() + operations; left > 0 && cursor.valid(); left--) {
                    cursor.next();
                }
            }
        }
    }

    private KvResult range(VolumeState volume, KvRange range, ResponseBudget budget) {
        KvResult.Builder result = KvResult.newBuilder();
        long bytes = 0;
        try (Cursor cursor = open(context.reader(volume.id), volume, range)) {
            for (; cursor.valid(); cursor.next()) {
                if (result.getEntriesCount() == range.getLimit() || bytes > MAX_RANGE_BYTES || budget.isSpent()) {
                    return result.setTruncated(true).build();
                }
                Entry entry = EntryRecords.parse(cursor.value());
                String key = Keys.keyOfEntry(cursor.key());
                KeyValue item = range.getKeysOnly()
                        ? budget.charge(withoutValue(key, entry))
                        : budget.withValue(volume.id, key, entry);
                bytes += item.getSerializedSize();
                result.addEntries(item);
            }
        }
        return result.build();
    }

    /** Returns the value of an entry; empty if it is longer than 1 MiB, in extent files, or lost. */
    private Optional<ByteString> value(long volume, Entry entry) {
        if (entry.getSize() > StoreLimits.MAX_VALUE_BYTES) {
            return Optional.empty();
        }
        ByteString value = ByteString.EMPTY;
        for (Extent extent : context.flat(volume, entry).getExtentsList()) {
            if (!extent.getInline() && !extent.getHole()) {
                return Optional.empty();
            }
            try {
                value = value.concat(
                        extent.getHole()
                                ? ByteString.copyFrom(new byte[extent.getLength()])
                                : entries.references().inlineBytes(volume, extent));
            } catch (LostContent e) {
                return Optional.empty();
            }
        }
        return Optional.of(value);
    }

    private static KeyValue withoutValue(String key, Entry entry) {
        return KeyValue.newBuilder().setEntry(EntryRecords.describe(key, entry)).build();
    }

    /** Bounds the size of a transaction's response. Once it is spent, entries are returned with their values omitted. */
    private final class ResponseBudget {
        private long left = StoreLimits.MAX_TRANSACT_BYTES;

        boolean isSpent() {
            return left <= 0;
        }

        KeyValue withValue(long volume, String key, Entry entry) {
            KeyValue.Builder result = KeyValue.newBuilder().setEntry(EntryRecords.describe(key, entry));
            Optional<ByteString> value = entry.getSize() > left ? Optional.empty() : value(volume, entry);
            value.ifPresentOrElse(result::setValue, () -> result.setValueOmitted(true));
            return charge(result.build());
        }

        KeyValue charge(KeyValue result) {
            left -= result.getSerializedSize();
            return result;
        }
    }
}
