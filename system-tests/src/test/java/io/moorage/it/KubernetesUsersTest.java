package io.moorage.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.moorage.admin.control.RateLimits;
import io.moorage.api.kubernetes.KubernetesConnection;
import io.moorage.api.kubernetes.KubernetesUsers;
import io.moorage.api.users.UserRestrictions;
import io.moorage.api.users.Users;
import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.Subject;
import io.moorage.api.users.Users.Suspension;
import io.moorage.api.users.Users.User;
import io.moorage.client.MoorageException;
import io.moorage.crds.CommonTypes.RateLimitSpec;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.StorageUser;
import io.moorage.crds.StorageUser.Access;
import io.moorage.crds.StorageUser.StorageUserSpec;
import io.moorage.crds.StorageUserStatusBuilder;
import io.moorage.testkit.MockKubernetes;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Test;

/** Access keys of StorageUser resources and their Secrets, as an API server reads them. */
class KubernetesUsersTest {
    private static final String NAMESPACE = "storage";

    @Test
    void keysComeFromTheSecretAndStayKnownWhileKubernetesIsDown() throws Exception {
        try (MockKubernetes kubernetes = new MockKubernetes();
                KubernetesClient client = kubernetes.client()) {
            user(client, "ann", "local", Instant.now().plusSeconds(600));
            user(client, "old", "local", Instant.now().minusSeconds(1));
            user(client, "stranger", "other-cluster", Instant.now().plusSeconds(600));
            KubernetesConnection connection = new KubernetesConnection(kubernetes.client(), NAMESPACE, "local");
            try (KubernetesUsers users = new KubernetesUsers(connection)) {
                assertThatThrownBy(() -> users.find("ID-ann")).isInstanceOf(MoorageException.class);
                users.start();
                await().atMost(Duration.ofSeconds(60))
                        .ignoreExceptions()
                        .until(() -> users.find("ID-ann").isPresent());
                AccessKey key = users.find("ID-ann").orElseThrow();
                assertThat(key.secret()).isEqualTo("secret-ann");
                assertThat(key.user().grants())
                        .containsExactly(new AccessGrant("photos", "a/", AccessGrant.Access.READ_WRITE));
                assertThat(key.user().clusterRole()).isEqualTo(ClusterRole.METRICS);
                Subject web = new Subject(Subject.Kind.SERVICE_ACCOUNT, NAMESPACE + "/web");
                assertThat(users.of(List.of(web))).extracting(User::name).containsExactly("ann", "old");
                assertThat(users.byName("ann")).contains(key.user());
                assertThat(users.find("FORMER-ann").orElseThrow().secret()).isEqualTo("former-ann");
                assertThat(users.find("FORMER-old")).isEmpty();
                assertThat(users.find("EARLIER-old").orElseThrow().secret()).isEqualTo("earlier-old");
                assertThat(users.find("ID-stranger")).isEmpty();
                assertThat(users.all()).extracting(it -> it.name()).containsExactly("ann", "old");

                assertThat(key.user().rateLimits()).isEqualTo(new RateLimits(5, Long.MAX_VALUE));
                users.update("ann", new RateLimits.Update(Optional.empty(), Optional.of(2048L)));
                assertThat(users.find("ID-ann").orElseThrow().user().rateLimits())
                        .isEqualTo(new RateLimits(5, 2048));
                users.update("ann", new RateLimits.Update(Optional.of(0L), Optional.of(0L)));
                assertThat(resource(client, "ann").get().getSpec().rateLimits()).isNull();
                assertThatThrownBy(() -> users.update("stranger", RateLimits.Update.NOTHING))
                        .hasMessageContaining("there is no user");

                // create() waits for the operator, which this test plays.
                CompletableFuture<AccessKey> created = CompletableFuture.supplyAsync(
                        () -> users.create("new", ClusterRole.VIEWER, List.of(AccessGrant.EVERYTHING)),
                        Thread::startVirtualThread);
                await().atMost(Duration.ofSeconds(60))
                        .until(() -> resource(client, "new").get() != null);
                StorageUser resource = resource(client, "new").get();
                keys(client, "new", Instant.now());
                resource.setStatus(status("new", Instant.now()));
                client.resource(resource).updateStatus();
                assertThat(created.join().id()).isEqualTo("ID-new");
                assertThatThrownBy(() -> users.create("new", ClusterRole.NONE, List.of()))
                        .hasMessageContaining("exists already");
                assertThat(users.delete("new")).isTrue();
                assertThat(users.delete("new")).isFalse();

                assertThat(users.find("ID-ann")).isPresent();
                kubernetes.stop();
                assertThat(users.find("ID-ann")).isPresent();
                kubernetes.start();
            }
            connection.client().close();
        }
    }

