package io.moorage.it.access;

import static io.moorage.it.access.RuleScene.CALL;
import static io.moorage.it.access.RuleScene.CONTENT;
import static io.moorage.it.access.RuleScene.store;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import io.minio.MinioClient;
import io.minio.PostPolicy;
import io.moorage.backup.InPlaceRestore;
import io.moorage.backup.VolumeBackup;
import io.moorage.backup.replication.ReplicationSender;
import io.moorage.backup.replication.ReplicationSender.SendPolicy;
import io.moorage.backup.replication.StandbyConnection;
import io.moorage.backup.replication.StandbyTarget;
import io.moorage.client.PutOptions;
import io.moorage.client.replication.RoleChanges;
import io.moorage.client.replication.UnsentKeys;
import io.moorage.client.volume.VolumeStore;
import io.moorage.crds.VolumeSpec.CloneSource;
import io.moorage.it.FakeOperator;
import io.moorage.it.RestClient;
import io.moorage.it.S3Fixture;
import io.moorage.it.console.ConsoleAccessTest;
import io.moorage.it.console.ConsoleAccessTest.Login;
import io.moorage.it.mounts.MountCalls;
import io.moorage.objectstore.TargetLocation.Credential;
import io.moorage.protocol.tree.FileModes;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.CloseSessionCall;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.VolumeSpec;
import io.moorage.sdk.internal.wire.Wire;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;

/**
 * The ways to change a volume, each with the routes that belong to it. A way writes or deletes its {@link #key}, whose two directories
 * do not exist yet.
 */
