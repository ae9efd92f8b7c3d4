package io.moorage.backup;

import io.moorage.backup.TreeReader.KeyedNode;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.PosixFields;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Reads both trees of a backup: for each key its noncurrent versions, oldest first, and then its current entry. Not thread-safe. */
@NullMarked
final class SavedVersions {
    record SavedVersion(String key, TreeNode node, boolean isCurrent) {
        /** Names the version for people. */
        String describe() {
            return isCurrent ? key : VersionNames.describe(key, node.versionId());
        }
    }

    private final TreeReader current;
    private final TreeReader noncurrent;

    /** The parameters are those of {@link TreeReader}. */
    SavedVersions(Repository repository, StoredBackup backup, String prefix, Consumer<String> onDamage)
            throws IOException {
        current = TreeReader.of(repository, backup, prefix, onDamage);
        noncurrent = TreeReader.ofNoncurrent(
                repository, backup, prefix, pattern -> onDamage.accept(VersionNames.describe(pattern, "*")));
    }

    /** Returns the fields of the top directory, if the volume was mountable. */
    Optional<PosixFields> root() {
        return current.root();
    }

    /** Returns the present version; empty after the last one. */
    Optional<SavedVersion> peek() {
        return isNoncurrentNext()
                ? noncurrent.peek().map(next -> new SavedVersion(VersionNames.keyOf(next.key()), next.node(), false))
                : current.peek().map(next -> new SavedVersion(next.key(), next.node(), true));
    }

    void advance() throws IOException {
        (isNoncurrentNext() ? noncurrent : current).advance();
    }

    private boolean isNoncurrentNext() {
        Optional<String> head = current.peek().map(KeyedNode::key);
        return noncurrent
                .peek()
                .filter(next -> head.isEmpty()
                        || StoreLimits.KEY_ORDER.compare(VersionNames.keyOf(next.key()), head.get()) <= 0)
                .isPresent();
    }

    /** Skips the nodes that cannot be this version or a later one. Returns false if the step has reached its limit first. */
    boolean skipTo(Entry entry, StepLimit limit) throws IOException {
        return current.skipTo(entry.getKey(), limit) && noncurrent.skipTo(VersionNames.position(entry), limit);
    }

    /** Returns the node of a version after {@link #skipTo}, whether the backup has it as current or as noncurrent. */
    Optional<TreeNode> take(ListedVersion listed) throws IOException {
        Entry entry = listed.entry();
        // The saved current entry may still be a later version of this key.
        Optional<TreeNode> head = listed.isCurrent()
                ? current.take(entry.getKey())
                : current.peek()
                        .filter(next -> next.key().equals(entry.getKey()))
                        .map(KeyedNode::node);
        return noncurrent
                .take(VersionNames.position(entry))
                .or(() -> head)
                .filter(node -> !node.isDirectory() && node.hasVersionOf(entry));
    }
}
