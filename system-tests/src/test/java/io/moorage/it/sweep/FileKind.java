package io.moorage.it.sweep;

import io.moorage.testkit.DiskDamage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Every kind of file in a data directory, and what its damage may cost if there is no other copy. The first pattern that matches counts. */
@NullMarked
enum FileKind {
    SET_ASIDE(Cost.TRIFLE, "NODE/(lost|removed|superseded)/.*|.*\\.damaged([-./].*)?"),
    TEMPORARY(Cost.TRIFLE, "store/tmp/.*|NODE/lib/.*|.*\\.(new|tmp|dbtmp)|GROUP/(incoming|checkpoints|salvage)/.*"),
    BLOB(Cost.CONTENTS, "GROUP/state/\\d+\\.blob"),
    EXTENTS(Cost.CONTENTS, "GROUP/extents/volumes/\\w+/\\w+\\.ext"),
    TABLE(Cost.RECORDS, "GROUP/state/\\d+\\.sst"),
    RESOURCES(Cost.NOTHING, "store/kubernetes/objects\\.log"),
    COLD_MARK(Cost.TRIFLE, "cold/(stores|clusters)/.*"),
    COLD_OBJECT(Cost.CONTENTS, "cold/.*"),
    RAFT_LOG(Cost.NOTHING, "RAFT/current/log_.*"),
    STATE_MANIFEST(Cost.RECORDS, "GROUP/state/MANIFEST-\\d+"),
    STATE_POINTER(Cost.NOTHING, "GROUP/state/CURRENT"),
    WRAPPED_KEYS(Cost.NOTHING, "GROUP/keys(\\.copy)?"),
    RAFT_TERM(Cost.NOTHING, "RAFT/current/raft-meta"),
    RAFT_MEMBERS(Cost.NOTHING, "RAFT/current/raft-meta\\.conf"),
    NODE_IDENTITY(Cost.NOTHING, "NODE/node\\.json"),
    EXTENT_INDEX(Cost.NOTHING, "GROUP/extents/index/(\\d+\\.sst|MANIFEST-\\d+|CURRENT)"),
    CLUSTER_FILE(Cost.NOTHING, "store/cluster\\.json"),
    SUCCESSION(Cost.NOTHING, "NODE/successions/[\\w-]+"),
    LOG_END(Cost.NOTHING, "RAFT\\.end"),
    LOG_FLOOR(Cost.NOTHING, "NODE/.*/log-floor"),
    KUBERNETES_ACCESS(Cost.NOTHING, "store/kubernetes/(token|tls\\.p12)"),
    SECOND_COPY(Cost.NOTHING, "store/config/\\w+\\.copy|NODE/node\\.json\\.copy|GROUP/state/manifest-\\d+\\.copy"),
    RESOURCE_FLOOR(Cost.TRIFLE, "store/resource-floor"),
    BACKUP_PASSWORD(Cost.NOTHING, "store/backup\\.key"),
    CLIENT_ACCESS(Cost.TRIFLE, "store/(credentials|curlrc|ca\\.crt|kubeconfig)"),
    POD_FILES(Cost.TRIFLE, "store/config/.*"),
    ROCKSDB_NOTES(Cost.TRIFLE, "GROUP/(state|extents/index)/(IDENTITY|OPTIONS-\\d+|LOG(\\.old\\.\\d+)?|\\d+\\.log)"),
    REPLICA_NOTES(
            Cost.TRIFLE,
            "GROUP/(released-extents|damaged-extents|damaged-state|lost-cold-extents|purged|(extents/)?incomplete-extent-files)"),
    SCRUB_POSITION(Cost.TRIFLE, "NODE/(.*/)?scrub\\.json"),
    SPARE_SPACE(Cost.TRIFLE, "NODE/spare-space"),
    LOCK(Cost.TRIFLE, "store/(.*/)?(lock|LOCK|in_use\\.lock)"),
    PROCESS_FILES(Cost.TRIFLE, "store/run/.*");

    enum Cost {
        /** Moorage can do without the file, or write it anew. A round damages several of these beside its main damage. */
        TRIFLE,
        /** Moorage needs the file, but no entry belongs to it. */
        NOTHING,
        /** Costs the contents that the damaged bytes held. */
        CONTENTS,
        /** Costs entries of the file's group. */
        RECORDS
    }

    private static final String NODE = "store/data/(node|default/data-[\\w-]+)";

    final Cost cost;
    private final Pattern path;

    FileKind(Cost cost, String path) {
        this.cost = cost;
        this.path = Pattern.compile(path.replace("GROUP", "NODE/groups/[\\w-]+")
                .replace("RAFT", "NODE/(raft|locked)/[\\w-]+")
                .replace("NODE", NODE));
    }

    static boolean isOfNode(Path file) {
        return file.toString().matches(NODE + "/.*");
    }

    /** Returns the files of a site's data directory and cold store, relative to its root. A file of no known kind is a finding. */
    static Map<FileKind, List<Path>> survey(Path root) throws IOException {
        Map<FileKind, List<Path>> files = new EnumMap<>(FileKind.class);
        List<Path> unknown = new ArrayList<>();
        for (String directory : List.of("store", "cold")) {
            for (Path found : DiskDamage.find(root.resolve(directory), name -> true)) {
                Path file = root.relativize(found);
                if (Files.isRegularFile(found, LinkOption.NOFOLLOW_LINKS)) {
                    Stream.of(values())
                            .filter(kind -> kind.path.matcher(file.toString()).matches())
                            .findFirst()
                            .map(kind -> files.computeIfAbsent(kind, any -> new ArrayList<>()))
                            .orElse(unknown)
                            .add(file);
                }
            }
        }
        Finding.unless(unknown.isEmpty(), "unknown file", "add these to FileKind: " + unknown);
        return files;
    }
}
