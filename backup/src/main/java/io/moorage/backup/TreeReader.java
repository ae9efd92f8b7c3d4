package io.moorage.backup;

import static io.moorage.protocol.text.Mappers.JSON;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.objectstore.RepositoryException;
import io.moorage.protocol.KeyPrefixes;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.PosixFields;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/** Reads the entries of a tree in byte order of their keys. Only the directories of the present key are in memory. Not thread-safe. */
final class TreeReader {
    /** @param key of an entry; that of a directory ends with "/" */
    record KeyedNode(String key, TreeNode node) {}

    @JsonIgnoreProperties(ignoreUnknown = true)
    private record Tree(List<TreeNode> nodes) {}

    /** @param directory key of the directory that the nodes are in */
    private record Level(String directory, Iterator<KeyedNode> nodes) {}

    private final Repository repository;
    private final String prefix;
    private final Consumer<String> onDamage;
    private final Deque<Level> levels = new ArrayDeque<>();
    private KeyedNode next;

    /** Null if it cannot be read. */
    private TreeNode top;

    /**
     * @param tree blob of the volume's top directory
     * @param prefix only the entries that it {@linkplain KeyPrefixes#covers covers} are read
     * @param onDamage takes a pattern such as {@code docs/*} for each directory that is skipped because its list is missing or damaged
     */
    TreeReader(Repository repository, String tree, String prefix, Consumer<String> onDamage) throws IOException {
        this(repository, prefix, onDamage);
        enter("", tree);
        advance();
    }

    private TreeReader(Repository repository, String prefix, Consumer<String> onDamage) {
        this.repository = repository;
        this.prefix = prefix;
        this.onDamage = onDamage;
    }

    /** Reads the volume in a backup; the parameters are those of the constructor. */
    static TreeReader of(Repository repository, StoredBackup backup, String prefix, Consumer<String> onDamage)
            throws IOException {
        return ofDirectory(repository, backup, 0, prefix, onDamage);
    }

    /** Reads the noncurrent versions in a backup, with their {@linkplain VersionNames positions} as keys. */
    static TreeReader ofNoncurrent(Repository repository, StoredBackup backup, String prefix, Consumer<String> onDamage)
            throws IOException {
        return backup.tag(VolumeBackup.VERSIONS).isPresent()
                ? ofDirectory(repository, backup, 1, prefix, onDamage)
                : new TreeReader(repository, prefix, onDamage);
    }

    /** Reads one of the directories at the top of a backup, which are in the order of their names. */
    private static TreeReader ofDirectory(
            Repository repository, StoredBackup backup, int index, String prefix, Consumer<String> onDamage)
            throws IOException {
        TreeReader reader = new TreeReader(repository, prefix, onDamage);
        List<TreeNode> directories = reader.readableNodes("", backup.tree()).stream()
                .filter(TreeNode::isDirectory)
                .toList();
        if (index < directories.size()) {
            reader.top = directories.get(index);
            reader.enter("", reader.top.subtree());
            reader.advance();
        }
        return reader;
    }

    /** @throws RepositoryException if the blob is missing, damaged, or no tree */
    static List<TreeNode> nodes(Repository repository, String tree) throws IOException {
        byte[] blob = repository.load(tree);
        String refusal = "blob " + tree + " is no valid list of a directory; run `restic check`";
        Tree parsed;
        try {
            parsed = JSON.readValue(blob, Tree.class);
        } catch (IOException e) {
            throw new RepositoryException(refusal, e);
        }
        // Go writes an empty list as null.
        List<TreeNode> nodes = parsed == null ? null : Objects.requireNonNullElse(parsed.nodes(), List.of());
        if (nodes == null || !nodes.stream().allMatch(node -> node != null && node.isWellFormed())) {
            throw new RepositoryException(refusal);
        }
        return nodes;
    }

    private List<TreeNode> readableNodes(String directory, String tree) throws IOException {
        try {
            return nodes(repository, tree);
        } catch (RepositoryException e) {
            onDamage.accept(directory + "*");
            return List.of();
        }
    }

    private void enter(String directory, String tree) throws IOException {
        String beginning = KeyPrefixes.beginning(prefix);
        if (directory.startsWith(beginning) || beginning.startsWith(directory)) {
            levels.push(new Level(
                    directory,
                    readableNodes(directory, tree).stream()
                            .map(node -> new KeyedNode(directory + sortKey(node), node))
                            .sorted(Comparator.comparing(KeyedNode::key, StoreLimits.KEY_ORDER))
                            .iterator()));
        }
    }

    /** Keys of a directory's entries begin with its name and "/". Portions are in the order of their names. */
    private static String sortKey(TreeNode node) {
        if (node.isPortion()) {
            return node.name();
        }
        return node.keyPart() + (node.isDirectory() ? "/" : "");
    }

    /** Returns the fields of the top directory, if the volume was mountable. */
    Optional<PosixFields> root() {
        return Optional.ofNullable(top)
                .map(TreeNode::entry)
                .filter(Entry::hasPosix)
                .map(Entry::getPosix);
    }

    /** The present entry; empty after the last one. */
    Optional<KeyedNode> peek() {
        return Optional.ofNullable(next);
    }

    void advance() throws IOException {
        next = null;
        while (next == null && !levels.isEmpty()) {
            Level level = levels.peek();
            if (!level.nodes().hasNext()) {
                levels.pop();
                continue;
            }
            KeyedNode keyed = level.nodes().next();
            TreeNode node = keyed.node();
            if (node.isDirectory()) {
                enter(node.isPortion() ? level.directory() : keyed.key(), node.subtree());
            }
            boolean isEntry = !node.isDirectory() || node.attributes() != null;
            if (isEntry && KeyPrefixes.covers(prefix, VersionNames.keyOf(keyed.key()))) {
                next = keyed;
            }
        }
    }

    /** Skips the entries before a key. Returns false if the step has reached its limit first. */
    boolean skipTo(String key, StepLimit limit) throws IOException {
        while (next != null && StoreLimits.KEY_ORDER.compare(next.key(), key) < 0) {
            if (limit.isReached()) {
                return false;
            }
            limit.count(0);
            advance();
        }
        return true;
    }

    /** Returns the node of the present entry and advances, if that has the key. */
    Optional<TreeNode> take(String key) throws IOException {
        Optional<TreeNode> node =
                peek().filter(found -> found.key().equals(key)).map(KeyedNode::node);
        if (node.isPresent()) {
            advance();
        }
        return node;
    }
}
