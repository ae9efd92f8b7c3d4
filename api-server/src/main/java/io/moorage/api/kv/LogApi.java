package io.moorage.api.kv;

import io.moorage.admin.control.ControlPlane.ManagedNode;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.volumes.AuthorizedVolumes;
import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.kv.Kv;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.AwaitResponse;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.LoggedCommand;
import io.moorage.protocol.v1.NodeInfo;
import io.moorage.protocol.v1.ReadLogResponse;
import io.moorage.protocol.v1.ReplicaInfo;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.Role;
import io.moorage.protocol.v1.Transact;
import io.moorage.sdk.model.KeyOperation;
import io.moorage.sdk.model.LogItem;
import io.moorage.sdk.model.LogMembers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The replicated log of a volume, at /log/{volume}: its members, submitting commands, and reading committed ones. The index of a
 * command is its position in the group's log, and the version of the entries that it wrote. Indexes grow with gaps, because volumes
 * share the log of their group.
 */
public final class LogApi {
    /** The leader needs some time to answer, even if the index was committed long ago. */
    static final int MIN_WAIT_MS = 200;

    private static final Duration MIN_WAIT = Duration.ofMillis(MIN_WAIT_MS);

    private final AuthorizedVolumes volumes;
    private final Watchers watchers;

    public LogApi(AuthorizedVolumes volumes, Watchers watchers) {
        this.volumes = volumes;
        this.watchers = watchers;
    }

    /** Shows the replicas of the volume's home group: roles, terms, indexes, lag. */
    public void members(HttpExchange exchange) throws IOException {
        VolumeRef volume = volumes.find(exchange, exchange.pathParam("volume"), "");
        Map<ManagedNode, ReplicaInfo> replicas = new LinkedHashMap<>();
        String leader = null;
        String leaderAddress = null;
        long term = 0;
        long commit = 0;
        for (ManagedNode node : volumes.volumes().plane().nodes()) {
            for (ReplicaInfo replica : node.view().replicas()) {
                if (!replica.getGroupId().equals(volume.group().toBytes())) {
                    continue;
                }
                commit = Math.max(commit, replica.getCommitIndex());
                // A deposed leader may not know yet that a later term has another one.
                if (replica.getRole() == Role.ROLE_LEADER && replica.getTerm() >= term) {
                    leader = node.name();
                    leaderAddress = node.view().address();
                }
                term = Math.max(term, replica.getTerm());
                replicas.put(node, replica);
            }
        }
        long longest = replicas.values().stream()
                .mapToLong(ReplicaInfo::getLastLogIndex)
                .max()
                .orElse(0);
        List<LogMembers.Member> members = new ArrayList<>();
        for (Map.Entry<ManagedNode, ReplicaInfo> each : replicas.entrySet()) {
            ReplicaInfo replica = each.getValue();
            // Without a leader, a restarted replica learns of no commit and applies nothing, whatever its log has.
            long lag = leader == null ? longest - replica.getLastLogIndex() : commit - replica.getAppliedIndex();
            members.add(member(each.getKey(), replica, lag));
        }
        exchange.json(
                200, new LogMembers(volume.name(), volume.group().toString(), leader, leaderAddress, term, members));
    }

    private static LogMembers.Member member(ManagedNode node, ReplicaInfo replica, long lag) {
        NodeInfo info = node.view().info().orElse(NodeInfo.getDefaultInstance());
        return new LogMembers.Member(
                node.name(),
                info.getId(),
                node.view().address(),
                replica.getRole() == Role.ROLE_LEADER,
                replica.getRole().name().substring("ROLE_".length()).toLowerCase(Locale.ROOT),
                replica.getTerm(),
                replica.getLastLogIndex(),
                replica.getCommitIndex(),
                replica.getAppliedIndex(),
                replica.getSnapshotIndex(),
                replica.getReason(),
                Math.max(0, lag));
    }

