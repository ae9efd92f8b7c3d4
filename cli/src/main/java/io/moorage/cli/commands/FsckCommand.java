package io.moorage.cli.commands;

import io.moorage.cli.CliCommand;
import io.moorage.cli.ExitCode;
import io.moorage.cli.Failure;
import io.moorage.cli.Units;
import io.moorage.sdk.model.CheckReport;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "fsck",
        description = {
            "Checks a volume while it is in use: its entries, the reference counts of their data, and the data that each group"
                    + " of storage nodes stores for it.",
            "",
            "It reads the whole namespace, about a million entries per second, but no file contents; those are verified"
                    + " whenever they are read, and by scrubs. It names the first 100 files that have lost bytes;"
                    + " `moorage volume unreadable` lists all. Ends with status 4 if something is wrong."
        })
public final class FsckCommand extends CliCommand {
    @Parameters(paramLabel = "VOLUME", description = "name of the volume")
    private String volume;

    @Option(names = "--repair", description = "repair differences between groups; without it nothing is changed")
    private boolean repair;

    @Override
    protected ExitCode run() throws IOException {
        CheckReport result = session.client().volumes().check(volume, repair);
        long lost = result.lostExtents();
        long leftOver = result.leftOverExtents();
        if (session.json()) {
            session.printJson(result);
        } else {
            session.info("checked " + Units.count(result.entries(), "entry", "entries") + ", "
                    + Units.count(result.noncurrentVersions(), "noncurrent version", "noncurrent versions")
                    + " and " + Units.count(result.extents(), "extent", "extents") + ", "
                    + result.extentsInOtherGroups() + " of them in other groups than the volume's own");
            if (result.coldExtents() > 0) {
                session.info("looked for the objects of " + Units.count(result.coldExtents(), "extent", "extents")
                        + " in cold stores");
            }
            long misfits = result.misfits();
            if (misfits > 0) {
                session.info("mounts do not show " + Units.count(misfits, "key", "keys")
                        + ", whose names do not fit into a tree; rename them with `moorage mv`:");
                result.misfitKeys().forEach(key -> session.info("  " + key));
            }
            result.faults().forEach(fault -> session.info("fault: " + fault));
            result.unreadableKeys().forEach(key -> session.info("cannot be read: " + key));
            report(lost, "not held any more by the group that stores them");
            report(leftOver, "held for more than a day, and nothing refers to them");
        }
        if (!result.unreadableKeys().isEmpty()) {
            throw Failure.of(
                    ExitCode.CONFLICT,
                    "volume " + volume
                            + " has files that cannot be read; bring back the disks of its storage nodes, or restore the files from a backup");
        }
        boolean isMended = repair && result.faults().isEmpty();
        if (lost + leftOver > 0 && !isMended || !result.faults().isEmpty()) {
            throw Failure.of(
                    ExitCode.CONFLICT,
                    "volume " + volume + " has differences"
                            + (repair ? "" : "; `moorage fsck --repair " + volume + "` repairs those between groups"));
        }
        return ExitCode.DONE;
    }

    private void report(long extents, String problem) {
        if (extents > 0) {
            session.info(Units.count(extents, "extent", "extents") + " " + problem + (repair ? "; repaired" : ""));
        }
    }
}
