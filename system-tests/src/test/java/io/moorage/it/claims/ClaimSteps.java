package io.moorage.it.claims;

import static io.moorage.it.claims.ClaimCluster.patch;
import static io.moorage.it.claims.ClaimCluster.soon;
import static io.moorage.it.claims.Team.MIB;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.moorage.crds.BucketClaim;
import io.moorage.crds.StorageUser;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.it.claims.Team.Bucket;
import io.moorage.it.claims.Team.Claim;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * What the teams and the platform team do. Each step changes the cluster and the model alike. A team takes back a refused wish, because
 * the model could not say which of several waiting claims gets room first.
 */
final class ClaimSteps {
    private static final String LARGE = "x".repeat(600 * 1024);
    private static final List<String> NAMES = List.of("b-c", "c", "l".repeat(62) + "1", "l".repeat(62) + "2", "0");
    static final String[] WORKING = {"Applied", "SizeKept", "VolumeFull", "VolumeNearlyFull"};

    private final ClaimScene scene;
    private final Random random;

    ClaimSteps(ClaimScene scene, Random random) {
        this.scene = scene;
        this.random = random;
    }

    Map<String, Consumer<Team>> all() {
        return Map.ofEntries(
                Map.entry("claim", team -> claimBucket(team, pick(NAMES), (1 + random.nextInt(3)) * MIB)),
                Map.entry("claim a taken name", team -> claimBucket(team, ClaimScene.TAKEN, MIB)),
                Map.entry("claim the name of a Secret", this::claimOwnSecret),
                Map.entry("claim access", this::claimAccess),
                Map.entry("claim many at once", this::claimManyAtOnce),
                Map.entry("resize", this::resize),
                Map.entry("go public", this::togglePublic),
                Map.entry("fill and delete", this::fillAndDelete),
                Map.entry("empty and delete", this::emptyAndDelete),
                Map.entry("ask for more", this::askForMore),
                Map.entry("rotate", this::rotate),
                Map.entry("use tokens", this::useTokens),
                Map.entry("delete and claim again", this::claimAgain),
                Map.entry("create the namespace again", this::recreateNamespace),
                Map.entry("withdraw", this::withdraw),
                Map.entry("withdraw, and revoke", this::revokeWhileWithdrawn),
                Map.entry("withdraw, and delete", this::deleteWhileWithdrawn),
                Map.entry("suspend a user", this::suspend),
                Map.entry("limit a user", this::limit),
                Map.entry(
                        "choose settings",
                        team -> owner(team).ifPresent(name -> new SettingSteps(scene, team, name).run())),
                Map.entry("keep a bucket whose name is no host", this::keepName),
                Map.entry("deny while the team goes private", this::denyWhileToggling),
                Map.entry("change the limit", this::changeLimit),
                Map.entry("delete without an operator", this::deleteUnseen),
                Map.entry("restore", this::restore));
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private Optional<String> pickClaim(Team team, Predicate<Claim> filter) {
        List<String> names = team.claims.keySet().stream()
                .filter(name -> filter.test(team.claims.get(name)))
                .toList();
        return names.isEmpty() ? Optional.empty() : Optional.of(pick(names));
    }

    /** Returns a claim with a bucket, which it creates if there is none. Empty if the team cannot have one. */
    private Optional<String> owner(Team team) {
        if (pickClaim(team, claim -> claim.isOwner).isEmpty()) {
            NAMES.stream()
                    .filter(name -> team.outcome(name, MIB).equals("Applied"))
                    .findFirst()
                    .ifPresent(name -> claimBucket(team, name, MIB));
        }
        return pickClaim(team, claim -> claim.isOwner);
    }

    private void claimBucket(Team team, String name, long size) {
        if (team.claims.containsKey(name)) {
            return;
        }
        String outcome = team.outcome(name, size);
        Bucket kept = team.buckets.get(name);
        scene.createClaim(team, name, "size: " + size);
        boolean isGranted = outcome.equals("Applied");
        if (!isGranted && (kept == null || kept.size == 0 || !team.owns(kept))) {
            refuse(team, name, outcome);
            return;
        }
        Bucket bucket = team.buckets.computeIfAbsent(name, any -> new Bucket());
        bucket.owner = team.incarnation;
        team.claims.put(name, new Claim(name, true));
        scene.awaitNewKey(team, name);
        settleSize(team, name, size, outcome);
        if (bucket.content == null) {
            scene.sign(team.claims.get(name).key, bucket);
        }
    }

    private void refuse(Team team, String name, String reason) {
        BucketClaim refused = scene.awaitReason(team, name, reason);
        assertThat(ClaimScene.condition(refused, "Ready").getStatus()).isEqualTo("False");
        assertThat(scene.secret(team, name).get())
                .matches(secret -> secret == null || !secret.hasOwnerReferenceFor(refused));
        scene.claim(team, name).delete();
    }

    private void settleSize(Team team, String name, long size, String outcome) {
        Bucket bucket = team.buckets.get(name);
        if (outcome.equals("Applied")) {
            bucket.size = Math.max(bucket.size, size);
        } else {
            assertThat(ClaimScene.condition(scene.awaitReason(team, name, outcome), "Stalled")
                            .getStatus())
                    .isEqualTo("True");
            patch(scene.claim(team, name), "{'spec': {'size': " + bucket.size + "}}");
        }
        assertThat(scene.awaitReason(team, name, WORKING).getStatus().size()).isEqualTo(bucket.size / MIB + "Mi");
    }

    private void claimOwnSecret(Team team) {
        owner(team).ifPresent(source -> {
            scene.createClaim(team, ClaimScene.OWN_SECRET, source(source, "ReadOnly", ""));
            refuse(team, ClaimScene.OWN_SECRET, team.count() < Team.MAX_CLAIMS ? "SecretNotOurs" : "LimitExceeded");
        });
    }

    private static String source(String name, String access, String prefix) {
        return "source: {kind: BucketClaim, name: '%s', access: %s%s}"
                .formatted(name, access, prefix.isEmpty() ? "" : ", prefix: " + prefix);
    }

    private void claimAccess(Team team) {
        scene.createClaim(team, "thief", source(ClaimScene.TAKEN, "ReadWrite", ""));
        refuse(team, "thief", "SourceNotBound");
        owner(team).ifPresent(source -> {
            String name = "access-" + random.nextInt(1_000_000);
            Claim claim = new Claim(source, false);
            claim.mayWrite = random.nextBoolean();
            claim.prefix = pick(List.of("", "docs/"));
            scene.createClaim(team, name, source(source, claim.mayWrite ? "ReadWrite" : "ReadOnly", claim.prefix));
            if (team.count() >= Team.MAX_CLAIMS) {
                refuse(team, name, "LimitExceeded");
                return;
            }
            team.claims.put(name, claim);
            scene.awaitNewKey(team, name);
            assertThat(scene.user(team, name).require().getMetadata().getOwnerReferences())
                    .isEmpty();
            scene.check();
            claim.mayWrite = !claim.mayWrite;
            patch(
                    scene.claim(team, name),
                    "{'spec': {'source': {'access': '" + (claim.mayWrite ? "ReadWrite" : "ReadOnly") + "'}}}");
        });
    }

    private void resize(Team team) {
        owner(team).ifPresent(name -> {
            long size = (1 + random.nextInt(5)) * MIB;
            String outcome = team.outcome(name, size);
            patch(scene.claim(team, name), "{'spec': {'size': " + size + "}}");
            settleSize(team, name, size, outcome);
        });
    }

    private void togglePublic(Team team) {
        owner(team).ifPresent(name -> {
            Claim claim = team.claims.get(name);
            claim.asksPublic = !claim.asksPublic;
            patch(scene.claim(team, name), "{'spec': {'publicRead': " + claim.asksPublic + "}}");
            if (!team.isListed) {
                scene.awaitReason(team, name, "PublicNotAllowed");
                scene.check();
                claim.asksPublic = false;
                patch(scene.claim(team, name), "{'spec': {'publicRead': false}}");
            }
            Bucket bucket = team.buckets.get(name);
            bucket.isPublic = claim.asksPublic;
            if (bucket.isPublic) {
                // The platform team reformats the policy.
                scene.check();
                scene.volume(bucket).unlock().edit(volume -> {
                    volume.setSpec(VolumeSpecBuilder.builder(volume.getSpec())
                            .policy(volume.getSpec().policy().replace(",", ", "))
                            .build());
                    return volume;
                });
            }
        });
    }

    /** The data of a deleted bucket is still on the disks, so it must not make room for the same size again. */
    private void fillAndDelete(Team team) {
        owner(team).ifPresent(name -> {
            Bucket bucket = team.buckets.get(name);
            for (boolean fits = true; fits; ) {
                fits = bucket.bytes + LARGE.length() <= bucket.size;
                assertThat(team.claims
                                .get(name)
                                .key
                                .s3("PUT", bucket.name + "/large-" + bucket.bytes, LARGE)
                                .statusCode())
                        .isEqualTo(fits ? 200 : 507);
                if (fits && team.hasVersions()) {
                    // Its bytes stay, as a noncurrent version.
                    team.claims.get(name).key.s3("DELETE", bucket.name + "/large-" + bucket.bytes, "");
                }
                bucket.bytes += fits ? LARGE.length() : 0;
            }
            setDelete(team, name);
            delete(team, name);
            scene.check();
            claimBucket(team, "more", Math.max(1, (team.maxSize - team.total()) / MIB + 1) * MIB);
            if (random.nextBoolean()) {
                claimBucket(team, name, MIB);
            }
        });
    }

    private void emptyAndDelete(Team team) {
        owner(team)
                .filter(name -> !team.hasVersions() && team.buckets.get(name).bytes < LARGE.length())
                .ifPresent(name -> {
                    Bucket bucket = team.buckets.get(name);
                    for (String file : ClaimScene.FILES) {
                        assertThat(team.claims
                                        .get(name)
                                        .key
                                        .s3("DELETE", bucket.name + "/" + file, "")
                                        .statusCode())
                                .isEqualTo(204);
                    }
                    bucket.bytes = 0;
                    bucket.content = null;
                    setDelete(team, name);
                    delete(team, name);
                    soon().until(() -> scene.volume(bucket).get() == null);
                });
    }

    private void setDelete(Team team, String name) {
        team.claims.get(name).deletes = true;
        patch(scene.claim(team, name), "{'spec': {'deletionPolicy': 'Delete'}}");
    }

    /** The claims that name the deleted one lose their keys too. */
    private void delete(Team team, String name) {
        Bucket bucket = team.buckets.get(name);
        scene.claim(team, name).delete();
        forget(team, name);
        if (bucket.size == 0 && bucket.bytes > 0) {
            // Until the operator has lowered its quota, the bucket counts with its size.
            soon().until(() -> scene.cluster.storageCluster().get().getStatus().deletedVolumes().stream()
                    .anyMatch(deleted -> deleted.name().equals(bucket.name)));
        }
        dropAccesses(team, name);
    }

    private void forget(Team team, String name) {
        Claim claim = team.claims.remove(name);
        scene.endedKeys.add(claim.key);
        team.release(claim);
    }

    private void dropAccesses(Team team, String source) {
        for (String name : List.copyOf(team.claims.keySet())) {
            if (team.claims.get(name).bucket.equals(source)) {
                scene.awaitReason(team, name, "SourceNotBound");
                forget(team, name);
                scene.check();
                scene.claim(team, name).delete();
            }
        }
    }

    private void claimManyAtOnce(Team team) {
        long room = Math.max(0, Math.min(Team.MAX_CLAIMS - team.count(), (team.maxSize - team.total()) / MIB));
        List<String> names = IntStream.range(0, 12).mapToObj(i -> "many-" + i).toList();
        names.forEach(name -> scene.createClaim(team, name, "size: 1Mi, deletionPolicy: Delete"));
        List<String> granted = names.stream()
                .filter(name -> scene.awaitReason(team, name, "Applied", "LimitExceeded")
                                .getStatus()
                                .bucket()
                        != null)
                .toList();
        assertThat(granted).hasSizeLessThanOrEqualTo((int) room);
        // The refused claims go first, because they would get the room of the others.
        names.stream()
                .sorted(Comparator.comparing(granted::contains))
                .forEach(name -> scene.claim(team, name).delete());
    }

    private void askForMore(Team team) {
        owner(team)
                .ifPresent(
                        name -> GreedyRequests.checkAllRefused(team.claims.get(name).key, team.buckets.get(name).name));
    }

    private void rotate(Team team) {
        owner(team).flatMap(any -> pickClaim(team, claim -> true)).ifPresent(name -> {
            scene.endedKeys.add(team.claims.get(name).key);
            patch(
                    scene.claim(team, name),
                    "{'metadata': {'annotations': {'moorage.io/rotate': 'revoke-" + UUID.randomUUID() + "'}}}");
            scene.awaitNewKey(team, name);
        });
    }

    private void useTokens(Team team) {
        owner(team).ifPresent(name -> {
            Claim claim = team.claims.get(name);
            scene.endedKeys.add(claim.key);
            claim.key = null;
            patch(scene.claim(team, name), "{'spec': {'serviceAccounts': [{'name': 'app'}]}}");
            Secret secret = soon().until(
                            scene.secret(team, name)::get,
                            found -> found.getData().containsKey("AWS_ROLE_ARN"));
            assertThat(secret.getData()).doesNotContainKeys("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY");
            assertThat(Key.entry(secret, "AWS_ENDPOINT_URL_STS"))
                    .startsWith("http")
                    .isEqualTo(Key.entry(secret, "AWS_ENDPOINT_URL"));
            scene.endedKeys.add(Key.ofClaim(secret));
            scene.check();
            patch(scene.claim(team, name), "{'spec': {'serviceAccounts': null}}");
            scene.awaitNewKey(team, name);
        });
    }

    private void claimAgain(Team team) {
        owner(team).ifPresent(name -> {
            delete(team, name);
            claimBucket(team, name, (1 + random.nextInt(3)) * MIB);
        });
    }

    private void recreateNamespace(Team team) {
        Optional<String> former = owner(team);
        scene.kubernetes.namespaces().withName(team.namespace).delete();
        soon().until(() ->
                scene.kubernetes.namespaces().withName(team.namespace).get() == null);
        List.copyOf(team.claims.keySet()).forEach(name -> forget(team, name));
        team.incarnation++;
        scene.createNamespace(team);
        former.ifPresent(name -> claimBucket(team, name, MIB));
    }

    /** The team has set what it can to keep its keys. */
    private void withdraw(Team team) {
        Optional<String> owner = owner(team);
        owner.ifPresent(name -> {
            setDelete(team, name);
            patch(scene.claim(team, name), "{'metadata': {'annotations': {'moorage.io/pause': 'true'}}}");
        });
        whileWithdrawn(team, () -> {});
    }

    private void whileWithdrawn(Team team, Runnable action) {
        scene.writeRules(scene.teams.stream().filter(other -> other != team).toList());
        whileLockedOut(team, "NamespaceNotAllowed", () -> {
            action.run();
            scene.writeRules(scene.teams);
        });
    }

    /** Checks that a team is locked out, and runs an action that ends this. The claims that are left have their former keys afterwards. */
    private void whileLockedOut(Team team, String reason, Runnable action) {
        Map<String, Key> keys = new TreeMap<>();
        team.buckets.values().forEach(bucket -> bucket.isPublic = false);
        team.claims.forEach((name, claim) -> {
            scene.awaitReason(team, name, reason);
            keys.put(name, claim.key);
            claim.key = null;
        });
        scene.suspendedKeys.addAll(keys.values());
        scene.check();
        action.run();
        scene.suspendedKeys.removeAll(keys.values());
        team.claims.forEach((name, claim) -> {
            claim.key = keys.get(name);
            team.buckets.get(claim.bucket).isPublic |= claim.asksPublic;
        });
    }

    private void revokeWhileWithdrawn(Team team) {
        owner(team).ifPresent(name -> {
            scene.endedKeys.add(team.claims.get(name).key);
            Resource<StorageUser> user = scene.user(team, name);
            whileWithdrawn(team, () -> {
                String before = user.require().getStatus().accessKeyId();
                patch(
                        scene.claim(team, name),
                        "{'metadata': {'annotations': {'moorage.io/rotate': 'revoke-" + UUID.randomUUID() + "'}}}");
                soon().until(() -> !user.require().getStatus().accessKeyId().equals(before));
                patch(scene.claim(team, name), "{'metadata': {'annotations': {'moorage.io/rotate': null}}}");
            });
            scene.awaitNewKey(team, name);
        });
    }

    /** A team that is locked out cannot delete its data. */
    private void deleteWhileWithdrawn(Team team) {
        owner(team).ifPresent(name -> {
            setDelete(team, name);
            scene.awaitReason(team, name, WORKING);
            Claim claim = team.claims.get(name);
            Key key = claim.key;
            whileWithdrawn(team, () -> {
                scene.claim(team, name).delete();
                claim.key = key;
                claim.deletes = false;
                forget(team, name);
                Resource<Volume> volume = scene.volume(team.buckets.get(name));
                soon().until(() ->
                        !volume.require().getMetadata().getAnnotations().containsKey("moorage.io/claim-uid"));
            });
            dropAccesses(team, name);
        });
    }

    /** The suspension of one user binds the team. It outlasts a withdrawal, and the deletion of the user's claim. */
    private void suspend(Team team) {
        owner(team).ifPresent(name -> {
            Claim claim = team.claims.get(name);
            Key key = claim.key;
            patch(scene.user(team, name), "{'spec': {'suspended': true}}");
            whileLockedOut(team, "Suspended", () -> {
                scene.writeRules(List.of());
                scene.awaitReason(team, name, "NamespaceNotAllowed");
                scene.writeRules(scene.teams);
                scene.awaitReason(team, name, "Suspended");
                scene.claim(team, name).delete();
                claim.key = key;
                claim.deletes = false;
                forget(team, name);
                Resource<StorageUser> keeper = scene.awaitKeeper(team);
                scene.createClaim(team, "fresh", "size: " + MIB);
                refuse(team, "fresh", "Suspended");
                scene.check();
                keeper.delete();
            });
            dropAccesses(team, name);
        });
    }

    /** The rate limit of one user also binds the key of the team's next claim. */
    private void limit(Team team) {
        owner(team).ifPresent(name -> {
            patch(scene.user(team, name), "{'spec': {'rateLimits': {'requestsPerSecond': 1000}}}");
            team.claims.get(name).deletes = false;
            patch(scene.claim(team, name), "{'spec': {'deletionPolicy': 'Retain'}}");
            delete(team, name);
            Resource<StorageUser> keeper = scene.awaitKeeper(team);
            claimBucket(team, name, MIB);
            Key key = team.claims.get(name).key;
            soon().until(() -> key.rest("GET", "/storage/whoami", "").body().contains("1000"));
            keeper.delete();
        });
    }

    /** The data has the name that its claim's name spells, and either has a Volume or is only on the storage nodes. */
    private void keepName(Team team) {
        String name = "2026-logs";
        if (!team.outcome(name, MIB).equals("Applied")) {
            return;
        }
        Bucket bucket = new Bucket();
        bucket.name = team.namespace + "." + name;
        bucket.owner = team.incarnation;
        bucket.size = MIB;
        team.buckets.put(name, bucket);
        scene.createKept(team, name, bucket);
        if (random.nextBoolean()) {
            scene.volume(bucket).delete();
            bucket.size = 0;
            scene.check();
        }
        claimBucket(team, name, MIB);
    }

    /** The platform team adds a Deny just after the team has changed publicRead. The Deny stays, and the bucket can be public again. */
    private void denyWhileToggling(Team any) {
        Team team = scene.teams.getFirst();
        owner(team).ifPresent(name -> {
            Bucket bucket = team.buckets.get(name);
            for (int round = 0; round < 10; round++) {
                String sid = "Hold" + round;
                setPublic(team, name, true);
                patch(scene.claim(team, name), "{'spec': {'publicRead': false}}");
                String deny = """
                        {"Version":"2012-10-17","Statement":[{"Sid":"%s","Effect":"Deny","Principal":"*","Action":"s3:GetObject",\
                        "Resource":"arn:aws:s3:::%s/held/*"}]}""".formatted(sid, bucket.name);
                LockSupport.parkNanos(random.nextInt(20_000_000));
                scene.writePolicy(bucket, deny);
                setPublic(team, name, false);
                assertThat(scene.volume(bucket).get().getSpec().policy()).contains(sid);
            }
            setPublic(team, name, true);
            assertThat(scene.volume(bucket).get().getSpec().policy()).contains("Hold");
        });
    }

    private void setPublic(Team team, String name, boolean isPublic) {
        patch(scene.claim(team, name), "{'spec': {'publicRead': " + isPublic + "}}");
        scene.awaitReason(team, name, WORKING);
        team.claims.get(name).asksPublic = isPublic;
        team.buckets.get(name).isPublic = isPublic;
    }

    private void changeLimit(Team team) {
        team.maxSize = (2 + random.nextInt(5)) * MIB;
        scene.writeRules(scene.teams);
        pickClaim(team, claim -> true)
                .ifPresent(name -> soon().untilAsserted(() -> assertThat(
                                scene.claim(team, name).get().getStatus().share())
                        .returns(team.maxSize / MIB + "Mi", BucketClaim.NamespaceShare::maxSize)));
    }

    private void deleteUnseen(Team team) {
        owner(team).ifPresent(name -> {
            if (random.nextBoolean()) {
                setDelete(team, name);
            }
            scene.awaitReason(team, name, WORKING);
            scene.cluster.stopOperator();
            if (random.nextBoolean()) {
                patch(scene.claim(team, name), "{'spec': {'deletionPolicy': 'Retain'}}");
            }
            scene.claim(team, name).delete();
            // The operator cannot know the claim's last policy.
            team.claims.get(name).deletes = false;
            forget(team, name);
            scene.cluster.startOperator();
            dropAccesses(team, name);
        });
    }

    /** A backup tool brings back the Volume before the claim, with a new UID. The Volume must wait, although the claim says Delete. */
    private void restore(Team team) {
        owner(team).ifPresent(name -> {
            setDelete(team, name);
            scene.awaitReason(team, name, WORKING);
            scene.cluster.stopOperator();
            Bucket bucket = team.buckets.get(name);
            Volume saved = scene.volume(bucket).get();
            scene.claim(team, name).delete();
            scene.volume(bucket).delete();
            saved.setStatus(null);
            saved.setMetadata(new ObjectMetaBuilder()
                    .withNamespace(ClaimCluster.NAMESPACE)
                    .withName(bucket.name)
                    .withLabels(saved.getMetadata().getLabels())
                    .withAnnotations(saved.getMetadata().getAnnotations())
                    .build());
            scene.kubernetes.resource(saved).create();
            team.claims.get(name).deletes = false;
            forget(team, name);
            scene.cluster.startOperator();
            dropAccesses(team, name);
            scene.check();
            claimBucket(team, name, bucket.size);
        });
    }
}
