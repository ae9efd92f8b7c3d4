package io.moorage.it.access;

import static io.moorage.it.access.RuleScene.CALL;
import static io.moorage.it.access.RuleScene.store;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import com.google.common.base.Splitter;
import com.sun.net.httpserver.HttpServer;
import io.moorage.admin.control.RateLimits;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.client.EntryReader;
import io.moorage.client.VersionedStore.VersionListing;
import io.moorage.client.volume.VolumeStore;
import io.moorage.crds.BucketTypes.DefaultRetention;
import io.moorage.crds.BucketTypes.LockMode;
import io.moorage.crds.BucketTypes.ObjectLocking;
import io.moorage.crds.BucketTypes.Versioning;
import io.moorage.it.AuditLines;
import io.moorage.it.RestClient;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.it.mounts.MountCalls;
import io.moorage.protocol.EntryEncryption;
import io.moorage.protocol.ExtentForms;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.EntryKind;
import io.moorage.protocol.v1.EntryVersion;
import io.moorage.protocol.v1.RetentionMode;
import io.moorage.testkit.TestControlPlane;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import software.amazon.awssdk.services.s3.model.Event;
import software.amazon.awssdk.services.s3.model.LifecycleRule;
import software.amazon.awssdk.services.s3.model.QueueConfiguration;
import software.amazon.awssdk.services.s3.model.ServerSideEncryptionRule;

