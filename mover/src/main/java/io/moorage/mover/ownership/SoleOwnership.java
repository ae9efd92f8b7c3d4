package io.moorage.mover.ownership;

import com.google.common.base.Splitter;
import io.moorage.client.MoorageException;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.Hashes;
import io.moorage.protocol.ObjectStore;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.ClusterResource;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether this cluster is the sole owner of what it has stored elsewhere. A copy of its disks has the same ids and credentials, and
 * would delete what the original still needs. There are two signs of a copy:
 *
 * <ul>
 *   <li>The cluster records its {@link Residence} in its own data. A copy finds a record that names another residence. Without a record,
 *       the cluster is the original if its data has been in this residence from the beginning.
 *   <li>Each mover records a random <i>mark</i>, and puts it into a cold store in place of the earlier ones. A mark that the record lacks
 *       is a twin's. A mover whose mark was removed writes a new one, so twins that both run notice each other, even if their machines look alike.
 * </ul>
 *
 * <p>File times and the names of disks are weak signs, which an original can show too. They hold back deletions, but not replication.
 *
 * <p>The doubt lasts until the owner confirms with a code. The code depends on the signs, so a copied confirmation confirms nothing.
 * Thread-safe, with one caller of {@link #visit} at a time. No lock is held while a cold store is called.
 */
@NullMarked
public final class SoleOwnership {
    private static final Logger LOG = LoggerFactory.getLogger(SoleOwnership.class);
    private static final int MAX_MARKS = 1000;
    private static final Pattern MARK = Pattern.compile("[0-9a-f]{16}");

    /** Is recorded in place of the disks by a cluster that cannot prove its past, so that later copies of it are recognized. */
    private static final String UNPROVEN = "unproven";

    private enum Evidence {
        /** The record cannot be read. */
        UNKNOWN,
        WEAK,
        STRONG
    }

    private record Doubt(Evidence evidence, String text) {}

    /**
     * What a cluster has recorded.
     *
     * @param lineage is equal in a cluster and its copies
     * @param version 0 before the first record
     * @param residence the id and then the disks, separated by spaces
     * @param marks oldest first
     */
    record Deed(String lineage, long createdAtMs, long version, String residence, List<String> marks) {
        boolean namesAnotherThan(Residence here) {
            return version > 0 && !words().get(0).equals(here.id());
        }

        /** One disk in common is enough, because disks are added to an array and replaced in it. */
        boolean proves(Residence here) {
            return version == 0
                    ? here.sinceMs() <= createdAtMs
                    : !namesAnotherThan(here) && (words().size() == 1 || !Collections.disjoint(words(), here.disks()));
        }

        private List<String> words() {
            return Splitter.on(' ').splitToList(residence);
        }
    }

    /** The cluster's own data. */
    interface Ledger {
        Residence residence() throws IOException;

        Deed read() throws IOException;

        /** Fails if the record has changed since it was read. */
        void replace(Deed former, String residence, List<String> marks) throws IOException;
    }

    private final Ledger ledger;
    private final Supplier<ClusterResource> resource;
    private final @Nullable Path directory;
    private final RandomGenerator random;

    /** By cold store, the marks of twins. */
    private final Map<String, List<String>> foreignMarks = new TreeMap<>();
    /** By cold store, the mark that this mover has drawn. */
    private final Map<String, String> ownMarks = new HashMap<>();
    /** The cold stores that have received their mark. */
    private final Set<String> marked = ConcurrentHashMap.newKeySet();

    /** The residence that the record is known to name; empty until then. */
    private String recorded = "";

    private String loggedCode = "";

    /** Whether a job has asked. A cluster that stores nothing elsewhere needs no confirmation. */
    private boolean isAsked;

    SoleOwnership(Ledger ledger, Supplier<ClusterResource> resource, @Nullable Path directory, RandomGenerator random) {
        this.ledger = ledger;
        this.resource = resource;
        this.directory = directory;
        this.random = random;
    }

    /** The directory has the data directories of a local cluster's nodes, and is null on Kubernetes. */
    public static SoleOwnership of(MoorageClient client, Supplier<ClusterResource> resource, @Nullable Path directory) {
        return new SoleOwnership(
                new SystemVolumeLedger(client, resource, directory), resource, directory, new SecureRandom());
    }

    /**
     * Returns why this cluster must not prune backups, or offload or delete cold data, and how its owner confirms; empty if it may.
     * It calls the storage nodes only while there is a doubt.
     */
    public synchronized Optional<String> doubt() {
        isAsked = true;
        return examine().map(Doubt::text);
    }

    /** Like {@link #doubt}, but empty if the signs are weak: an upgrade or a reboot must not stop replication. */
    public synchronized Optional<String> whyNotReplicate() {
        isAsked = true;
        return examine().filter(doubt -> doubt.evidence != Evidence.WEAK).map(Doubt::text);
    }

    /** Brings the record up to date. Returns what waits for the owner, and how to confirm; empty if no job is concerned. */
    public synchronized Optional<String> neededConfirmation() {
        return examine()
                .filter(doubt -> isAsked && doubt.evidence != Evidence.UNKNOWN)
                .map(doubt -> (doubt.evidence == Evidence.STRONG ? "replication, " : "") + "offloads and pruning wait: "
                        + doubt.text);
    }

    /** Returns a name for this cluster that its recognizable copies do not share. */
    public String residenceId() throws IOException {
        return ledger.residence().id();
    }

    private Optional<Doubt> examine() {
        try {
            Residence here = ledger.residence();
            List<String> foreign =
                    foreignMarks.values().stream().flatMap(List::stream).toList();
            return here.id().equals(recorded) && foreign.isEmpty()
                    ? Optional.empty()
                    : decide(ledger.read(), here, foreign);
        } catch (IOException | MoorageException e) {
            return Optional.of(new Doubt(
                    Evidence.UNKNOWN,
                    "it is not known yet whether this cluster is the original or a copy: " + Reasons.of(e)));
        }
    }

    private Optional<Doubt> decide(Deed deed, Residence here, List<String> foreign) {
        boolean isAtHome = deed.proves(here);
        if (isAtHome && foreign.isEmpty()) {
            if (deed.residence.equals(describe(here)) || tryAppend(deed, describe(here), List.of())) {
                recorded = here.id();
            }
            return Optional.empty();
        }
        String former = deed.version == 0 ? here.id() + " " + UNPROVEN : deed.residence;
        String code = digest(describe(here) + " " + (isAtHome ? String.join(" ", foreign) : former));
        if (code.equals(resource.get().getConfirmation())
                || confirmationFile(code).filter(Files::exists).isPresent()) {
            if (tryAppend(deed, describe(here), foreign)) {
                foreignMarks.clear();
                recorded = here.id();
                confirmationFile(code).map(Path::toFile).ifPresent(File::delete);
                LOG.info("The owner has confirmed that no other copy of this cluster is in use");
            }
            return Optional.empty();
        }
        if (deed.version == 0 && !isAtHome) {
            tryAppend(deed, former, List.of());
        }
        if (deed.namesAnotherThan(here)) {
            return explain(
                    Evidence.STRONG, "this cluster may be a copy, because its data is not where it was written", code);
        }
        return foreign.isEmpty()
                ? explain(
                        Evidence.WEAK,
                        "this cluster may be a copy, because nothing proves that its data was written here",
                        code)
                : explain(Evidence.STRONG, "another copy of this cluster has used its cold store", code);
    }

    private static String describe(Residence here) {
        return (here.id() + " " + String.join(" ", here.disks())).strip();
    }

    /** The owner of a local cluster may have no kubectl, and confirms by creating this file. */
    private Optional<Path> confirmationFile(String code) {
        return Optional.ofNullable(directory)
                .map(nodes -> nodes.toAbsolutePath().resolve("sole-owner=" + code));
    }

    private Optional<Doubt> explain(Evidence evidence, String sign, String code) {
        ClusterResource cluster = resource.get();
        String text = sign + ". If no other copy will be used again, confirm that"
                + confirmationFile(code)
                        .map(file -> " by creating the empty file " + file)
                        .orElse(": kubectl annotate --overwrite -n " + cluster.getNamespace() + " storagecluster "
                                + cluster.getName() + " moorage.io/sole-owner=" + code);
        if (!code.equals(loggedCode)) {
            loggedCode = code;
            LOG.warn("No backups or cold objects are deleted: {}", text);
        }
        return Optional.of(new Doubt(evidence, text));
    }

    /** Returns false if the record has to be written later. A full disk must not stop the offloads that would make room. */
    private boolean tryAppend(Deed deed, String residence, List<String> marks) {
        try {
            append(deed, residence, marks);
            return true;
        } catch (IOException | MoorageException e) {
            LOG.debug("The cluster's residence is recorded later: {}", Reasons.of(e));
            return false;
        }
    }

    private void append(Deed deed, String residence, List<String> marks) throws IOException {
        List<String> all = Stream.concat(deed.marks.stream(), marks.stream()).toList();
        ledger.replace(deed, residence, all.subList(Math.max(0, all.size() - MAX_MARKS), all.size()));
    }

    /** Looks for the marks of twins in a cold store, and leaves its own. A cluster that knows itself to be a copy leaves none. */
    public void visit(String storeId, ObjectStore store) throws IOException {
        if (resource.get().getUid().isEmpty()) {
            return;
        }
        String prefix = "clusters/" + ledger.read().lineage;
        List<String> found = store.listPaths(prefix).stream()
                .map(path -> path.substring(path.lastIndexOf('/') + 1))
                .filter(MARK.asMatchPredicate())
                .sorted()
                .toList();
        List<String> outdated = new ArrayList<>();
        Optional<String> own = compare(storeId, found, outdated);
        if (own.isEmpty()) {
            return;
        }
        if (!found.contains(own.get())) {
            byte[] content = "Moorage notices copies of a cluster by this object.\n".getBytes(StandardCharsets.UTF_8);
            store.write(prefix + "/" + own.get(), content, content.length);
        }
        marked.add(storeId);
        for (String mark : outdated) {
            store.delete(prefix + "/" + mark);
        }
    }

    /** Returns the mark that the store is to have, and adds this cluster's earlier marks to {@code outdated}. */
    private synchronized Optional<String> compare(String storeId, List<String> found, List<String> outdated)
            throws IOException {
        // The record is read after the listing, so it has the marks of all movers of this cluster.
        Deed deed = ledger.read();
        Residence here = ledger.residence();
        foreignMarks.put(
                storeId,
                found.stream().filter(mark -> !deed.marks.contains(mark)).toList());
        if (!deed.proves(here)) {
            return Optional.empty();
        }
        String own = ownMarks.get(storeId);
        if (own == null || (marked.contains(storeId) && !found.contains(own))) {
            own = HexFormat.of().toHexDigits(random.nextLong());
            append(deed, describe(here), List.of(own));
            ownMarks.put(storeId, own);
            marked.remove(storeId);
        }
        found.stream().filter(deed.marks::contains).forEach(outdated::add);
        outdated.remove(own);
        return Optional.of(own);
    }

    static String digest(String text) {
        return HexFormat.of().formatHex(Hashes.sha256(text), 0, 8);
    }
}
