package io.moorage.cli.commands;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import io.moorage.backup.BackupChoice;
import io.moorage.backup.BackupServers;
import io.moorage.backup.MissingFiles;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.cli.cluster.LocalCluster;
import io.moorage.cli.cluster.LocalClusterClient;
import io.moorage.cli.commands.RestorePlan.PlannedResource;
import io.moorage.cli.files.RemotePath;
import io.moorage.cli.files.StateNames;
import io.moorage.cli.session.CliCommand;
import io.moorage.cli.terminal.ExitCode;
import io.moorage.cli.terminal.Failure;
import io.moorage.cli.terminal.Units;
import io.moorage.console.web.ShellLine;
import io.moorage.crds.Moorage;
import io.moorage.localkubernetes.Kubeconfig;
import io.moorage.protocol.DaemonThreads;
import io.moorage.protocol.KeyPrefixes;
import io.moorage.protocol.errors.Reason;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "restore",
        description = {
            "Restores volumes from their backups into the local cluster, which may be new.",
            "",
            "Each volume is created with the settings that it had; a warning names those that need a further step. Without --volume and --prefix, users and backup schedules are"
                    + " created too. Existing resources are not changed. For other clusters, use --manifests.",
            "",
            "With --in-place, the files that differ are written into an existing volume instead. Each file is replaced atomically,"
                    + " but clients see old and new files side by side until the end. The former state becomes a snapshot."
        })
public final class RestoreCommand extends CliCommand {
    private static final YAMLMapper YAML = new YAMLMapper();

    @Mixin
    private RepositoryOptions options;

    @Mixin
    private ServerOption server;

    @Option(names = "--volume", paramLabel = "NAME", description = "only this volume (default: all)")
    private String volume;

