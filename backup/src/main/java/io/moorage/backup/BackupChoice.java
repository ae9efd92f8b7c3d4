package io.moorage.backup;

import com.google.common.collect.Comparators;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.objectstore.RepositoryException;
import java.io.IOException;
import java.math.BigInteger;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Chooses the backups for a restore, and judges whether they are what was asked for. The command and the mover share this judgement.
 *
 * <p>Only the file of a backup proves its volume and its time. So a damaged file may hide a later backup of any volume, and a choice is
 * then certain only if the request names one volume and the exact time of a readable backup.
 *
 * @param backups the latest readable backup of each volume, by the volume's name; the newest comes last
 * @param shortfalls what the choice lacks or may lack, with the remedy; empty if it is certain and complete
 */
@NullMarked
public record BackupChoice(Map<String, StoredBackup> backups, List<String> shortfalls) {
    /** These bound the search for unreadable backups, which only improves a message. */
    private static final int MAX_TOP_BYTES = 1536;

    private static final int MAX_SEARCHED_TREES = 100_000;
    private static final Duration MAX_SEARCH_TIME = Duration.ofSeconds(10);

    /**
     * Chooses for each volume the latest backup that is not newer than a time.
     *
     * @param volume empty for all volumes
     * @param at {@link Instant#MAX} for the latest backups
     * @param atField the option or field that sets this time, for messages
     * @param serverRemedy says how to name a server, for messages
     * @throws RepositoryException if it is unclear of which server the backups shall be
     */
    public static BackupChoice of(
            Repository repository,
            Optional<String> volume,
            Instant at,
            String atField,
            BackupServers.Wanted server,
            String serverRemedy)
            throws IOException {
        Predicate<String> isWanted = name -> volume.orElse(name).equals(name);
        Map<String, StoredBackup> chosen = new LinkedHashMap<>();
        Map<String, Instant> onlyLater = new TreeMap<>();
        for (StoredBackup backup : candidates(repository.backups(), volume, at, server, serverRemedy)) {
            backup.tag(VolumeBackup.VOLUME).ifPresent(name -> {
                if (!backup.at().isAfter(at)) {
                    chosen.remove(name);
                    chosen.put(name, backup);
                } else if (!chosen.containsKey(name)) {
                    onlyLater.putIfAbsent(name, backup.at());
                }
            });
        }
        List<String> shortfalls = new ArrayList<>();
        onlyLater.forEach((name, oldest) -> shortfalls.add("the oldest backup of volume '" + name + "' is of " + oldest
                + ", after " + atField + "; choose a later time to restore this volume"));

        Optional<Instant> time = volume.map(chosen::get).map(StoredBackup::at);
        boolean mayHideBackup = repository.hasUnreadableBackups() && !time.equals(Optional.of(at));
        if (mayHideBackup) {
            findUnreadable(repository, at).forEach((name, lost) -> {
                StoredBackup readable = chosen.get(name);
                if (isWanted.test(name) && (readable == null || readable.at().isBefore(lost))) {
                    shortfalls.add("the backup of volume '" + name + "' of " + lost + " is unreadable, "
                            + (readable == null
                                    ? "and there is no older one"
                                    : "and the older one is of " + readable.at()));
                }
            });
        }
        if (mayHideBackup || at.equals(Instant.MAX)) {
            String consent = time.map(
                            readable -> "; to accept the latest readable one, set " + atField + " to " + readable)
                    .orElse(", and a volume may be missing");
            repository
                    .damagedMetadata()
                    .ifPresent(damage -> shortfalls.add(damage + ". The latest backup may be affected" + consent));
        }
        return new BackupChoice(chosen, shortfalls);
    }

    /** Returns the backups of the wanted volumes and server, oldest first. */
    static List<StoredBackup> candidates(
            List<StoredBackup> all, Optional<String> volume, Instant at, BackupServers.Wanted server, String remedy)
            throws RepositoryException {
        BackupServers servers = new BackupServers(all, server.own());
        Map<String, List<StoredBackup>> byName = BackupServers.byName(all);
        volume.ifPresent(name -> byName.keySet().retainAll(Set.of(name)));
        Set<StoredBackup> selected = new HashSet<>();
        for (Map.Entry<String, List<StoredBackup>> each : byName.entrySet()) {
            selected.addAll(servers.select(each.getKey(), each.getValue(), at, server, remedy));
        }
        List<StoredBackup> oldestFirst = all.stream().filter(selected::contains).toList();
        if (volume.isEmpty() && server.named().isEmpty()) {
            servers.checkIsOneCluster(oldestFirst, remedy);
        }
        return oldestFirst;
    }

    /** Looks for top directories that no readable backup names. Returns the latest time of each volume, up to a time. */
    private static Map<String, Instant> findUnreadable(Repository repository, Instant at) throws IOException {
        Set<String> named =
                repository.backups().stream().map(StoredBackup::tree).collect(Collectors.toSet());
        Map<String, Instant> found = new TreeMap<>();
        List<String> trees = repository.shortTrees(MAX_TOP_BYTES, MAX_SEARCHED_TREES);
        long start = System.nanoTime();
        for (String tree : trees) {
            if (!named.contains(tree) && System.nanoTime() - start < MAX_SEARCH_TIME.toNanos()) {
                readTop(repository, tree)
                        .filter(top -> !top.getValue().isAfter(at))
                        .ifPresent(top -> found.merge(top.getKey(), top.getValue(), Comparators::max));
            }
        }
        return found;
    }

    /** Returns the volume and the time of a top directory. Its VOLUME.yaml is no entry, and so has no version as its inode. */
    private static Optional<Map.Entry<String, Instant>> readTop(Repository repository, String tree) throws IOException {
        try {
            return TreeReader.nodes(repository, tree).stream()
                    .filter(node -> !node.isDirectory()
                            && node.name().endsWith(VolumeBackup.RESOURCE_SUFFIX)
                            && BigInteger.ZERO.equals(node.inode())
                            && node.ctime() != null)
                    .findFirst()
                    .map(node -> Map.entry(
                            node.name().substring(0, node.name().lastIndexOf('.')), Instant.parse(node.ctime())));
        } catch (RepositoryException | DateTimeException e) {
            return Optional.empty();
        }
    }
}
