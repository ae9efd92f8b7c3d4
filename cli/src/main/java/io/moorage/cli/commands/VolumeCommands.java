package io.moorage.cli.commands;

import com.google.common.collect.Comparators;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.session.Session;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.Table;
import io.moorage.cli.terminal.Units;
import io.moorage.crds.VolumeMarks;
import io.moorage.protocol.ByteSize;
import io.moorage.sdk.VolumesClient;
import io.moorage.sdk.http.ApiClient.Answer;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.internal.ApiErrors;
import io.moorage.sdk.model.BucketRules;
import io.moorage.sdk.model.CheckReport;
import io.moorage.sdk.model.NewVolume;
import io.moorage.sdk.model.VolumeChanges;
import io.moorage.sdk.model.VolumeChangesBuilder;
import io.moorage.sdk.model.VolumeInfo;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "volume",
        description = "Creates, clones, lists, shows, changes and deletes volumes.",
        subcommands = {
            VolumeCommands.Create.class,
            CloneCommand.class,
            VolumeCommands.Ls.class,
            VolumeCommands.Show.class,
            VolumeCommands.Update.class,
            AnalyzeCommand.class,
            VolumeCommands.Unreadable.class,
            UnlockedCommand.class,
            MountLeaseCommands.Ls.class,
            MountLeaseCommands.End.class,
            KeyCommands.Encrypt.class,
            KeyCommands.Rotate.class,
            KeyCommands.Erase.class,
            VolumeCommands.Rm.class
        })
public final class VolumeCommands extends CliCommand.Group {
    static final Duration WAIT = Duration.ofSeconds(10);
    private static final Duration LONG_WAIT = Duration.ofSeconds(30);

    static String reason(VolumeInfo volume) {
        return volume.status().reason();
    }

    static String checkAgain(Session session, String name) {
        return "; check again with `" + session.moorage() + " volume show " + name + "`";
    }

    private static String describeTree(VolumeInfo.Tree tree) {
        if (!tree.ready()) {
            return "soon: its keys are being arranged as a tree";
        }
        long misfits = tree.misfits();
        return misfits == 0
                ? "yes"
                : "yes; " + Units.count(misfits, "key", "keys") + " did not fit into the tree, see `moorage fsck`";
    }

    private static String quota(VolumeInfo.Quota quota) {
        long bytes = quota.bytes();
        long entries = quota.entries();
        if (bytes == 0 && entries == 0) {
            return "-";
        }
        return (bytes == 0 ? "" : ByteSize.format(bytes))
                + (bytes != 0 && entries != 0 ? ", " : "")
                + (entries == 0 ? "" : Units.count(entries, "entry", "entries"));
    }

    /** Settings that can be given when a volume is created, and changed later. */
    static final class Settings {
        @Option(
                names = "--quota",
                paramLabel = "SIZE",
                description = "maximum size of all files together, such as 10GiB; 0 for no limit")
        private String quota;

        @Option(
                names = "--quota-entries",
                paramLabel = "N",
                description = "maximum number of files and keys; 0 for no limit")
        private Long quotaEntries;

        @Option(
                names = "--consistency",
                paramLabel = "LEVEL",
                description = "consistency of reads: strong, quorum or eventual")
        private String consistency;

        @Option(
                names = "--compression",
                paramLabel = "CODEC",
                description = "none, lz4 (the default of new volumes) or zstd")
        private String compression;

        @Option(names = "--deduplication", negatable = true, description = "store equal pieces of data only once")
        private Boolean deduplication;

        @Option(
                names = "--erasure-coding",
                paramLabel = "CODE",
                description = "replace the copies of older data by shards: auto, k+m such as 4+2, or off")
        private String erasureCoding;

        @Option(names = "--mountable", description = "arrange the keys as a tree that can be mounted; cannot be undone")
        private boolean mountable;

        @Option(
                names = "--history-window",
                paramLabel = "TIME",
                description = "how long every earlier state stays readable, such as 24h; 0 discards that history")
        private Duration historyWindow;

        @Option(names = "--label", paramLabel = "NAME=VALUE", description = "label; can be repeated")
        private Map<String, String> labels;

