package io.moorage.api.kv;

import com.google.protobuf.ByteString;
import io.moorage.api.errors.Problem;
import io.moorage.client.kv.Kv.KvPutOptions;
import io.moorage.client.kv.KvOperations;
import io.moorage.protocol.v1.Compare;
import io.moorage.protocol.v1.KvOperation;
import io.moorage.protocol.v1.Relation;
import io.moorage.protocol.v1.Transact;
import io.moorage.sdk.model.KeyComparison;
import io.moorage.sdk.model.KeyOperation;
import io.moorage.sdk.model.KeyTransaction;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;

/** Operations and transactions in the JSON of requests. */
final class CommandJson {
    private static final Set<String> WRITES = Set.of("put", "delete", "increment", "cas");

    private CommandJson() {}

    /** Checks one operation. */
    record Operation(KeyOperation body) {

        /** Checks the body of op=cas, whose path names the key. */
        static Operation ofSwap(KeyOperation body, String key) {
            if (body.key() != null && !body.key().equals(key)) {
                throw Problem.invalid("'key' is '" + body.key() + "', but the path names '" + key + "'; leave it out");
            }
            if (body.kind() != null && !body.kind().matches("(?i)cas|put")) {
                throw Problem.invalid("'kind' is '" + body.kind() + "', but op=cas always puts; use op=txn instead");
            }
            Operation swap = new Operation(body.withKey(key));
            swap.checkFields("cas");
            return swap;
        }

        /** Refuses a write with a field of another kind. Generated clients send the defaults of all kinds, so those pass. */
        private void checkFields(String kind) {
            if (!WRITES.contains(kind)) {
                return;
            }
            if (!kind.equals("cas")) {
                String remedy = "use cas, or a transaction with 'compare'";
                refuse(kind, "expectedValue", body.expectedValue(), null, remedy);
                refuse(kind, "expectedValueBase64", body.expectedValueBase64(), null, remedy);
                refuse(kind, "expectedVersion", body.expectedVersion(), null, remedy);
                refuse(kind, "expectedAbsent", body.expectedAbsent(), null, remedy);
            }
            if (!kind.equals("cas") && !kind.equals("put")) {
                String remedy = "it belongs to put and cas";
                refuse(kind, "value", body.value(), "", remedy);
                refuse(kind, "valueBase64", body.valueBase64(), "", remedy);
                refuse(kind, "contentType", body.contentType(), "", remedy);
                refuse(kind, "lease", body.lease(), 0L, remedy);
            }
            if (!kind.equals("increment")) {
                refuse(kind, "by", body.by(), 1L, "it belongs to increment");
            }
            String remedy = "it belongs to range, and a write changes one key";
            refuse(kind, "prefix", body.prefix(), "", remedy);
            refuse(kind, "startAfter", body.startAfter(), "", remedy);
            refuse(kind, "limit", body.limit(), 100, remedy);
            refuse(kind, "keysOnly", body.keysOnly(), false, remedy);
        }

        KvOperation toOperation() {
            String kind = body.kind() == null ? "" : body.kind().toLowerCase(Locale.ROOT);
            checkFields(kind);
            return switch (kind) {
                case "put" -> put();
                case "get" -> KvOperations.get(requireKey());
                case "delete" -> KvOperations.delete(requireKey());
                case "increment" -> KvOperations.increment(requireKey(), body.by() == null ? 1 : body.by());
                case "range" ->
                    KvOperations.range(
                            body.prefix() == null ? "" : body.prefix(),
                            body.startAfter() == null ? "" : body.startAfter(),
                            body.limit() == null ? 100 : body.limit(),
                            body.keysOnly() != null && body.keysOnly());
                default ->
                    throw Problem.invalid("kind '" + body.kind()
                            + "' must be put, get, delete, range or increment (cas has comparisons)");
            };
        }

        /** A transaction of this operation alone. */
        Transact toTransact() {
            if ("cas".equalsIgnoreCase(body.kind())) {
                checkFields("cas");
                return Transact.newBuilder()
                        .addCompare(expected())
                        .addSuccess(put())
                        .addOtherwise(KvOperations.get(requireKey()))
                        .build();
            }
            return Transact.newBuilder().addSuccess(toOperation()).build();
        }

