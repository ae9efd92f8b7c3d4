package io.moorage.operator.cluster.certificates;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.security.GeneralSecurityException;
import java.util.List;

/**
 * Remembers up to 10,000 results of signature checks. Each takes up to a millisecond, and every round of every cluster
 * repeats a dozen of them. Thread-safe.
 */
final class SignatureChecks {
    private static final Cache<List<Object>, Boolean> RESULTS =
            Caffeine.newBuilder().executor(Runnable::run).maximumSize(10_000).build();

    /** Throws if the signature is wrong. */
    interface Check {
        void run() throws GeneralSecurityException;
    }

    private SignatureChecks() {}

    /** Returns whether a check succeeds. Its result must depend on nothing but the two objects. */
    static boolean check(Object one, Object other, Check check) {
        return RESULTS.get(List.of(one, other), key -> {
            try {
                check.run();
                return true;
            } catch (GeneralSecurityException e) {
                return false;
            }
        });
    }
}