        @Mixin
        private RateLimitOptions rateLimits;

        VolumeChanges changes() {
            Long bytes = quota == null ? null : Units.parseSize("--quota", quota);
            return VolumeChangesBuilder.builder()
                    .quota(
                            bytes == null && quotaEntries == null
                                    ? null
                                    : new VolumeChanges.NewQuota(bytes, quotaEntries))
                    .rateLimits(rateLimits.changes())
                    .consistency(consistency)
                    .compression(compression)
                    .deduplication(deduplication)
                    .erasureCoding(erasureCoding)
                    .mountable(mountable ? Boolean.TRUE : null)
                    .historyWindowSeconds(
                            historyWindow == null
                                    ? null
                                    : historyWindow.plusMillis(999).toSeconds())
                    .labels(labels)
                    .build();
        }
    }

    @Command(
            name = "create",
            description = "Creates a volume. Succeeds also if one with the same settings exists already.")
    static final class Create extends CliCommand {
        @Mixin
        private Settings settings;

        @Parameters(
                paramLabel = "NAME",
                converter = VolumeName.class,
                description = "lower-case letters, digits and '-'")
        private String name;

        @Option(
                names = "--replicas",
                paramLabel = "N",
                description = "number of copies: 1, 3 or 5 (default: 3, or 1 in a cluster with fewer nodes)")
        private Integer replicas;

        @Mixin
        private KeyCommands.KeyOptions keys;

        @Override
        protected ExitCode run() throws IOException {
            VolumeChangesBuilder changes = VolumeChangesBuilder.builder(settings.changes());
            Optional<WrappingKeySecret> key = keys.secret(session, name);
            key.ifPresent(secret -> changes.encryption(new VolumeChanges.KeyChoice(secret.name(), null)));
            NewVolume body = NewVolume.named(name).withReplicas(replicas).withSettings(changes.build());
            // An encrypted volume needs a new group.
            Answer<VolumeInfo> answer = key.isPresent()
                    ? key.get().send(volumes -> volumes.create(body, LONG_WAIT))
                    : session.client().volumes().create(body, WAIT);
            VolumeInfo volume = answer.body();
            List<String> leftOut = volume.status().leftOut();
            if (leftOut != null && answer.status() != HttpURLConnection.HTTP_OK) {
                session.warn("volume " + name + " has the data of a deleted volume, but not "
                        + String.join(", nor ", leftOut) + ". The Volume's annotation " + VolumeMarks.LEFT_OUT_SETTINGS
                        + " has the former values");
            }
            if (!answer.isInEffect()) {
                if (key.isEmpty() || volume.isPending()) {
                    session.printAnswer(
                            volume,
                            "volume " + name + " is not ready yet: " + reason(volume) + checkAgain(session, name));
                    return ExitCode.UNAVAILABLE;
                }
                // It has adopted data, which is being encrypted.
                volume = new EncryptionWait(session, name, timeout()).await(volume, state -> true);
            }
            long entries = volume.usage().entries();
            session.printAnswer(
                    volume,
                    answer.status() != HttpURLConnection.HTTP_OK && entries > 0
                            ? "volume " + name + " is back with " + Units.count(entries, "entry", "entries")
                                    + "; see its settings: " + session.moorage() + " volume show " + name
                            : "volume " + name + " has "
                                    + Units.count(volume.replicas(), "replica", "replicas")
                                    + "; store a file in it: " + session.moorage() + " put FILE " + name + ":");
            return ExitCode.DONE;
        }
    }

    @Command(name = "ls", aliases = "list", description = "Lists volumes with their size, quota and state.")
    static final class Ls extends CliCommand {
        @Option(
                names = "--deleted",
                description = "list deleted volumes whose data is still stored. `volume create` brings one back, and"
                        + " `volume rm --force` deletes its data at once")
        private boolean deleted;

