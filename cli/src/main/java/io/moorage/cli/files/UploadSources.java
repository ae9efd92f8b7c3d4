package io.moorage.cli.files;

import io.moorage.cli.Failure;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** The sources of one {@code put} with their targets. Refuses sources that would overwrite each other. Not thread-safe. */
@NullMarked
public final class UploadSources {
    /** The target of a directory is written as a directory. */
    public record Placed(Path source, RemotePath target) {}

    /** A file, with its path below the source that contains it. */
    private record Claim(Path file, String path) {}

    private final Excludes excludes;
    private final RemotePath target;
    private final Set<Placed> placed = new LinkedHashSet<>();
    private final Map<String, List<Claim>> byName = new TreeMap<>();
    private final List<Claim> contentsOnly = new ArrayList<>();

    public UploadSources(RemotePath target, Excludes excludes) {
        this.target = target;
        this.excludes = excludes;
    }

    public void add(String source) {
        Path path = Path.of(source);
        boolean isDirectory = Files.isDirectory(path);
        if (isDirectory && (source.equals(".") || source.endsWith("/.") || !target.isDirectory())) {
            placed.add(new Placed(path, target.directory()));
            contentsOnly.add(new Claim(path, ""));
            return;
        }
        Path name = path.toAbsolutePath().normalize().getFileName();
        if (name == null) {
            throw Failure.usage("'" + path + "' has no name; write the whole target");
        }
        if (isDirectory || !excludes.covers(name.toString())) {
            placed.add(new Placed(path, target.isDirectory() ? target.child(name + (isDirectory ? "/" : "")) : target));
            byName.computeIfAbsent(name.toString(), key -> new ArrayList<>()).add(new Claim(path, ""));
        }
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
                    if (!excludes.covers(path)) {
                        names.computeIfAbsent(name, key -> new ArrayList<>()).add(new Claim(file, path));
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
