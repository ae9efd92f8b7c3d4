package io.moorage.console.files;

import com.google.common.base.Splitter;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Turns keys into the names of a ZIP archive's entries. A key may be any text, but no name may lead out of the directory in which the
 * archive is unpacked, or collide with another name. Not thread-safe.
 */
@NullMarked
final class ArchiveNames {
    /** Separators and drives of Windows, control characters, and segments that it reads as "." or "..". */
    private static final Pattern UNSAFE = Pattern.compile("[\\\\\\p{Cc}]|(?<=^[A-Za-z]):|^[. ]*\\z");

    /** The safe forms of all paths, and the numbered names that were given out. */
    private final TreeSet<String> reserved = new TreeSet<>();

    private final Set<String> given = new HashSet<>();
    private int lastNumber = 1;

    private ArchiveNames() {}

    /** Returns a name for each of some distinct paths, in their order. The path of a directory ends with "/". */
    static List<String> of(List<String> paths) {
        ArchiveNames names = new ArchiveNames();
        paths.forEach(path -> names.reserved.add(safe(path)));
        // A path that needs no change keeps its name, even if an earlier path turns into the same one.
        paths.stream().filter(path -> path.equals(safe(path))).forEach(names.given::add);
        return paths.stream().map(names::assign).toList();
    }

    private String assign(String path) {
        String wanted = safe(path);
        String name = wanted;
        if (isDirectory(wanted) || (!wanted.equals(path) && !given.add(wanted))) {
            String slash = wanted.endsWith("/") ? "/" : "";
            int end = wanted.length() - slash.length();
            int dot = wanted.lastIndexOf('.');
            int extension = dot > wanted.lastIndexOf('/') + 1 ? dot : end;
            do {
                name = wanted.substring(0, extension) + "~" + ++lastNumber + wanted.substring(extension, end);
            } while (isDirectory(name) || !reserved.add(name));
            name += slash;
        }
        return name;
    }

    private boolean isDirectory(String name) {
        String below = reserved.ceiling(name + "/");
        return below != null && below.startsWith(name + "/");
    }

    private static String safe(String path) {
        String slash = path.endsWith("/") ? "/" : "";
        return Splitter.on('/')
                .splitToStream(path.substring(0, path.length() - slash.length()))
                .map(segment -> UNSAFE.matcher(segment).replaceAll("_"))
                .collect(Collectors.joining("/", "", slash));
    }
}
