package io.moorage.api.kv;

import com.google.protobuf.ByteString;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.volumes.AuthorizedVolumes;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.kv.Kv;
import io.moorage.client.kv.Kv.KvPutOptions;
import io.moorage.client.kv.KvOperations;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.KvOperation;
import io.moorage.protocol.v1.KvResult;
import io.moorage.protocol.v1.LoggedCommand;
import io.moorage.protocol.v1.ReadLogResponse;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.Transact;
import io.moorage.sdk.model.KeyEntry;
import io.moorage.sdk.model.RaftCommit;
import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The small API that many Raft key-value stores have: /submit, /wait_commit, /get_commit, /get_commits_since and /is_leader. It shows
 * the log of one volume ({@code kv.default-volume}) as {@link LogApi} does, with other names. Names in its JSON are in snake case.
 */
public final class RaftApi {
    private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(2);
    private static final int DEFAULT_WAIT_MS = 10_000;
    private static final int MAX_WAIT_MS = 60_000;
    private static final int MAX_COMMITS = 1000;
    /** JSON fields whose name in this API is not just their name in snake case. */
    private static final Map<String, String> NAMES =
            Map.of("expectedValue", "compare_value", "expectedValueBase64", "compare_value_base64");

    private final AuthorizedVolumes volumes;
    private final Watchers watchers;
    private final String volume;

    /** @param volume created on first use */
    public RaftApi(AuthorizedVolumes volumes, Watchers watchers, String volume) {
        this.volumes = volumes;
        this.watchers = watchers;
        this.volume = volume;
    }

    /**
     * @param kind put, get, cas or delete
     * @param compareValue what cas compares the present value with; null: the key must be absent
     */
    private record Submission(String kind, String key, String value, String compareValue) {
        Submission(RaftCommit.Submission body) {
            this(body.kind(), body.key(), body.value(), body.compareValue());
        }

        Transact toTransact() {
            if (key == null || key.isEmpty()) {
                throw Problem.invalid("'key' is missing");
            }
            if ("put".equals(kind) || "delete".equals(kind)) {
                CommandJson.refuse(kind, "compare_value", compareValue, "", "only cas compares");
            }
            if ("delete".equals(kind)) {
                CommandJson.refuse(kind, "value", value, "", "leave it out to delete the key whatever its value");
            }
            Transact.Builder transact = Transact.newBuilder();
            switch (kind == null ? "" : kind) {
                case "get" -> transact.addSuccess(KvOperations.get(key));
                case "put" -> transact.addSuccess(put());
                case "delete" -> transact.addSuccess(KvOperations.delete(key));
                case "cas" ->
                    transact.addCompare(
                                    compareValue == null
                                            ? KvOperations.ifAbsent(key)
                                            : KvOperations.ifValue(key, ByteString.copyFromUtf8(compareValue)))
                            .addSuccess(put())
                            .addOtherwise(KvOperations.get(key));
                default -> throw Problem.invalid("kind '" + kind + "' must be put, get, cas or delete");
            }
            return transact.build();
        }

        private KvOperation put() {
            if (value == null) {
                throw Problem.invalid("'value' is missing; it must be a string");
            }
            return KvOperations.put(key, ByteString.copyFromUtf8(value), KvPutOptions.DEFAULT);
        }
    }

    /** Tells whether commands can be committed now. Every API server forwards them to the leader, so that all answer the same. */
    public void isLeader(HttpExchange exchange) throws IOException {
        exchange.json(200, new RaftCommit.Leadership(reachesLeader(exchange)));
    }

    private boolean reachesLeader(HttpExchange exchange) {
        CallOptions strong = CallOptions.DEFAULT
                .withConsistency(Consistency.CONSISTENCY_STRONG)
                .withDeadline(LEADER_TIMEOUT);
        try {
            volumes.findOrCreate(exchange, volume);
            // A majority confirms the leader of a strong read. The key does not matter.
            volumes.volumes().store(volume).stat("leader", strong);
            return true;
        } catch (MoorageException e) {
            return false;
        }
    }

