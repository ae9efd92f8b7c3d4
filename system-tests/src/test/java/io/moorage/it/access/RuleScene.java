package io.moorage.it.access;

import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.volumes.VolumeSettings.Effect;
import io.moorage.backup.repository.Repository;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.client.CallOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.it.RestClient;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.it.s3.S3Clients;
import io.moorage.objectstore.TargetLocation;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;

/** The volumes and the tenant with which {@link RulesTest} tries all ways against one rule. */
final class RuleScene implements AutoCloseable {
    static final CallOptions CALL = CallOptions.DEFAULT;
    static final String CONTENT = "12345";

    final VolumeRule rule;
    final Saved saved;
    final String volume;
    final String standby;
    /** Has no rule. Backups and the second site come from it. */
    final String origin;

    final AccessKey tenant;
    final RestClient rest;
    final S3Client s3;
    final S3Client adminS3 = S3Clients.of(TestUsers.ADMIN, S3Fixture.endpoint()).build();
    /** Lines of the audit log, or bodies of notifications. */
    final List<String> heard = new CopyOnWriteArrayList<>();

    final List<AutoCloseable> resources = new ArrayList<>();

    /** The server has answered with an error. */
    static final class Refused extends RuntimeException {
        Refused(String answer) {
            super(answer);
        }
    }

    /** One backup for all scenes, because opening a repository is slow. */
    static final class Saved {
        final Repository repository;
        StoredBackup backup;

        Saved(Path directory) throws IOException {
            repository = Repository.open(
                    new TargetLocation(directory.toUri().toString(), Optional.empty(), Optional.empty(), Map.of()),
                    "key",
                    Repository.Access.APPEND);
        }
    }

    RuleScene(VolumeRule rule, Saved saved) throws Exception {
        this.rule = rule;
        this.saved = saved;
        volume = "rule-" + rule.name().toLowerCase(Locale.ROOT).replace('_', '-');
        standby = volume + "-standby";
        origin = volume + "-origin";
        tenant = S3Fixture.users()
                .create(volume, ClusterRole.NONE, List.of(new AccessGrant(volume + "*", "", AccessGrant.Access.ADMIN)));
        rest = new RestClient(S3Fixture.api().toString(), TestUsers.basic(tenant));
        s3 = S3Clients.of(tenant, S3Fixture.endpoint())
                .overrideConfiguration(o -> o.retryStrategy(AwsRetryStrategy.doNotRetry())
                        .addExecutionInterceptor(S3Clients.WITHOUT_EXPECT))
                .build();
        for (String name : List.of(volume, standby, origin)) {
            adminS3.createBucket(bucket -> bucket.bucket(name));
        }
        change(spec -> spec.mountable(true));
    }

    static VolumeStore store(String volume) {
        return S3Fixture.client().store(S3Fixture.plane().resolve(volume).orElseThrow());
    }

    /** The volumes that get the rule. */
    List<String> ruled() {
        return List.of(volume, standby);
    }

    void change(Consumer<VolumeSpecBuilder> change) {
        for (String name : ruled()) {
            S3Fixture.plane()
                    .settings()
                    .update(
                            name,
                            spec -> {
                                VolumeSpecBuilder changed = VolumeSpecBuilder.builder(spec);
                                change.accept(changed);
                                return changed.build();
                            },
                            Effect.ON_STORAGE_NODES);
        }
    }

    /** Stores a file that everybody may read. */
    void putPublic(String name, String key) {
        adminS3.putObject(put -> put.bucket(name).key(key).acl("public-read"), RequestBody.fromString(CONTENT));
    }

    /** Sends a request as the tenant, and returns its answer. */
    String send(String method, String path, String json) throws Exception {
        HttpResponse<byte[]> response =
                rest.send(method, path, json.replace('\'', '"'), "Content-Type", "application/json");
        return accepted(response.statusCode(), RestClient.text(response));
    }

    static String accepted(int status, String body) {
        if (status >= 300) {
            throw new Refused(status + " " + body);
        }
        return body;
    }

    @Override
    public void close() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
        s3.close();
        adminS3.close();
        S3Fixture.users().delete(volume);
    }
}
