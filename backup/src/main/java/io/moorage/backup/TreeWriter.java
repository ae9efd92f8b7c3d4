package io.moorage.backup;

import static io.moorage.protocol.text.Mappers.JSON;

import io.moorage.backup.repository.BlobType;
import io.moorage.backup.repository.Repository;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.PosixFields;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Writes entries, which come in byte order of their keys, as trees. A directory
 * is one blob, which must fit into memory. So one with more than 25,000 names or 250,000 pieces is cut into portions, which restic shows
 * as subdirectories. The hashes of the names decide the boundaries: a file that is added changes one portion only, and the others are not
 * stored again.
 *
 * <p>A directory can be written only when its files are copied. Closed directories therefore wait in a queue, so that the files of the
 * next ones are copied meanwhile. Only these and the directories of the present key are in memory. Not thread-safe.
 */
final class TreeWriter {
    private static final int MAX_UNCUT = 25_000;
    private static final int MIN_PORTION = 2000;
    private static final int MAX_PORTION = 16_000;
    private static final int PORTION_MASK = 1023;
    private static final int MAX_UNCUT_PIECES = 250_000;
    private static final int MIN_PORTION_PIECES = 20_000;
    private static final int MAX_PORTION_PIECES = 100_000;
    private static final int PIECES_PORTION_MASK = 15;
    /** So many pieces count as a node in the queue of closed directories. */
    private static final int PIECES_PER_NODE = 64;
    /** A tree with more pieces is not held in memory as JSON. */
    private static final int MAX_BUFFERED_PIECES = 50_000;
    /** Closed directories wait until they and their files are more than this. */
    private static final int MAX_WAITING_NODES = 1000;

    private final Repository repository;
    private final int maxUncut;
    /** From the volume's top directory to that of the present key. */
    private final List<Directory> open = new ArrayList<>();

    /** Directories that are not written yet. Each comes after its subdirectories. */
    private final Deque<Directory> closed = new ArrayDeque<>();

    private long waitingNodes;

    private static final class Directory {
        private final String part;
        private Entry entry;
        private final List<CompletableFuture<TreeNode>> nodes = new ArrayList<>();
        /** Lengths of the complete portions at the start of {@link #nodes}, in case the directory is cut. */
        private final Deque<Integer> portionLengths = new ArrayDeque<>();

        private int nodesSinceBoundary;
        private long pieces;
        private long piecesSinceBoundary;
        private final List<TreeNode> portions = new ArrayList<>();
        private final CompletableFuture<TreeNode> written = new CompletableFuture<>();

        Directory(String part) {
            this.part = part;
        }

        long weight() {
            return 1L + nodes.size() + pieces / PIECES_PER_NODE;
        }
    }

    TreeWriter(Repository repository) {
        this(repository, MAX_UNCUT);
    }

    /** @param maxUncut a directory with more names is cut into portions */
    TreeWriter(Repository repository, int maxUncut) {
        this.repository = repository;
        this.maxUncut = maxUncut;
        open.add(new Directory(""));
    }

    /** Adds a file. @param node is named by the last part of the key, and may be completed later; null leaves the file out */
    void addFile(String key, CompletableFuture<TreeNode> node) throws IOException {
        addFile(key, 0, node);
    }

    /** Adds a file that will have about so many blobs. */
    void addFile(String key, long pieces, CompletableFuture<TreeNode> node) throws IOException {
        String[] parts = key.split("/", -1);
        enter(parts, parts.length - 1);
        current().pieces += pieces;
        current().piecesSinceBoundary += pieces;
        add(current(), parts[parts.length - 1], node);
    }

    /** Adds a directory that is an entry of its own. @param key ends with "/" */
    void addDirectory(String key, Entry entry) throws IOException {
        String[] parts = key.split("/", -1);
        enter(parts, parts.length - 1);
        current().entry = entry;
    }

    private Directory current() {
        return open.get(open.size() - 1);
    }

    /** Closes directories that the next key is not in, and opens those that it is in. */
    private void enter(String[] parts, int count) throws IOException {
        int common = 0;
        while (common < count
                && common + 1 < open.size()
                && open.get(common + 1).part.equals(parts[common])) {
            common++;
        }
        leave(common + 1);
        for (int i = common; i < count; i++) {
            open.add(new Directory(parts[i]));
        }
    }

