package io.moorage;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.admin.control.NotificationHandover;
import io.moorage.api.s3.auth.BucketPolicy;
import io.moorage.api.s3.auth.BucketPolicy.Decision;
import io.moorage.api.s3.auth.ImpliedVersionActions;
import io.moorage.api.s3.auth.PolicyRequest;
import io.moorage.api.s3.http.S3Target;
import io.moorage.api.security.ConditionKeys;
import io.moorage.api.security.Principal;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.User;
import io.moorage.crds.BucketImportRules;
import io.moorage.crds.BucketImportRules.Destination;
import io.moorage.crds.BucketImportRules.ImportedBucket;
import io.moorage.crds.BucketImportRules.SourceBucket;
import io.moorage.crds.BucketTypes.DefaultEncryption;
import io.moorage.crds.BucketTypes.DefaultRetention;
import io.moorage.crds.BucketTypes.EncryptionAlgorithm;
import io.moorage.crds.BucketTypes.LifecycleRule;
import io.moorage.crds.BucketTypes.LockMode;
import io.moorage.crds.BucketTypes.ObjectLocking;
import io.moorage.crds.BucketTypes.PublicAccessBlock;
import io.moorage.crds.BucketTypes.Versioning;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.ImportObstacle;
import io.moorage.crds.VolumeSpec;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.localkubernetes.schema.ResourceCatalog;
import io.moorage.localkubernetes.schema.ResourceType;
import io.moorage.localkubernetes.schema.SchemaValidator;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Translates the buckets in {@code source-buckets}, and validates each result as Kubernetes does. This module has both the translation and
 * that validator.
 *
 * <p>The files have the recorded answers of MinIO 2025-01-20, SeaweedFS, Garage and Moorage. Amazon's are written after its API reference.
 * {@code minio-anonymous.json} lists the anonymous requests that MinIO allowed in the buckets whose names begin with p-.
 */