    public void submit(HttpExchange exchange) throws IOException {
        Kv kv = kv(exchange);
        exchange.requireJson();
        exchange.withBody(2 * StoreLimits.MAX_VALUE_BYTES, body -> {
            Transact transact = new CommandJson.Operation(HttpExchange.parse(body, KeyOperation.class)).toTransact();
            Result result = kv.submit(transact, exchange.commandOptions(body));
            exchange.json(
                    200,
                    new LogItem.Submitted(
                            result.getVersion(),
                            result.getTransact().getSucceeded(),
                            KvJson.results(transact, result.getTransact()).get(0)));
        });
    }

    public void commands(HttpExchange exchange) throws IOException {
        Kv kv = kv(exchange);
        String since = EventStream.since(exchange, "oldest");
        long from = since.equals("oldest") ? 0 : HttpExchange.number("since", since, 0, Long.MAX_VALUE - 1) + 1;
        int limit = exchange.queryNumber("limit", 100, 1, 1000);
        if (EventStream.isRequested(exchange)) {
            try (Watchers.Permit permit = watchers.acquire(exchange)) {
                stream(exchange, kv, from, limit);
            }
            return;
        }
        ReadLogResponse page = kv.log(from, limit, exchange.callOptions());
        exchange.json(
                200,
                new LogItem.Page(
                        page.getCommandsList().stream().map(LoggedJson::of).toList(),
                        page.getNextVersion() - 1,
                        page.getMore(),
                        page.getHorizon()));
    }

    private void stream(HttpExchange exchange, Kv kv, long from, int limit) throws IOException {
        // Reads before the response starts, so that an error still gets its own status.
        ReadLogResponse page = kv.log(from, limit, CallOptions.DEFAULT);
        EventStream events = new EventStream(exchange);
        while (!watchers.isStopping() && !events.isOver()) {
            for (LoggedCommand command : page.getCommandsList()) {
                events.send("command", Long.toString(command.getVersion()), LoggedJson.of(command));
            }
            long next = page.getNextVersion();
            String position = Long.toString(next - 1);
            events.flush(position);
            try {
                if (!page.getMore()) {
                    kv.await(next, CallOptions.DEFAULT.withDeadline(Watchers.STEP));
                }
                page = kv.log(next, limit, CallOptions.DEFAULT);
            } catch (MoorageException e) {
                // UNAVAILABLE also means that nothing was committed during the wait.
                if (!events.continuesAfter(e, position)) {
                    return;
                }
                page = ReadLogResponse.newBuilder().setNextVersion(next).build();
            }
        }
    }

    public void command(HttpExchange exchange) throws IOException {
        long index = index(exchange);
        LoggedCommand found = kv(exchange)
                .logged(index, exchange.callOptions())
                .orElseThrow(() -> Problem.notFound("no command of this volume was committed at index " + index));
        exchange.json(200, LoggedJson.of(found));
    }

    /** Waits until an index is committed. */
    public void commit(HttpExchange exchange) throws IOException {
        long index = index(exchange);
        Duration wait = exchange.waitTime().orElse(MIN_WAIT);
        Kv kv = kv(exchange);
        LogItem.Commitment json;
        try (Watchers.Permit permit = watchers.acquire(exchange)) {
            AwaitResponse reached =
                    kv.await(index, CallOptions.DEFAULT.withDeadline(wait.compareTo(MIN_WAIT) < 0 ? MIN_WAIT : wait));
            json = new LogItem.Commitment(index, true, reached.getTerm(), null);
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_UNAVAILABLE) {
                throw e;
            }
            json = new LogItem.Commitment(index, false, null, e.getMessage());
        }
        exchange.json(200, json);
    }

    private Kv kv(HttpExchange exchange) {
        return volumes.keys(exchange, exchange.pathParam("volume"));
    }

    private static long index(HttpExchange exchange) {
        return HttpExchange.number("index", exchange.pathParam("index"), 0, Long.MAX_VALUE);
    }
}