enum Way {
    S3_PUT("S3 PUT /{bucket}/{key}") {
        @Override
        Attempt prepare(RuleScene scene) {
            return () ->
                    scene.s3.putObject(put -> put.bucket(scene.volume).key(key()), RequestBody.fromString(CONTENT));
        }
    },
    S3_APPEND("") {
        @Override
        Attempt prepare(RuleScene scene) {
            long offset = scene.rule.needsFormerVersion() ? CONTENT.length() : 0;
            return () -> scene.s3.putObject(
                    put -> put.bucket(scene.volume).key(key()).writeOffsetBytes(offset),
                    RequestBody.fromString(CONTENT));
        }
    },
    S3_PARTS("""
            S3 POST /{bucket}/{key}?uploads, S3 PUT /{bucket}/{key}?uploadId, S3 COPY /{bucket}/{key}?uploadId,
            S3 POST /{bucket}/{key}?uploadId""") {
        @Override
        Attempt prepare(RuleScene scene) {
            return () -> {
                String id = scene.s3
                        .createMultipartUpload(
                                upload -> upload.bucket(scene.volume).key(key()))
                        .uploadId();
                String etag = scene.s3
                        .uploadPart(
                                part -> part.bucket(scene.volume)
                                        .key(key())
                                        .uploadId(id)
                                        .partNumber(1),
                                RequestBody.fromString(CONTENT))
                        .eTag();
                scene.s3.completeMultipartUpload(end -> end.bucket(scene.volume)
                        .key(key())
                        .uploadId(id)
                        .multipartUpload(parts -> parts.parts(
                                CompletedPart.builder().partNumber(1).eTag(etag).build())));
            };
        }
    },
    S3_FORM("") {
        @Override
        Attempt prepare(RuleScene scene) throws Exception {
            PostPolicy policy = new PostPolicy(
                    scene.volume, ZonedDateTime.now(ZoneOffset.UTC).plusHours(1));
            policy.addEqualsCondition("key", key());
            Map<String, String> fields = new LinkedHashMap<>(Map.of("key", key()));
            try (MinioClient minio = MinioClient.builder()
                    .endpoint(S3Fixture.endpoint().toString())
                    .region("us-east-1")
                    .credentials(scene.tenant.id(), scene.tenant.secret())
                    .build()) {
                fields.putAll(minio.getPresignedPostFormData(policy));
            }
            fields.put("file", CONTENT);
            StringBuilder form = new StringBuilder();
            fields.forEach((name, value) -> form.append(
                    "--b\r\nContent-Disposition: form-data; name=\"" + name + "\"\r\n\r\n" + value + "\r\n"));
            return () -> {
                HttpResponse<byte[]> answer = new RestClient(
                                S3Fixture.endpoint().toString(), "")
                        .send(
                                "POST",
                                "/" + scene.volume,
                                form + "--b--\r\n",
                                "Content-Type",
                                "multipart/form-data; boundary=b");
                RuleScene.accepted(answer.statusCode(), RestClient.text(answer));
            };
        }
    },
    S3_COPY("S3 COPY /{bucket}/{key}") {
        @Override
        Attempt prepare(RuleScene scene) {
            scene.putPublic(scene.volume, source());
            return () -> scene.s3.copyObject(copy -> copy.sourceBucket(scene.volume)
                    .sourceKey(source())
                    .destinationBucket(scene.volume)
                    .destinationKey(key()));
        }
    },
    S3_RENAME("S3 PUT /{bucket}/{key}?renameObject") {
        @Override
        Attempt prepare(RuleScene scene) {
            scene.putPublic(scene.volume, source());
            return () -> scene.s3.renameObject(
                    rename -> rename.bucket(scene.volume).renameSource(source()).key(key()));
        }
    },
    S3_DELETE("S3 DELETE /{bucket}/{key}") {
        @Override
        Attempt prepare(RuleScene scene) {
            return () ->
                    scene.s3.deleteObject(delete -> delete.bucket(scene.volume).key(key()));
        }
    },
    S3_BATCH_DELETE("S3 POST /{bucket}?delete") {
        @Override
        Attempt prepare(RuleScene scene) {
            return () -> scene.s3
                    .deleteObjects(all -> all.bucket(scene.volume)
                            .delete(delete -> delete.objects(Stream.of(root() + "absent", key())
                                    .map(key ->
                                            ObjectIdentifier.builder().key(key).build())
                                    .toList())))
                    .errors()
                    .forEach(error -> RuleScene.accepted(400, error.toString()));
        }
    },
    REST_PUT("PUT /storage/volumes/{volume}/files/*") {
        @Override
        Attempt prepare(RuleScene scene) {
            return () -> scene.send("PUT", file(scene, key()), CONTENT);
        }
    },
    REST_APPEND("POST /storage/volumes/{volume}/files/*") {
        @Override
        Attempt prepare(RuleScene scene) {
            return () -> scene.send("POST", file(scene, key()) + "?op=append", CONTENT);
        }
    },
    REST_PARTS("") {
        @Override
        Attempt prepare(RuleScene scene) {
            return () -> {
                String path = file(scene, key()) + "?op=";
                String upload = "&upload="
                        + Wire.JSON
                                .readTree(scene.send("POST", path + "begin-upload", ""))
                                .get("upload")
                                .asText();
                String part = scene.send("POST", path + "upload-part&part=1" + upload, CONTENT);
                scene.send(
                        "POST",
                        path + "move-parts" + upload,
                        "{'versions': [" + Wire.JSON.readTree(part).get("version") + "]}");
            };
        }
    },
    REST_DELETE("DELETE /storage/volumes/{volume}/files/*") {
        @Override
        Attempt prepare(RuleScene scene) {
            return () -> scene.send("DELETE", file(scene, key()), "");
        }
    },
    DIRECTORY_DELETE("DELETE /storage/volumes/{volume}/files") {
        @Override
        Attempt prepare(RuleScene scene) {
            return () -> scene.send("DELETE", file(scene, root()) + "?recursive", "");
        }
    },
    BATCH("POST /storage/volumes/{volume}/batch") {
        @Override
        Attempt prepare(RuleScene scene) {
            return () -> {
                String answer = scene.send(
                        "POST",
                        "/storage/volumes/" + scene.volume + "/batch",
                        "{'files': [{'key': '" + key() + "', 'content': 'MTIzNDU='}]}");
                RuleScene.accepted(answer.contains("problem") ? 400 : 200, answer);
            };
        }
    },
    COPY("") {
        @Override
        Attempt prepare(RuleScene scene) {
            return transfer(scene, "copy", source(), key());
        }
    },
    MOVE("") {
        @Override
        Attempt prepare(RuleScene scene) {
            return transfer(scene, "move", source(), key());
        }
    },
    DIRECTORY_COPY("") {
        @Override
        Attempt prepare(RuleScene scene) {
            return transfer(scene, "copy", TreePaths.parent(source()), TreePaths.parent(key()));
        }
    },
    KEY("PUT /kv/{volume}/*") {
        @Override
        Attempt prepare(RuleScene scene) {
            return () -> scene.send("PUT", "/kv/" + scene.volume + "/" + key(), CONTENT);
        }
    },
    COUNTER("POST /kv/{volume}/*") {
        @Override
        Attempt prepare(RuleScene scene) {
            return () -> scene.send("POST", "/kv/" + scene.volume + "/" + key() + "?op=increment", "");
        }
    },
    TRANSACTION("POST /kv/{volume}, POST /log/{volume}/commands, POST /submit") {
        @Override
        Attempt prepare(RuleScene scene) {
            return () -> scene.send(
                    "POST",
                    "/kv/" + scene.volume + "?op=txn",
                    "{'then': [{'kind': 'put', 'key': '" + key() + "', 'value': '1'}, {'kind': 'get', 'key': '" + root()
                            + "absent'}]}");
        }
    },
    KEY_DELETE("DELETE /kv/{volume}/*, DELETE /leases/{volume}/{lease}") {
        @Override
        Attempt prepare(RuleScene scene) {
            return () -> scene.send("DELETE", "/kv/" + scene.volume + "/" + key(), "");
        }
    },
    SHARED_MOUNT("POST /mounts/{volume}") {
        @Override
        Attempt prepare(RuleScene scene) {
            return mounted(scene, mount -> {
                long id = mount.open();
                id = mount.create(mount.create(id, "p", FileModes.DIRECTORY), "q", FileModes.DIRECTORY);
                mount.write(mount.create(id, "f", FileModes.REGULAR), 0, CONTENT.getBytes(UTF_8));
            });
        }
    },
    EXCLUSIVE_MOUNT("") {
        @Override
        Attempt prepare(RuleScene scene) {
            return mounted(scene, mount -> {
                MountResponse opened = mount.openExclusive("test");
                long id = opened.getProgress().getFileIds(0).getFirst();
                List<MountRequest.Builder> steps = List.of(
                        MountCalls.creating(
                                opened.getInfo().getRoot().getPosix().getFileId(), "p", FileModes.DIRECTORY),
                        MountCalls.creating(id, "q", FileModes.DIRECTORY),
                        MountCalls.creating(id + 1, "f", FileModes.REGULAR),
                        MountCalls.writing(id + 2, 0, CONTENT.length()));
                for (int i = 0; i < 3; i++) {
                    steps.get(i).getCreateBuilder().setFileId(id + i);
                }
                for (int applied = 0; applied < steps.size(); ) {
                    applied = (int) mount.ok(
                                    MountCalls.batch(applied + 1, steps.subList(applied, steps.size())),
                                    CONTENT.getBytes(UTF_8))
                            .response()
                            .getProgress()
                            .getApplied();
                }
            });
        }
    },
    /** All its actions are requests to REST and S3, which pass their routes. */
    CONSOLE("") {
        @Override
        Attempt prepare(RuleScene scene) throws Exception {
            Login login = ConsoleAccessTest.signIn(scene.tenant);
            return () -> {
                HttpResponse<String> answer = ConsoleAccessTest.send(
                        login, "PUT", "upload?volume=" + scene.volume + "&path=" + key(), CONTENT);
                RuleScene.accepted(answer.statusCode(), answer.body());
            };
        }
    },
    SNAPSHOT_RESTORE("POST /storage/volumes/{volume}/restore") {
        @Override
        Attempt prepare(RuleScene scene) throws Exception {
            scene.putPublic(scene.volume, key());
            store(scene.volume).history().createSnapshot("s", CALL);
            store(scene.volume).deleteTree(root(), 10, CALL);
            return () -> scene.send(
                    "POST", "/storage/volumes/" + scene.volume + "/restore", "{'from': 's', 'path': '" + key() + "'}");
        }
    },
    BACKUP_RESTORE("") {
        @Override
        Attempt prepare(RuleScene scene) throws Exception {
            RuleScene.Saved saved = scene.saved;
            if (saved.backup == null) {
                scene.putPublic(scene.origin, key());
                saved.backup = new VolumeBackup(store(scene.origin), saved.repository, 0, 1e9)
                        .run(Instant.now(), "main", "kind: Volume\n", List.of());
                store(scene.origin).deleteTree(root(), 10, CALL);
            }
            return () -> {
                VolumeStore store = store(scene.volume);
                long base = store.history().createSnapshot("base", CALL).pin().getVersion();
                new InPlaceRestore(
                                saved.repository,
                                saved.backup,
                                store,
                                new InPlaceRestore.Options(key(), false, false, base))
                        .run();
            };
        }
    },
    CLONE("POST /storage/volumes") {
        @Override
        Attempt prepare(RuleScene scene) {
            scene.putPublic(scene.volume, key());
            return () -> {
                String name = volume(scene);
                if (scene.rule.isInStoredSpec()) {
                    // As the operator does for a Volume that has both the rule and cloneFrom.
                    VolumeSpec spec = store(scene.volume).replication().read().getSpec();
                    VolumeSpec.Builder own =
                            spec.toBuilder().setName(name).setQuotaEntries(Math.min(1, spec.getQuotaEntries()));
                    FakeOperator.createClone(
                            S3Fixture.client(), new CloneSource(scene.volume, null, null), own.build());
                } else {
                    scene.send(
                            "POST",
                            "/storage/volumes",
                            "{'name': '" + name + "', 'cloneFrom': {'volume': '" + scene.volume + "'}}");
                }
            };
        }

        @Override
        String volume(RuleScene scene) {
            return scene.volume + "-clone";
        }
    },
    SECOND_SITE("POST /storage/volumes/{volume}/replication") {
        @Override
        Attempt prepare(RuleScene scene) throws Exception {
            store(scene.origin).replication().update(own -> RoleChanges.declarePrimary(own, "", 0));
            store(scene.standby).replication().update(RoleChanges::declareStandby);
            send(scene);
            return () -> {
                scene.putPublic(scene.origin, key());
                send(scene);
            };
        }

        @Override
        void putFormerVersion(RuleScene scene, ObjectLock lock) throws Exception {
            scene.adminS3.putBucketVersioning(
                    put -> put.bucket(scene.origin).versioningConfiguration(state -> state.status("Enabled")));
            put(scene.origin, lock);
            send(scene);
        }

        private void send(RuleScene scene) throws Exception {
            Map<Credential, String> key = Map.of(
                    Credential.ACCESS_KEY_ID, scene.tenant.id(), Credential.SECRET_ACCESS_KEY, scene.tenant.secret());
            new ReplicationSender(S3Fixture.client(), store(scene.origin).volume())
                    .send(
                            new StandbyTarget(
                                    new StandbyConnection(S3Fixture.api().toString(), scene.standby, key)),
                            new SendPolicy(false, 0));
            List<String> unsent = UnsentKeys.describe(store(scene.origin)
                    .replication()
                    .read()
                    .getReplication()
                    .getBase()
                    .getUnsent());
            if (!unsent.isEmpty()) {
                throw new IOException(unsent.toString());
            }
        }

        @Override
        String volume(RuleScene scene) {
            return scene.standby;
        }
    };