@NullMarked
class BucketImportRulesTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final BucketImportRules RULES =
            ServiceLoader.load(BucketImportRules.class).findFirst().orElseThrow();
    private static final ResourceCatalog CATALOG = ResourceCatalog.load();
    private static final SchemaValidator VALIDATOR = new SchemaValidator(CATALOG);
    private static final VolumeSpec DEFAULTS =
            VolumeSpecBuilder.builder().clusterRef(new Reference("main")).build();
    private static final List<String> SOURCES = List.of("minio", "seaweedfs", "garage", "moorage", "amazon");
    private static final Principal ANN =
            Principal.ofKey(new User("ann", "", false, ClusterRole.NONE, List.of(), List.of(), Instant.EPOCH), "key");

    /** The requests that were sent to MinIO, as an action and a key. */
    private static final List<String> REQUESTS = Stream.concat(
                    Stream.of(
                            "ListBucket",
                            "ListBucketVersions",
                            "ListBucketMultipartUploads",
                            "GetBucketLocation",
                            "GetBucketVersioning",
                            "GetBucketAcl"),
                    Stream.of(
                                    "GetObject",
                                    "GetObjectVersion",
                                    "GetObjectTagging",
                                    "GetObjectVersionTagging",
                                    "GetObjectAcl",
                                    "PutObjectTagging",
                                    "PutObjectVersionTagging",
                                    "PutObject",
                                    "PutObjectRetention",
                                    "DeleteObjectVersion",
                                    "DeleteObject")
                            .flatMap(action -> Stream.of(action + " open/a", action + " secret/a")))
            .toList();

    private static <T> T load(String name, TypeReference<T> type) {
        try (InputStream file = BucketImportRulesTest.class.getResourceAsStream("/source-buckets/" + name + ".json")) {
            return JSON.readValue(file, type);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Map<String, Map<String, String>> buckets(String source) {
        return load(source, new TypeReference<>() {});
    }

    private static SourceBucket recorded(String source, String name) {
        return new SourceBucket(
                name,
                source.equals("minio"),
                Objects.requireNonNull(buckets(source).get(name)));
    }

    private static ImportedBucket translate(SourceBucket bucket) {
        return translate(bucket, bucket.name());
    }

    private static ImportedBucket translate(SourceBucket bucket, String volume) {
        return translate(bucket, new Destination(volume, DEFAULTS, Set.of("key"), Set.of("thumbs")));
    }

    /** Checks what holds for every result. */
    private static ImportedBucket translate(SourceBucket bucket, Destination destination) {
        ImportedBucket result = RULES.translate(bucket, destination);
        VolumeSpec copying = result.whileCopying();
        ResourceType type = CATALOG.of("volumes");
        JsonNode first = resource(type, copying);
        assertThat(VALIDATOR.violations(type, first, null)).isEmpty();
        assertThat(VALIDATOR.violations(type, resource(type, result.finished()), first))
                .isEmpty();
        assertThat(first.path("spec").properties()).map(Map.Entry::getKey).doesNotContain("size", "lifecycle", "cors");
        assertThat(copying.s3().website()).isNull();
        assertThat(copying)
                .usingRecursiveComparison()
                .ignoringFields("size", "lifecycle", "cors", "policy", "s3.website")
                .isEqualTo(result.finished());
        if (copying.policy() != null) {
            assertThat(BucketPolicy.parse(copying.policy(), destination.volume())
                            .mayAllow(""))
                    .isFalse();
            assertThat(copying.policy()).doesNotContain("\"Allow\"");
        }
        assertThat(result.obstacles()).map(ImportObstacle::id).doesNotHaveDuplicates();
        assertThat(result.obstacles()).allMatch(each -> each.reason().contains(" If you skip it, "));
        return result;
    }

    private static JsonNode resource(ResourceType type, VolumeSpec spec) {
        ObjectNode resource =
                JSON.createObjectNode().put("apiVersion", type.apiVersion()).put("kind", "Volume");
        resource.putObject("metadata").put("name", "any");
        resource.set("spec", JSON.valueToTree(spec));
        VALIDATOR.fillDefaults(resource, type.schema());
        return resource;
    }

    private static List<String> obstacles(ImportedBucket result) {
        return result.obstacles().stream()
                .map(each -> each.id().substring(each.id().indexOf('/') + 1))
                .toList();
    }

    private static List<String> decided(Decision wanted, VolumeSpec spec, String volume, Principal sender) {
        if (spec.policy() == null) {
            return List.of();
        }
        BucketPolicy policy = BucketPolicy.parse(spec.policy(), volume);
        return REQUESTS.stream()
                .filter(request -> {
                    String[] words = (request + " ").split(" ", -1);
                    S3Target target = new S3Target(volume, words[1]);
                    return policy.decide(new PolicyRequest(
                                    sender, "s3:" + words[0], target, ConditionKeys.of(sender, Instant.EPOCH)))
                            == wanted;
                })
                .toList();
    }

    /** Returns a bucket b with a policy. In the statements, ' stands for " and @ for the bucket's ARN. */
    private static SourceBucket withPolicy(boolean isMinio, String... statements) {
        String policy = "{'Version':'2012-10-17','Statement':[{" + String.join("},{", statements) + "}]}";
        return new SourceBucket(
                "b",
                isMinio,
                Map.of(
                        "versioning",
                        "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>",
                        "policy",
                        policy.replace('\'', '"').replace("@", "arn:aws:s3:::b")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"minio", "seaweedfs", "garage", "moorage", "amazon"})
    void ordinaryBucketsHaveNoObstacle(String source) {
        ImportedBucket plain = translate(recorded(source, "plain"));
        assertThat(plain.obstacles()).isEmpty();
        assertThat(plain.annotations()).isEmpty();
        assertThat(plain.finished().versioning()).isEqualTo(Versioning.DISABLED);

        SourceBucket bucket = recorded(source, "usual");
        Map<String, String> documents = bucket.documents();
        ImportedBucket usual = translate(bucket);
        VolumeSpec spec = usual.finished();
        assertThat(usual.obstacles()).isEmpty();
        assertThat(spec.lifecycle())
                .hasSize(documents.getOrDefault("lifecycle", "").split("<Rule>", -1).length - 1);
        assertThat(spec.lifecycle().getFirst())
                .extracting(LifecycleRule::prefix, LifecycleRule::expirationDays)
                .containsExactly("logs/", 30);
        assertThat(spec.cors()).hasSize(documents.containsKey("cors") ? 1 : 0);
        assertThat(spec.s3().website() != null)
                .isEqualTo(documents.getOrDefault("website", "").contains("IndexDocument"));
        if (!source.equals("garage")) {
            assertThat(spec.versioning()).isEqualTo(Versioning.ENABLED);
            assertThat(spec.s3().tags()).isEqualTo(Map.of("owner", "sales"));
            assertThat(spec.s3().encryption()).isNotNull();
        }
        if (!bucket.isMinio()) {
            assertThat(Objects.toString(spec.policy(), ""))
                    .isEqualTo(documents.getOrDefault("policy", "").strip());
        }
        if (buckets(source).containsKey("locked")) {
            ImportedBucket locked = translate(recorded(source, "locked"));
            assertThat(locked.obstacles()).isEmpty();
            assertThat(locked.whileCopying().objectLock())
                    .isEqualTo(new ObjectLocking(true, new DefaultRetention(LockMode.GOVERNANCE, 7, null)));
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            minio     | versioning lifecycle/all-versions lifecycle/markers notification/rule-1
            seaweedfs | cors
            garage    | cors
            moorage   | policy/Ann acl
            amazon    | versioning encryption policy/Cdn policy/OnlyVpc lifecycle/tiering notification/alerts notification/rule-2 website replication acl logging
            """)
    void eachUnusualSettingIsNamed(String source, String expected) {
        ImportedBucket result = translate(recorded(source, "unusual"), "renamed");

        assertThat(obstacles(result)).containsExactlyInAnyOrder(expected.split(" ", -1));
        assertThat(result.obstacles()).allMatch(each -> each.id().startsWith("setting:unusual/"));
        assertThat(decided(Decision.ALLOW, result.finished(), "renamed", ANN)).isEmpty();
    }

    @Test
    void theRestOfAnUnusualBucketIsKept() {
        ImportedBucket minio = translate(recorded("minio", "unusual"));
        assertThat(minio.finished().versioning()).isEqualTo(Versioning.ENABLED);
        assertThat(minio.finished().lifecycle())
                .map(rule -> rule.id() + " " + Objects.toString(rule.prefix(), "") + rule.tags())
                .containsExactly("no-filter {}", "old-form a/{}", "both {k=v}", "not-all b/{}");
        assertThat(minio.finished().size().getNumericalAmount()).isEqualByComparingTo("1048576");
        assertThat(minio.notes()).anyMatch(note -> note.contains("1000 bytes becomes 1Mi"));
        assertThat(minio.annotations().get(NotificationHandover.RULES))
                .contains("<Value>in/</Value>", "<Value>.png</Value>", "s3:ObjectCreated:*", "s3:ObjectRemoved:*")
                .doesNotContain("ObjectAccessed");
        assertThat(translate(recorded("minio", "usual")).finished().size().getNumericalAmount())
                .isEqualByComparingTo("10737418240");

        VolumeSpec amazon = translate(recorded("amazon", "unusual")).finished();
        assertThat(amazon.versioning()).isEqualTo(Versioning.SUSPENDED);
        assertThat(amazon.s3().encryption()).isNotNull();
        assertThat(amazon.s3().website().indexDocument()).isEqualTo("index.html");
        assertThat(amazon.policy()).contains("Keep").doesNotContain("Allow");
    }

    @Test
    void keysAndTargetsMustBeThoseOfTheCluster() {
        assertThat(translate(recorded("minio", "unusual")).finished().s3().encryption())
                .isEqualTo(new DefaultEncryption(EncryptionAlgorithm.KMS, "key", false));
        ImportedBucket otherKey = translate(recorded("amazon", "usual"));
        assertThat(otherKey.finished().s3().encryption())
                .isEqualTo(new DefaultEncryption(EncryptionAlgorithm.KMS, null, true));
        assertThat(otherKey.notes()).anyMatch(note -> note.contains("no key '1234abcd'"));

        ImportedBucket bare =
                translate(recorded("minio", "usual"), new Destination("usual", DEFAULTS, Set.of(), Set.of()));
        assertThat(obstacles(bare)).containsExactly("encryption", "notification/rule-1");
        assertThat(bare.finished().s3().encryption()).isNull();
        assertThat(bare.annotations()).isEmpty();
    }

    @Test
    void unreadableDocumentsGiveTheMostProtection() {
        Map<String, String> documents = new TreeMap<>();
        for (String source : SOURCES) {
            buckets(source)
                    .values()
                    .forEach(bucket -> bucket.keySet().forEach(name -> documents.put(name, "<html>Bad gateway")));
        }
        documents.put("inventory", "<InventoryConfiguration/>");

        ImportedBucket result = translate(new SourceBucket("b", true, documents));

        assertThat(obstacles(result)).containsExactlyInAnyOrderElementsOf(documents.keySet());
        assertThat(result.whileCopying().objectLock()).isEqualTo(new ObjectLocking(true, null));
        assertThat(result.whileCopying().s3().publicAccessBlock())
                .isEqualTo(new PublicAccessBlock(true, true, true, true));
        assertThat(result.whileCopying().s3().encryption()).isNotNull();
        assertThat(translate(new SourceBucket("b", true, Map.of("versioning", "?")))
                        .whileCopying()
                        .versioning())
                .isEqualTo(Versioning.ENABLED);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            lifecycle/r | <LifecycleConfiguration><Rule><ID>r</ID><Status>Enabled</Status><Transition><Days>1</Days><StorageClass>GLACIER</StorageClass></Transition></Rule></LifecycleConfiguration>
            lifecycle/r | <LifecycleConfiguration><Rule><ID>r</ID><Status>Enabled</Status><Expiration><Date>1960-01-01T00:00:00Z</Date></Expiration></Rule></LifecycleConfiguration>
            lifecycle/r | <LifecycleConfiguration><Rule><ID>r</ID><Status>Enabled</Status><Filter><Suffix>.tmp</Suffix></Filter><Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>
            cors        | <CORSConfiguration><CORSRule><AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod><MaxAgeSeconds>-1</MaxAgeSeconds></CORSRule></CORSConfiguration>
            tagging     | <Tagging><TagSet><Tag><Key>a?</Key><Value>b</Value></Tag></TagSet></Tagging>
            quota       | {"quota":5000000,"quotatype":"fifo"}
            """)
    void whatAVolumeCannotHaveIsLeftOut(String obstacle, String document) {
        ImportedBucket result = translate(new SourceBucket("b", true, Map.of(obstacle.split("/", -1)[0], document)));

        assertThat(obstacles(result)).containsExactly(obstacle);
        assertThat(result.finished())
                .isEqualTo(translate(new SourceBucket("b", true, Map.of())).finished());
    }

    @Test
    void damagedDocumentsNeverThrow() {
        Random random = new Random(1);
        List<String> pieces = List.of("", "*", "<a/>", "null", "[]", "{}", "-1", "\"\"");
        for (String source : SOURCES) {
            buckets(source)
                    .forEach((name, documents) -> documents.forEach((setting, text) -> {
                        for (int round = 0; round < (setting.equals("policy") ? 40 : 5); round++) {
                            List<String> tokens = new ArrayList<>(
                                    List.of(text.split("(?<=[>:,\\[](?=[\"{\\[<\\w]))(?<!\\w:)|(?=[<,\\]}])", -1)));
                            tokens.set(random.nextInt(tokens.size()), pieces.get(random.nextInt(pieces.size())));
                            SourceBucket damaged = new SourceBucket(
                                    name, random.nextBoolean(), Map.of(setting, String.join("", tokens)));
                            assertThat(RULES.translate(
                                                    damaged,
                                                    new Destination(
                                                            "renamed", DEFAULTS, Set.of("key"), Set.of("thumbs")))
                                            .obstacles())
                                    .allMatch(each -> each.id().startsWith("setting:" + name + "/" + setting));
                        }
                    }));
        }
    }

    @Test
    void anonymousRequestsGetMiniosAnswersAndKeysNoMore() {
        Map<String, List<String>> allowedByMinio = load("minio-anonymous", new TypeReference<>() {});
        assertThat(allowedByMinio).hasSizeGreaterThan(10);
        allowedByMinio.forEach((name, allowed) -> {
            for (String volume : List.of(name, "renamed")) {
                ImportedBucket result = translate(recorded("minio", name), volume);
                assertThat(result.obstacles()).as(name).isEmpty();
                assertThat(decided(Decision.ALLOW, result.finished(), volume, Principal.ANONYMOUS))
                        .as(name)
                        .containsExactlyInAnyOrderElementsOf(allowed);
                assertThat(decided(Decision.ALLOW, result.finished(), volume, ANN))
                        .as(name)
                        .allMatch(allowed::contains);
                assertThat(decided(Decision.DENY, result.finished(), volume, ANN))
                        .as(name)
                        .isEmpty();
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"p-download", "p-upload", "p-public", "p-prefix"})
    void policiesOfMcStayAsTheyAreWithoutVersions(String name) {
        String policy = recorded("minio", name).documents().getOrDefault("policy", "");

        assertThat(translate(new SourceBucket(name, true, Map.of("policy", policy)))
                        .finished()
                        .policy())
                .isEqualTo(policy);
    }

    @Test
    void addedActionsForVersionsEndWithTheirPlainActions() {
        String policy = translate(recorded("minio", "p-public")).finished().policy();
        assertThat(ImpliedVersionActions.withoutOrphans(policy)).contains(policy);

        // This is what mc puts for `anonymous set download`, and then for `anonymous set none`.
        String download = policy.replaceAll("\"s3:(PutObject|DeleteObject|Abort\\w+|List\\w*Multipart\\w+)\",", "");
        assertThat(ImpliedVersionActions.withoutOrphans(download).orElseThrow())
                .contains("s3:GetObjectVersion", "s3:ListBucketVersions")
                .doesNotContain("s3:DeleteObjectVersion");
        String none = download.replaceAll("\"s3:(GetObject|ListBucket)\",", "");
        assertThat(ImpliedVersionActions.withoutOrphans(none)).isEmpty();

        String ofUser = none.replace(ImpliedVersionActions.SID, "Mine");
        assertThat(ImpliedVersionActions.withoutOrphans(ofUser)).contains(ofUser);
    }

    @Test
    void aTranslatedPolicyCanBeImportedAgain() {
        String policy = translate(recorded("minio", "p-deny")).finished().policy();

        assertThat(translate(new SourceBucket("p-deny", false, Map.of("policy", policy)))
                        .finished()
                        .policy())
                .isEqualTo(policy);
    }

    @Test
    void notActionOfMinioCoversVersionsToo() {
        ImportedBucket result = translate(withPolicy(
                true,
                "'Effect':'Allow','Principal':'*','NotAction':['s3:DeleteObject','s3:*Tagging'],'Resource':'@/*'",
                "'Effect':'Deny','Principal':'*','NotAction':'s3:GetObject','Resource':'@/secret/*'"));

        assertThat(result.obstacles()).isEmpty();
        assertThat(decided(Decision.ALLOW, result.finished(), "b", Principal.ANONYMOUS))
                .containsExactlyInAnyOrder(
                        "GetObject open/a",
                        "GetObjectVersion open/a",
                        "PutObject open/a",
                        "GetObject secret/a",
                        "GetObjectVersion secret/a");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            true  | true  | 'Principal':'*','Resource':'@/secret/*','Condition':{'StringNotLike':{'aws:Referer':'https://example.org/*'}}
            true  | false | 'Principal':'*','Resource':'@/secret/*','Condition':{'StringLike':{'aws:Referer':'*'}}
            true  | false | 'Principal':'*','Resource':'@/secret/*','Condition':{'NumericGreaterThan':{'s3:signatureAge':'5'}}
            false | true  | 'Principal':'*','Resource':'arn:aws:s3:::*/secret/*'
            false | false | 'Principal':'*','Resource':'arn:aws:s3:::?/secret/*'
            false | false | 'Principal':{'AWS':'arn:aws:iam::111122223333:root'},'Resource':'@/secret/*'
            """)
    void noAllowOutlivesADeny(boolean isMinio, boolean isKept, String deny) {
        ImportedBucket result = translate(
                withPolicy(
                        isMinio,
                        "'Effect':'Allow','Principal':'*','Action':'s3:GetObject','Resource':'@/*'",
                        "'Effect':'Deny','Action':'s3:GetObject'," + deny),
                "renamed");

        assertThat(obstacles(result)).isEqualTo(isKept ? List.of() : List.of("policy/statement-2"));
        assertThat(decided(Decision.ALLOW, result.finished(), "renamed", Principal.ANONYMOUS))
                .filteredOn(request -> request.startsWith("GetObject "))
                .isEqualTo(isKept ? List.of("GetObject open/a") : List.of());
        assertThat(decided(Decision.DENY, result.whileCopying(), "renamed", Principal.ANONYMOUS)
                        .contains("GetObject secret/a"))
                .isEqualTo(isKept);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'Effect':'Allow','Principal':{'AWS':'arn:aws:iam::111122223333:user/ann'}",
                "'Effect':'Allow','Principal':{'CanonicalUser':'ann'}",
                "'Effect':'Allow','Principal':'*','Condition':{'StringLike':{'aws:username':'a*'}}",
                "'Effect':'Allow','Principal':'*','Condition':{'StringEquals':{'aws:PrincipalType':'User'}}",
                "'Effect':'Deny','NotPrincipal':{'AWS':'ann'}",
                "'Effect':'Deny','Principal':'*','Condition':{'StringNotEquals':{'aws:userid':'ann'}}"
            })
    void aNamesakeGetsNeitherAllowNorExemption(String statement) {
        ImportedBucket result = translate(withPolicy(false, statement + ",'Action':'s3:GetObject','Resource':'@/*'"));

        assertThat(obstacles(result)).containsExactly("policy/statement-1");
        assertThat(decided(Decision.ALLOW, result.finished(), "b", ANN)).isEmpty();
        assertThat(decided(Decision.DENY, result.finished(), "b", ANN)).hasSize(statement.contains("Deny") ? 2 : 0);
    }
}
