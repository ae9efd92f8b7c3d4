package io.moorage.cli.commands;

import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Table;
import io.moorage.cli.terminal.Units;
import io.moorage.protocol.ByteSize;
import io.moorage.sdk.model.UnlockedVersions;
import java.io.IOException;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "unlocked",
        description = {
            "Lists the versions of files that have no retention of Object Lock.",
            "",
            "A default retention locks only the versions that are written after it has taken"
                    + " effect. Ends with status 4 if there are others. With --json, each version is a" + " document."
        })
@NullMarked
final class UnlockedCommand extends CliCommand {
    @Parameters(paramLabel = "NAME", converter = VolumeName.class, description = "name of the volume")
    private String name = "";

    @Override
    protected ExitCode run() throws IOException {
        long count = 0;
        UnlockedVersions page;
        String after = "";
        do {
            page = session.client().volumes().unlockedVersions(name, after);
            print(page.items(), count == 0);
            count += page.items().size();
            after = page.next();
        } while (page.truncated());
        if (!session.json()) {
            session.info(
                    count == 0
                            ? "All versions of volume " + name + " have got a retention"
                            : Units.count(count, "version", "versions") + " of volume " + name
                                    + (count == 1 ? " has" : " have")
                                    + " no retention; `aws s3api put-object-retention --version-id` locks one");
        }
        return count == 0 ? ExitCode.DONE : ExitCode.CONFLICT;
    }

    /** Prints each page as it comes, because a volume may have millions. In JSON, each version is a document. */
    private void print(List<UnlockedVersions.Item> versions, boolean isFirst) throws IOException {
        if (session.json()) {
            for (UnlockedVersions.Item version : versions) {
                session.printJson(version);
            }
        } else if (!versions.isEmpty()) {
            Table table = isFirst ? new Table().row("MODIFIED", "VERSION", "SIZE", "KEY") : new Table();
            versions.forEach(version -> table.row(
                    version.modified().truncatedTo(ChronoUnit.SECONDS).toString(),
                    version.versionId(),
                    ByteSize.format(version.size()),
                    version.key()));
            session.print(table);
        }
    }
}
