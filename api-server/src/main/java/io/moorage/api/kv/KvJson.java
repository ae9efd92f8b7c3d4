package io.moorage.api.kv;

import com.google.common.base.Strings;
import com.google.protobuf.ByteString;
import io.moorage.api.errors.Problem;
import io.moorage.api.files.EncryptedEntries;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.KeyValue;
import io.moorage.protocol.v1.KvOperation;
import io.moorage.protocol.v1.KvResult;
import io.moorage.protocol.v1.Lease;
import io.moorage.protocol.v1.Transact;
import io.moorage.protocol.v1.TransactResult;
import io.moorage.sdk.model.KeyEntry;
import io.moorage.sdk.model.KeyTransaction;
import io.moorage.sdk.model.LeaseInfo;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * Keys, values, leases and results of operations as JSON. Versions and lease ids are strings, because many JSON parsers read numbers
 * as doubles, which are exact up to 2^53 only. Values are strings if they are UTF-8, else base64 in a field of another name.
 */
final class KvJson {
    private KvJson() {}

    /** A value as "value" or "valueBase64"; the other one is null. */
    record Value(String text, String base64) {
        static final Value NONE = new Value(null, null);

        static Value of(ByteString value) {
            return value.isValidUtf8()
                    ? new Value(value.toStringUtf8(), null)
                    : new Value(null, Base64.getEncoder().encodeToString(value.toByteArray()));
        }
    }

    static Boolean ifTrue(boolean flag) {
        return flag ? Boolean.TRUE : null;
    }

    static Long unlessZero(long number) {
        return number == 0 ? null : number;
    }

    /** @throws Problem 400 unless exactly one of text and base64 is given */
    static ByteString parseValue(String name, String text, String base64) {
        if ((text == null) == (base64 == null)) {
            throw Problem.invalid("give either '" + name + "' (text) or '" + name + "Base64'");
        }
        if (text != null) {
            return ByteString.copyFromUtf8(text);
        }
        try {
            return ByteString.copyFrom(Base64.getDecoder().decode(base64));
        } catch (IllegalArgumentException e) {
            throw Problem.invalid(name + "Base64 is not base64: " + e.getMessage());
        }
    }

    static KeyEntry of(KeyValue found, boolean withValue) {
        Entry entry = found.getEntry();
        boolean isEncrypted = EncryptedEntries.isEncrypted(entry);
        boolean isOmitted = !isEncrypted && found.getValueOmitted();
        Value value = withValue && !isEncrypted && !isOmitted ? Value.of(found.getValue()) : Value.NONE;
        return new KeyEntry(
                entry.getKey(),
                entry.getVersion(),
                entry.getSize(),
                unlessZero(entry.getLeaseId()),
                Strings.emptyToNull(entry.getContentType()),
                ifTrue(isEncrypted),
                ifTrue(isOmitted),
                value.text(),
                value.base64());
    }

    /** The results of the operations that a transaction carried out, in their order. */
    static List<KeyTransaction.Result> results(Transact transact, TransactResult result) {
        List<KvOperation> operations = result.getSucceeded() ? transact.getSuccessList() : transact.getOtherwiseList();
        List<KeyTransaction.Result> results = new ArrayList<>();
        for (int i = 0; i < operations.size(); i++) {
            results.add(result(operations.get(i), result.getResults(i)));
        }
        return results;
    }

    private static KeyTransaction.Result result(KvOperation operation, KvResult result) {
        return switch (operation.getOperationCase()) {
            case PUT -> KeyTransaction.Result.of(put(operation.getPut().getKey(), result));
            case DELETE ->
                KeyTransaction.Result.of(deleted(operation.getDelete().getKey(), result));
            case GET ->
                result.hasEntry()
                        ? KeyTransaction.Result.of(of(result.getEntry(), true))
                        : KeyTransaction.Result.of(
                                new KeyEntry.Written(operation.getGet().getKey(), null, false, null));
            case INCREMENT ->
                KeyTransaction.Result.of(incremented(operation.getIncrement().getKey(), result));
            default ->
                KeyTransaction.Result.ofRange(
                        result.getEntriesList().stream()
                                .map(entry -> of(entry, !operation.getRange().getKeysOnly()))
                                .toList(),
                        result.getTruncated());
        };
    }

    static KeyEntry.Written put(String key, KvResult result) {
        return new KeyEntry.Written(
                key, result.getEntry().getEntry().getVersion(), result.getExisted(), previous(result));
    }

    static KeyEntry.Written deleted(String key, KvResult result) {
        return new KeyEntry.Written(key, null, result.getExisted(), previous(result));
    }

    private static KeyEntry previous(KvResult result) {
        return result.hasPrevious() ? of(result.getPrevious(), true) : null;
    }

    static KeyEntry.Incremented incremented(String key, KvResult result) {
        return new KeyEntry.Incremented(
                key, result.getNumber(), result.getEntry().getEntry().getVersion());
    }

    /** @param keys null to leave them out */
    static LeaseInfo of(Lease lease, List<String> keys) {
        return new LeaseInfo(lease.getId(), lease.getTtlMs(), lease.getRemainingMs(), lease.getKeys(), keys);
    }
}
