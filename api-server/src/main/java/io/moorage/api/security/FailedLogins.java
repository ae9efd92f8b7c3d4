package io.moorage.api.security;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.protocol.GeneratedKeys;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Slows down guessing of secrets that users chose. After {@value #MAX_FAILURES} failures within a minute, an address may not try the same
 * access key for the rest of that minute. Other keys are not affected: many clients may share an address. A generated secret is too long
 * to guess, so its failures are not counted. Thread-safe.
 */
public final class FailedLogins {
    private static final int MAX_FAILURES = 10;

    private record Attempt(String address, String accessKeyId) {}

    private final Cache<Attempt, AtomicInteger> failures = Caffeine.newBuilder()
            .expireAfterWrite(Duration.ofMinutes(1))
            .maximumSize(100_000)
            .build();

    /** Whether an address has to wait before its next attempt with a key. */
    public boolean isBlocked(String address, String accessKeyId) {
        AtomicInteger failed = failures.getIfPresent(new Attempt(address, accessKeyId));
        return failed != null && failed.get() >= MAX_FAILURES;
    }

    public void add(String address, AccessKey key) {
        if (!GeneratedKeys.isGenerated(key.id(), key.secret())) {
            failures.get(new Attempt(address, key.id()), ignored -> new AtomicInteger())
                    .incrementAndGet();
        }
    }
}