    @Test
    void readsAndChangesTheRestrictionsOfAUser() {
        try (MockKubernetes kubernetes = new MockKubernetes();
                KubernetesClient client = kubernetes.client();
                KubernetesUsers users =
                        new KubernetesUsers(new KubernetesConnection(kubernetes.client(), NAMESPACE, "local"))) {
            user(client, "ann", "local", Instant.EPOCH);
            resource(client, "ann").editStatus(user -> {
                user.setStatus(StorageUserStatusBuilder.builder()
                        .restrictedKeys(new StorageUser.RestrictedKeys("ID-ann", List.of()))
                        .build());
                return user;
            });
            users.start();
            await().atMost(Duration.ofSeconds(60))
                    .ignoreExceptions()
                    .until(() -> users.find("ID-ann").isPresent());
            for (UserRestrictions wanted :
                    List.of(new UserRestrictions("{1}", "{2}", Optional.of(Instant.EPOCH)), UserRestrictions.NONE)) {
                users.update(
                        "ann",
                        new Users.UserChange(
                                Optional.of(ClusterRole.NONE),
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty(),
                                RateLimits.Update.NOTHING,
                                former -> wanted,
                                former -> {}));
                User changed = users.find("ID-ann").orElseThrow().user();
                assertThat(changed.restrictions()).isEqualTo(wanted);
                assertThat(changed.suspended()).isEqualTo(wanted.expiration().isPresent());
            }
        }
    }

    @Test
    void aChangeThatThisServerHasNotSeenIsNoSuccess() {
        try (MockKubernetes kubernetes = new MockKubernetes();
                KubernetesClient client = kubernetes.client()) {
            user(client, "ann", "local", Instant.now());
            KubernetesUsers users = new KubernetesUsers(new KubernetesConnection(client, NAMESPACE, "local"));
            try (users) {
                users.start();
                await().atMost(Duration.ofSeconds(60))
                        .ignoreExceptions()
                        .until(() -> users.byName("ann").isPresent());
            }
            assertThatThrownBy(() -> users.update("ann", new RateLimits.Update(Optional.of(1L), Optional.empty())))
                    .hasMessageContaining("keeps its former rights");
        }
    }

