package io.moorage.cli.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.text.Normalizer;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The names that one download has given out in one local directory. Not thread-safe.
 *
 * <p>Whether two names are the same file is up to the file system, and may differ from one directory to the next: APFS ignores case
 * and Unicode normalization, SMB trailing dots, ext4 case on request. The directory itself cannot answer, because its files may be
 * older than the download, or not written yet. So the names are created as empty files in a temporary subdirectory, the <i>probe</i>.
 * Most directories need none: their names stay in memory until two look alike, or until they are too many.
 */
@NullMarked
final class TakenNames implements AutoCloseable {
    private static final int MAX_IN_MEMORY = 50_000;
    private static final Pattern IGNORABLE = Pattern.compile("[\\p{Cf}\\p{M}]|[. ]+$");
    /** FAT and NTFS give each long name a second one, such as LONGNA~1.TXT. */
    private static final Pattern SHORT_ALIAS = Pattern.compile("[^.~]{1,6}~\\d{1,6}(\\.[^.]{1,3})?");

    private final Path directory;
    private final UnaryOperator<String> spelling;
    /** The first names, by their folded form. */
    private final Map<String, String> names = new HashMap<>();

    /** Once it exists, it has all names. */
    private @Nullable Path probe;

    /** @param spelling applied to names in the probe; the identity, except in tests that imitate another file system */
    TakenNames(Path directory, UnaryOperator<String> spelling) {
        this.directory = directory;
        this.spelling = spelling;
    }

    /** Returns a form that is equal for all names that some file system confuses, and for a few more. */
    private static String fold(String name) {
        String folded = Normalizer.normalize(name, Normalizer.Form.NFKD)
                .toLowerCase(Locale.ROOT)
                .toUpperCase(Locale.ROOT);
        return IGNORABLE.matcher(folded).replaceAll("");
    }

    /** Whether the file system takes a name for one that was added. */
    boolean contains(String name) throws IOException {
        Optional<String> similar = similarTo(name);
        if (similar.filter(name::equals).isPresent()) {
            return true;
        }
        boolean needsProbe = probe != null
                || similar.isPresent()
                || SHORT_ALIAS.matcher(name).matches();
        return needsProbe && Files.exists(probe().resolve(spelling.apply(name)), LinkOption.NOFOLLOW_LINKS);
    }

    /** Returns an added name that looks like this one, if it is among those in memory. */
    Optional<String> similarTo(String name) {
        return Optional.ofNullable(names.get(fold(name)));
    }

    /** Adds a name that is not {@linkplain #contains taken}. */
    void add(String name) throws IOException {
        if (probe != null || names.size() == MAX_IN_MEMORY) {
            Files.createFile(probe().resolve(spelling.apply(name)));
        }
        if (names.size() < MAX_IN_MEMORY) {
            names.putIfAbsent(fold(name), name);
        }
    }

    private Path probe() throws IOException {
        if (probe == null) {
            Path created = TemporaryFiles.reserveIn(directory);
            try {
                TemporaryFiles.create(() -> Files.createDirectory(created));
                for (String name : names.values()) {
                    Files.write(created.resolve(spelling.apply(name)), new byte[0]);
                }
            } catch (IOException e) {
                TemporaryFiles.delete(created);
                throw e;
            }
            probe = created;
        }
        return probe;
    }

    @Override
    public void close() {
        names.clear();
        if (probe != null) {
            TemporaryFiles.delete(probe);
            probe = null;
        }
    }
}
