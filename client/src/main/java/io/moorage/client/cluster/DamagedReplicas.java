package io.moorage.client.cluster;

import io.moorage.protocol.v1.ClosedLog;
import io.moorage.protocol.v1.ReplicaInfo;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * The replicas of a group that have stopped because their log or state is damaged. If they are a majority, no member can rebuild them, and
 * an administrator has to recover the group: on a replica that still runs, or else on the damaged one with the longest log.
 */
@NullMarked
public record DamagedReplicas(GroupSnapshot group) {
    public Optional<ClosedLog> log(String nodeId) {
        return group.replica(nodeId).filter(ReplicaInfo::hasClosedLog).map(ReplicaInfo::getClosedLog);
    }

    /** Returns the ids of the group's members, as a running replica or else the longest closed log knows them. */
    public List<String> memberIds() {
        return group.members().isEmpty()
                ? longest(id -> true)
                        .flatMap(this::log)
                        .map(log -> Members.ids(log.getMembersList()))
                        .orElse(List.of())
                : group.memberIds();
    }

    /** Returns the allowed node whose damaged replica has the longest log. Empty for a striped group, in which one member is no copy. */
    public Optional<String> longest(Predicate<String> isAllowed) {
        return group.replicas().keySet().stream()
                .filter(id -> group.code().isEmpty()
                        && isAllowed.test(id)
                        && log(id).filter(log -> log.getMembersCount() > 0).isPresent())
                .max(Comparator.comparing(
                        id -> log(id).orElseThrow(),
                        Comparator.comparingLong(ClosedLog::getLastTerm).thenComparingLong(ClosedLog::getLastIndex)));
    }

    /** Names the command that recovers the group; empty unless all members answer, and too many of them are damaged. */
    public Optional<String> advice() {
        List<String> members = memberIds();
        List<String> damaged =
                members.stream().filter(id -> log(id).isPresent()).toList();
        long voting = members.stream()
                .filter(id -> group.is(ReplicaHealth.VOTING, id))
                .count();
        if (members.size() < 2 || 2 * voting > members.size() || voting + damaged.size() < members.size()) {
            return Optional.empty();
        }
        Optional<String> survivor = voting > 0 ? Optional.empty() : longest(members::contains);
        return Optional.of(damaged.size() + " of the " + members.size() + " replicas of group " + group.id()
                + " have stopped because they are damaged; read the plan of `moorage recover " + group.id() + " --lost "
                + damaged.stream()
                        .filter(id -> !survivor.equals(Optional.of(id)))
                        .map(Members::nameOf)
                        .collect(Collectors.joining(","))
                + "`, and repeat it with --accept-data-loss");
    }
}
