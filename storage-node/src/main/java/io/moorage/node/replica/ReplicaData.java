package io.moorage.node.replica;

import io.moorage.node.disk.DurableFiles;
import io.moorage.node.extent.ExtentStore;
import io.moorage.node.store.GroupStore;
import io.moorage.node.store.StoreView;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.stripe.ErasureCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state and the extents of a replica that is not open yet. The check before its start opens them, and the {@link Replica} takes them
 * over, so that each is opened once. {@link #close} closes the stores that no replica has taken. Thread-safe.
 */
@NullMarked
public final class ReplicaData implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaData.class);
    private static final int MAX_NAMED_FILES = 10;

    private final UUID group;
    private final Path extentDirectory;
    /** Has the names of incomplete extent files while a start is refused. The index has forgotten them by then. */
    private final Path lossRecord;

    private final ReplicaResources resources;
    private final StateDirectory stateDirectory;
    private final StateDamage damage;
    private final Path directory;
    private @Nullable GroupStore state;
    private boolean isCopy;
    private @Nullable ExtentStore extents;

    /** @param directory of the replica */
    public ReplicaData(UUID group, Path directory, ReplicaResources resources) {
        this.group = group;
        this.extentDirectory = directory.resolve(Replica.EXTENTS);
        this.lossRecord = directory.resolve("incomplete-extent-files");
        this.resources = resources;
        this.directory = directory;
        this.damage = new StateDamage(directory.resolve("damaged-state"));
        this.stateDirectory = new StateDirectory(directory, resources);
    }

    public StateDamage damage() {
        return damage;
    }

    /**
     * Lets a member of a larger group work around the damage for which it has failed, until it is closed again. The other members may have
     * the same damaged blob, and then none can be rebuilt. The next recheck finds out whether a file needs that blob.
     */
    public void avoidDamage() {
        if (damage.level() == StateDamage.Level.FATAL) {
            stateDirectory.movesBlobs = false;
            damage.set(StateDamage.Level.LOST);
        }
    }

    /** Closes the stores, and moves the state into a directory, so that the replica opens with an empty one. */
    public void discardState(Path aside) throws IOException {
        close();
        stateDirectory.moveTo(aside);
        damage.set(StateDamage.Level.NONE);
    }

    /** Closes the stores, and begins to build a new state. */
    public StateSalvage beginSalvage() throws IOException {
        close();
        return new StateSalvage(group, directory, stateDirectory, damage, resources);
    }

    public StateDirectory stateDirectory() {
        return stateDirectory;
    }

    /** Examines the state. Throws for causes other than damage, such as a full disk or a newer format. */
    public synchronized StateDirectory.Stored inspectState() throws IOException {
        close();
        StateDirectory.Stored stored = stateDirectory.inspect(opened -> state = opened);
        isCopy = stored.isCopy();
        return stored;
    }

    /**
     * Describes the extents that the state refers to and that are lost with missing files; empty if there are none. To be called once, after
     * {@link #inspectState}. It reads the state only if a file or the index was incomplete; otherwise the first audit does that.
     *
     * @param wasStopped whether the replica was closed in order, so that its state has all deletions
     */
    public synchronized String findLostExtents(boolean wasStopped) throws IOException {
        // One member of a striped group is no copy of its extents.
        if (state == null || ErasureCode.of(new GroupId(group)).isPresent()) {
            return "";
        }
        GroupStore store = state;
        ExtentStore opened = resources.openExtents(extentDirectory);
        extents = opened;
        Set<String> files = new TreeSet<>();
        opened.recovered()
                .incompleteFiles()
                .forEach(file -> files.add(extentDirectory.relativize(file).toString()));
        if (Files.exists(lossRecord)) {
            files.addAll(Files.readAllLines(lossRecord));
        } else if ((files.isEmpty() && !opened.recovered().isIndexNew())
                || (!wasStopped && opened.recovered().isIndexFormer())) {
            return "";
        }
        long lost = countLost(store, opened, !files.isEmpty());
        if (lost == 0) {
            return "";
        }
        if (!files.isEmpty() && files.stream().allMatch(file -> Files.exists(extentDirectory.resolve(file)))) {
            // Damage in some files must not close all others. A whole copy of such a file is read again at any later
            // start.
            LOG.error(
                    "group {}: its only copy lacks {} extents of large objects, because these files in {} are damaged or incomplete: {}. `moorage fsck` names the objects; stop the server to put whole copies in place",
                    group,
                    lost,
                    extentDirectory,
                    files.stream().limit(MAX_NAMED_FILES).toList());
            return "";
        }
        DurableFiles.write(lossRecord, String.join("\n", files));
        String text = lost + " extents of large objects are missing from " + extentDirectory;
        return files.isEmpty()
                ? text + ", whose index was lost too"
                : text + ", where " + files.size() + " files are missing or incomplete: "
                        + files.stream().limit(MAX_NAMED_FILES).collect(Collectors.joining(", "));
    }

    /** @param countsHeld whether to count extents that were logged before their upload had ended, and so may never have been here */
    private static long countLost(GroupStore store, ExtentStore stored, boolean countsHeld) throws IOException {
        long[] lost = new long[1];
        try (StoreView view = store.view()) {
            view.forEachExtent(extent -> {
                try {
                    if (!stored.contains(MissingExtents.key(extent))
                            && (countsHeld || view.heldAtMs(extent.volumeId(), extent.idHigh(), extent.idLow()) == 0)) {
                        lost[0]++;
                    }
                    return true;
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
        return lost[0];
    }

    /** Returns the open state, which the caller has to close. */
    synchronized GroupStore takeState() throws IOException {
        if (state == null || isCopy) {
            close();
            return stateDirectory.open();
        }
        stateDirectory.deleteIncompleteCopies();
        GroupStore taken = state;
        state = null;
        return taken;
    }

    /** Returns the open extents, which the caller has to close. From now on, lost ones count as missing and prevent no start. */
    synchronized ExtentStore takeExtents() throws IOException {
        Files.deleteIfExists(lossRecord);
        ExtentStore taken = extents == null ? resources.openExtents(extentDirectory) : extents;
        extents = null;
        return taken;
    }

    @Override
    public synchronized void close() {
        if (extents != null) {
            extents.close();
            extents = null;
        }
        if (state != null) {
            state.close();
            state = null;
        }
    }
}