/** The rules of a volume, each with the fields of a Volume that set it. A rule either shapes a change, or forbids it. */
enum VolumeRule {
    RETENTION("objectLock") {
        @Override
        void beforeFormerVersions(RuleScene scene) {
            scene.change(spec -> spec.versioning(Versioning.ENABLED)
                    .objectLock(new ObjectLocking(true, new DefaultRetention(LockMode.COMPLIANCE, 1, null))));
        }

        @Override
        boolean isObeyed(RuleScene scene, Way way) {
            Entry newest = versions(scene, way).get(0);
            return newest.getLock().getMode() == RetentionMode.RETENTION_MODE_COMPLIANCE
                    && newest.getLock().getRetainUntilMs()
                            > Instant.now().plus(Duration.ofHours(23)).toEpochMilli();
        }
    },
    LEGAL_HOLD("") {
        @Override
        void beforeFormerVersions(RuleScene scene) {
            scene.change(spec -> spec.versioning(Versioning.ENABLED).objectLock(new ObjectLocking(true, null)));
        }

        @Override
        boolean isObeyed(RuleScene scene, Way way) {
            return versions(scene, way).stream()
                    .anyMatch(version -> version.getLock().getLegalHold());
        }
    },
    VERSIONING("versioning") {
        @Override
        void beforeFormerVersions(RuleScene scene) {
            scene.change(spec -> spec.versioning(Versioning.ENABLED));
        }

        @Override
        boolean isObeyed(RuleScene scene, Way way) {
            List<Entry> versions = versions(scene, way);
            return versions.size() >= (way.deletes() ? 1 : 2)
                    && versions.stream()
                            .anyMatch(version -> version.getContentType().equals("former"));
        }
    },
    ENCRYPTION("s3.encryption") {
        @Override
        void apply(RuleScene scene) {
            for (String name : scene.ruled()) {
                scene.adminS3.putBucketEncryption(put -> put.bucket(name)
                        .serverSideEncryptionConfiguration(all -> all.rules(ServerSideEncryptionRule.builder()
                                .applyServerSideEncryptionByDefault(by -> by.sseAlgorithm("AES256"))
                                .build())));
            }
        }

        @Override
        boolean isObeyed(RuleScene scene, Way way) {
            try (EntryReader reader = find(scene, way).open(way.key(), CALL).orElseThrow()) {
                return EntryEncryption.keyName(reader.entry().getAttributesList())
                                .equals("first")
                        && reader.entry().getExtentsList().stream().allMatch(ExtentForms::hasWrappedKey);
            }
        }
    },
    POLICY("policy") {
        @Override
        void apply(RuleScene scene) {
            deny(scene, "out/*/f", "");
        }

        @Override
        Optional<String> reason() {
            return Optional.of("Access Denied|by the policy of volume");
        }
    },
    CONDITION("") {
        @Override
        void apply(RuleScene scene) {
            deny(scene, "*", ", 'Condition': {'IpAddress': {'aws:SourceIp': '127.0.0.0/8'}}");
        }

        @Override
        Optional<String> reason() {
            return POLICY.reason();
        }
    },
    /** A denial concerns only the keys that it names. */
    OTHER_DENIAL("") {
        @Override
        void apply(RuleScene scene) {
            deny(scene, "hr/*", "");
        }

        @Override
        boolean isObeyed(RuleScene scene, Way way) {
            return true;
        }
    },
    /** A new object is private, also if its source was public. */
    PUBLIC_ACCESS("s3.publicAccessBlock, s3.acls, s3.objectOwnership") {
        @Override
        void apply(RuleScene scene) {
            for (String name : scene.ruled()) {
                scene.adminS3.putPublicAccessBlock(
                        put -> put.bucket(name).publicAccessBlockConfiguration(block -> block.blockPublicAcls(true)));
            }
        }

        @Override
        boolean isObeyed(RuleScene scene, Way way) throws Exception {
            return new RestClient(S3Fixture.endpoint().toString(), "")
                            .send("GET", "/" + way.volume(scene) + "/" + way.key(), (String) null)
                            .statusCode()
                    == 403;
        }
    },
    /** There is room for the file, but not for its directories. */
    QUOTA("size, maxEntries") {
        @Override
        void beforeAttempt(RuleScene scene, Way way) {
            String name = way == Way.CLONE ? scene.volume : way.volume(scene);
            long entries = store(name).replication().read().getUsage().getEntries();
            TestControlPlane.changeSettings(S3Fixture.client(), name, spec -> spec.setQuotaEntries(entries + 1));
        }

        @Override
        Optional<String> reason() {
            return Optional.of("of at most \\d+ entries");
        }
    },
    RATE_LIMIT("rateLimits") {
        @Override
        void apply(RuleScene scene) throws Exception {
            S3Fixture.users()
                    .create(scene.volume, ClusterRole.NONE, scene.tenant.user().grants(), new RateLimits(1, 0));
            // Each key counts, so the debt lasts for two minutes.
            scene.send(
                    "POST",
                    "/kv/" + scene.volume + "?op=txn",
                    IntStream.range(0, 128)
                            .mapToObj(i -> "{'kind': 'delete', 'key': 'k" + i + "'}")
                            .collect(Collectors.joining(",", "{'then': [", "]}")));
        }

        @Override
        Optional<String> reason() {
            return Optional.of("rateLimits.requestsPerSecond");
        }
    },
    NOTIFICATIONS("changes") {
        @Override
        void apply(RuleScene scene) throws Exception {
            HttpServer receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
            receiver.createContext("/", exchange -> {
                scene.heard.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
                exchange.sendResponseHeaders(204, -1);
                exchange.close();
            });
            receiver.start();
            String target = "{\"url\": \"http://127.0.0.1:"
                    + receiver.getAddress().getPort() + "/\", \"secret\": \"a secret of some length\"}";
            String arn = RestClient.json(new RestClient(S3Fixture.api().toString())
                            .send("PUT", "/storage/notification-targets/rules", target))
                    .path("arn")
                    .asText();
            for (String name : scene.ruled()) {
                scene.adminS3.putBucketNotificationConfiguration(put -> put.bucket(name)
                        .notificationConfiguration(all -> all.queueConfigurations(QueueConfiguration.builder()
                                .queueArn(arn)
                                .events(Event.S3_OBJECT_CREATED, Event.S3_OBJECT_REMOVED)
                                .build())));
                scene.resources.add(() -> scene.adminS3.putBucketNotificationConfiguration(
                        put -> put.bucket(name).notificationConfiguration(none -> {})));
            }
            scene.resources.add(() -> receiver.stop(0));
        }

        @Override
        boolean isObeyed(RuleScene scene, Way way) {
            await().atMost(Duration.ofSeconds(60))
                    .pollDelay(Duration.ZERO)
                    .until(() -> scene.heard.stream().anyMatch(body -> body.contains(way.key())));
            return true;
        }
    },
    LIFECYCLE("lifecycle") {
        @Override
        void afterAttempts(RuleScene scene) {
            scene.adminS3.putBucketLifecycleConfiguration(put -> put.bucket(scene.volume)
                    .lifecycleConfiguration(all -> all.rules(LifecycleRule.builder()
                            .status("Enabled")
                            .filter(filter -> filter.prefix("out/"))
                            .expiration(end -> end.days(1))
                            .build())));
            scene.resources.add(() -> scene.adminS3.deleteBucketLifecycle(delete -> delete.bucket(scene.volume)));
        }

        @Override
        boolean isObeyed(RuleScene scene, Way way) {
            await().atMost(Duration.ofSeconds(60))
                    .pollDelay(Duration.ZERO)
                    .until(() -> versions(scene, way).isEmpty());
            return true;
        }
    },
    EXCLUSIVE_MOUNT("mountable") {
        @Override
        void apply(RuleScene scene) throws Exception {
            new MountCalls(S3Fixture.api(), TestUsers.ADMIN, scene.volume, "out/").openExclusive("another");
        }

        @Override
        Optional<String> reason() {
            return Optional.of("mounted exclusively by another");
        }
    },
    /** A line names the user and the key. */
    AUDIT_LOG("") {
        @Override
        void apply(RuleScene scene) {
            scene.resources.add(AuditLines.collect(scene.heard));
        }

        @Override
        void afterAttempts(RuleScene scene) throws Exception {
            // A line is written after its answer.
            scene.send("PUT", "/kv/" + scene.volume + "/last", "");
            await().until(() -> scene.heard.stream().anyMatch(line -> line.contains(":last")));
        }

        @Override
        boolean isObeyed(RuleScene scene, Way way) {
            return scene.heard.stream()
                    .anyMatch(line -> line.contains("\"user\":\"" + scene.volume + "\"")
                            && line.contains(way.key() + "\"")
                            && line.contains("\"status\":2"));
        }
    };

