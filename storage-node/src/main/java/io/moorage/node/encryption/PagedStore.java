package io.moorage.node.encryption;

import io.moorage.node.encryption.TreePage.Item;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.ForwardingStore;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueStore;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Keeps the records whose keys contain names in B+ trees, whose pages are values of the store below. That store sees only page numbers,
 * and can encrypt the rest. Other families pass through.
 *
 * <p>The keys of these families begin with a volume's id. Each volume has one tree for each family, so deleting a volume stays one range
 * delete. The address of a page is the volume's id and the page's number, 8 bytes each. Number 0 is the root, and number 1 holds the
 * last number in use. An empty tree has neither.
 *
 * <p>Pages are changed in place: the store below makes each batch atomic, and its views are snapshots. A page is freed when it is empty,
 * and never merged (Johnson and Shasha 1993). The writer must close its own cursors before it writes.
 */
final class PagedStore extends ForwardingStore {
    static final long ROOT = 0;
    static final long COUNTER = 1;
    private static final long LAST = -1;

    PagedStore(KeyValueStore below) {
        super(below);
    }

    static boolean hasNames(Family family) {
        return switch (family) {
            case HEAD, HISTORY, VERSIONS, PINS, LEASES -> true;
            case META, DATA, REFS, SESSIONS, CHANGES -> false;
        };
    }

    /** A bound of a range may be shorter than a volume's id. */
    private static long volumeOf(byte[] key) {
        return ByteBuffer.wrap(Arrays.copyOf(key, Long.BYTES)).getLong();
    }

    static byte[] address(long volume, long page) {
        return ByteBuffer.allocate(2 * Long.BYTES).putLong(volume).putLong(page).array();
    }

    @Override
    protected byte[] get(KeyValueReader source, Family family, byte[] key) {
        if (!hasNames(family)) {
            return source.get(family, key);
        }
        byte[] root = source.get(family, address(volumeOf(key), ROOT));
        if (root == null) {
            return null;
        }
        TreePage page = TreePage.parse(root);
        while (!page.isLeaf()) {
            page = TreePage.parse(
                    source.get(family, page.items().get(page.indexOf(key)).value()));
        }
        int index = page.indexOf(key);
        return page.hasAt(index, key) ? page.items().get(index).value() : null;
    }

    @Override
    protected Cursor cursor(KeyValueReader source, Family family, byte[] from, byte[] to, boolean isScan) {
        if (!hasNames(family)) {
            return isScan ? source.scan(family, from, to) : source.range(family, from, to);
        }
        TreeCursor cursor = new TreeCursor(source, family, to);
        cursor.seek(from);
        return cursor;
    }

    private record Tree(Family family, long volume) {
        boolean isDeletedBy(RangeDelete delete) {
            return delete.family() == family
                    && Long.compareUnsigned(volumeOf(delete.from()), volume) <= 0
                    && Long.compareUnsigned(volume, volumeOf(delete.to())) < 0;
        }
    }

    /** @throws IllegalArgumentException if a range of keys with names is not one of whole volumes */
    @Override
    public void write(List<RangeDelete> deletes, List<Mutation> mutations) {
        for (RangeDelete delete : deletes) {
            if (hasNames(delete.family()) && (delete.from().length != Long.BYTES || delete.to().length != Long.BYTES)) {
                throw new IllegalArgumentException(
                        "a range delete in " + delete.family() + " must cover whole volumes");
            }
        }
        List<Mutation> batch = new ArrayList<>();
        Map<Tree, List<Mutation>> byTree = new HashMap<>();
        for (Mutation mutation : mutations) {
            if (hasNames(mutation.family())) {
                byTree.computeIfAbsent(new Tree(mutation.family(), volumeOf(mutation.key())), tree -> new ArrayList<>())
                        .add(mutation);
            } else {
                batch.add(mutation);
            }
        }
        byTree.forEach((tree, changes) ->
                new TreeUpdate(tree, batch).run(changes, deletes.stream().anyMatch(tree::isDeletedBy)));
        below.write(deletes, batch);
    }

    /** Turns changes of records into changes of pages. Reads and writes each page at most once. */
    private final class TreeUpdate {
        private final Tree tree;
        private final List<Mutation> batch;

        /** The last page number in use; 0 until it is needed. */
        private long counter;

        TreeUpdate(Tree tree, List<Mutation> batch) {
            this.tree = tree;
            this.batch = batch;
        }

        void run(List<Mutation> changes, boolean isDeleted) {
            byte[] rootAddress = address(tree.volume, ROOT);
            byte[] stored = isDeleted ? null : below.get(tree.family, rootAddress);
            counter = stored == null ? COUNTER : 0;
            TreePage root = stored == null ? new TreePage(true, new ArrayList<>()) : TreePage.parse(stored);
            if (apply(root, changes)) {
                List<TreePage> level = root.split();
                while (level.size() > 1) {
                    level = new TreePage(false, allocate(level)).split();
                }
                putFirst(rootAddress, level);
            }
            byte[] counterAddress = address(tree.volume, COUNTER);
            if (!root.items().isEmpty() && counter != 0) {
                batch.add(new Mutation(
                        tree.family,
                        counterAddress,
                        ByteBuffer.allocate(Long.BYTES).putLong(counter).array()));
            } else if (root.items().isEmpty() && stored != null) {
                batch.add(new Mutation(tree.family, counterAddress, null));
            }
        }

