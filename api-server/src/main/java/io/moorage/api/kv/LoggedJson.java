package io.moorage.api.kv;

import com.google.protobuf.ByteString;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Compare;
import io.moorage.protocol.v1.KvOperation;
import io.moorage.protocol.v1.LoggedCommand;
import io.moorage.protocol.v1.Transact;
import io.moorage.sdk.model.KeyComparison;
import io.moorage.sdk.model.LogItem;
import io.moorage.sdk.model.LogItemCommandBuilder;
import java.time.Instant;
import java.util.List;
import java.util.Locale;

/** Committed commands of the log as JSON. */
final class LoggedJson {
    private LoggedJson() {}

    /** Index and term are JSON numbers: they stay far below 2^53. */
    static LogItem of(LoggedCommand logged) {
        return new LogItem(
                logged.getVersion(),
                logged.getTerm(),
                Instant.ofEpochMilli(logged.getTimestampMs()),
                of(logged.getCommand()).build());
    }

    private static LogItemCommandBuilder of(Command command) {
        return switch (command.getOperationCase()) {
            case TRANSACT -> transact(command.getTransact());
            case PUT ->
                command.getPut().getContent().hasInline()
                        ? put(
                                command.getPut().getKey(),
                                command.getPut().getContent().getInline())
                        : ofKind("put")
                                .key(command.getPut().getKey())
                                .extents(command.getPut()
                                        .getContent()
                                        .getStored()
                                        .getExtentsCount());
            case APPEND -> ofKind("append").key(command.getAppend().getKey());
            case DELETE -> ofKind("delete").key(command.getDelete().getKey());
            case RENAME ->
                ofKind("rename")
                        .key(command.getRename().getFrom())
                        .to(command.getRename().getTo());
            case COPY ->
                ofKind("copy")
                        .key(command.getCopy().getFrom())
                        .to(command.getCopy().getTo());
            default -> ofKind(camel(command.getOperationCase().name()));
        };
    }

    /** Shows a transaction that /log/{volume}/commands made of one operation as that operation. */
    private static LogItemCommandBuilder transact(Transact transact) {
        if (transact.getCompareCount() == 0 && transact.getSuccessCount() == 1 && transact.getOtherwiseCount() == 0) {
            return of(transact.getSuccess(0));
        }
        if (isCas(transact)) {
            LogItemCommandBuilder cas = of(transact.getSuccess(0)).kind("cas");
            Compare compare = transact.getCompare(0);
            KeyComparison expected = of(compare);
            return compare.hasValue() || compare.hasVersion()
                    ? cas.expectedValue(expected.value())
                            .expectedValueBase64(expected.valueBase64())
                            .expectedVersion(expected.version())
                    : cas.expectedAbsent(!compare.getExists());
        }
        return ofKind("txn")
                .compare(transact.getCompareList().stream().map(LoggedJson::of).toList())
                .then(operations(transact.getSuccessList()))
                .otherwise(operations(transact.getOtherwiseList()));
    }

    private static boolean isCas(Transact transact) {
        return transact.getCompareCount() == 1
                && transact.getSuccessCount() == 1
                && transact.getSuccess(0).hasPut()
                && transact.getOtherwiseCount() == 1
                && transact.getOtherwise(0).hasGet()
                && transact.getCompare(0)
                        .getKey()
                        .equals(transact.getSuccess(0).getPut().getKey());
    }

    private static List<LogItem.Command> operations(List<KvOperation> operations) {
        return operations.stream().map(operation -> of(operation).build()).toList();
    }

    private static KeyComparison of(Compare compare) {
        KvJson.Value value = compare.hasValue() ? KvJson.Value.of(compare.getValue()) : KvJson.Value.NONE;
        return new KeyComparison(
                compare.getKey(),
                camel(compare.getRelation().name().substring("RELATION_".length())),
                value.text(),
                value.base64(),
                compare.hasVersion() ? compare.getVersion() : null,
                compare.hasExists() ? compare.getExists() : null,
                compare.hasSize() ? compare.getSize() : null,
                compare.hasLeaseId() ? compare.getLeaseId() : null);
    }

    private static LogItemCommandBuilder of(KvOperation operation) {
        return switch (operation.getOperationCase()) {
            case PUT ->
                put(operation.getPut().getKey(), operation.getPut().getValue())
                        .lease(KvJson.unlessZero(operation.getPut().getLeaseId()));
            case GET -> ofKind("get").key(operation.getGet().getKey());
            case DELETE -> ofKind("delete").key(operation.getDelete().getKey());
            case INCREMENT ->
                ofKind("increment")
                        .key(operation.getIncrement().getKey())
                        .by(operation.getIncrement().getBy());
            default ->
                ofKind("range")
                        .prefix(operation.getRange().getPrefix())
                        .startAfter(operation.getRange().getStartAfter())
                        .limit(operation.getRange().getLimit());
        };
    }

    private static LogItemCommandBuilder put(String key, ByteString bytes) {
        KvJson.Value value = KvJson.Value.of(bytes);
        return ofKind("put").key(key).value(value.text()).valueBase64(value.base64());
    }

    private static LogItemCommandBuilder ofKind(String kind) {
        return LogItemCommandBuilder.builder().kind(kind);
    }

    private static String camel(String name) {
        StringBuilder out = new StringBuilder();
        for (String word : name.split("_")) {
            out.append(
                    out.isEmpty()
                            ? word.toLowerCase(Locale.ROOT)
                            : word.charAt(0) + word.substring(1).toLowerCase(Locale.ROOT));
        }
        return out.toString();
    }
}
