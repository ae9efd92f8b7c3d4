package io.moorage.node.store.command;

import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Compare;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.KvOperation;
import io.moorage.protocol.v1.KvPut;
import io.moorage.protocol.v1.Transact;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Checks the arguments of a transaction over keys. */
final class TransactionValidator {
    private TransactionValidator() {}

    /** @throws Refusal INVALID_ARGUMENT or TOO_LARGE */
    static void check(Transact transact) {
        checkCount("compare", transact.getCompareCount());
        transact.getCompareList().forEach(TransactionValidator::checkCompare);
        long bytes = checkBranch("success", transact.getSuccessList())
                + checkBranch("otherwise", transact.getOtherwiseList());
        if (bytes > StoreLimits.MAX_TRANSACT_BYTES) {
            throw tooLarge("the values of the transaction have " + bytes + " bytes, and at most "
                    + StoreLimits.MAX_TRANSACT_BYTES + " are allowed: split it, or keep large values as files");
        }
    }

    /** Returns how many bytes of values the branch writes. */
    private static long checkBranch(String branch, List<KvOperation> operations) {
        checkCount(branch, operations.size());
        long bytes = 0;
        Set<String> written = new HashSet<>();
        for (KvOperation operation : operations) {
            switch (operation.getOperationCase()) {
                case PUT -> {
                    checkPut(operation.getPut());
                    bytes += operation.getPut().getValue().size();
                    checkWrittenOnce(branch, written, operation.getPut().getKey());
                }
                case GET -> KeyRules.file(operation.getGet().getKey());
                case DELETE -> {
                    KeyRules.file(operation.getDelete().getKey());
                    checkWrittenOnce(branch, written, operation.getDelete().getKey());
                }
                case RANGE -> {
                    KeyRules.prefix("prefix", operation.getRange().getPrefix());
                    KeyRules.prefix("start_after", operation.getRange().getStartAfter());
                    int limit = operation.getRange().getLimit();
                    if (limit < 1 || limit > 1000) {
                        throw Refusal.invalid("limit is " + limit + "; it must be 1 to 1000");
                    }
                }
                case INCREMENT -> {
                    KeyRules.file(operation.getIncrement().getKey());
                    checkWrittenOnce(branch, written, operation.getIncrement().getKey());
                }
                case OPERATION_NOT_SET ->
                    throw Refusal.invalid("an operation of '" + branch
                            + "' is of a kind that this version does not know; are all nodes of one version?");
            }
        }
        return bytes;
    }

    private static void checkPut(KvPut put) {
        KeyRules.file(put.getKey());
        if (put.getValue().size() > StoreLimits.MAX_VALUE_BYTES) {
            throw tooLarge("the value of " + KeyRules.show(put.getKey()) + " has "
                    + put.getValue().size() + " bytes, and at most " + StoreLimits.MAX_VALUE_BYTES
                    + " are allowed: store it as a file");
        }
        CommandValidator.checkContentType(put.getContentType());
    }

    private static void checkCompare(Compare compare) {
        KeyRules.file(compare.getKey());
        if (compare.getTargetCase() == Compare.TargetCase.TARGET_NOT_SET) {
            throw Refusal.invalid("the comparison of " + KeyRules.show(compare.getKey())
                    + " names nothing to compare: value, version, exists, size or lease");
        }
        boolean ordered = compare.getTargetCase() != Compare.TargetCase.EXISTS;
        boolean valid = switch (compare.getRelation()) {
            case RELATION_EQUAL, RELATION_NOT_EQUAL -> true;
            case RELATION_LESS, RELATION_GREATER -> ordered;
            case RELATION_UNSPECIFIED, UNRECOGNIZED -> false;
        };
        if (!valid) {
            throw Refusal.invalid("the comparison of " + KeyRules.show(compare.getKey())
                    + " has a relation that does not fit; use equal or notEqual"
                    + (ordered ? ", less or greater" : ""));
        }
    }

    /** Each branch writes a key once, so that every operation can be checked before the first one changes anything. */
    private static void checkWrittenOnce(String branch, Set<String> written, String key) {
        if (!written.add(key)) {
            throw Refusal.invalid("key " + KeyRules.show(key) + " is written twice in '" + branch
                    + "'; leave only the last of the operations");
        }
    }

    private static void checkCount(String field, int size) {
        if (size > StoreLimits.MAX_TRANSACT_OPERATIONS) {
            throw tooLarge("'" + field + "' has " + size + " items, and at most " + StoreLimits.MAX_TRANSACT_OPERATIONS
                    + " are allowed");
        }
    }

    private static Refusal tooLarge(String message) {
        return Refusal.of(ErrorCode.ERROR_CODE_TOO_LARGE, message);
    }
}
