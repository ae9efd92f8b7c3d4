package io.moorage.cli.commands;

import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.Units;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.model.GroupInfo;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "recover",
        description = {
            "Recovers Raft groups that have permanently lost a majority of their nodes.",
            "",
            "Each group continues on its most complete replica, even a stopped one. Writes that only lost nodes had"
                    + " acknowledged are lost. The lost nodes never rejoin, even if they return: try to bring them back"
                    + " first. Without --accept-data-loss the command only prints what it would do.",
            "",
            "A group that is refused does not stop the others. After a refusal or an interruption, repeat the command."
        })
public final class RecoverCommand extends CliCommand {
    private static final String NOTHING_CHANGED =
            "nothing was changed; if the members that do not answer are lost permanently, repeat the command with"
                    + " --accept-data-loss";

    @Parameters(
            paramLabel = "GROUP",
            arity = "0..*",
            description = "ids of the groups (default: all that have no majority)")
    private List<String> groups = new ArrayList<>();

    @Option(
            names = "--lost",
            split = ",",
            paramLabel = "NODE",
            description = "nodes that are lost permanently; name every member that does not answer")
    private List<String> lost = new ArrayList<>();

    @Option(names = "--accept-data-loss", description = "recover the groups, rather than only print the plan")
    private boolean acceptDataLoss;

    @Override
    protected ExitCode run() throws IOException {
        List<String> affected =
                groups.isEmpty() ? findAffected() : groups.stream().distinct().toList();
        if (affected.isEmpty()) {
            session.printAnswer(
                    Map.of("items", List.of()),
                    "every group of the nodes that answer has a majority; there is nothing to recover");
            return ExitCode.DONE;
        }
        GroupInfo.Recovery body =
                new GroupInfo.Recovery(lost.stream().map(session::nodeName).toList(), acceptDataLoss);
        List<GroupInfo.RecoveryPlan> answers = new ArrayList<>();
        List<Failure> failures = new ArrayList<>();
        for (String id : affected) {
            try {
                GroupInfo.RecoveryPlan answer = session.client().cluster().recover(id, body);
                answers.add(answer);
                if (!session.json()) {
                    print(answer);
                }
            } catch (ApiException e) {
                Failure failure = Failure.of(e);
                if (failure.exitCode() != ExitCode.CONFLICT || !reportIfRecovered(id)) {
                    failures.add(failure);
                }
            }
        }
        if (session.json() && (failures.isEmpty() || !answers.isEmpty())) {
            session.printJson(Map.of("items", answers));
        }
        if (!failures.isEmpty()) {
            throw summarize(failures, answers.size());
        }
        if (!acceptDataLoss && !answers.isEmpty()) {
            throw Failure.of(ExitCode.CONFLICT, NOTHING_CHANGED);
        }
        return ExitCode.DONE;
    }

    private List<String> findAffected() throws IOException {
        List<GroupInfo> known = session.client().cluster().groups();
        if (known.isEmpty()) {
            throw Failure.of(
                    ExitCode.UNAVAILABLE,
                    "no storage node that answers has a replica; start a node that has its disk, and repeat the command");
        }
        return known.stream()
                .filter(RecoverCommand::mayNeedRecovery)
                .map(GroupInfo::id)
                .toList();
    }

    /** Stopped replicas name no members, so the server cannot tell whether they are a majority. The plan then says why they have stopped. */
    private static boolean mayNeedRecovery(GroupInfo group) {
        return !group.majority()
                || (group.members().stream().noneMatch(GroupInfo.Member::member)
                        && group.members().stream()
                                .anyMatch(replica -> replica.state().equals("failed")));
    }

    /** Lets a repeated command succeed if the group's successor works. */
    private boolean reportIfRecovered(String id) throws IOException {
        try {
            Optional<GroupInfo> successor = session.client().cluster().groups().stream()
                    .filter(group -> group.formerIds().contains(id) && group.leader() != null)
                    .findFirst();
            successor.ifPresent(
                    group -> session.info("group " + id + " was recovered already, as group " + group.id()));
            return successor.isPresent();
        } catch (ApiException e) {
            // The refusal itself is reported then.
            return false;
        }
    }

    /** Names each group that was refused or has failed, with the exit code of the first. */
    private Failure summarize(List<Failure> failures, int answered) {
        List<String> lines =
                failures.stream().map(Failure::getMessage).distinct().collect(Collectors.toCollection(ArrayList::new));
        if (answered > 0) {
            lines.add(
                    acceptDataLoss
                            ? answered + " of " + (answered + failures.size())
                                    + " groups were recovered; repeat the command for the others when that is fixed"
                            : NOTHING_CHANGED);
        }
        return failures.get(0).withLines(lines);
    }

    private void print(GroupInfo.RecoveryPlan plan) {
        String group = "group " + plan.group()
                + (plan.volumes() == 0 ? "" : " (" + Units.count(plan.volumes(), "volume", "volumes") + ")");
        String survivor = plan.survivor();
        session.print(
                plan.recoveredAs() != null
                        ? group + " continues as " + plan.recoveredAs() + " on " + survivor
                        : group + " would continue on " + survivor);
        plan.losses().forEach(loss -> session.print("  - " + loss));
    }
}
