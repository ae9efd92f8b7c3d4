package io.moorage.backup;

import com.google.common.collect.Lists;
import io.moorage.backup.SavedVersions.SavedVersion;
import io.moorage.backup.repository.PackMaintenance;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.SteppedWork;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.objectstore.RepositoryException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/**
 * Checks that backups are complete, and marks their blobs as needed. If one is missing, walks every backup in full to name the affected
 * files. For one use. Not thread-safe.
 */
@NullMarked
final class DamageSearch {
    /** Missing packs are dropped from the index, and pruning deletes packs that the index does not list. */
    private static final String REINDEX_REMEDY =
            ". If you put missing files back into the repository, run 'restic repair index' before any 'restic forget'";

    private final Repository repository;
    private final PackMaintenance packs;
    private final Consumer<String> onDamage;
    private final Deque<String> unmarkedTrees = new ArrayDeque<>();
    private final DamageReport report = new DamageReport();
    private boolean isComplete = true;

    /** @param onDamage takes the name of each file that cannot be restored */
    DamageSearch(Repository repository, PackMaintenance packs, Consumer<String> onDamage) {
        this.repository = repository;
        this.packs = packs;
        this.onDamage = onDamage.andThen(report::add);
    }

    /** Begins the search. The backups are oldest first. */
    SteppedWork begin(List<StoredBackup> backups) {
        backups.forEach(backup -> unmarkedTrees.add(backup.tree()));
        return SteppedWork.sequence(
                () -> pace -> markNext(), () -> isComplete ? SteppedWork.NONE : nameDamage(backups));
    }

    /** Describes the damage after the last step; empty if there is none. */
    Optional<String> damage() {
        if (isComplete) {
            return repository.damagedMetadata();
        }
        return Optional.of(repository.damagedMetadata().map(text -> text + "; ").orElse("")
                + (report.isEmpty()
                        ? "a backup that Moorage did not make is damaged; run 'restic check'"
                        : "these files cannot be restored: " + report)
                + REINDEX_REMEDY);
    }

    /** Marks the trees of one step, except those that were walked already. Returns whether more follow. */
    private boolean markNext() throws IOException {
        StepLimit limit = new StepLimit();
        while (!limit.isReached() && !unmarkedTrees.isEmpty()) {
            String tree = unmarkedTrees.pop();
            limit.count(0);
            if (!repository.contains(tree)) {
                isComplete = false;
            } else if (packs.markTree(tree)) {
                markNodes(tree, limit);
            }
        }
        return !unmarkedTrees.isEmpty();
    }

    private void markNodes(String tree, StepLimit limit) throws IOException {
        try {
            for (TreeNode node : TreeReader.nodes(repository, tree)) {
                limit.count(0);
                if (node.isDirectory()) {
                    unmarkedTrees.push(node.subtree());
                } else if (!hasContent(node)) {
                    isComplete = false;
                } else if (node.content() != null) {
                    node.content().forEach(packs::mark);
                }
            }
        } catch (RepositoryException e) {
            isComplete = false;
        }
    }

    private boolean hasContent(TreeNode node) {
        return node.content() == null || node.content().stream().allMatch(repository::contains);
    }

    private SteppedWork nameDamage(List<StoredBackup> backups) {
        List<SteppedWork.Phase> walks = new ArrayList<>();
        for (StoredBackup backup : Lists.reverse(backups)) {
            backup.tag(VolumeBackup.VOLUME)
                    .ifPresent(volume -> walks.add(
                            () -> walk(backup, key -> onDamage.accept(volume + ":" + key + " of " + backup.at()))));
        }
        return SteppedWork.sequence(walks);
    }

    private SteppedWork walk(StoredBackup backup, Consumer<String> onDamagedKey) throws IOException {
        SavedVersions saved = new SavedVersions(repository, backup, "", onDamagedKey);
        return pace -> {
            for (StepLimit limit = new StepLimit();
                    !limit.isReached() && saved.peek().isPresent();
                    saved.advance()) {
                limit.count(0);
                SavedVersion next = saved.peek().orElseThrow();
                if (!hasContent(next.node())) {
                    onDamagedKey.accept(next.describe());
                }
            }
            if (saved.peek().isPresent()) {
                return true;
            }
            try {
                new VolumeRestore(repository, backup).resources();
            } catch (RepositoryException e) {
                onDamagedKey.accept("(settings)");
            }
            return false;
        };
    }
}