        @Override
        protected ExitCode run() throws IOException {
            VolumesClient client = session.client().volumes();
            List<VolumeInfo> volumes = deleted ? client.listDeleted() : client.list();
            if (session.json()) {
                session.printJson(volumes);
                return ExitCode.DONE;
            }
            if (deleted) {
                Table table = new Table().row("NAME", "ENTRIES", "SIZE", "STATUS");
                for (VolumeInfo volume : volumes) {
                    table.row(
                            volume.name(),
                            volume.usage().entries(),
                            ByteSize.format(volume.usage().bytes()),
                            reason(volume));
                }
                session.print(table);
                return ExitCode.DONE;
            }
            Table table = new Table().row("NAME", "STATUS", "REPLICAS", "ENTRIES", "SIZE", "QUOTA", "CONSISTENCY");
            for (VolumeInfo volume : volumes) {
                table.row(
                        volume.name(),
                        volume.status().phase(),
                        volume.replicas(),
                        volume.usage().entries(),
                        ByteSize.format(volume.usage().bytes()),
                        quota(volume.quota()),
                        volume.consistency());
            }
            session.print(table);
            StatusCommand.printRestrictions(session, volumes);
            if (volumes.isEmpty()) {
                session.info("No volumes yet. Create one: " + session.moorage() + " volume create NAME");
            }
            return ExitCode.DONE;
        }
    }

    @Command(name = "show", description = "Shows a volume's settings, size and replicas.")
    static final class Show extends CliCommand {
        @Parameters(paramLabel = "NAME", converter = VolumeName.class, description = "name of the volume")
        private String name;

        @Override
        protected ExitCode run() throws IOException {
            VolumeInfo volume = session.client().volumes().get(name);
            if (session.json()) {
                session.printJson(volume);
                return ExitCode.DONE;
            }
            VolumeInfo.Usage usage = volume.usage();
            VolumeInfo.Status status = volume.status();
            Table table = new Table()
                    .row("name", volume.name())
                    .row("status", status.phase() + (reason(volume).isEmpty() ? "" : ": " + reason(volume)))
                    .row(
                            "entries",
                            usage.entries()
                                    + (usage.keptVersions() == 0
                                            ? ""
                                            : ", and "
                                                    + Units.count(
                                                            usage.keptVersions(), "kept version", "kept versions")))
                    .row("size", ByteSize.format(usage.bytes()))
                    .row(
                            "stored",
                            ByteSize.format(usage.storedBytes())
                                    + (volume.redundancy() != null
                                                    && volume.redundancy().codedBytes() > 0
                                            ? " before copies and parity"
                                            : " on each replica"))
                    .row("quota", quota(volume.quota()))
                    .row("rate limits", RateLimitOptions.describe(volume.rateLimits()))
                    .row("consistency", volume.consistency())
                    .row("compression", volume.compression())
                    .row("deduplication", volume.deduplication() ? "on" : "off")
                    .row("erasure coding", RedundancyText.coding(volume))
                    .row("may lose", RedundancyText.losses(volume))
                    .row("created", volume.createdAt())
                    .row("group", volume.group());
            BucketRules.factsOf(volume).forEach(fact -> table.row(fact.getKey(), fact.getValue()));
            if (volume.mountable()) {
                table.row("mountable", describeTree(volume.tree()));
            }
            if (usage.coldBytes() > 0) {
                table.row("cold", ByteSize.format(usage.coldBytes()) + " in a cold store");
            }
            if (usage.outdatedExtents() > 0) {
                table.row("rewriting", usage.outdatedExtents() + " of " + usage.extents() + " extents are left");
            }
            if (usage.borrowedBytes() > 0) {
                table.row("borrowed", ByteSize.format(usage.borrowedBytes()) + ", stored by its source");
            }
            if (volume.encryption() != null) {
                table.row("encryption", volume.encryption().message());
            }
            if (volume.historySince() != null) {
                Duration window = Duration.ofSeconds(volume.historyWindowSeconds());
                table.row("history", Units.duration(window) + ", back to " + volume.historySince());
            }
            volume.labels().entrySet().forEach(label -> table.row("label", label.getKey() + "=" + label.getValue()));
            status.replicas().forEach(replica -> table.row("replica", StatusCommand.describeReplica(replica)));
            session.print(table);
            if (status.findings() != null) {
                StatusCommand.printFindings(session, status.findings());
            }
            return ExitCode.DONE;
        }
    }

