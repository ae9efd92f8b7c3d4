package io.moorage.node.raft.group;

import io.moorage.node.rpc.CallException;
import io.moorage.node.rpc.PeerClient;
import io.moorage.node.store.GroupStore;
import io.moorage.node.store.command.CommandValidator;
import io.moorage.node.store.command.MountValidator;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CurrentTermResponse;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.RaiseFormat;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.protocol.RaftPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises the store formats of the groups that this node leads, see {@link GroupStore}. The nodes of a cluster are upgraded one by one.
 * As long as any member of a group may run a build without the new format, the group stays at the old one, and commands that need
 * the new one are refused. Thread-safe.
 */
public final class FormatUpgrade {
    private static final Logger LOG = LoggerFactory.getLogger(FormatUpgrade.class);

    private final LocalGroups groups;
    private final PeerClient peers;
    private final int supported;
    /** Why a group is not at the newest format, by group. */
    private final Map<UUID, String> obstacles = new ConcurrentHashMap<>();

    /** @param supported newest format that this node uses */
    public FormatUpgrade(LocalGroups groups, PeerClient peers, int supported) {
        this.groups = groups;
        this.peers = peers;
        this.supported = supported;
    }

    /** The newest store format that this node supports, for the leaders of its groups. */
    public int supportedFormat() {
        return supported;
    }

    /**
     * Proposes the newest format that all members support, if it is newer than the present one. To be called several times per
     * second for each group that this node leads. Does not block.
     *
     * @throws CallException GROUP_NOT_FOUND
     */
    public void run(UUID group) {
        int present = groups.replica(group).store().format();
        if (present >= supported) {
            obstacles.remove(group);
            return;
        }
        Map<String, CompletableFuture<Optional<CurrentTermResponse>>> answers = new HashMap<>();
        for (RaftPeer member : groups.division(group).getRaftConf().getAllPeers()) {
            String id = member.getId().toString();
            if (!id.equals(groups.nodeId())) {
                String address = Optional.ofNullable(member.getClientAddress()).orElse("");
                answers.put(id, peers.currentTerm(id, address, GroupId.bytes(group)));
            }
        }
        CompletableFuture.allOf(answers.values().toArray(CompletableFuture[]::new))
                .thenRun(() -> {
                    int common = supported;
                    for (Map.Entry<String, CompletableFuture<Optional<CurrentTermResponse>>> answer :
                            answers.entrySet()) {
                        common = Math.min(
                                common,
                                supportedBy(
                                        group,
                                        answer.getKey(),
                                        answer.getValue().join()));
                    }
                    if (common > present) {
                        raise(group, common);
                    }
                });
    }

    private int supportedBy(UUID group, String member, Optional<CurrentTermResponse> answer) {
        int format = Math.max(
                GroupStore.FIRST_FORMAT,
                answer.map(CurrentTermResponse::getSupportedFormat).orElse(0));
        if (format < supported) {
            obstacles.put(
                    group,
                    "its member " + member + (answer.isPresent() ? " runs an older version" : " does not answer"));
        }
        return format;
    }

    private void raise(UUID group, int format) {
        groups.propose(
                        group,
                        Command.newBuilder()
                                .setRaiseFormat(RaiseFormat.newBuilder().setFormat(format))
                                .build())
                .whenComplete((result, failure) -> {
                    if (failure == null) {
                        LOG.info(
                                "group {}: all members support store format {}, which is used from now on",
                                group,
                                format);
                    } else {
                        LOG.debug(
                                "group {}: the store format was not raised, and will be later: {}",
                                group,
                                failure.toString());
                    }
                });
    }

    /**
     * Checks, on the leader, that a command does not need a newer format than its group has.
     *
     * @throws CallException UNAVAILABLE, or INVALID_ARGUMENT for the newer calls of mounts; GROUP_NOT_FOUND
     */
    public void check(UUID group, Command command) {
        boolean isTooEarly = CommandValidator.requiredFormat(command)
                > groups.replica(group).store().format();
        if (isTooEarly && groups.division(group).getInfo().isLeader()) {
            String obstacle = supported < GroupStore.NEWEST_FORMAT
                    ? "storage.max-format of its leader is " + supported
                            + "; remove that setting from all storage nodes"
                    : obstacles.getOrDefault(group, "its members have not all said yet which version they run")
                            + "; try again when all run this one";
            // A mount would wait without limit, although programs can do without these calls.
            ErrorCode code = MountValidator.needsLinkFormat(command)
                    ? ErrorCode.ERROR_CODE_INVALID_ARGUMENT
                    : ErrorCode.ERROR_CODE_UNAVAILABLE;
            throw CallException.refused(code, "the group is being upgraded: " + obstacle);
        }
    }
}
