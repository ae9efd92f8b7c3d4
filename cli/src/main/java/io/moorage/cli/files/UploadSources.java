package io.moorage.cli.files;

import io.moorage.cli.terminal.Failure;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** The sources of one {@code put} with their targets. Refuses sources that would overwrite each other. Not thread-safe. */
@NullMarked
public final class UploadSources {
    /** The target of a directory is written as a directory. */
    public record Placed(Path source, RemotePath target, Excludes excludes) {}

    /** A file, with its path below the source that contains it. */
    private record Claim(Path file, String path, Excludes excludes) {}

    private final Excludes excludes;
    private final RemotePath target;
    private final List<Placed> placed = new ArrayList<>();
    private final Map<String, List<Claim>> byName = new TreeMap<>();
    private final List<Path> excluded = new ArrayList<>();
    private final Set<String> added = new HashSet<>();
    private final List<Claim> contentsOnly = new ArrayList<>();

    public UploadSources(RemotePath target, Excludes excludes) {
        this.target = target;
        this.excludes = excludes;
    }

    public void add(String source) {
        if (!added.add(source)) {
            return;
        }
        Path path = Path.of(source);
        boolean isDirectory = Files.isDirectory(path);
        Path name = path.toAbsolutePath().normalize().getFileName();
        boolean meansContents = source.equals(".") || source.endsWith("/.");
        Excludes own = isDirectory && !meansContents && name != null ? excludes.within(name.toString()) : excludes;
        if (own.covers("")) {
            excluded.add(path);
            return;
        }
        if (isDirectory && (meansContents || !target.isDirectory())) {
            placed.add(new Placed(path, target.directory(), own));
            contentsOnly.add(new Claim(path, "", own));
            return;
        }
        if (name == null) {
            throw Failure.usage("'" + path + "' has no name; write the whole target");
        }
        if (isDirectory || !excludes.covers(name.toString())) {
            placed.add(new Placed(
                    path, target.isDirectory() ? target.child(name + (isDirectory ? "/" : "")) : target, own));
            byName.computeIfAbsent(name.toString(), key -> new ArrayList<>()).add(new Claim(path, "", own));
        }
    }

    /** Returns the directories that are excluded as a whole. */
    public List<Path> excluded() {
        return List.copyOf(excluded);
    }

    /** Returns the sources, after all are added. */
    public List<Placed> checked() throws IOException {
        for (Placed each : placed) {
            TargetChecks.checkName(each.target);
            if (!Files.isReadable(each.source)) {
                throw new AccessDeniedException(each.source.toString());
            }
        }
        if (placed.size() > 1) {
            checkMerge(target, contentsOnly, byName);
        }
        return List.copyOf(placed);
    }

    /** Checks the contents of directories that are stored as one, together with other names in it. */
    private void checkMerge(RemotePath into, List<Claim> directories, Map<String, List<Claim>> names)
            throws IOException {
        for (Claim directory : directories) {
            try (DirectoryStream<Path> files = Files.newDirectoryStream(directory.file)) {
                for (Path file : files) {
                    String name = String.valueOf(file.getFileName());
                    String path =
                            directory.path + name + (Files.isDirectory(file, LinkOption.NOFOLLOW_LINKS) ? "/" : "");
                    if (!directory.excludes.covers(path)) {
                        names.computeIfAbsent(name, key -> new ArrayList<>())
                                .add(new Claim(file, path, directory.excludes));
                    }
                }
            }
        }
        for (Map.Entry<String, List<Claim>> name : names.entrySet()) {
            checkClaims(into.child(name.getKey()), name.getValue());
        }
    }

    private void checkClaims(RemotePath name, List<Claim> claims) throws IOException {
        Path first = claims.get(0).file;
        for (Claim other : claims) {
            if (Files.isSameFile(first, other.file)) {
                continue;
            }
            if (!claims.stream().allMatch(claim -> Files.isDirectory(claim.file))) {
                throw Failure.usage(first + " and " + other.file + " would both become " + name
                        + ", so nothing was stored; give them different targets");
            }
            checkMerge(name, claims, new TreeMap<>());
            return;
        }
    }
}
