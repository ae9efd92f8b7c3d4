package io.moorage.it.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.moorage.admin.control.RateLimits;
import io.moorage.api.users.UserRestrictions;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.ImportObstacle;
import io.moorage.crds.UserImportRules;
import io.moorage.crds.UserImportRules.ImportedUser;
import io.moorage.crds.UserImportRules.ImportedUsers;
import io.moorage.crds.UserImportRules.UserDestination;
import io.moorage.it.AuditOracle;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * The oracle for imported keys: it fills a real MinIO with drawn users, imports them, and sends the same drawn requests to both stores. No
 * key may do more here. A key without an obstacle must do the same. {@code -Dmoorage.test.seeds=N} tries N seeds.
 */
@NullMarked
@ExtendWith(S3Fixture.class)
class MinioRightsTest {

    private static final int REQUESTS_PER_KEY = 30;

    private static final List<String> BUCKETS = DrawnIam.words("iam-a iam-logs iam-old misc");
    private static final Map<String, String> RENAMED = Map.of("iam-old", "was-renamed", "misc", "iam-new");
    private static final String FOREIGN = "iam-here";
    private static final List<String> KEYS = DrawnIam.words("docs/a docs/b.txt top home/user1/a home/user2/a");

    /** Method and target, with B for the bucket and K for the key. None changes more than {@link #reset} puts back. */
    private static final List<String> REQUESTS = DrawnIam.words("""
            GET:/ GET:/B GET:/B?list-type=2&prefix=docs/ GET:/B?prefix=home/user1/&delimiter=/ GET:/B?max-keys=5 GET:/B?max-keys=7
            GET:/B?versions GET:/B?versions&prefix=docs/ GET:/B?uploads HEAD:/B GET:/B?location GET:/B?versioning PUT:/B?versioning
            GET:/B?tagging PUT:/B?tagging DELETE:/B?tagging GET:/B?policy DELETE:/B?policy GET:/B?policyStatus GET:/B?acl
            GET:/B?lifecycle DELETE:/B?lifecycle GET:/B?encryption GET:/B?object-lock GET:/B?notification GET:/B?replication
            GET:/B?website GET:/B?cors PUT:/B DELETE:/B POST:/B?delete GET:/B/K GET:/B/K HEAD:/B/K GET:/B/K?versionId=null PUT:/B/K
            PUT:/B/K PUT:/B/docs/ COPY:/B/K DELETE:/B/K DELETE:/B/K?versionId=null GET:/B/K?tagging GET:/B/K?tagging&versionId=null
            PUT:/B/K?tagging PUT:/B/K?tagging&versionId=null DELETE:/B/K?tagging DELETE:/B/K?tagging&versionId=null
            GET:/B/K?attributes GET:/B/K?attributes&versionId=null GET:/B/K?acl GET:/B/K?retention GET:/B/K?legal-hold
            PUT:/B/K?legal-hold POST:/B/K?uploads GET:/B/K?uploadId=none DELETE:/B/K?uploadId=none""");

    /** @param target with B for the bucket */
    private record Drawn(
            String method, String target, String bucket, String key, String body, Map<String, String> headers) {
        boolean changesObject(HttpResponse<String> answer) {
            return !List.of("GET", "HEAD").contains(method)
                    && answer.statusCode() < 300
                    && !RightsProbe.isRefusal(answer);
        }

        HttpResponse<String> send(RightsProbe probe, String name) throws IOException, InterruptedException {
            Map<String, String> all = new TreeMap<>(headers);
            if (method.equals("COPY")) {
                all.put("x-amz-copy-source", "/" + name + "/source");
            }
            return probe.send(method.replace("COPY", "PUT"), target.replace("/B", "/" + name), body, all);
        }
    }

    private RightsProbe root;
    private final RightsProbe admin =
            new RightsProbe(S3Fixture.endpoint(), TestUsers.ADMIN.id(), TestUsers.ADMIN.secret());
    private final List<String> differences = new ArrayList<>();
    private int allowed;
    private int refused;

