package io.moorage.api.kubernetes;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.base.Splitter;
import com.google.common.base.Throwables;
import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.Uninterruptibles;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.informers.ResourceEventHandler;
import io.fabric8.kubernetes.client.informers.SharedIndexInformer;
import io.moorage.admin.control.RateLimits;
import io.moorage.api.users.Team;
import io.moorage.api.users.UserRestrictions;
import io.moorage.api.users.Users;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.Subject;
import io.moorage.api.users.Users.User;
import io.moorage.client.MoorageException;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.GrantTimes;
import io.moorage.crds.ImportedKeys;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageUser;
import io.moorage.crds.StorageUser.Access;
import io.moorage.crds.StorageUser.StorageUserStatus;
import io.moorage.crds.StorageUserSpecBuilder;
import io.moorage.protocol.v1.ErrorCode;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Users as StorageUser resources, whose access keys the operator writes to Secrets. StorageUsers are watched. A Secret is read when a
 * request is signed with its key, and cached for 5 s, or for as long as the Kubernetes API is unavailable. Thread-safe.
 */
public final class KubernetesUsers implements Users, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(KubernetesUsers.class);
    private static final Duration MAX_AGE = Duration.ofSeconds(5);
    private static final Duration SECRET_WAIT = Duration.ofSeconds(10);
    private static final long POLL_MS = 100;
    private static final String LIMITED_BY_TEAM = "limited-by-team";

    /** When this process first used each generation of a user. That dates a grant until the operator has done so. */
    private static final Cache<String, Instant> FIRST_SEEN =
            Caffeine.newBuilder().maximumSize(10_000).build();

    /** An access key, and the state of its StorageUser from which it was read. */
    private record FreshKey(AccessKey key, StorageUser source) {}

    private final KubernetesConnection kubernetes;
    private final KubernetesErrors errors = new KubernetesErrors();
    private final SharedIndexInformer<StorageUser> users;
    private final Cache<String, FreshKey> fresh =
            Caffeine.newBuilder().expireAfterWrite(MAX_AGE).maximumSize(10_000).build();
    /** Running reads of Secrets by access key id. All requests of a busy key miss {@link #fresh} at the same moment. */
    private final Map<String, FutureTask<Optional<Secret>>> reading = new ConcurrentHashMap<>();

    private final Cache<String, AccessKey> known =
            Caffeine.newBuilder().maximumSize(10_000).build();

    /** @param kubernetes is not closed together with this object */
    public KubernetesUsers(KubernetesConnection kubernetes) {
        this.kubernetes = kubernetes;
        this.users = kubernetes
                .client()
                .resources(StorageUser.class)
                .inNamespace(kubernetes.namespace())
                .runnableInformer(0);
        users.addIndexers(Map.of(LIMITED_BY_TEAM, this::teamIfLimited));
    }

    /** Starts to watch; does not block. */
    public void start() {
        users.exceptionHandler((started, e) -> {
            LOG.debug("cannot watch storageusers; retrying: {}", KubernetesErrors.text(e));
            return true;
        });
        users.start();
    }

    @Override
    public Optional<AccessKey> find(String accessKeyId) {
        FreshKey cached = fresh.getIfPresent(accessKeyId);
        if (cached != null && isCurrent(cached)) {
            return Optional.of(cached.key());
        }
        checkSynced();
        Optional<StorageUser> owner = storageUsers().stream()
                .filter(user -> hasKey(user, accessKeyId))
                // Two users may import the same key at the same moment. All servers choose the same one.
                .min(Comparator.comparing(user -> user.getMetadata().getName()));
        if (owner.isEmpty()) {
            known.invalidate(accessKeyId);
            return Optional.empty();
        }
        try {
            Optional<AccessKey> found =
                    sharedSecret(owner.get(), accessKeyId).flatMap(secret -> key(owner.get(), secret, accessKeyId));
            found.ifPresentOrElse(
                    key -> {
                        fresh.put(accessKeyId, new FreshKey(key, owner.get()));
                        known.put(accessKeyId, key);
                    },
                    () -> known.invalidate(accessKeyId));
            return found;
        } catch (KubernetesClientException e) {
            AccessKey stale = known.getIfPresent(accessKeyId);
            if (stale == null) {
                throw errors.of(
                        e, "the Secret of user '" + owner.get().getMetadata().getName() + "'");
            }
            // Combines the cached secret with the grants and the suspension of the watched StorageUser.
            return Optional.of(new AccessKey(stale.id(), stale.secret(), user(owner.get())));
        }
    }

    private void checkSynced() {
        if (!users.hasSynced()) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_UNAVAILABLE,
                    "the users are not known yet: the Kubernetes API has not answered since this server started",
                    0,
                    false,
                    Duration.ofSeconds(1),
                    null);
        }
    }

    /** Lets a change of the user take effect with the watch's event, not when the cache's entry expires. */
    private boolean isCurrent(FreshKey cached) {
        StorageUser user = watched(cached.key().user().name());
        return user != null
                && Objects.equals(
                        user.getMetadata().getResourceVersion(),
                        cached.source().getMetadata().getResourceVersion())
                && hasKey(user, cached.key().id());
    }

    /** Returns null if the namespace has no such user. */
    private StorageUser watched(String name) {
        return users.getStore().getByKey(kubernetes.namespace() + "/" + name);
    }

    private List<StorageUser> storageUsers() {
        return users.getStore().list().stream().filter(this::isOfCluster).toList();
    }

    private boolean isOfCluster(StorageUser user) {
        return user.getSpec() != null
                && user.getSpec().clusterRef() != null
                && kubernetes.cluster().equals(user.getSpec().clusterRef().name());
    }

    /** Whether a user has an access key. After a rotation, each former key stays valid until its expiration time. */
    private static boolean hasKey(StorageUser user, String accessKeyId) {
        StorageUserStatus status = user.getStatus();
        if (user.getMetadata().getDeletionTimestamp() != null || status == null) {
            return false;
        }
        return accessKeyId.equals(status.currentKeyId())
                || UserSpecs.workingFormerKeys(user).anyMatch(key -> accessKeyId.equals(key.accessKeyId()));
    }

    /** Reads a user's Secret, or waits for the running read for the same access key. */
    private Optional<Secret> sharedSecret(StorageUser user, String accessKeyId) {
        FutureTask<Optional<Secret>> own = new FutureTask<>(() -> secret(user));
        FutureTask<Optional<Secret>> read = reading.computeIfAbsent(accessKeyId, id -> own);
        if (read == own) {
            own.run();
            reading.remove(accessKeyId);
        }
        try {
            return Uninterruptibles.getUninterruptibly(read);
        } catch (ExecutionException e) {
            Throwables.throwIfUnchecked(e.getCause());
            throw new IllegalStateException(e);
        }
    }

    private Optional<Secret> secret(StorageUser user) {
        Reference reference = user.getStatus().secretRef();
        return Optional.ofNullable(kubernetes
                .client()
                .secrets()
                .inNamespace(kubernetes.namespace())
                .withName(reference == null ? user.getMetadata().getName() : reference.name())
                .get());
    }

    /** Reads an access key from a Secret, which also holds the former ones: formerAccessKeyId, formerAccessKeyId2 and so on. */
    private Optional<AccessKey> key(StorageUser user, Secret secret, String accessKeyId) {
        Map<String, String> entries = Objects.requireNonNullElse(secret.getData(), Map.of());
        return entries.keySet().stream()
                .filter(name -> name.equals("accessKeyId") || name.startsWith("formerAccessKeyId"))
                .filter(name -> accessKeyId.equals(data(secret, name)))
                .min(Comparator.naturalOrder())
                .map(name ->
                        name.equals("accessKeyId") ? "secretAccessKey" : name.replace("AccessKeyId", "SecretAccessKey"))
                .map(name -> data(secret, name))
                .map(value -> new AccessKey(accessKeyId, value, user(user)));
    }

    private static String data(Secret secret, String name) {
        Map<String, String> data = secret.getData();
        return data == null || !data.containsKey(name)
                ? null
                : new String(Base64.getDecoder().decode(data.get(name)), StandardCharsets.UTF_8);
    }

    private User user(StorageUser user) {
        String created = user.getMetadata().getCreationTimestamp();
        return new User(
                user.getMetadata().getName(),
                user.getStatus() == null || user.getStatus().currentKeyId() == null
                        ? ""
                        : user.getStatus().currentKeyId(),
                // The field that cannot be read may be the one that restricts the user.
                Boolean.TRUE.equals(user.getSpec().suspended())
                        || user.unreadable().isPresent(),
                role(user.getSpec().clusterRole()),
                user.getSpec().grants().stream()
                        .map(grant -> new AccessGrant(grant.volume(), grant.prefix(), access(grant.access())))
                        .toList(),
                user.getSpec().subjects().stream()
                        .map(subject -> subject(subject, user.getMetadata().getNamespace()))
                        .toList(),
                created == null ? Instant.EPOCH : Instant.parse(created),
                RateLimitSpecs.limits(user.getSpec().rateLimits()),
                incarnation(user),
                user.getStatus() == null || user.getStatus().revocationTime() == null
                        ? Instant.EPOCH
                        : Instant.parse(user.getStatus().revocationTime()),
                grantTimes(user),
                team(user),
                UserSpecs.restrictions(user.getSpec()));
    }

    private Team team(StorageUser user) {
        String name = user.getMetadata().getLabels().get(Moorage.TEAM_LABEL);
        if (name == null) {
            return Team.NONE;
        }
        RateLimits limits = users.getIndexer().byIndex(LIMITED_BY_TEAM, name).stream()
                .map(member -> RateLimitSpecs.limits(member.getSpec().rateLimits()))
                .reduce(RateLimits.NONE, RateLimits::strictest);
        String actions = user.getMetadata().getAnnotations().getOrDefault(Moorage.BUCKET_ACTIONS_ANNOTATION, "");
        return new Team(
                name, limits, Set.copyOf(Splitter.on(',').omitEmptyStrings().splitToList(actions)));
    }

    private List<String> teamIfLimited(StorageUser user) {
        return Stream.ofNullable(user.getMetadata().getLabels().get(Moorage.TEAM_LABEL))
                .filter(team -> isOfCluster(user) && user.getSpec().rateLimits() != null)
                .toList();
    }

    private static Map<AccessGrant, Instant> grantTimes(StorageUser user) {
        Instant seen = FIRST_SEEN.get(
                user.getMetadata().getUid() + " " + user.getMetadata().getGeneration(), generation -> Instant.now());
        return GrantTimes.of(user, seen).stream()
                .collect(Collectors.toMap(
                        dated -> new AccessGrant(dated.volume(), dated.prefix(), access(dated.access())),
                        dated -> Instant.parse(dated.startTime()),
                        Comparators::min));
    }

    /** Returns the last 48 bits of the UID, which are random. A user that is restored from a backup of Kubernetes stays the same. */
    private static String incarnation(StorageUser user) {
        String uid = StorageUser.recordedUid(user).orElse(user.getMetadata().getUid());
        return uid.substring(uid.lastIndexOf('-') + 1);
    }

    private static ClusterRole role(StorageUser.ClusterRole role) {
        return role == null ? ClusterRole.NONE : ClusterRole.valueOf(role.name());
    }

    private static Subject subject(StorageUser.Subject subject, String namespace) {
        Subject.Kind kind = Subject.Kind.valueOf(subject.kind().name());
        return new Subject(
                kind,
                kind == Subject.Kind.SERVICE_ACCOUNT
                        ? (subject.namespace() == null ? namespace : subject.namespace()) + "/" + subject.name()
                        : subject.name());
    }

    private static AccessGrant.Access access(Access access) {
        return switch (access) {
            case READ_ONLY -> AccessGrant.Access.READ_ONLY;
            case READ_WRITE -> AccessGrant.Access.READ_WRITE;
            case ADMIN -> AccessGrant.Access.ADMIN;
            case OWNER -> AccessGrant.Access.OWNER;
        };
    }

    @Override
    public List<User> all() {
        return storageUsers().stream()
                .map(this::user)
                .sorted(Comparator.comparing(User::name))
                .toList();
    }

    @Override
    public Optional<User> byName(String name) {
        checkSynced();
        return Optional.ofNullable(watched(name))
                .filter(user -> isOfCluster(user) && !user.isMarkedForDeletion())
                .map(this::user);
    }

    /** Until the operator has given the user its keys, it may be a namesake. */
    @Override
    public Instant nameReusedAt(String name) {
        StorageUser user = watched(name);
        if (user == null) {
            return Instant.EPOCH;
        }
        StorageUserStatus status = user.getStatus();
        String time = status == null || status.currentKeyId() == null
                ? user.getMetadata().getCreationTimestamp()
                : status.nameReuseTime();
        return time == null ? Instant.EPOCH : Instant.parse(time);
    }

    @Override
    public List<User> of(List<Subject> subjects) {
        return listing(new HashSet<>(subjects)::contains);
    }

    @Override
    public List<User> listing(Predicate<Subject> isWanted) {
        checkSynced();
        List<User> listing = new ArrayList<>();
        for (StorageUser user : storageUsers()) {
            for (StorageUser.Subject listed : user.getSpec().subjects()) {
                if (isWanted.test(subject(listed, kubernetes.namespace())) && !user.isMarkedForDeletion()) {
                    listing.add(user(user));
                    break;
                }
            }
        }
        listing.sort(Comparator.comparing(User::name));
        return listing;
    }

    @Override
    public void onSuspension(Consumer<Suspension> listener) {
        users.addEventHandler(new ResourceEventHandler<>() {
            @Override
            public void onAdd(StorageUser added) {
                suspensions(added, false).forEach(listener);
            }

            @Override
            public void onUpdate(StorageUser before, StorageUser after) {
                // After a break in the watch, a deletion and a creation arrive as one update.
                if (!suspensions(before, false).equals(suspensions(after, false))) {
                    onDelete(before, true);
                    onAdd(after);
                }
            }

            @Override
            public void onDelete(StorageUser deleted, boolean isStateUnknown) {
                suspensions(deleted, true).forEach(listener);
            }
        });
    }

    private List<Suspension> suspensions(StorageUser user, boolean isOver) {
        ObjectMeta metadata = user.getMetadata();
        return isOfCluster(user) && !user.isMarkedForDeletion()
                ? user(user).suspensions(metadata.getUid(), metadata.getGeneration(), isOver)
                : List.of();
    }

    /** Creates a StorageUser, and waits up to 10 s until the operator has created its access key. */
    @Override
    public AccessKey create(
            String name, ClusterRole role, List<AccessGrant> grants, RateLimits limits, UserRestrictions restrictions) {
        return create(name, role, grants, limits, restrictions, null);
    }

    /** Passes the key to the operator in a Secret that exists only meanwhile. */
    @Override
    public AccessKey createWithKey(
            String name,
            ClusterRole role,
            List<AccessGrant> grants,
            RateLimits limits,
            UserRestrictions restrictions,
            String accessKeyId,
            String secret) {
        Optional<String> problem = ImportedKeys.findProblem(accessKeyId, secret)
                .or(() -> find(accessKeyId)
                        .filter(key -> !key.user().name().equals(name))
                        .map(key -> "user '" + key.user().name() + "' has the access key " + accessKeyId
                                + " already; delete that user, or give another key"));
        if (problem.isPresent()) {
            throw new MoorageException(ErrorCode.ERROR_CODE_INVALID_ARGUMENT, problem.get());
        }
        Base64.Encoder base64 = Base64.getEncoder();
        Secret carrier = new SecretBuilder()
                .withNewMetadata()
                .withName("imported-key-" + UUID.randomUUID())
                .withNamespace(kubernetes.namespace())
                .endMetadata()
                .addToData(ImportedKeys.ID, base64.encodeToString(accessKeyId.getBytes(StandardCharsets.UTF_8)))
                .addToData(ImportedKeys.SECRET, base64.encodeToString(secret.getBytes(StandardCharsets.UTF_8)))
                .build();
        try {
            kubernetes.client().resource(carrier).create();
            boolean isNeeded = false;
            try {
                return create(
                        name,
                        role,
                        grants,
                        limits,
                        restrictions,
                        new Reference(carrier.getMetadata().getName()));
            } catch (MoorageException e) {
                // The user exists, and the operator has yet to read the key.
                isNeeded = e.code() == ErrorCode.ERROR_CODE_UNAVAILABLE;
                throw e;
            } finally {
                if (!isNeeded) {
                    kubernetes.client().resource(carrier).delete();
                }
            }
        } catch (KubernetesClientException e) {
            throw errors.of(e, "user '" + name + "'");
        }
    }

    /** @param importKeyFrom null: the key is random */
    private AccessKey create(
            String name,
            ClusterRole role,
            List<AccessGrant> grants,
            RateLimits limits,
            UserRestrictions restrictions,
            Reference importKeyFrom) {
        StorageUser user = new StorageUser();
        user.setMetadata(new ObjectMetaBuilder()
                .withName(name)
                .withNamespace(kubernetes.namespace())
                .build());
        user.setSpec(UserSpecs.restrict(StorageUserSpecBuilder.builder(), restrictions)
                .clusterRef(new Reference(kubernetes.cluster()))
                .grants(UserSpecs.grants(grants))
                .clusterRole(UserSpecs.role(role))
                .rateLimits(RateLimitSpecs.spec(limits))
                .importKeyFrom(importKeyFrom)
                .build());
        try {
            kubernetes.client().resource(user).create();
            return awaitKeys(name, "created", "");
        } catch (KubernetesClientException e) {
            if (e.getCode() == 409) {
                throw new MoorageException(ErrorCode.ERROR_CODE_ALREADY_EXISTS, "user '" + name + "' exists already");
            }
            throw errors.of(e, "user '" + name + "'");
        }
    }

    /** Waits until this server has seen the user with an access key other than the former one, and can read its secret. */
    private AccessKey awaitKeys(String name, String done, String formerId) {
        long end = System.nanoTime() + SECRET_WAIT.toNanos();
        while (System.nanoTime() < end) {
            Optional<AccessKey> key = storageUsers().stream()
                    .filter(user -> user.getMetadata().getName().equals(name) && user.getStatus() != null)
                    .filter(user -> user.getStatus().currentKeyId() != null
                            && !user.getStatus().currentKeyId().equals(formerId))
                    .findFirst()
                    .flatMap(this::newKey);
            if (key.isPresent()) {
                return key.get();
            }
            try {
                TimeUnit.MILLISECONDS.sleep(POLL_MS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                break;
            }
        }
        throw new MoorageException(
                ErrorCode.ERROR_CODE_UNAVAILABLE,
                "StorageUser '" + name + "' was " + done + ", but the operator has not created its access key within "
                        + SECRET_WAIT.toSeconds() + " s; it will be in the Secret that the status names",
                0,
                true,
                Duration.ofSeconds(5),
                null);
    }

    private Optional<AccessKey> newKey(StorageUser user) {
        try {
            return secret(user)
                    .flatMap(secret -> key(user, secret, user.getStatus().currentKeyId()));
        } catch (KubernetesClientException e) {
            if (e.getCode() == 403) {
                // The operator adds a new Secret to this server's Role a moment after it has reported the key.
                return Optional.empty();
            }
            throw e;
        }
    }

    @Override
    public User update(String name, UserChange change) {
        StorageUser changed = patch(name, user -> {
            change.check().accept(user(user));
            return UserSpecs.patch(user, change);
        });
        // Lets the next request to this server see the change. Other servers follow within MAX_AGE.
        awaitUnwatched(changed, changed.getMetadata().getGeneration(), "is changed, but keeps its former rights");
        fresh.invalidateAll();
        return user(changed);
    }

    @Override
    public AccessKey rotateKey(String name, boolean revokesFormer) {
        String formerId = user(patch(name, user -> UserSpecs.rotation(user, revokesFormer)))
                .accessKeyId();
        try {
            return awaitKeys(name, "changed", formerId);
        } catch (KubernetesClientException e) {
            throw errors.of(e, "user '" + name + "'");
        } finally {
            fresh.invalidateAll();
        }
    }

    private StorageUser patch(String name, Function<StorageUser, ResourcePatcher.JsonPatch> change) {
        Supplier<MoorageException> notFound = () -> notFound(name);
        if (byName(name).isEmpty()) {
            throw notFound.get();
        }
        return new ResourcePatcher(errors).patch(resource(name), "patch user '" + name + "'", change, notFound);
    }

    @Override
    public boolean delete(String name) {
        try {
            StorageUser user = resource(name).get();
            if (user == null
                    || !kubernetes.cluster().equals(user.getSpec().clusterRef().name())) {
                return false;
            }
            boolean existed = !resource(name).delete().isEmpty();
            awaitUnwatched(user, Long.MAX_VALUE, "is deleted, but its keys work");
            fresh.invalidateAll();
            return existed;
        } catch (KubernetesClientException e) {
            throw errors.of(e, "user '" + name + "'");
        }
    }

    /** Waits until this server acts on no earlier generation of a user, for at most {@link #SECRET_WAIT}. */
    private void awaitUnwatched(StorageUser written, long generation, String meanwhile) {
        long end = System.nanoTime() + SECRET_WAIT.toNanos();
        while (storageUsers().stream()
                .anyMatch(user -> !user.isMarkedForDeletion()
                        && VolumeResources.sameObject(user, written)
                        && user.getMetadata().getGeneration() < generation)) {
            if (System.nanoTime() - end > 0) {
                throw new MoorageException(
                        ErrorCode.ERROR_CODE_UNAVAILABLE,
                        "StorageUser '" + written.getMetadata().getName() + "' " + meanwhile
                                + " until Kubernetes has notified this server",
                        0,
                        true,
                        Duration.ofSeconds(1),
                        null);
            }
            Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(20));
        }
    }

    private io.fabric8.kubernetes.client.dsl.Resource<StorageUser> resource(String name) {
        return kubernetes.requested(StorageUser.class, name, KubernetesUsers::notFound);
    }

    private static MoorageException notFound(String name) {
        return new MoorageException(ErrorCode.ERROR_CODE_NOT_FOUND, "there is no user '" + name + "'");
    }

    @Override
    public void close() {
        users.stop();
    }
}