    @Option(names = "--as", paramLabel = "NAME", description = "name of the volume to restore into; needs --volume")
    private String as;

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description =
                    "restore the latest backup that is not newer, such as '2026-12-24 18:00' or -2d (default: the latest)")
    private String at;

    /** The value of --at; null until it is read. */
    private Instant latestTime;

    @Option(
            names = "--prefix",
            paramLabel = "KEYS",
            description =
                    "only these keys. As in a grant, docs covers the key docs and all below docs/, and docs* all that begin with docs")
    private String prefix = "";

    @Option(names = "--in-place", description = "write into the existing volume; needs --volume")
    private boolean inPlace;

    @Option(names = "--delete", description = "with --in-place: also delete files that the backup does not have")
    private boolean delete;

    @Option(names = "--dry-run", description = "only print what would change")
    private boolean dryRun;

    @Option(
            names = "--resume-schedules",
            description =
                    "the original cluster is gone: do not suspend restored backup schedules, and let new backups succeed its own")
    private boolean resumeSchedules;

    @Option(
            names = "--manifests",
            paramLabel = "CLUSTER",
            arity = "0..1",
            description =
                    "only print the resources that restore into this StorageCluster, for `kubectl create -f -`; they contain the key."
                            + " With --in-place, omit CLUSTER")
    private String manifestsFor;

    @Option(
            names = "--keep-keys",
            description =
                    "with --manifests: users and encrypted volumes keep the keys that they have in the local cluster now")
    private boolean keepKeys;

    @Option(
            names = "--rename-user",
            paramLabel = "OLD=NEW",
            description =
                    "with --manifests: give a user another name, because the cluster has one of its name; can be repeated")
    private Map<String, String> userNames = Map.of();

    @Option(
            names = "--replicas",
            paramLabel = "N",
            description =
                    "copies of each restored volume: 1, 3, 5 or 7 (default: as many as it had; if its cluster could keep only one, the default of the target)")
    private Integer replicas;

    @Override
    protected ExitCode run() throws IOException {
        checkOptions();
        if (inPlace) {
            restoreInPlace();
            return ExitCode.DONE;
        }
        // In a new JVM, connecting and opening the repository each take about a second.
        FutureTask<Destination> connection = new FutureTask<>(this::connect);
        if (manifestsFor == null) {
            DaemonThreads.named("connect").newThread(connection).start();
        }
        List<String> problems = new ArrayList<>();
        RestorePlan plan = plan(problems);
        boolean isEverything = volume == null && prefix.isEmpty();
        List<PlannedResource> resources = new ArrayList<>(plan.volumes());
        plan.others(resumeSchedules).stream()
                .filter(other -> isEverything || other.kind().equals("Secret"))
                .forEach(resources::add);
        if (replicas != null) {
            plan.volumes().forEach(each -> each.resource().withObject("/spec").put("replicas", replicas));
        }
        problems.addAll(plan.losses());
        if (manifestsFor != null) {
            List<PlannedResource> printed = keepKeys ? KeptKeys.addTo(resources, session.clusterClient()) : resources;
            userNames.forEach((former, next) ->
                    RestorePlan.renameUser(printed, former, next).forEach(session::warn));
            fitSettings(
                    plan,
                    new RestoredSettings("kubectl", OptionalInt.empty(), MissingNode.getInstance(), namesOf(printed)));
            printManifests(printed);
        } else {
            Destination destination = await(connection);
            LocalClusterClient cluster = destination.cluster;
            checkVolumes(plan.volumes(), destination);
            fitSettings(plan, localSettings(resources, destination));
            for (PlannedResource each : plan.volumes()) {
                JsonNode secret = each.resource().at("/spec/encryption/keySecretRef/name");
                if (secret.isTextual() && !dryRun) {
                    KeyCommands.createSecret(session, secret.asText());
                }
            }
            List<String> created = create(resources, cluster, problems);
            if (!dryRun) {
                releaseMemory();
                fill(plan.volumes(), cluster, problems);
            }
            if (session.json() && problems.isEmpty()) {
                session.printJson(Map.of("dryRun", dryRun, "resources", created));
            }
        }
        if (!problems.isEmpty()) {
            throw Failure.ofLines(ExitCode.FAILED, problems, null);
        }
        return ExitCode.DONE;
    }

    /** Waits for the volumes, and says what was restored: last of all, so after the problems if there are any. */
    private void fill(List<PlannedResource> volumes, LocalClusterClient cluster, List<String> problems)
            throws IOException {
        List<String> restored = new ArrayList<>();
        for (PlannedResource each : volumes) {
            session.info("filling volume " + each.name());
            await(each, cluster)
                    .ifPresentOrElse(
                            problems::add, () -> restored.add("restored volume " + each.name() + each.detail()));
        }
        if (problems.isEmpty()) {
            restored.forEach(session::info);
        } else {
            problems.addAll(restored);
        }
    }

    /** Deriving the repository's key took 32 MiB. In a container, the server needs that memory while this command only waits. */
    private static void releaseMemory() {
        System.gc();
    }

    private void checkOptions() {
        if (as != null && volume == null) {
            throw Failure.usage("--as names one volume; say with --volume which backup it gets");
        }
        if (inPlace && volume == null) {
            throw Failure.usage("--in-place restores one volume; name it with --volume");
        }
        if (inPlace && resumeSchedules) {
            throw Failure.usage("--in-place restores no schedules; omit --resume-schedules");
        }
        if (resumeSchedules && (volume != null || !prefix.isEmpty())) {
            throw Failure.usage("--volume and --prefix restore no schedules; omit --resume-schedules");
        }
        if (inPlace && manifestsFor != null && !manifestsFor.isEmpty()) {
            throw Failure.usage("--in-place restores into the cluster that has the volume; omit '" + manifestsFor
                    + "' after --manifests");
        }
        if (dryRun && manifestsFor != null && !inPlace) {
            throw Failure.usage(
                    "--manifests changes nothing itself, but the resources that it prints do restore; omit --dry-run");
        }
        if (delete && !inPlace) {
            throw Failure.usage("--delete needs --in-place, because a new volume has no other files");
        }
        if ("".equals(manifestsFor) && !inPlace) {
            throw Failure.usage("--manifests needs the name of the StorageCluster to restore into");
        }
        if (keepKeys && (manifestsFor == null || volume != null || !prefix.isEmpty())) {
            throw Failure.usage("--keep-keys is for moving everything into another cluster; add --manifests CLUSTER,"
                    + " and omit --volume and --prefix");
        }
        if (!userNames.isEmpty() && (manifestsFor == null || volume != null || !prefix.isEmpty())) {
            throw Failure.usage("--rename-user is for moving everything into another cluster; add --manifests CLUSTER,"
                    + " and omit --volume and --prefix");
        }
        if (replicas != null && inPlace) {
            throw Failure.usage("--in-place does not change the volume's copies; omit --replicas");
        }
        if (replicas != null && !List.of(1, 3, 5, 7).contains(replicas)) {
            throw Failure.usage("--replicas is " + replicas + "; it must be 1, 3, 5 or 7");
        }
        if (manifestsFor != null && session.json()) {
            throw Failure.usage("--manifests prints YAML; omit --json");
        }
    }

    private void restoreInPlace() throws IOException {
        Instant latest = latest();
        StoredBackup backup;
        try (Repository repository = options.open(session, Repository.Access.INSPECT)) {
            BackupChoice choice = choose(
                    repository,
                    latest,
                    manifestsFor == null
                            ? server.forLocalVolume(session, localClient(), as == null ? volume : as)
                            : server.forOtherCluster());
            if (!choice.shortfalls().isEmpty()) {
                throw Failure.of(ExitCode.FAILED, "nothing was changed: " + String.join("; ", choice.shortfalls()));
            }
            backup = choice.backups().get(volume);
        }
        RestoreInPlace restore = new RestoreInPlace(
                session, options, new RestoreInPlace.Request(backup, as == null ? volume : as, prefix, delete, dryRun));
        if (manifestsFor == null) {
            releaseMemory();
            restore.run();
        } else {
            printYaml(restore.manifests());
        }
    }

    /** Chooses the backups of the volumes that were asked for, and fails if there is none. */
    private BackupChoice choose(Repository repository, Instant latest, BackupServers.Wanted wanted) throws IOException {
        server.checkExists(session, repository.backups());
        server.warnOfLeftOut(session, repository.backups(), Optional.ofNullable(volume), options.asArguments());
        BackupChoice choice =
                BackupChoice.of(repository, Optional.ofNullable(volume), latest, "--at", wanted, ServerOption.REMEDY);
        if (choice.backups().isEmpty()) {
            List<String> lines = new ArrayList<>(choice.shortfalls());
            lines.add("there is no such backup; `" + session.moorage() + " backup ls` shows which there are");
            throw Failure.ofLines(
                    repository.hasUnreadableBackups() ? ExitCode.FAILED : ExitCode.NOT_FOUND, lines, null);
        }
        return choice;
    }

    /** Adds to the problems what the chosen backups lack. */
    private RestorePlan plan(List<String> problems) throws IOException {
        Instant latest = latest();
        options.readRegion(session);
        RestorePlan plan =
                new RestorePlan(manifestsFor == null ? LocalCluster.NAME : manifestsFor, options.field("restore"));
        try (Repository repository = options.open(session, Repository.Access.INSPECT)) {
            BackupChoice choice = choose(
                    repository,
                    latest,
                    manifestsFor == null || keepKeys ? server.forLocalCluster(session) : server.forOtherCluster());
            problems.addAll(choice.shortfalls());
            for (Map.Entry<String, StoredBackup> each : choice.backups().entrySet()) {
                MissingFiles.forEach(
                        repository,
                        each.getValue(),
                        prefix,
                        key -> session.warn("not in the backup: " + new RemotePath(each.getKey(), key)));

                plan.add(repository, each.getValue(), as == null ? each.getKey() : as, prefix);
            }
            if (resumeSchedules) {
                plan.takeOver(repository);
            }
        }
        if (plan.volumes().isEmpty()) {
            ExitCode code = problems.isEmpty() ? ExitCode.NOT_FOUND : ExitCode.FAILED;
            problems.add("--prefix is '" + prefix + "', but no saved key "
                    + KeyPrefixes.exactKey(prefix)
                            .map(key -> "is '" + key + "' or ")
                            .orElse("")
                    + "begins with '" + KeyPrefixes.beginning(prefix)
                    + "'; check it, or try an older backup with --at");
            throw Failure.ofLines(code, problems, null);
        }
        return plan;
    }

    private void printManifests(List<PlannedResource> resources) throws IOException {
        List<JsonNode> items = new ArrayList<>(List.of(options.secret(session, "restore")));
        for (PlannedResource each : resources) {
            session.info("printing " + each);
            items.add(each.resource());
        }
        printYaml(items);
    }

    private void printYaml(List<JsonNode> items) throws IOException {
        for (JsonNode item : items) {
            session.printVerbatim(YAML.writeValueAsString(item).stripTrailing());
        }
    }

    /** The cluster to restore into, with the names of deleted volumes that still have data there. */
    private record Destination(LocalClusterClient cluster, int nodes, Set<String> deletedVolumes) {}

    private Destination connect() throws IOException {
        LocalClusterClient cluster = session.clusterClient();
        int nodes = cluster.nodes().orElse(1);
        Set<String> deleted = new HashSet<>();
        localClient().volumes().listDeleted().forEach(volume -> deleted.add(volume.name()));
        return new Destination(cluster, nodes, deleted);
    }

    private static Destination await(Future<Destination> connection) throws IOException {
        try {
            return Uninterruptibles.getUninterruptibly(connection);
        } catch (ExecutionException e) {
            Throwables.throwIfInstanceOf(e.getCause(), IOException.class);
            Throwables.throwIfUnchecked(e.getCause());
            throw new IllegalStateException(e);
        }
    }

    /** Checks that the names of the volumes are free, and that the cluster has the nodes for --replicas. */
    private void checkVolumes(List<PlannedResource> volumes, Destination destination) throws IOException {
        int nodes = destination.nodes;
        if (replicas != null && replicas > nodes) {
            throw Failure.usage("--replicas is " + replicas + ", but the cluster has "
                    + Units.count(nodes, "storage node", "storage nodes") + "; ask for fewer, or add nodes");
        }
        for (PlannedResource each : volumes) {
            String remedy = ", and nothing was restored; restore under another name with --volume and --as";
            if (destination.cluster.find(each.resource()).isPresent()) {
                throw Failure.of(
                        ExitCode.CONFLICT,
                        "volume '" + each.name() + "' exists" + remedy + ", or into it with --volume and --in-place");
            }
            // A new Volume would not become Ready.
            if (destination.deletedVolumes.contains(each.name())) {
                throw Failure.of(
                        ExitCode.CONFLICT,
                        "the data of the deleted volume '" + each.name() + "' is still stored" + remedy
                                + ", or discard that data and its policy with `" + session.moorage()
                                + " volume rm --force "
                                + each.name() + "`");
            }
        }
    }

    private void fitSettings(RestorePlan plan, RestoredSettings settings) {
        for (PlannedResource each : plan.volumes()) {
            settings.fit(each).forEach(session::warn);
            RestoredSettings.describePolicy(each).ifPresent(session::info);
        }
    }

    private RestoredSettings localSettings(List<PlannedResource> resources, Destination destination)
            throws IOException {
        Set<String> present = namesOf(resources);
        // This command creates the wrapping keys that are missing.
        resources.forEach(each -> present.add("Secret/"
                + each.resource().at("/spec/encryption/keySecretRef/name").asText()));
        destination
                .cluster
                .listKind(RestorePlan.resource("StorageUser", "any"))
                .forEach(user ->
                        present.add("StorageUser/" + user.at("/metadata/name").asText()));
        return new RestoredSettings(
                ShellLine.of(
                        "kubectl --kubeconfig",
                        session.dataDirectory().resolve(Kubeconfig.FILE).toString()),
                OptionalInt.of(destination.nodes),
                destination.cluster.clusterSpec(),
                present);
    }

    private static Set<String> namesOf(List<PlannedResource> resources) {
        return resources.stream()
                .map(each -> each.kind() + "/" + each.name())
                .collect(Collectors.toCollection(HashSet::new));
    }

    /** Creates the resources that do not exist, unless this is a dry run, and returns them as KIND/NAME. Adds conflicts to the problems. */
    private List<String> create(List<PlannedResource> resources, LocalClusterClient cluster, List<String> problems)
            throws IOException {
        if (!dryRun) {
            JsonNode secret = options.secret(session, "restore");
            // Restored schedules make their backups with this Secret.
            new PasswordCopies(cluster).noteNext(session, secret, options.keyFile(session));
            cluster.apply(secret);
        }
        List<String> created = new ArrayList<>();
        for (PlannedResource each : resources) {
            Optional<JsonNode> existing = cluster.find(each.resource());
            if (existing.isPresent()) {
                each.conflictWith(existing.get()).ifPresent(problems::add);
                session.info(each.kind() + " " + each.name() + " exists and stays as it is");
                continue;
            }
            session.info((dryRun ? "would restore " : "restoring ") + each);
            created.add(each.kind() + "/" + each.name());
            if (!dryRun) {
                cluster.apply(each.resource());
            }
        }
        return created;
    }

    /**
     * Waits until a volume is filled, and returns what went wrong. If the backup is damaged, makes the volume usable with the files that
     * were restored.
     */
    private Optional<String> await(PlannedResource volume, LocalClusterClient cluster) throws IOException {
        JsonNode outcome = CopyWait.awaitOutcome(
                session,
                cluster,
                volume.resource(),
                List.of(Reason.RESTORE_FAILED, Reason.BACKUP_DAMAGED, Reason.DATA_UNAVAILABLE, Reason.DATA_EXISTS));
        if (LocalClusterClient.isTrue(outcome, Moorage.READY)) {
            return Optional.empty();
        }
        if (LocalClusterClient.reason(outcome, Moorage.READY) == Reason.DATA_UNAVAILABLE) {
            // Only a volume that is filled reports this. The lost data may be that of another volume in its groups.
            session.warn("volume " + volume.name() + ": " + LocalClusterClient.message(outcome, Moorage.READY));
            return Optional.empty();
        }
        String problem = "volume " + volume.name() + ": " + LocalClusterClient.message(outcome, Moorage.READY);
        if (LocalClusterClient.reason(outcome, Moorage.READY) == Reason.DATA_EXISTS) {
            return Optional.of(problem);
        }
        if (LocalClusterClient.reason(outcome, Moorage.PROGRESSING) != Reason.BACKUP_DAMAGED) {
            return Optional.of(problem + ". The cluster keeps trying; `moorage volume show` tells how far it is");
        }
        cluster.removeFromSpec(volume.resource(), "restoreFrom");
        cluster.awaitOutcome(volume.resource(), List.of(Reason.DATA_UNAVAILABLE), present -> {});
        return Optional.of(problem + " (this command has done so). An older backup (--at) may have them");
    }

    private Instant latest() {
        if (latestTime == null) {
            try {
                latestTime = at == null ? Instant.MAX : StateNames.of(session).time(at);
            } catch (Failure e) {
                throw e.withMessage("--at " + e.getMessage());
            }
        }
        return latestTime;
    }
}
