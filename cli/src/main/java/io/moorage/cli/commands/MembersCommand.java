package io.moorage.cli.commands;

import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Table;
import io.moorage.sdk.ClusterClient;
import io.moorage.sdk.http.ApiClient.Answer;
import io.moorage.sdk.model.GroupInfo;
import io.moorage.sdk.model.LogMembers;
import java.io.IOException;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

@Command(
        name = "members",
        description = {
            "Shows the members of a volume's Raft group: roles, terms, log indexes and lag.",
            "",
            "The subcommands change the members by hand, one at a time. They are for emergencies: the operator normally"
                    + " does this, and must be paused first, or it undoes the change. Example:",
            "  moorage members photos add node-3"
        },
        subcommands = {MembersCommand.Add.class, MembersCommand.Remove.class, MembersCommand.Transfer.class})
public final class MembersCommand extends CliCommand {
    @Parameters(paramLabel = "VOLUME", converter = VolumeName.class, description = "name of a volume")
    private String volume;

    private LogMembers group() throws IOException {
        return session.client().volumes().members(volume);
    }

    @Override
    protected ExitCode run() throws IOException {
        LogMembers group = group();
        if (session.json()) {
            session.printJson(group);
            return ExitCode.DONE;
        }
        session.print("volume " + volume + ", group " + group.group() + ", term "
                + group.term() + ", leader "
                + Objects.requireNonNullElse(group.leader(), "none"));
        Table table = new Table().row("NODE", "ROLE", "TERM", "LAST", "COMMITTED", "APPLIED", "LAG", "ADDRESS");
        for (LogMembers.Member member : group.members()) {
            String reason = member.reason();
            table.row(
                    member.node(),
                    member.role(),
                    member.term(),
                    member.lastLogIndex(),
                    member.commitIndex(),
                    member.appliedIndex(),
                    member.lag(),
                    member.address() + (reason.isEmpty() ? "" : " (" + reason + ")"));
        }
        session.print(table);
        return ExitCode.DONE;
    }

    /** A change of the members, which the API server makes. */
    abstract static class Change extends CliCommand {

        @ParentCommand
        private MembersCommand members;

        @Parameters(paramLabel = "NODE", description = "name of a storage node, or its id (NAME.INCARNATION)")
        private String node;

        /** @param group path of the volume's group in the API */
        abstract Answer<GroupInfo> send(ClusterClient cluster, String group, String node);

        abstract String done(String volume);

        @Override
        protected ExitCode run() throws IOException {
            String group = members.group().group();
            String full = session.nodeName(node);
            Answer<GroupInfo> answer = send(session.client().cluster(), group, full);
            boolean isDone = answer.isInEffect();
            session.printAnswer(
                    answer.body(),
                    (isDone
                                    ? full + " " + done(members.volume)
                                    : "the change of " + full + " has begun, but is not complete yet")
                            + "; see `" + session.moorage() + " members " + members.volume + "`");
            return isDone ? ExitCode.DONE : ExitCode.UNAVAILABLE;
        }
    }

    @Command(
            name = "add",
            description = "Adds a storage node. It first copies the group's state, and votes when it has caught up.")
    static final class Add extends Change {
        @Option(
                names = "--force",
                description =
                        "also while other members are down or incomplete, or if it is unknown whether the operator is"
                                + " paused; a majority must still be up to date")
        private boolean force;

        @Override
        Answer<GroupInfo> send(ClusterClient cluster, String group, String node) {
            return cluster.addMember(group, node, force);
        }

        @Override
        String done(String volume) {
            return "is a member of volume " + volume + "'s group";
        }
    }

    @Command(
            name = "remove",
            aliases = {"rm", "delete"},
            description = "Removes a storage node, running or not. Refused unless a healthy majority remains. The"
                    + " operator deletes the node's copy when it is resumed.")
    static final class Remove extends Change {
        @Option(names = "--force", description = "also if it is unknown whether the operator is paused")
        private boolean force;

        @Override
        Answer<GroupInfo> send(ClusterClient cluster, String group, String node) {
            return cluster.removeMember(group, node, force);
        }

        @Override
        String done(String volume) {
            return "is no longer a member of volume " + volume + "'s group";
        }
    }

    @Command(name = "transfer", description = "Transfers leadership to a member that is up to date.")
    static final class Transfer extends Change {
        @Override
        Answer<GroupInfo> send(ClusterClient cluster, String group, String node) {
            return cluster.transferLeadership(group, node);
        }

        @Override
        String done(String volume) {
            return "leads volume " + volume + "'s group, until the operator balances leaders again (pause it to keep"
                    + " this one)";
        }
    }
}
