package io.moorage.node.encryption;

import io.moorage.node.kv.KeyValueStore.StoreIoException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/**
 * A node of a B+ tree of {@link PagedStore}. Stored as a byte that is 1 for a leaf, then for each item the lengths of its key and value
 * (4 bytes each) and the two.
 *
 * @param items at least one, in order. In an inner page each value is the address of a child, and each key a lower bound of that child's
 *     keys. The first key of an inner page means nothing: its child has all keys below the second
 */
record TreePage(boolean isLeaf, List<Item> items) {
    /** A larger page is split. Each write encrypts a whole leaf. */
    private static final int MAX_BYTES = 4096;

    /** Bounds the height of a tree with long keys. */
    private static final int MIN_CHILDREN = 8;

    record Item(byte[] key, byte[] value) {
        private int bytes() {
            return 2 * Integer.BYTES + key.length + value.length;
        }
    }

    /** @param stored null if the page does not exist, which is damage */
    static TreePage parse(byte[] stored) {
        if (stored == null) {
            throw new StoreIoException("a page of the encrypted store is missing", null);
        }
        ByteBuffer in = ByteBuffer.wrap(stored);
        TreePage page = new TreePage(in.get() == 1, new ArrayList<>());
        while (in.hasRemaining()) {
            Item item = new Item(new byte[in.getInt()], new byte[in.getInt()]);
            in.get(item.key).get(item.value);
            page.items.add(item);
        }
        return page;
    }

    byte[] toBytes() {
        ByteBuffer out = ByteBuffer.allocate(1 + bytes()).put((byte) (isLeaf ? 1 : 0));
        items.forEach(item -> out.putInt(item.key.length)
                .putInt(item.value.length)
                .put(item.key)
                .put(item.value));
        return out.array();
    }

    private int bytes() {
        return items.stream().mapToInt(Item::bytes).sum();
    }

    /** Returns the index of the child for a key; in a leaf that of the first item at or after it, which may be the end. */
    int indexOf(byte[] key) {
        int found = Collections.binarySearch(
                isLeaf ? items : items.subList(1, items.size()),
                new Item(key, null),
                (one, other) -> Arrays.compareUnsigned(one.key, other.key));
        if (found < 0) {
            return -found - 1;
        }
        return isLeaf ? found : found + 1;
    }

    /** Whether the item at {@link #indexOf} of a leaf has this key. */
    boolean hasAt(int index, byte[] key) {
        return index < items.size() && Arrays.equals(items.get(index).key, key);
    }

    /** Returns the pages that the items need: none if there are no items. A long record gets a leaf of its own. */
    List<TreePage> split() {
        int limit = bytes() <= MAX_BYTES ? MAX_BYTES : MAX_BYTES * 2 / 3;
        int minItems = isLeaf ? 1 : MIN_CHILDREN;
        List<TreePage> pages = new ArrayList<>();
        int start = 0;
        int filled = 0;
        for (int end = 1; end <= items.size(); end++) {
            filled += items.get(end - 1).bytes();
            int left = items.size() - end;
            if (left == 0
                    || Math.min(left, end - start) >= minItems
                            && filled + items.get(end).bytes() > limit) {
                pages.add(new TreePage(isLeaf, items.subList(start, end)));
                start = end;
                filled = 0;
            }
        }
        return pages;
    }
}
