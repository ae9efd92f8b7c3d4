package io.moorage.cli.files;

import io.moorage.cli.files.Excludes.IdlePattern;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Recognizes an exclude pattern that is a full name: it is written like an argument of the command, instead of as a path below the
 * argument. Such a pattern does not exclude the files that the user meant.
 *
 * <p>An ordinary pattern can begin like a full name by chance, as "/tmp/**" does for a tree below /tmp. Two things show that. As a full
 * name, it would exclude all that the command names. Or it shares only one name with the argument, and as a full name matches nothing either.
 */
@NullMarked
final class FullNames {
    private FullNames() {}

    /** The names of a local directory from the root and from the working directory. Each ends in "/", and neither begins with it. */
    record LocalTop(String absolute, String relative) {
        static LocalTop of(Path argument, Path workingDirectory) throws IOException {
            Path top = LocalSide.realPath(workingDirectory.resolve(argument));
            return new LocalTop(
                    top.toString().substring(1) + "/",
                    LocalSide.realPath(workingDirectory).relativize(top) + "/");
        }

        String seenBy(String pattern) {
            return pattern.startsWith("/") ? absolute : relative;
        }
    }

    /** Whether a pattern is the full name of a local argument, or of something in it. */
    static boolean isLocal(IdlePattern pattern, Path argument, Path workingDirectory, boolean isOnlyArgument)
            throws IOException {
        if (!readsAsLocal(pattern, argument, workingDirectory)) {
            return false;
        }
        List<String> ofTop =
                Excludes.segments(LocalTop.of(argument, workingDirectory).seenBy(pattern.text()));
        List<String> names = Excludes.segments(Excludes.withoutAnchor(pattern.text()));
        int shared = countShared(names, ofTop);
        boolean isAbove = shared < ofTop.size();
        if (shared > 0 && areOnlyStars(names.subList(shared, names.size()))) {
            // With other arguments, a user may want to exclude this one.
            return !isOnlyArgument && !(shared == 1 && isAbove);
        }
        boolean namesALink = isAbove && shared < names.size() && !Excludes.hasWildcard(names.get(shared));
        if (shared != 1 || namesALink || Files.isRegularFile(workingDirectory.resolve(argument))) {
            return true;
        }
        return pattern.matchesFullName();
    }

    private static int countShared(List<String> names, List<String> others) {
        int shared = 0;
        while (shared < Math.min(names.size(), others.size())
                && names.get(shared).equals(others.get(shared))) {
            shared++;
        }
        return shared;
    }

    /** Whether the end of a pattern matches everything in a directory. */
    private static boolean areOnlyStars(List<String> names) {
        return List.of("*", "**", "**/*").contains(String.join("/", names));
    }

    private static boolean readsAsLocal(IdlePattern pattern, Path argument, Path workingDirectory) throws IOException {
        String leading = Excludes.leadingDirectory(pattern.text());
        boolean isAbsolute = pattern.text().startsWith("/");
        Path named = workingDirectory.toAbsolutePath().resolve(argument);
        Path top = LocalSide.realPath(named);
        // If the working directory is in the argument, a relative name is an ordinary pattern.
        if (leading.isEmpty()
                || top.getParent() == null
                || (!isAbsolute && LocalSide.realPath(workingDirectory).startsWith(top))) {
            return false;
        }
        Path directory;
        try {
            directory = LocalSide.realPath(workingDirectory.resolve((isAbsolute ? "/" : "") + leading));
        } catch (InvalidPathException e) {
            return false;
        }
        String rest = Excludes.withoutAnchor(pattern.text()).substring(leading.length());
        if (!directory.startsWith(top)) {
            // The argument may be a link, which the pattern names instead of its target.
            Path parent = named.getParent();
            return reaches(pattern, directory, rest, top)
                    || (parent != null
                            && Files.isSymbolicLink(named)
                            && reaches(
                                    pattern,
                                    directory,
                                    rest,
                                    LocalSide.realPath(parent).resolve(named.getFileName())));
        }
        if (leading.equals(pattern.topName() + (directory.equals(top) ? "" : top.relativize(directory) + "/"))) {
            // Patterns see the name of this argument, so the full name works as it is meant.
            return false;
        }
        return matchesChild(directory, rest)
                || (!pattern.hasDirectory()
                        && (isAbsolute || (Excludes.hasWildcard(rest) && Files.isDirectory(directory))));
    }

    /** Whether the rest of a pattern leads from a directory above the argument to the argument, or into it. */
    private static boolean reaches(IdlePattern pattern, Path directory, String rest, Path argument) {
        if (!argument.startsWith(directory) || argument.equals(directory)) {
            return false;
        }
        Path way = directory.relativize(argument);
        if (Files.isRegularFile(argument)) {
            return anchored(rest).covers(way.toString());
        }
        List<String> segments = Excludes.segments(rest);
        for (int i = 0; i < way.getNameCount(); i++) {
            if (i < segments.size() && segments.get(i).contains("**")) {
                return !pattern.hasDirectory();
            }
            if (i == segments.size()
                    || !anchored(segments.get(i)).covers(way.getName(i).toString())) {
                return false;
            }
        }
        // An argument that stands for its contents cannot be excluded as a whole, so no user means that.
        return segments.size() == way.getNameCount() ? !pattern.topName().isEmpty() : !pattern.hasDirectory();
    }

    private static boolean matchesChild(Path directory, String glob) throws IOException {
        if (!Files.isDirectory(directory) || !Files.isReadable(directory)) {
            return false;
        }
        Excludes excludes = anchored(glob);
        try (DirectoryStream<Path> children = Files.newDirectoryStream(
                directory,
                child -> excludes.covers(
                        child.getFileName() + (Files.isDirectory(child, LinkOption.NOFOLLOW_LINKS) ? "/" : "")))) {
            return children.iterator().hasNext();
        }
    }

    private static Excludes anchored(String glob) {
        return new Excludes(List.of("/" + glob));
    }

    /** Whether a pattern is the full name of a directory in a volume, or of something in it. */
    static boolean isRemote(IdlePattern pattern, RemotePath top, boolean isOnlyArgument) {
        if (pattern.text().startsWith(top.volume() + ":") || pattern.text().startsWith(top.toString())) {
            return true;
        }
        List<String> names = Excludes.segments(Excludes.withoutAnchor(pattern.text()));
        if (isOnlyArgument
                && areOnlyStars(names.subList(countShared(names, Excludes.segments(top.key())), names.size()))) {
            return false;
        }
        // The key that has matched may be one of the other side.
        if (pattern.matchesKey() && !top.isVolume() && pattern.text().contains(top.key())) {
            return true;
        }
        // A single name proves nothing, because paths such as "src/src" are common.
        if (top.key().indexOf('/') == top.key().length() - 1) {
            return false;
        }
        String path = Excludes.withoutAnchor(pattern.text());
        return top.key().equals(path.endsWith("/") ? path : path + "/")
                ? pattern.topName().equals(top.name() + "/")
                : path.startsWith(top.key()) && !pattern.hasDirectory();
    }
}