        /** Changes a page in memory, and writes the pages below it. Returns whether the page itself has changed. */
        private boolean apply(TreePage page, List<Mutation> changes) {
            return page.isLeaf() ? applyToLeaf(page, changes) : applyToChildren(page, changes);
        }

        private boolean applyToLeaf(TreePage leaf, List<Mutation> changes) {
            boolean isChanged = false;
            for (Mutation change : changes) {
                int index = leaf.indexOf(change.key());
                if (leaf.hasAt(index, change.key())) {
                    leaf.items().remove(index);
                    isChanged = true;
                }
                if (change.value() != null) {
                    leaf.items().add(index, new Item(change.key(), change.value()));
                    isChanged = true;
                }
            }
            return isChanged;
        }

        private boolean applyToChildren(TreePage page, List<Mutation> changes) {
            // The last child first, so that the indexes of the others stay valid.
            Map<Integer, List<Mutation>> byChild = new TreeMap<>(Comparator.reverseOrder());
            changes.forEach(change -> byChild.computeIfAbsent(page.indexOf(change.key()), index -> new ArrayList<>())
                    .add(change));
            boolean isChanged = false;
            for (Map.Entry<Integer, List<Mutation>> ofChild : byChild.entrySet()) {
                int index = ofChild.getKey();
                byte[] address = page.items().get(index).value();
                TreePage child = TreePage.parse(below.get(tree.family, address));
                if (apply(child, ofChild.getValue())) {
                    List<TreePage> parts = child.split();
                    putFirst(address, parts);
                    if (parts.isEmpty()) {
                        page.items().remove(index);
                    } else {
                        page.items().addAll(index + 1, allocate(parts.subList(1, parts.size())));
                    }
                    isChanged |= parts.size() != 1;
                }
            }
            return isChanged;
        }

        private void putFirst(byte[] address, List<TreePage> pages) {
            batch.add(new Mutation(
                    tree.family, address, pages.isEmpty() ? null : pages.get(0).toBytes()));
        }

        /** Writes new pages, and returns the items for their parent. */
        private List<Item> allocate(List<TreePage> pages) {
            List<Item> children = new ArrayList<>();
            for (TreePage page : pages) {
                if (counter == 0) {
                    counter = ByteBuffer.wrap(below.get(tree.family, address(tree.volume, COUNTER)))
                            .getLong();
                }
                byte[] address = address(tree.volume, ++counter);
                batch.add(new Mutation(tree.family, address, page.toBytes()));
                children.add(new Item(page.items().get(0).key(), address));
            }
            return children;
        }
    }

    /** Walks the trees of one volume after the other. */
    private static final class TreeCursor implements Cursor {
        private final KeyValueReader source;
        private final Family family;
        private final byte[] to;

        /** The items that are left in each page from the present one, which is on top, to the root. */
        private final Deque<Level> path = new ArrayDeque<>();

        private long volume;
        private byte[] from;
        private Item current;

        private record Level(boolean isLeaf, Iterator<Item> rest) {}

        TreeCursor(KeyValueReader source, Family family, byte[] to) {
            this.source = source;
            this.family = family;
            this.to = to;
        }

        @Override
        public void seek(byte[] key) {
            from = key;
            volume = volumeOf(key);
            path.clear();
            byte[] root = source.get(family, address(volume, ROOT));
            if (root != null) {
                enter(root);
            }
            next();
        }

        @Override
        public void next() {
            current = null;
            while (current == null && (!path.isEmpty() || enterNextTree())) {
                Level level = path.peek();
                if (!level.rest.hasNext()) {
                    path.pop();
                } else if (level.isLeaf) {
                    current = level.rest.next();
                } else {
                    enter(source.get(family, level.rest.next().value()));
                }
            }
        }

        private void enter(byte[] stored) {
            TreePage page = TreePage.parse(stored);
            path.push(new Level(page.isLeaf(), page.items().listIterator(page.indexOf(from))));
        }

        private boolean enterNextTree() {
            if (Long.compareUnsigned(volume, volumeOf(to)) >= 0) {
                return false;
            }
            try (Cursor pages = source.range(family, address(volume, LAST), address(volumeOf(to), COUNTER))) {
                if (!pages.valid()) {
                    return false;
                }
                volume = volumeOf(pages.key());
            }
            enter(source.get(family, address(volume, ROOT)));
            return true;
        }

        @Override
        public boolean valid() {
            return current != null && Arrays.compareUnsigned(current.key(), to) < 0;
        }

        @Override
        public byte[] key() {
            return current.key();
        }

        @Override
        public byte[] value() {
            return current.value();
        }

        @Override
        public void close() {
            path.clear();
        }
    }
}