        /** The comparison of a compare-and-swap: with a value, a version, or absence. */
        Compare expected() {
            int given = (body.expectedValue() != null || body.expectedValueBase64() != null ? 1 : 0)
                    + (body.expectedVersion() != null ? 1 : 0)
                    + (body.expectedAbsent() != null ? 1 : 0);
            if (given != 1) {
                throw Problem.invalid("give one of 'expectedValue' (or 'expectedValueBase64'), 'expectedVersion' and"
                        + " 'expectedAbsent': true");
            }
            if (body.expectedVersion() != null) {
                return KvOperations.ifVersion(requireKey(), body.expectedVersion());
            }
            if (body.expectedAbsent() != null) {
                return body.expectedAbsent()
                        ? KvOperations.ifAbsent(requireKey())
                        : KvOperations.ifPresent(requireKey());
            }
            return KvOperations.ifValue(
                    requireKey(), KvJson.parseValue("expectedValue", body.expectedValue(), body.expectedValueBase64()));
        }

        ByteString newValue() {
            return KvJson.parseValue("value", body.value(), body.valueBase64());
        }

        KvPutOptions options() {
            return new KvPutOptions(
                    body.contentType() == null ? "" : body.contentType(),
                    body.lease() == null ? 0 : body.lease(),
                    true);
        }

        private KvOperation put() {
            return KvOperations.put(requireKey(), newValue(), options());
        }

        private String requireKey() {
            if (body.key() == null || body.key().isEmpty()) {
                throw Problem.invalid("'key' is missing in an operation of kind '" + body.kind() + "'");
            }
            return body.key();
        }
    }

    /** Refuses a field that an operation of this kind would drop, unless it is absent or has its default. */
    static void refuse(String kind, String field, Object value, Object fallback, String remedy) {
        if (value != null && !value.equals(fallback)) {
            throw Problem.invalid(
                    "kind '" + kind + "' does not take the field '" + field + "', so nothing was changed; " + remedy);
        }
    }

    /** Checks one comparison. */
    record Comparison(KeyComparison body) {

        Compare toCompare() {
            if (body.key() == null || body.key().isEmpty()) {
                throw Problem.invalid("'key' is missing in a comparison");
            }
            Compare.Builder compare = Compare.newBuilder().setKey(body.key()).setRelation(parsedRelation());
            int given = 0;
            if (body.value() != null || body.valueBase64() != null) {
                compare.setValue(KvJson.parseValue("value", body.value(), body.valueBase64()));
                given++;
            }
            if (body.version() != null) {
                compare.setVersion(body.version());
                given++;
            }
            if (body.exists() != null) {
                compare.setExists(body.exists());
                given++;
            }
            if (body.size() != null) {
                compare.setSize(body.size());
                given++;
            }
            if (body.lease() != null) {
                compare.setLeaseId(body.lease());
                given++;
            }
            if (given != 1) {
                throw Problem.invalid(
                        "the comparison of '" + body.key() + "' must have one of value, version, exists, size, lease");
            }
            return compare.build();
        }

        private Relation parsedRelation() {
            return switch (body.relation() == null ? "equal" : body.relation()) {
                case "equal" -> Relation.RELATION_EQUAL;
                case "notEqual" -> Relation.RELATION_NOT_EQUAL;
                case "less" -> Relation.RELATION_LESS;
                case "greater" -> Relation.RELATION_GREATER;
                default ->
                    throw Problem.invalid(
                            "relation '" + body.relation() + "' must be equal, notEqual, less or greater");
            };
        }
    }

    static Transact toTransact(KeyTransaction body) {
        Transact.Builder transact = Transact.newBuilder();
        orEmpty(body.compare()).forEach(each -> transact.addCompare(new Comparison(each).toCompare()));
        orEmpty(body.then()).forEach(each -> transact.addSuccess(new Operation(each).toOperation()));
        orEmpty(body.otherwise()).forEach(each -> transact.addOtherwise(new Operation(each).toOperation()));
        return transact.build();
    }

    private static <T> List<T> orEmpty(List<T> list) {
        if (list != null && list.stream().anyMatch(Objects::isNull)) {
            throw Problem.invalid("a list of the transaction has null as an item; remove it");
        }
        return list == null ? List.of() : list;
    }
}