    @Test
    void importedKeysHaveTheRightsThatTheyHad(@TempDir Path directory) throws Exception {

        long first = Long.getLong("moorage.test.seed", 1);
        for (long seed = first; seed < first + Long.getLong("moorage.test.seeds", 1); seed++) {
            try (MinioProcess minio = new MinioProcess(Files.createDirectory(directory.resolve("seed-" + seed)))) {
                root = minio.root();
                compare(minio, new SplittableRandom(seed));
            }
            assertThat(differences.stream().limit(20)).as("seed %d", seed).isEmpty();
        }
        assertThat(List.of(allowed, refused)).as("compared answers").allMatch(count -> count > 2 * REQUESTS_PER_KEY);
    }

    private void compare(MinioProcess minio, SplittableRandom random) throws IOException, InterruptedException {
        S3Fixture.volume(FOREIGN);
        for (String bucket : BUCKETS) {
            assertThat(root.send("PUT", "/" + bucket).statusCode()).isEqualTo(200);
            S3Fixture.volume(here(bucket));
            for (String key : Stream.concat(KEYS.stream(), Stream.of("source")).toList()) {
                reset(root, bucket, key);
                reset(admin, here(bucket), key);
            }
        }
        new DrawnIam(random).write(minio.home.resolve("drawn.zip"), root.keyId());
        minio.mc("admin cluster iam import old drawn.zip");
        minio.mc("admin group disable old group0");
        minio.mc("admin user svcacct disable old account3");
        minio.mc("admin cluster iam export old");
        ImportedUsers imported = ServiceLoader.load(UserImportRules.class)
                .findFirst()
                .orElseThrow()
                .translate(
                        Files.readAllBytes(minio.home.resolve("old-iam-info.zip")),
                        new UserDestination(
                                new Reference("local"), RENAMED, List.of(FOREIGN), root.keyId(), "2025-01-20"));
        assertThat(imported.users()).as("%s", imported.obstacles()).hasSize(DrawnIam.USERS + DrawnIam.SERVICE_ACCOUNTS);
        List<String> inexact =
                imported.obstacles().stream().map(ImportObstacle::id).toList();
        for (ImportedUser user : imported.users()) {
            String name = "imported-" + user.accessKeyId();
            create(name, user);
            try {
                for (int i = 0; i < REQUESTS_PER_KEY; i++) {
                    compare(user, !inexact.contains("rights:" + user.accessKeyId()), draw(random));
                }
            } finally {
                S3Fixture.users().delete(name);
            }
        }
    }

    private static void create(String name, ImportedUser user) {
        UserRestrictions restrictions = new UserRestrictions(
                user.spec().policy(),
                Objects.requireNonNullElse(user.spec().permissionsBoundary(), ""),
                user.spec().expiration());
        TestUsers users = S3Fixture.users();
        AuditOracle.setSuspended(
                users,
                users.createWithKey(
                        name,
                        ClusterRole.NONE,
                        List.of(),
                        RateLimits.NONE,
                        restrictions,
                        user.accessKeyId(),
                        user.secretAccessKey()),
                user.spec().suspended());
    }