    private void leave(int depth) throws IOException {
        while (open.size() > depth) {
            Directory done = open.remove(open.size() - 1);
            closed.add(done);
            waitingNodes += done.weight();
            writeClosed(MAX_WAITING_NODES);
            add(current(), done.part, done.written);
        }
    }

    /** Writes the oldest closed directories until at most so many nodes wait. Blocks until their files are copied. */
    private void writeClosed(int remainingNodes) throws IOException {
        while (waitingNodes > remainingNodes) {
            Directory oldest = closed.remove();
            waitingNodes -= oldest.weight();
            oldest.written.complete(TreeNode.directory(oldest.part, oldest.entry, write(oldest)));
        }
    }

    private void add(Directory directory, String part, CompletableFuture<TreeNode> node) throws IOException {
        directory.nodes.add(node);
        int size = ++directory.nodesSinceBoundary;
        boolean hasManyPieces = directory.piecesSinceBoundary
                >= ((part.hashCode() & PIECES_PORTION_MASK) == 0 ? MIN_PORTION_PIECES : MAX_PORTION_PIECES);
        if (hasManyPieces || size >= MAX_PORTION || size >= MIN_PORTION && (part.hashCode() & PORTION_MASK) == 0) {
            directory.piecesSinceBoundary = 0;
            directory.portionLengths.add(size);
            directory.nodesSinceBoundary = 0;
        }
        boolean isCut = !directory.portions.isEmpty()
                || directory.nodes.size() > maxUncut
                || directory.pieces > MAX_UNCUT_PIECES && directory.nodes.size() > 1;
        while (isCut && !directory.portionLengths.isEmpty()) {
            writeClosed(0);
            endPortion(directory, directory.portionLengths.remove());
        }
    }

    private void endPortion(Directory directory, int length) throws IOException {
        String name = String.format(Locale.ROOT, "%s%08d", KeyNames.PORTION, directory.portions.size());
        List<CompletableFuture<TreeNode>> portion = directory.nodes.subList(0, length);
        directory.portions.add(TreeNode.directory(name, null, write(portion)));
        portion.clear();
    }

    private String write(Directory directory) throws IOException {
        if (directory.portions.isEmpty()) {
            return write(directory.nodes);
        }
        if (!directory.nodes.isEmpty()) {
            endPortion(directory, directory.nodes.size());
        }
        return save(directory.portions);
    }

    private String write(List<CompletableFuture<TreeNode>> pending) throws IOException {
        List<TreeNode> nodes = new ArrayList<>();
        for (CompletableFuture<TreeNode> each : pending) {
            TreeNode node = Workers.await(each);
            if (node != null) {
                nodes.add(node);
            }
        }
        return save(KeyNames.assign(nodes));
    }

    /** @param nodes in the order of their names */
    private String save(List<TreeNode> nodes) throws IOException {
        long pieces = nodes.stream()
                .mapToLong(node -> node.content() == null ? 0 : node.content().size())
                .sum();
        if (pieces > MAX_BUFFERED_PIECES) {
            return repository.save(BlobType.TREE, out -> JSON.writeValue(out, Map.of("nodes", nodes)));
        }
        byte[] json = JSON.writeValueAsBytes(Map.of("nodes", nodes));
        return repository.save(BlobType.TREE, json, json.length);
    }

    /** Gives the top directory the fields that it has in a mountable volume. */
    void setRoot(PosixFields fields) {
        open.get(0).entry = Entry.newBuilder()
                .setKind(EntryKind.ENTRY_KIND_DIRECTORY)
                .setPosix(fields)
                .build();
    }

    /** Ends the volume. @return its top directory */
    TreeNode finish(String name) throws IOException {
        leave(1);
        writeClosed(0);
        return TreeNode.directory(name, current().entry, write(current()));
    }

    /** Writes the directory that has the volume, and what else belongs to the backup. */
    String finish(List<TreeNode> top) throws IOException {
        return save(KeyNames.assign(top));
    }
}