    @Command(name = "set", description = "Changes the settings of a volume. New labels replace all present ones.")
    static final class Update extends CliCommand {
        @Mixin
        private Settings settings;

        @Parameters(paramLabel = "NAME", converter = VolumeName.class, description = "name of the volume")
        private String name;

        @Override
        protected ExitCode run() throws IOException {
            VolumeChanges changes = settings.changes();
            if (changes.equals(VolumeChanges.NONE)) {
                throw Failure.usage(
                        "nothing to change: give --quota, --quota-entries, --requests-per-second, --bytes-per-second, --consistency, --compression, --deduplication, --erasure-coding, --mountable, --history-window or --label");
            }
            Answer<VolumeInfo> answer =
                    session.client().volumes().update(name, changes, Comparators.min(timeout(), LONG_WAIT));
            boolean done = answer.isInEffect();
            session.printAnswer(
                    answer.body(),
                    done
                            ? "volume " + name + " is changed"
                            : "the change of volume " + name + " is recorded, but not in effect yet: "
                                    + reason(answer.body()) + checkAgain(session, name));
            return done ? ExitCode.DONE : ExitCode.UNAVAILABLE;
        }
    }

    @Command(
            name = "unreadable",
            description = {
                "Lists the files that cannot be read, because their bytes or their key are missing or damaged.",
                "",
                "It checks all files of the volume, but does not read them: damage counts once a read, a scrub or"
                        + " `moorage fsck` has found it."
            })
    static final class Unreadable extends CliCommand {
        @Parameters(paramLabel = "NAME", converter = VolumeName.class, description = "name of the volume")
        private String name;

        @Override
        protected ExitCode run() throws IOException {
            List<CheckReport.DamagedFile> files = new ArrayList<>();
            List<CheckReport.DamagedVersion> kept = new ArrayList<>();
            Set<String> silent = new TreeSet<>();
            CheckReport.Unreadable page;
            String after = "";
            do {
                page = session.client().volumes().unreadable(name, after);
                page.items().forEach(files::add);
                kept.addAll(Objects.requireNonNullElse(page.kept(), List.of()));
                page.silent().forEach(node -> silent.add(node));
                after = page.next();
            } while (page.truncated());
            if (session.json()) {
                session.printJson(Map.of("items", files, "kept", kept, "silent", silent));
                return ExitCode.DONE;
            }
            if (!files.isEmpty()) {
                Table table = new Table().row("LOST", "SIZE", "KEY");
                files.forEach(
                        file -> table.row(ByteSize.format(file.lostBytes()), ByteSize.format(file.size()), file.key()));
                session.print(table);
            }
            session.info(Units.count(files.size(), "current file", "current files") + " of volume " + name
                    + " cannot be read");
            kept.forEach(each -> session.info(each.file().key() + " cannot be read in " + each.where()));
            if (!silent.isEmpty()) {
                session.info("These nodes did not answer; they may have some of the missing bytes: "
                        + String.join(", ", silent));
            }
            return ExitCode.DONE;
        }
    }

    @Command(name = "rm", aliases = "delete", description = "Deletes a volume, if it is empty.")
    static final class Rm extends CliCommand {
        @Parameters(paramLabel = "NAME", converter = VolumeName.class, description = "name of the volume")
        private String name;

        @Option(
                names = "--force",
                description = "also if there are files in it, or if it was deleted and its data is still stored")
        private boolean force;

        private record Result(String name, boolean removed) {}

        @Override
        protected ExitCode run() throws IOException {
            VolumeInfo remaining;
            try {
                remaining = session.client().volumes().delete(name, force).orElse(null);
            } catch (ApiException e) {
                throw e.code().equals("not-empty")
                        ? ApiErrors.withMessage(
                                e,
                                e.getMessage()
                                        + "; --force deletes the volume with everything in it, unless Object Lock protects a version")
                        : e;
            }
            boolean removed = remaining == null;
            session.printAnswer(
                    new Result(name, removed),
                    "volume " + name
                            + (removed
                                    ? " is deleted"
                                    : " is being deleted: " + reason(remaining) + checkAgain(session, name)));
            return removed ? ExitCode.DONE : ExitCode.UNAVAILABLE;
        }
    }
}