    private void compare(ImportedUser user, boolean isExact, Drawn request) throws IOException, InterruptedException {
        String id = user.accessKeyId();
        RightsProbe ours = new RightsProbe(S3Fixture.endpoint(), id, DrawnIam.secretOf(id));
        HttpResponse<String> before =
                request.send(new RightsProbe(root.endpoint(), id, ours.secret()), request.bucket());
        HttpResponse<String> after = request.send(ours, here(request.bucket()));
        assertThat(after.statusCode())
                .as("%s: %s", request, after.body())
                .isLessThan(500)
                .isNotEqualTo(429);
        List<String> former = request.target().equals("/")
                ? BUCKETS.stream()
                        .filter(bucket -> lists(before, bucket))
                        .map(MinioRightsTest::here)
                        .toList()
                : RightsProbe.isRefusal(before) ? List.of() : List.of("allowed");
        List<String> present = request.target().equals("/")
                ? Stream.concat(BUCKETS.stream().map(MinioRightsTest::here), Stream.of(FOREIGN))
                        .filter(bucket -> lists(after, bucket))
                        .toList()
                : RightsProbe.isRefusal(after) ? List.of() : List.of("allowed");

        if (!isKnownToDiffer(user, request) && (isExact ? !present.equals(former) : !former.containsAll(present))) {
            differences.add("%s: %s got %d %s, and now %d %s%n%s"
                    .formatted(id, request, before.statusCode(), former, after.statusCode(), present, user.spec()));
        }
        allowed += isExact && !former.isEmpty() ? 1 : 0;
        refused += isExact && former.isEmpty() ? 1 : 0;
        if (request.changesObject(before)) {
            reset(root, request.bucket(), request.key());
        }
        if (request.changesObject(after)) {
            reset(admin, here(request.bucket()), request.key());
        }
        if (!present.isEmpty()
                && !request.target().equals("/")
                && !RightsProbe.isRefusal(request.send(ours, FOREIGN))) {
            differences.add("%s: %s reaches the foreign volume%n%s".formatted(id, request, user.spec()));
        }
    }

    /** MinIO ignores an object's tags when it copies the object or shows its attributes. Here they count as for reading it. */
    private static boolean isKnownToDiffer(ImportedUser user, Drawn request) {
        return user.spec().toString().contains("ExistingObjectTag")
                && (request.method().equals("COPY") || request.target().contains("?attributes"));
    }

    private static boolean lists(HttpResponse<String> answer, String bucket) {
        return answer.body().contains("<Name>" + bucket + "</Name>");
    }

    private static Drawn draw(SplittableRandom random) {
        List<String> line = Splitter.on(':').splitToList(pick(random, REQUESTS));
        String method = line.get(0);
        String key = pick(random, KEYS);
        String target = line.get(1).replace("/K", "/" + key);
        String kind = pick(random, List.of("open", "closed"));
        Map<String, String> headers = new TreeMap<>();
        if (random.nextInt(3) == 0) {
            headers.put("Referer", pick(random, List.of("good", "bad")));
        }
        if (target.contains("?attributes")) {
            headers.put("x-amz-object-attributes", "ETag");
        }
        if (line.equals(List.of("PUT", "/B/K")) && random.nextBoolean()) {
            headers.put("x-amz-tagging", pick(random, List.of("kind=" + kind, "other=x", "other=x&kind=" + kind)));
            headers.put("x-amz-storage-class", "STANDARD");
        }
        String body = "";
        if (method.equals("PUT") && target.contains("?tagging")) {
            body = "<Tagging><TagSet><Tag><Key>kind</Key><Value>" + kind + "</Value></Tag></TagSet></Tagging>";
        } else if (method.equals("PUT") && target.contains("?legal-hold")) {
            body = "<LegalHold><Status>OFF</Status></LegalHold>";
        } else if (target.contains("?delete")) {
            body = "<Delete><Object><Key>" + key + "</Key>"
                    + (random.nextBoolean() ? "<VersionId>null</VersionId>" : "") + "</Object></Delete>";
        }
        return new Drawn(method, target, pick(random, BUCKETS), key, body, headers);
    }

    /** Writes an object with its first tags. */
    private static void reset(RightsProbe store, String bucket, String key) throws IOException, InterruptedException {
        Map<String, String> tags = Map.of("x-amz-tagging", key.endsWith("/a") ? "kind=open" : "kind=closed");
        assertThat(store.send("PUT", "/" + bucket + "/" + key, "x", tags).statusCode())
                .isEqualTo(200);
    }

    private static String here(String bucket) {
        return RENAMED.getOrDefault(bucket, bucket);
    }

    private static String pick(SplittableRandom random, List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
