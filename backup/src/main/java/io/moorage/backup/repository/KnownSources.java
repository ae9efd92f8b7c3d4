package io.moorage.backup.repository;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.hash.Hashing;
import io.moorage.objectstore.Target;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.NullMarked;

/**
 * Remembers of which volume the backups are that this process has read, so that a backup need not read those of all other volumes. A
 * backup's file never changes, because its content names it. Thread-safe.
 */
@NullMarked
final class KnownSources {
    /** Hashes of the sources by hashes of the files' addresses. A full cache takes about 10 MB. */
    private static final Cache<Long, Long> SOURCES =
            Caffeine.newBuilder().executor(Runnable::run).maximumSize(100_000).build();

    private KnownSources() {}

    static void remember(Target target, StoredBackup backup) {
        SOURCES.put(
                hash(target + "/" + backup.id()),
                hash(backup.tag(StoredBackup.SOURCE).orElse("")));
    }

    /** Returns false only if the backup with this id is known to have another source. */
    static boolean mayHaveSource(Target target, String id, String source) {
        Long known = SOURCES.getIfPresent(hash(target + "/" + id));
        return known == null || known == hash(source);
    }

    private static long hash(String text) {
        return Hashing.sha256().hashString(text, StandardCharsets.UTF_8).asLong();
    }
}
