package io.moorage.mover.assignment;

import io.moorage.objectstore.RepositoryException;
import io.moorage.objectstore.TargetLocation;
import io.moorage.objectstore.TargetLocation.Credential;
import io.moorage.protocol.v1.StoreLocation;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Turns the locations that the operator hands over into those of the object-store module. Thread-safe. */
@NullMarked
public final class StoreLocations {
    private final boolean allowsDirectories;

    /** @param allowsDirectories false in a pod, where a directory would be lost with the container */
    public StoreLocations(boolean allowsDirectories) {
        this.allowsDirectories = allowsDirectories;
    }

    /** Allows the mover's own workload identity, because a user who may name a store also controls this pod. */
    public TargetLocation target(StoreLocation location) throws RepositoryException {
        if (location.getUrl().startsWith("file:") && !allowsDirectories) {
            throw new RepositoryException(location.getUrl()
                    + " is a directory; directories are only for clusters of `moorage up`: use an object store");
        }
        return TargetLocation.of(location).withIdentity(true);
    }

    /**
     * Returns a location whose open target always uses the newest credentials, so that a job can outlast lent ones. It ignores
     * credentials for another URL or endpoint.
     *
     * @param newest is called before each request, from any thread
     */
    public TargetLocation target(Supplier<StoreLocation> newest) throws RepositoryException {
        StoreLocation first = newest.get();
        // Decoding a system's bundle of CAs takes longer than a request.
        record Decoded(StoreLocation location, Map<Credential, String> credentials) {}
        AtomicReference<Decoded> last = new AtomicReference<>(new Decoded(first, credentials(first)));
        return target(first).withRenewal(() -> {
            StoreLocation next = newest.get();
            if (!next.equals(Objects.requireNonNull(last.get()).location())
                    && next.getUrl().equals(first.getUrl())
                    && next.getEndpoint().equals(first.getEndpoint())) {
                last.set(new Decoded(next, credentials(next)));
            }
            return Objects.requireNonNull(last.get()).credentials();
        });
    }

    public static Map<Credential, String> credentials(StoreLocation location) {
        return TargetLocation.of(location).credentials();
    }
}