    /** Answers after the command is committed and applied, with the key's state before it. */
    public void submit(HttpExchange exchange) throws IOException {
        Kv kv = kv(exchange);
        exchange.requireJson();
        exchange.withBody(2 * StoreLimits.MAX_VALUE_BYTES, body -> {
            Submission submission = new Submission(HttpExchange.parse(body, RaftCommit.Submission.class));
            Transact transact = submission.toTransact();
            exchange.audit().setOperation(submission.kind());
            Result result = kv.submit(transact, exchange.commandOptions(body));
            boolean succeeded = result.getTransact().getSucceeded();
            KvOperation done = succeeded ? transact.getSuccess(0) : transact.getOtherwise(0);
            KvResult answer = result.getTransact().getResults(0);
            boolean existed = done.hasGet() ? answer.hasEntry() : answer.getExisted();
            KeyEntry before = KvJson.of(done.hasGet() ? answer.getEntry() : answer.getPrevious(), existed);
            long index = result.getVersion();
            exchange.json(
                    200,
                    submission.kind().equals("get")
                            ? new RaftCommit.Got(
                                    index,
                                    true,
                                    succeeded,
                                    existed,
                                    before.value(),
                                    before.valueBase64(),
                                    before.valueOmitted(),
                                    before.encrypted())
                            : new RaftCommit.Replaced(
                                    index,
                                    true,
                                    succeeded,
                                    existed,
                                    before.value(),
                                    before.valueBase64(),
                                    before.valueOmitted(),
                                    before.encrypted()));
        });
    }

    public void waitCommit(HttpExchange exchange) throws IOException {
        Kv kv = kv(exchange);
        RaftCommit.Wait request = exchange.body(RaftCommit.Wait.class);
        if (request.logIndex() == null) {
            throw Problem.invalid("'log_index' is missing");
        }
        long index = checked("log_index", request.logIndex(), Long.MAX_VALUE);
        long timeoutMs =
                request.timeoutMs() == null ? DEFAULT_WAIT_MS : checked("timeout_ms", request.timeoutMs(), MAX_WAIT_MS);
        try (Watchers.Permit permit = watchers.acquire(exchange)) {
            kv.await(
                    index,
                    CallOptions.DEFAULT.withDeadline(Duration.ofMillis(Math.max(timeoutMs, LogApi.MIN_WAIT_MS))));
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_UNAVAILABLE) {
                throw e;
            }
            throw new Problem(
                    504,
                    "timeout",
                    "index " + index + " was not committed within " + timeoutMs + " ms: " + e.getMessage());
        }
        exchange.authorizer().renew();
        respond(exchange, kv, index);
    }

    private static long checked(String field, long value, long max) {
        return HttpExchange.number(field, Long.toString(value), 0, max);
    }

    public void getCommit(HttpExchange exchange) throws IOException {
        respond(exchange, kv(exchange), HttpExchange.number("index", exchange.query("index"), 0, Long.MAX_VALUE));
    }

    private static void respond(HttpExchange exchange, Kv kv, long index) throws IOException {
        LoggedCommand found = kv.logged(index, exchange.callOptions())
                .orElseThrow(() -> Problem.notFound("no command was committed at index " + index));
        exchange.json(200, commit(found));
    }

    /** Returns the commits after an index; 0 and -1 stand for the oldest ones that the log still has. */
    public void getCommitsSince(HttpExchange exchange) throws IOException {
        Kv kv = kv(exchange);
        String since = exchange.query("since_index");
        long after = since.isEmpty() ? 0 : HttpExchange.number("since_index", since, -1, Long.MAX_VALUE - 1);
        ReadLogResponse page = kv.log(after <= 0 ? 0 : after + 1, MAX_COMMITS, exchange.callOptions());
        // The commands of other volumes in the group's log may fill a page.
        while (page.getCommandsCount() == 0 && page.getMore()) {
            page = kv.log(page.getNextVersion(), MAX_COMMITS, exchange.callOptions());
        }
        List<RaftCommit> commits =
                page.getCommandsList().stream().map(RaftApi::commit).toList();
        exchange.json(200, new RaftCommit.Page(commits, commits.size(), page.getMore()));
    }

    private static RaftCommit commit(LoggedCommand logged) {
        Object command = HttpExchange.JSON.convertValue(LoggedJson.of(logged).command(), Object.class);
        return new RaftCommit(logged.getVersion(), logged.getTerm(), HttpExchange.JSON.valueToTree(renamed(command)));
    }

    /** The same JSON with this API's names. */
    private static Object renamed(Object json) {
        if (json instanceof List<?> list) {
            return list.stream().map(RaftApi::renamed).toList();
        }
        if (!(json instanceof Map<?, ?> object)) {
            return json;
        }
        Map<String, Object> renamed = new LinkedHashMap<>();
        object.forEach((name, value) -> {
            if (name.equals("expectedAbsent")) {
                renamed.put("compare_value", null);
            } else {
                renamed.put(NAMES.getOrDefault((String) name, snakeCase((String) name)), renamed(value));
            }
        });
        return renamed;
    }

    private static String snakeCase(String camelCase) {
        return camelCase.replaceAll("([A-Z])", "_$1").toLowerCase(Locale.ROOT);
    }

    private Kv kv(HttpExchange exchange) {
        volumes.findOrCreate(exchange, volume);
        return volumes.keys(exchange, volume);
    }
}