    @Test
    void concurrentRequestsShareOneReadOfTheSecret() throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        try (MockKubernetes kubernetes = new MockKubernetes();
                KubernetesClient client = kubernetes.client();
                KubernetesUsers users = new KubernetesUsers(new KubernetesConnection(client, NAMESPACE, "local"))) {
            user(client, "ann", "local", Instant.now());
            users.start();
            await().atMost(Duration.ofSeconds(60))
                    .ignoreExceptions()
                    .until(() -> users.byName("ann").isPresent());
            Secret first =
                    client.secrets().inNamespace(NAMESPACE).list().getItems().get(0);
            first.getData().put("secretAccessKey", Base64.getEncoder().encodeToString("first read".getBytes(UTF_8)));
            kubernetes
                    .server()
                    .expect()
                    .get()
                    .delay(300, TimeUnit.MILLISECONDS)
                    .withPath("/api/v1/namespaces/" + NAMESPACE + "/secrets/"
                            + first.getMetadata().getName())
                    .andReturn(200, first)
                    .once();

            CyclicBarrier together = new CyclicBarrier(16);
            Callable<String> request = () -> {
                together.await();
                return users.find("ID-ann").orElseThrow().secret();
            };
            assertThat(threads.invokeAll(Collections.nCopies(together.getParties(), request)))
                    .extracting(Future::get)
                    .filteredOn("first read"::equals)
                    .hasSizeGreaterThan(1);
        } finally {
            threads.shutdown();
        }
    }

    @Test
    void aRestoredUserIsTheSameAndANamesakeIsNot() {
        try (MockKubernetes kubernetes = new MockKubernetes();
                KubernetesClient client = kubernetes.client();
                KubernetesUsers users = new KubernetesUsers(new KubernetesConnection(client, NAMESPACE, "local"))) {
            user(client, "ann", "local", Instant.EPOCH);
            String uid = resource(client, "ann").get().getMetadata().getUid();
            users.start();
            Callable<String> incarnation =
                    () -> users.find("ID-ann").orElseThrow().user().incarnation();
            ConditionFactory soon = await().atMost(Duration.ofSeconds(60)).ignoreExceptions();
            String first = soon.until(incarnation, uid::endsWith);

            resource(client, "ann").delete();
            client.secrets().inNamespace(NAMESPACE).withName("ann").delete();
            user(client, "ann", "local", Instant.EPOCH);
            soon.until(incarnation, next -> !next.equals(first));

            resource(client, "ann").edit(user -> {
                user.getMetadata().setAnnotations(Map.of(StorageUser.ORIGIN_ANNOTATION, "ann/" + uid));
                return user;
            });
            soon.until(incarnation, first::equals);
        }
    }

    @Test
    void reportsEachBeginAndEndOfASuspensionThatKubectlMakes() {
        try (MockKubernetes kubernetes = new MockKubernetes();
                KubernetesClient client = kubernetes.client();
                KubernetesUsers users = new KubernetesUsers(new KubernetesConnection(client, NAMESPACE, "local"))) {
            for (String cluster : List.of("local", "other")) {
                user(client, cluster, cluster, Instant.EPOCH);
                suspend(client, cluster, "ann");
            }
            users.start();
            await().atMost(Duration.ofSeconds(60))
                    .ignoreExceptions()
                    .until(() -> users.byName("local").isPresent());
            List<Suspension> seen = new CopyOnWriteArrayList<>();
            users.onSuspension(seen::add);
            suspend(client, "local", "bob");
            resource(client, "local").delete();

            await().atMost(Duration.ofSeconds(60))
                    .untilAsserted(() -> assertThat(seen.stream().distinct())
                            .map(Suspension::person)
                            .containsExactly("ann", "ann", "bob", "bob"));
            assertThat(seen).map(Suspension::step).isSorted();
        }
    }

    private static void suspend(KubernetesClient client, String user, String person) {
        String patch = """
                [{"op": "add", "path": "/spec/suspended", "value": true},
                 {"op": "add", "path": "/spec/subjects", "value": [{"kind": "User", "name": "%s"}]}]""";
        resource(client, user).patch(PatchContext.of(PatchType.JSON), patch.formatted(person));
    }

    private static Resource<StorageUser> resource(KubernetesClient client, String name) {
        return client.resources(StorageUser.class).inNamespace(NAMESPACE).withName(name);
    }

    private static void user(KubernetesClient client, String name, String cluster, Instant formerUntil) {
        StorageUser user = new StorageUser();
        user.setMetadata(
                new ObjectMetaBuilder().withName(name).withNamespace(NAMESPACE).build());
        user.setSpec(new StorageUserSpec(
                new Reference(cluster),
                null,
                List.of(new StorageUser.Grant("photos", "a/", Access.READ_WRITE)),
                StorageUser.ClusterRole.METRICS,
                List.of(new StorageUser.Subject(StorageUser.SubjectKind.SERVICE_ACCOUNT, "web", null)),
                new RateLimitSpec(5L, new Quantity("1e999")),
                false,
                null,
                null,
                null,
                null,
                null));
        user.setStatus(status(name, formerUntil));
        client.resource(user).create();
        client.resource(user).updateStatus();
        keys(client, name, formerUntil);
    }

    private static StorageUser.StorageUserStatus status(String name, Instant formerUntil) {
        return StorageUserStatusBuilder.builder()
                .accessKeyId("ID-" + name)
                .secretRef(new Reference(name))
                .formerAccessKeyId("FORMER-" + name)
                .formerExpirationTime(formerUntil.toString())
                .earlierKeys(List.of(new StorageUser.FormerKey("EARLIER-" + name, "2999-01-01T00:00:00Z")))
                .build();
    }

    private static void keys(KubernetesClient client, String name, Instant formerUntil) {
        client.resource(new SecretBuilder()
                        .withNewMetadata()
                        .withName(name)
                        .withNamespace(NAMESPACE)
                        .endMetadata()
                        .withData(Map.of(
                                "accessKeyId", base64("ID-" + name),
                                "secretAccessKey", base64("secret-" + name),
                                "formerAccessKeyId", base64("FORMER-" + name),
                                "formerSecretAccessKey", base64("former-" + name),
                                "formerAccessKeyId2", base64("EARLIER-" + name),
                                "formerSecretAccessKey2", base64("earlier-" + name)))
                        .build())
                .create();
    }

    private static String base64(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }
}
