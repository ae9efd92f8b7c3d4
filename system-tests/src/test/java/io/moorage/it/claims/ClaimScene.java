package io.moorage.it.claims;

import static io.moorage.it.claims.ClaimCluster.NAMESPACE;
import static io.moorage.it.claims.ClaimCluster.patch;
import static io.moorage.it.claims.ClaimCluster.soon;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Iterables;
import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.moorage.crds.BucketClaim;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageUser;
import io.moorage.crds.Volume;
import io.moorage.it.claims.Team.Bucket;
import io.moorage.it.claims.Team.Claim;
import io.moorage.protocol.ByteSize;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/** Two teams and the platform team on one cluster: how they reach it, and the comparison of the model with real requests. */
final class ClaimScene {
    /** The platform team has a Volume with the bucket name of this claim, or the data of a deleted one. */
    static final String TAKEN = "taken";

    /** Each team has a Secret of its own with this name. */
    static final String OWN_SECRET = "tls";

    static final List<String> FILES = List.of("docs/id", "id");

    private static final Set<String> REFUSALS = Set.of("LimitExceeded", "BucketNameTaken");

    final ClaimCluster cluster;
    final KubernetesClient kubernetes;

    /** With a hyphen, the claim b-c of the first team and the claim c of the second would get the same name. */
    final List<Team> teams;

    final List<Key> endedKeys = new ArrayList<>();
    final List<Key> suspendedKeys = new ArrayList<>();
    private final Key platform;

    ClaimScene(ClaimCluster cluster) {
        this.cluster = cluster;
        kubernetes = cluster.kubernetes;
        String name = "t" + UUID.randomUUID().toString().substring(0, 8);
        teams = List.of(new Team(name, true), new Team(name + "-b", false));
        writeRules(teams);
        teams.forEach(this::createNamespace);
        cluster.create(StorageUser.class, NAMESPACE, name, "spec: {clusterRef: {name: local}, clusterRole: Admin}");
        for (Team team : teams) {
            Bucket bucket = new Bucket();
            bucket.owner = -1;
            bucket.name = team.namespace + "." + TAKEN;
            bucket.size = Team.MIB;
            team.buckets.put(TAKEN, bucket);
            cluster.create(Volume.class, NAMESPACE, bucket.name, "spec: {clusterRef: {name: local}, replicas: 1}");
        }
        Resource<Secret> secret = kubernetes.secrets().inNamespace(NAMESPACE).withName(name);
        platform = Key.ofUser(soon().until(secret::get, found -> found != null));
        teams.forEach(team -> sign(platform, team.buckets.get(TAKEN)));
        Bucket deleted = teams.get(0).buckets.get(TAKEN);
        volume(deleted).delete();
        deleted.size = 0;
    }

    /** Admits these teams, and no others. */
    void writeRules(List<Team> admitted) {
        List<String> rules = admitted.stream()
                .map(team -> "{%s, 'maxSize': '%d', 'maxClaims': %d, 'volumeSpec': {'replicas': 1%s}}"
                        .formatted(
                                (team.isListed
                                                ? "'namespaces': ['%s'], 'allowPublicRead': true"
                                                : "'namespaceSelector': {'matchLabels': {'team': '%s'}}")
                                        .formatted(team.namespace),
                                team.maxSize,
                                Team.MAX_CLAIMS,
                                team.hasVersions() ? ", 'versioning': 'Enabled'" : ""))
                .toList();
        patch(cluster.storageCluster(), "{'spec': {'bucketClaims': " + rules + "}}");
    }

    void createNamespace(Team team) {
        kubernetes
                .resource(new NamespaceBuilder()
                        .withNewMetadata()
                        .withName(team.namespace)
                        .addToLabels("team", team.namespace)
                        .endMetadata()
                        .build())
                .create();
        cluster.create(Secret.class, team.namespace, OWN_SECRET, "data: {own: eWVz}");
    }

    Resource<BucketClaim> claim(Team team, String name) {
        return kubernetes
                .resources(BucketClaim.class)
                .inNamespace(team.namespace)
                .withName(name);
    }

    Resource<Secret> secret(Team team, String name) {
        return kubernetes.secrets().inNamespace(team.namespace).withName(name);
    }

    Resource<Volume> volume(Bucket bucket) {
        return kubernetes.resources(Volume.class).inNamespace(NAMESPACE).withName(bucket.name);
    }

    Resource<StorageUser> user(Team team, String name) {
        String uid = claim(team, name).get().getMetadata().getUid();
        return kubernetes
                .resources(StorageUser.class)
                .inNamespace(NAMESPACE)
                .resources()
                .filter(user -> user.item().getMetadata().getAnnotations().containsValue(uid))
                .findFirst()
                .orElseThrow();
    }

