package io.moorage.cli.commands;

import io.moorage.cli.CliCommand;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.Units;
import io.moorage.sdk.model.GroupInfo;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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
                    + " first. Without --accept-data-loss the command only prints what it would do."
        })
public final class RecoverCommand extends CliCommand {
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
        List<String> affected = groups.isEmpty()
                ? groupsWithoutMajority()
                : groups.stream().distinct().toList();
        if (affected.isEmpty()) {
            session.printAnswer(Map.of("items", List.of()), "every group has a majority; there is nothing to recover");
            return ExitCode.DONE;
        }
        // Plan all groups before changing any: one plan may be refused.
        List<GroupInfo.RecoveryPlan> answers = recover(affected, false);
        if (acceptDataLoss) {
            answers = recover(affected, true);
        }
        if (session.json()) {
            session.printJson(Map.of("items", answers));
        } else {
            answers.forEach(this::print);
        }
        if (!acceptDataLoss) {
            throw Failure.of(
                    ExitCode.CONFLICT,
                    "nothing was changed; if the members that do not answer are lost permanently, repeat the command with"
                            + " --accept-data-loss");
        }
        return ExitCode.DONE;
    }

    private List<String> groupsWithoutMajority() throws IOException {
        List<String> ids = new ArrayList<>();
        for (GroupInfo group : session.client().cluster().groups()) {
            if (!group.majority()) {
                ids.add(group.id());
            }
        }
        return ids;
    }

    private List<GroupInfo.RecoveryPlan> recover(List<String> ids, boolean accept) throws IOException {
        GroupInfo.Recovery body =
                new GroupInfo.Recovery(lost.stream().map(session::nodeName).toList(), accept);
        List<GroupInfo.RecoveryPlan> answers = new ArrayList<>();
        for (String id : ids) {
            answers.add(session.client().cluster().recover(id, body));
        }
        return answers;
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
