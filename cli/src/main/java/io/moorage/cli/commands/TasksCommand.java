package io.moorage.cli.commands;

import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Table;
import io.moorage.sdk.model.ProcessTasks;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

@NullMarked
@Command(
        name = "tasks",
        description = {
            "Lists the recurring tasks of the cluster's processes, with their last success and their last error.",
            "",
            "Of the API servers, it lists only the one that answers. Needs the cluster role Admin."
        })
public final class TasksCommand extends CliCommand {
    @Override
    protected ExitCode run() throws IOException {
        ProcessTasks.Listing all = session.client().cluster().tasks();
        if (session.json()) {
            session.printJson(all);
            return ExitCode.DONE;
        }
        Table table = new Table().row("PROCESS", "TASK", "STATE", "LAST SUCCESS", "LAST ERROR");
        for (ProcessTasks process : all.items()) {
            if (process.problem() != null) {
                table.row(process.process(), "-", "unknown", "-", process.problem());
            }
            for (ProcessTasks.Task task : process.tasks()) {
                String error = task.lastError() == null ? "-" : time(task.lastErrorAt()) + " " + task.lastError();
                table.row(
                        process.process(),
                        task.name(),
                        task.problem() == null ? "ok" : "stopped",
                        time(task.lastSuccessAt()),
                        task.problem() == null ? error : task.problem());
            }
        }
        session.print(table);
        return ExitCode.DONE;
    }

    private static String time(@Nullable Instant time) {
        return time == null ? "-" : time.truncatedTo(ChronoUnit.SECONDS).toString();
    }
}