    /** Waits for the user that keeps the restrictions of a deleted one. */
    Resource<StorageUser> awaitKeeper(Team team) {
        return soon().until(
                        () -> kubernetes
                                .resources(StorageUser.class)
                                .inNamespace(NAMESPACE)
                                .withLabel(Moorage.TEAM_LABEL, team.namespace)
                                .resources()
                                .filter(user -> user.item().getSpec().grants().isEmpty())
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    /** Creates and fills a Volume as a deleted claim leaves it. */
    void createKept(Team team, String name, Bucket bucket) {
        String uid = kubernetes
                .namespaces()
                .withName(team.namespace)
                .require()
                .getMetadata()
                .getUid();
        kubernetes
                .resource("""
                apiVersion: moorage.io/v1beta1
                kind: Volume
                metadata:
                  {namespace: %s, name: %s, labels: {moorage.io/claim-namespace: %s}, annotations: {moorage.io/claimed-by: %3$s/%s/%s}}
                spec: {clusterRef: {name: local}, replicas: 1, size: 1Mi, versioning: %s}
                """.formatted(
                        NAMESPACE, bucket.name, team.namespace, name, uid, team.hasVersions() ? "Enabled" : "Disabled"))
                .create();
        sign(platform, bucket);
    }

    void writePolicy(Bucket bucket, String policy) {
        ObjectNode patch = JsonNodeFactory.instance.objectNode();
        patch.putObject("spec").put("policy", policy);
        volume(bucket).patch(PatchContext.of(PatchType.JSON_MERGE), patch.toString());
    }

    void createClaim(Team team, String name, String fields) {
        cluster.create(
                BucketClaim.class,
                team.namespace,
                name,
                "spec: {clusterRef: {name: local, namespace: " + NAMESPACE + "}, " + fields + "}");
    }

    /** Waits until the column Reason shows one of these, for the present spec. */
    BucketClaim awaitReason(Team team, String name, String... reasons) {
        soon().untilAsserted(() -> {
            BucketClaim claim = claim(team, name).get();
            assertThat(claim.getStatus()).isNotNull();
            assertThat(claim.getStatus().observedGeneration())
                    .isEqualTo(claim.getMetadata().getGeneration());
            String reason = condition(claim, "Reconciling").getReason();
            if (REFUSALS.contains(reason) && !List.of(reasons).contains(reason)) {
                // No event announces that the storage nodes have dropped an empty volume.
                askForRound(team, name);
            }
            assertThat(reason)
                    .as("%s/%s: %s", team.namespace, name, claim.getStatus())
                    .isIn((Object[]) reasons);
        });
        return claim(team, name).get();
    }

    private void askForRound(Team team, String name) {
        patch(claim(team, name), "{'metadata': {'annotations': {'round': '" + UUID.randomUUID() + "'}}}");
    }

    static Condition condition(BucketClaim claim, String type) {
        return claim.getStatus().conditions().stream()
                .filter(condition -> condition.getType().equals(type))
                .findFirst()
                .orElseGet(Condition::new);
    }

    /** Waits until the Secret has a key that no Secret has had before. */
    void awaitNewKey(Team team, String name) {
        Secret secret = soon().until(
                        secret(team, name)::get, found -> found != null && !endedKeys.contains(Key.ofClaim(found)));
        Claim claim = team.claims.get(name);
        claim.key = Key.ofClaim(secret);
        Bucket bucket = team.buckets.get(claim.bucket);
        if (bucket.name == null) {
            bucket.name = Key.entry(secret, "BUCKET_NAME");
        }
        assertThat(Key.entry(secret, "BUCKET_NAME")).isEqualTo(bucket.name);
        assertThat(secret.getMetadata().getLabels()).containsEntry("velero.io/exclude-from-backup", "true");
        String plain = team.namespace + "." + claim.bucket;
        assertThat(bucket.name).hasSizeLessThanOrEqualTo(63).startsWith(plain.length() > 63 ? team.namespace : plain);
    }

    /** Stores two files that tell this bucket from all others. */
    void sign(Key key, Bucket bucket) {
        bucket.content = UUID.randomUUID().toString();
        for (String file : FILES) {
            soon().untilAsserted(() -> assertThat(key.s3("PUT", bucket.name + "/" + file, bucket.content)
                            .statusCode())
                    .isEqualTo(200));
            bucket.bytes += bucket.content.length();
        }
    }

    /** Waits until all keys and all teams see what the model says. */
    void check() {
        soon().untilAsserted(() -> {
            for (Team team : teams) {
                team.buckets.forEach((name, bucket) -> checkAccess(team, name, bucket));
                checkShare(team);
                assertThat(secret(team, OWN_SECRET).get().getData()).containsOnlyKeys("own");
            }
            for (Key key : Iterables.concat(endedKeys, suspendedKeys)) {
                assertThat(key.rest("GET", "/storage/whoami", "").statusCode())
                        .as("ended or suspended key %s", key)
                        .isEqualTo(401);
            }
        });
    }

    private void checkAccess(Team owner, String name, Bucket bucket) {
        assertThat(volume(bucket).get() != null).as("Volume " + bucket.name).isEqualTo(bucket.size > 0);
        checkRead(platform, bucket, FILES.get(0), bucket.size > 0);
        checkRead(platform.anonymous(), bucket, FILES.get(0), bucket.isPublic);
        for (Team team : teams) {
            for (Claim claim : team.claims.values()) {
                boolean isItsBucket = team == owner && claim.bucket.equals(name);
                if (claim.key != null) {
                    assertThat(List.of(
                                    claim.key.s3("HEAD", bucket.name, ""),
                                    claim.key.s3("GET", bucket.name + "?location", "")))
                            .as("%s finds %s", claim.key, bucket.name)
                            .allMatch(answer -> (answer.statusCode() == 200) == isItsBucket);
                    assertThat(claim.key.s3("GET", bucket.name + "?acl", "").statusCode() == 200)
                            .as("%s reads a setting of %s", claim.key, bucket.name)
                            .isEqualTo(isItsBucket && claim.prefix.isEmpty());
                    if (!isItsBucket || !claim.isOwner) {
                        assertThat(claim.key
                                        .s3("DELETE", bucket.name + "?cors", "")
                                        .statusCode())
                                .isIn(403, 404);
                    }
                }
                for (String file : isItsBucket ? FILES : FILES.subList(0, 1)) {
                    if (claim.key != null) {
                        boolean isGranted = isItsBucket && file.startsWith(claim.prefix);
                        checkRead(claim.key, bucket, file, isGranted || bucket.isPublic);
                        assertThat(claim.key
                                        .s3("DELETE", bucket.name + "/" + file + "-absent", "")
                                        .statusCode())
                                .as("%s deletes in %s/%s", claim.key, bucket.name, file)
                                .isIn(isGranted && claim.mayWrite ? List.of(204) : List.of(403, 404));
                    }
                }
            }
        }
    }

    private static void checkRead(Key key, Bucket bucket, String file, boolean isAllowed) {
        HttpResponse<String> answer = key.s3("GET", bucket.name + "/" + file, "");
        if (isAllowed && bucket.content != null) {
            assertThat(answer.body())
                    .as("%s reads %s/%s", key, bucket.name, file)
                    .isEqualTo(bucket.content);
        } else {
            assertThat(answer.statusCode())
                    .as("%s reads %s/%s", key, bucket.name, file)
                    .isIn(403, 404);
        }
    }

    /** One claim of the team shows its share, and nothing in the namespace names the other team. */
    private void checkShare(Team team) {
        String other = teams.get(team.isListed ? 1 : 0).namespace + ".";
        assertThat(Stream.concat(
                                kubernetes.v1().events().inNamespace(team.namespace).list().getItems().stream(),
                                team.claims.keySet().stream()
                                        .map(name -> claim(team, name).get().getStatus()))
                        .toList()
                        .toString())
                .doesNotContain(other);
        team.claims.entrySet().stream()
                .filter(claim -> claim.getValue().key != null)
                .findFirst()
                .ifPresent(claim -> {
                    askForRound(team, claim.getKey());
                    BucketClaim.NamespaceShare share =
                            claim(team, claim.getKey()).get().getStatus().share();
                    assertThat(share).isNotNull();
                    assertThat(share.claims().longValue()).as("%s", share).isEqualTo(team.count());
                    assertThat(share.kept())
                            .extracting(BucketClaim.KeptBucket::claim)
                            .containsExactlyElementsOf(team.buckets.keySet().stream()
                                    .filter(name -> team.owns(team.buckets.get(name))
                                            && !(team.claims.containsKey(name) && team.claims.get(name).isOwner))
                                    .toList());
                    // The usage of deleted data may be half a minute old.
                    if (share.kept().stream().noneMatch(BucketClaim.KeptBucket::expires)
                            && team.total() % Team.MIB == 0) {
                        assertThat(share.size()).isEqualTo(ByteSize.formatQuantity(team.total()));
                    }
                });
    }
}
