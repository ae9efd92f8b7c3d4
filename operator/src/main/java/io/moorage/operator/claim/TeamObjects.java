package io.moorage.operator.claim;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Finds the Volumes and StorageUsers of a namespace's claims, with everything that this operator has added, although the caches may lag.
 *
 * <p>A listing for each new claim would cost quadratic work. So this class lists a namespace at most once a minute, and remembers the names
 * of the objects in which the caches differed then, or that were written since. It reads only those again, until the caches agree. Callers
 * hold the {@linkplain ClaimRelease#lock lock of the namespace}.
 */
@NullMarked
final class TeamObjects {
    /** Also bounds for how long a lagging cache can hide an administrator's edit. */
    private static final Duration LISTING_LIFETIME = Duration.ofMinutes(1);

    private record Holder(String team, String clusterNamespace) {
        Holder(ClaimPermit permit) {
            this(permit.namespace(), permit.clusterNamespace());
        }
    }

    private record Reference(Class<? extends HasMetadata> type, String name) {
        Reference(HasMetadata object) {
            this(object.getClass(), object.getMetadata().getName());
        }
    }

    private final KubernetesClient kubernetes;
    private final ClaimRelease release;
    private final Cache<Holder, Set<Reference>> uncached = Caffeine.newBuilder()
            .executor(Runnable::run)
            .expireAfterWrite(LISTING_LIFETIME)
            .build();

    TeamObjects(KubernetesClient kubernetes, ClaimRelease release) {
        this.kubernetes = kubernetes;
        this.release = release;
    }

    /** To be called before a write, because a write that fails may have taken effect. */
    void expectWrites(ClaimPermit permit, Class<? extends HasMetadata> type, List<String> names) {
        Set<Reference> references = uncached.getIfPresent(new Holder(permit));
        if (references != null) {
            names.forEach(name -> references.add(new Reference(type, name)));
        }
    }

    /** @param cached what the caches have of the namespace in the cluster's namespace */
    List<HasMetadata> find(ClaimPermit permit, Stream<? extends HasMetadata> cached) {
        Map<Reference, HasMetadata> objects = new HashMap<>();
        cached.forEach(object -> objects.put(new Reference(object), object));
        Set<Reference> references = uncached.getIfPresent(new Holder(permit));
        if (references == null) {
            List<HasMetadata> listed =
                    release.list(permit.clusterNamespace(), ClaimMark.NAMESPACE_LABEL + "=" + permit.namespace());
            Set<Reference> differing = new HashSet<>(objects.keySet());
            for (HasMetadata object : listed) {
                Reference reference = new Reference(object);
                if (isCurrent(objects.get(reference), object)) {
                    differing.remove(reference);
                } else {
                    differing.add(reference);
                }
            }
            uncached.put(new Holder(permit), differing);
            return listed;
        }
        for (Reference reference : List.copyOf(references)) {
            HasMetadata present = kubernetes
                    .resources(reference.type())
                    .inNamespace(permit.clusterNamespace())
                    .withName(reference.name())
                    .get();
            if (isCurrent(objects.get(reference), present)) {
                references.remove(reference);
            }
            objects.compute(reference, (_, _) -> present);
        }
        return List.copyOf(objects.values());
    }

    /** Whether the cache agrees with Kubernetes. Null stands for an object that does not exist. */
    private static boolean isCurrent(@Nullable HasMetadata cached, @Nullable HasMetadata present) {
        if (cached == null || present == null) {
            return cached == null && present == null;
        }
        return cached.getMetadata().getUid().equals(present.getMetadata().getUid())
                && Objects.equals(
                        cached.getMetadata().getGeneration(),
                        present.getMetadata().getGeneration());
    }
}
