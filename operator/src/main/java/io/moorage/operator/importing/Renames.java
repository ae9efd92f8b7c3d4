package io.moorage.operator.importing;

import io.moorage.crds.Import.ImportRename;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/** Interprets spec.rename of an Import. */
@NullMarked
record Renames(List<ImportRename> all) {
    /** Returns the new names of buckets by their names in the source. */
    Map<String, String> ofBuckets() {
        Map<String, String> names = new TreeMap<>();
        all.stream()
                .filter(rename -> !rename.from().contains("/"))
                .forEach(rename -> names.put(rename.from(), rename.to()));
        return names;
    }

    /** Returns the new prefixes of a bucket's keys by their prefixes in the source. */
    Map<String, String> ofPrefixes(String bucket) {
        Map<String, String> prefixes = new TreeMap<>();
        all.stream()
                .filter(rename -> rename.from().startsWith(bucket + "/"))
                .forEach(rename -> prefixes.put(prefixOf(rename.from()), prefixOf(rename.to())));
        return prefixes;
    }

    private static String bucketOf(String path) {
        return path.contains("/") ? path.substring(0, path.indexOf('/')) : path;
    }

    private static String prefixOf(String path) {
        return path.substring(path.indexOf('/') + 1);
    }

    /** Returns why the renames cannot be obeyed for a source with these buckets. */
    Optional<String> findMistake(Set<String> buckets) {
        List<String> paths = new ArrayList<>();
        for (ImportRename rename : all) {
            String named = "the rename of '" + rename.from() + "' to '" + rename.to() + "' ";
            if (!buckets.contains(bucketOf(rename.from()))) {
                return Optional.of(named + "names no bucket of this import; correct or remove it");
            }
            if (all.stream().filter(other -> other.from().equals(rename.from())).count() > 1) {
                return Optional.of(named + "is not the only one of that name; keep one");
            }
            if (!rename.from().contains("/")) {
                continue;
            }
            if (!bucketOf(rename.from()).equals(bucketOf(rename.to()))
                    || prefixOf(rename.from()).isEmpty()
                    || prefixOf(rename.to()).isEmpty()) {
                return Optional.of(named + "must have the same bucket on both sides, each with a prefix");
            }
            for (String path : List.of(rename.from(), rename.to())) {
                if (paths.stream().anyMatch(other -> other.startsWith(path) || path.startsWith(other))) {
                    return Optional.of(named
                            + "overlaps itself or another rename; choose prefixes of which none begins with another");
                }
                paths.add(path);
            }
        }
        return Optional.empty();
    }
}
