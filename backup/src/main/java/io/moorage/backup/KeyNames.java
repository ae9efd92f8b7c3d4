package io.moorage.backup;

import com.google.common.base.Utf8;
import io.moorage.protocol.StoreLimits;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * File names for the parts of keys. A part is its own name wherever a file system allows that. The others get a substitute with a
 * {@code %}: {@code ..}, none at all, names with control characters or above 255 bytes, and a directory whose name a file has.
 *
 * <p>A node whose name has a {@code %} or a backslash also has its {@link TreeNode#exactName}. Nodes without one are read by
 * {@link OldBackups#partOfKey}.
 */
final class KeyNames {
    /** Names of directories that are no part of a key, but hold a portion of a long directory, begin with this. */
    static final String PORTION = "%part-";

    /** Ends the name of a directory if a file of that name is next to it. */
    private static final String BESIDE_FILE = "%dir";

    private static final String EMPTY = "%empty";
    private static final int MAX_NAME_BYTES = 255;
    /** A longer substitute is cut, which leaves room for its suffixes. */
    private static final int MAX_SUBSTITUTE_BYTES = 220;

    private KeyNames() {}

    /**
     * Gives the nodes of a directory unique names, and sorts them by these, as restic requires.
     *
     * @param nodes named by their parts of keys
     */
    static List<TreeNode> assign(List<TreeNode> nodes) {
        Set<String> files = new HashSet<>();
        nodes.stream().filter(node -> !node.isDirectory()).forEach(file -> files.add(file.name()));
        Map<String, TreeNode> named = new TreeMap<>(StoreLimits.KEY_ORDER);
        List<TreeNode> rest = new ArrayList<>();
        for (TreeNode node : nodes) {
            String part = node.name();
            boolean isAllowed = encode(part).equals(part) && Utf8.encodedLength(part) <= MAX_NAME_BYTES;
            if (isAllowed && !(node.isDirectory() && files.contains(part))) {
                named.put(part, node);
            } else {
                rest.add(node);
            }
        }
        for (TreeNode node : rest) {
            String substitute = shorten(encode(node.name()))
                    + (node.isDirectory() && files.contains(node.name()) ? BESIDE_FILE : "");
            String name = substitute;
            for (int number = 2; named.putIfAbsent(name, node) != null; number++) {
                name = substitute + "%" + number;
            }
        }
        return named.entrySet().stream()
                .map(each -> rename(each.getValue(), each.getKey()))
                .toList();
    }

    /** Restic reads a name as the inside of a Go string literal: see Node.UnmarshalJSON in its source. */
    private static TreeNode rename(TreeNode node, String name) {
        String quoted = name.replace("\\", "\\\\").replace("\"", "\\\"");
        return quoted.equals(node.name()) && !name.contains("%") ? node : node.withName(quoted, node.name());
    }

    private static String shorten(String name) {
        if (Utf8.encodedLength(name) <= MAX_SUBSTITUTE_BYTES) {
            return name;
        }
        String start = name;
        while (Utf8.encodedLength(start) > MAX_SUBSTITUTE_BYTES) {
            start = start.substring(0, start.offsetByCodePoints(start.length(), -1));
        }
        return start + "%" + Integer.toHexString(name.hashCode());
    }

    /** @param part of a key, between two "/" */
    private static String encode(String part) {
        if (part.isEmpty()) {
            return EMPTY;
        }
        boolean isDots = part.equals(".") || part.equals("..");
        StringBuilder name = new StringBuilder(part.length());
        for (int i = 0; i < part.length(); i++) {
            char c = part.charAt(i);
            if (isDots || c < ' ' || c == 0x7f) {
                name.append(String.format(Locale.ROOT, "%%%02X", (int) c));
            } else {
                name.append(c);
            }
        }
        return name.toString();
    }
}