    private final String fields;

    VolumeRule(String fields) {
        this.fields = fields;
    }

    List<String> fields() {
        return Splitter.on(',').trimResults().omitEmptyStrings().splitToList(fields);
    }

    void beforeFormerVersions(RuleScene scene) {}

    void apply(RuleScene scene) throws Exception {}

    void beforeAttempt(RuleScene scene, Way way) {}

    void afterAttempts(RuleScene scene) throws Exception {}

    /** For a rule that forbids the change: a pattern for the reason. */
    Optional<String> reason() {
        return Optional.empty();
    }

    /** Whether a change that was accepted is as the rule demands. */
    boolean isObeyed(RuleScene scene, Way way) throws Exception {
        return false;
    }

    boolean needsFormerVersion() {
        return this == LEGAL_HOLD || this == VERSIONING;
    }

    /** Whether the storage nodes have the rule in the spec of a volume. */
    boolean isInStoredSpec() {
        return Set.of(RETENTION, ENCRYPTION, QUOTA).contains(this);
    }

    static VolumeStore find(RuleScene scene, Way way) {
        return S3Fixture.client()
                .store(TestControlPlane.reference(TestControlPlane.findVolume(S3Fixture.client(), way.volume(scene))
                        .orElseThrow()));
    }

    /** Returns the versions of the way's file, newest first. */
    static List<Entry> versions(RuleScene scene, Way way) {
        return find(scene, way)
                .versions()
                .listVersions(new VersionListing(way.key(), "", "", 0, 10), CALL)
                .getVersionsList()
                .stream()
                .map(EntryVersion::getEntry)
                .filter(entry -> entry.getKind() == EntryKind.ENTRY_KIND_FILE)
                .toList();
    }

    private static void deny(RuleScene scene, String keys, String condition) {
        for (String name : scene.ruled()) {
            String policy =
                    "{'Version': '2012-10-17', 'Statement': [{'Effect': 'Deny', 'Action': 's3:*', 'Principal': {'AWS': '"
                            + scene.volume + "'}, 'Resource': 'arn:aws:s3:::" + name + "/" + keys + "'" + condition
                            + "}]}";
            scene.adminS3.putBucketPolicy(put -> put.bucket(name).policy(policy.replace('\'', '"')));
        }
    }
}
