package io.moorage.cli.commands;

import io.moorage.admin.jobs.TimeLeft;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.Units;
import io.moorage.protocol.ByteSize;
import io.moorage.sdk.model.CheckReport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "fsck",
        description = {
            "Checks a volume while it is in use: its entries, the reference counts of their data, and the data that each group"
                    + " of storage nodes stores for it.",
            "",
            "First the storage nodes read all copies and shards of its contents, as fast as one disk allows, and the API"
                    + " server downloads what is in cold stores. It then names the first"
                    + " 100 files that cannot be read, also in snapshots, history, noncurrent versions and uploads;"
                    + " `moorage volume unreadable` lists all. At last the mover compares a replica bucket, and mends it. Ends with status 4 if something is wrong, or could not be checked.",
            "",
            "It has no deadline, shows the progress and the expected end of each stage, and continues after a broken connection"
                    + " or a restart of a server. After Ctrl-C it begins again."
        })
public final class FsckCommand extends CliCommand {
    /** The server names at most so many current files, and as many of earlier states among the faults. */
    private static final int MAX_NAMED = 100;

    @Parameters(paramLabel = "VOLUME", converter = VolumeName.class, description = "name of the volume")
    private String volume;

    @Option(
            names = "--repair",
            description = "repair differences between groups. Damaged copies are repaired in any case")
    private boolean repair;

    @Option(
            names = "--quick",
            description = "do not read the contents; damage then counts only if a read or a scrub has found it")
    private boolean quick;

    @Override
    protected ExitCode run() throws IOException {
        List<String> unread = quick ? List.of() : readContents();
        CheckReport result = withFaults(check(), unread);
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
                if (misfits > result.misfitKeys().size()) {
                    session.info("  and " + (misfits - result.misfitKeys().size()) + " more");
                }
            }
            result.faults().forEach(fault -> session.info("fault: " + fault));
            result.unreadableKeys().forEach(key -> session.info("cannot be read: " + key));
            report(lost, "not held any more by the group that stores them");
            report(leftOver, "held for more than a day, and nothing refers to them");
        }
        if (result.unreadableKeys().size() >= MAX_NAMED || result.faults().size() >= MAX_NAMED) {
            session.warn("more files may be unreadable than are named here; `" + session.moorage()
                    + " volume unreadable " + volume + "` lists all");
        }
        if (!result.unreadableKeys().isEmpty()) {
            throw Failure.of(
                    ExitCode.CONFLICT,
                    "volume " + volume
                            + " has files that cannot be read; bring back the missing disks, cold objects or keys, or restore the files from a backup");
        }
        boolean isMended = repair && result.faults().isEmpty();
        if (lost + leftOver > 0 && !isMended || !result.faults().isEmpty()) {
            throw Failure.of(
                    ExitCode.CONFLICT,
                    "volume " + volume
                            + (result.faults().isEmpty()
                                    ? " has differences"
                                    : " has faults, or was not checked completely; see \"Find lost files\" in the manual")
                            + (repair || lost + leftOver == 0
                                    ? ""
                                    : "; `" + session.moorage() + " fsck --repair " + volume
                                            + "` repairs those between groups"));
        }
        return ExitCode.DONE;
    }

    private CheckReport check() throws IOException {
        try (ProgressLine line = new ProgressLine(session)) {
            return session.client().volumes().check(volume, repair, progress -> show(line, progress, ""));
        }
    }

    private static void show(ProgressLine line, CheckReport.Progress progress, String remark) {
        line.show(progress.stage() + remark, TimeLeft.figures(progress.percent(), progress.secondsLeft()));
    }

    private static CheckReport withFaults(CheckReport report, List<String> more) {
        return new CheckReport(
                report.entries(),
                report.noncurrentVersions(),
                report.snapshotRecords(),
                report.extents(),
                report.extentsInOtherGroups(),
                report.lostExtents(),
                report.leftOverExtents(),
                report.coldExtents(),
                report.unreadableKeys(),
                report.misfits(),
                report.misfitKeys(),
                Stream.concat(report.faults().stream(), more.stream()).toList());
    }

    /** Returns why some contents were not read. */
    private List<String> readContents() throws IOException {
        CheckReport.Contents all;
        try (ProgressLine line = new ProgressLine(session)) {
            all = session.client()
                    .volumes()
                    .checkAllContents(volume, progress -> show(line, progress, ", which --quick leaves out"));
        }
        session.info("read " + ByteSize.format(all.bytes()) + " of contents");
        if (all.badCopies() > 0) {
            session.warn(Units.count(all.badCopies(), "copy or shard is", "copies or shards are")
                    + " damaged or missing; the nodes repair what they can");
        }
        List<String> faults = new ArrayList<>();
        all.skipped().forEach(why -> faults.add("not all copies were read: " + why));
        if (all.unverifiedExtents() > 0) {
            faults.add(Units.count(all.unverifiedExtents(), "extent is", "extents are")
                    + " not known to be readable, because too few nodes have read them; try again, or use --quick");
        }
        return faults;
    }

    private void report(long extents, String problem) {
        if (extents > 0) {
            session.info(Units.count(extents, "extent", "extents") + " " + problem + (repair ? "; repaired" : ""));
        }
    }
}