    /** Makes the change as the tenant. Throws the refusal. */
    interface Attempt {
        void run() throws Exception;
    }

    interface MountWork {
        void run(MountCalls mount) throws Exception;
    }

    private final String routes;

    Way(String routes) {
        this.routes = routes;
    }

    /** Creates what the way starts from, before the volume has the rule. */
    abstract Attempt prepare(RuleScene scene) throws Exception;

    List<String> routes() {
        return Splitter.on(',').trimResults().omitEmptyStrings().splitToList(routes);
    }

    boolean deletes() {
        return name().endsWith("DELETE");
    }

    String volume(RuleScene scene) {
        return scene.volume;
    }

    String root() {
        return "out/" + name() + "/";
    }

    String key() {
        return root() + "p/q/f";
    }

    String source() {
        return "in/" + name() + "/f";
    }

    /** Stores the version that the way replaces or deletes. */
    void putFormerVersion(RuleScene scene, ObjectLock lock) throws Exception {
        put(scene.volume, lock);
    }

    void put(String volume, ObjectLock lock) throws IOException {
        store(volume)
                .put(
                        new PutOptions(
                                key(),
                                "former",
                                List.of(),
                                Precondition.getDefaultInstance(),
                                List::of,
                                List::of,
                                lock),
                        new ByteArrayInputStream("54321".getBytes(UTF_8)),
                        CONTENT.length(),
                        CALL);
    }

    private static String file(RuleScene scene, String key) {
        return "/storage/volumes/" + scene.volume + "/files/" + key;
    }

    Attempt transfer(RuleScene scene, String operation, String from, String to) {
        scene.putPublic(scene.volume, source());
        return () -> scene.send("POST", file(scene, from) + "?overwrite&op=" + operation + "&to=" + to, "");
    }

    Attempt mounted(RuleScene scene, MountWork work) {
        store(scene.volume).makeDirectory(root(), Precondition.getDefaultInstance(), CALL);
        return () -> {
            MountCalls mount = new MountCalls(S3Fixture.api(), scene.tenant, scene.volume, root());
            try {
                work.run(mount);
            } finally {
                mount.send(
                        MountRequest.newBuilder().setCloseSession(CloseSessionCall.getDefaultInstance()), new byte[0]);
            }
        };
    }
}
