package io.moorage.backup;

import com.google.common.reflect.Reflection;
import io.moorage.client.VolumeRef;
import io.moorage.client.volume.VolumeStore;
import io.moorage.objectstore.TargetLocation;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.ListResponse;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The repository in the resource directory {@code percent-named}, whose trees write each {@code %} of a key as {@code %25}. An
 * earlier release wrote it from a volume with {@link #keys}, seen through {@link #asSource}. Do not write it again with newer code.
 */
final class PercentNamedBackup {
    static final String PASSWORD = "key";
    /** The content of each of these files is its key. */
    static final List<String> FILES = List.of(
            "100%",
            "100%25",
            "a%41",
            "%empty",
            "%part-00000000/a",
            "a",
            "a/b",
            "a%dir/b",
            "d//e",
            "x/../ok.txt",
            "%2E%2E",
            "back\\slash \"quoted\"",
            "line\nbreak",
            "ünï/cödé",
            "n".repeat(300));

    private PercentNamedBackup() {}

    /** Returns the files, a directory entry, and enough empty files for two portions, in key order. */
    static List<String> keys() {
        return Stream.of(
                        FILES.stream(),
                        Stream.of("50% empty/"),
                        IntStream.range(0, 2050).mapToObj(i -> "many/au" + i))
                .flatMap(keys -> keys)
                .sorted(StoreLimits.KEY_ORDER)
                .toList();
    }

    /** Shows a volume with the identity, versions and times that the source of the backup had. */
    static VolumeStore asSource(VolumeStore volume) {
        return Reflection.newProxy(VolumeStore.class, (proxy, method, arguments) -> {
            Object result = method.invoke(volume, arguments);
            if (result instanceof VolumeRef real) {
                return new VolumeRef("photos", new GroupId(new UUID(1, 2)), 3, real.consistency());
            }
            if (result instanceof ListResponse page) {
                ListResponse.Builder fixed = page.toBuilder();
                fixed.getEntriesBuilderList()
                        .forEach(entry -> entry.setVersion(4096).setModifiedAtMs(1_790_000_000_123L));
                return fixed.build();
            }
            return result;
        });
    }

    /** Copies the repository to a path that does not exist yet. */
    static TargetLocation copyTo(Path target) throws IOException, URISyntaxException {
        Path source =
                Path.of(PercentNamedBackup.class.getResource("/percent-named").toURI());
        try (Stream<Path> paths = Files.walk(source)) {
            for (Path path : paths.toList()) {
                Files.copy(path, target.resolve(source.relativize(path)));
            }
        }
        return location(target);
    }

    static TargetLocation location(Path repository) {
        return new TargetLocation(repository.toUri().toString(), Optional.empty(), Optional.empty(), Map.of());
    }
}
