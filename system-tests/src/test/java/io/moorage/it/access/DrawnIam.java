package io.moorage.it.access;

import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.NullMarked;

/** Draws the users, groups, policies and service accounts of a MinIO, as an archive for {@code mc admin cluster iam import}. */
@NullMarked
final class DrawnIam {
    static final int USERS = 14;
    static final int SERVICE_ACCOUNTS = 14;
    static final int GROUPS = 5;
    private static final int POLICIES = 20;
    private static final JsonMapper JSON = new JsonMapper();

    private static final List<String> ACTIONS = words("""
            * * Get* Put* List* Delete* *Object *Tagging GetObject GetObject PutObject PutObject DeleteObject ListBucket ListBucket
            ListBucketVersions GetObjectVersion DeleteObjectVersion GetObjectVersionTagging GetObjectTagging PutObjectTagging
            DeleteObjectTagging GetObjectAttributes GetObjectVersionAttributes GetBucketLocation ListAllMyBuckets GetBucketPolicy
            PutBucketPolicy ListBucketMultipartUploads ListMultipartUploadParts AbortMultipartUpload CreateBucket DeleteBucket
            GetBucketVersioning PutBucketTagging GetObjectRetention PutObjectLegalHold""");

    private static final List<String> RESOURCES = words("""
            * * */* iam-* iam-*/* iam-a iam-a/* iam-a/* iam-a* iam-?/* iam-? *-logs *-logs/* iam-logs/docs/* iam-a/docs iam-a/docs/a
            */docs/* *.txt iam-a/home/${aws:username}/* iam-*/home/${aws:userid}/* iam-old iam-old/* iam-old/docs/* *old* misc/*
            iam-new/* iam-here/* iam-a/${aws:UserAgent}/*""");

    /** Each is an operator, a key and values. MinIO accepts these with every action. */
    private static final List<String> COMMON_CONDITIONS = List.of(
            "StringEquals aws:username user1 user2 user3 user4 user5 user6",
            "StringNotLike aws:userid user1*",
            "StringEquals aws:principaltype User",
            "IpAddress aws:SourceIp 127.0.0.0/8",
            "NotIpAddress aws:SourceIp 127.0.0.0/8",
            "Bool aws:SecureTransport false",
            "DateLessThan aws:CurrentTime 2100-01-01T00:00:00Z",
            "StringLike aws:Referer *",
            "StringNotLike aws:Referer *good*",
            "StringEquals aws:Referer good",
            "Null aws:Referer true",
            "ForAnyValue:StringEquals aws:groups group0 group1");

    /** Each begins with the action for which MinIO accepts it. */
    private static final List<String> SPECIAL_CONDITIONS = List.of(
            "ListBucket StringLike s3:prefix docs/* home/${aws:username}/*",
            "ListBucket StringNotEquals s3:prefix docs/",
            "ListBucket StringEquals s3:delimiter /",
            "ListBucket NumericLessThanEquals s3:max-keys 10",
            "ListBucket NumericNotEquals s3:max-keys 5",
            "GetObject StringEquals s3:ExistingObjectTag/kind open",
            "GetObject StringNotEquals s3:versionid null",
            "GetObjectTagging StringNotEquals s3:ExistingObjectTag/kind open",
            "DeleteObjectTagging StringEquals s3:ExistingObjectTag/kind open",
            "PutObjectTagging StringEquals s3:ExistingObjectTag/kind open",
            "PutObject StringEquals s3:RequestObjectTag/kind open",
            "PutObject ForAllValues:StringNotEquals s3:RequestObjectTagKeys kind",
            "PutObject ForAnyValue:StringNotEquals s3:RequestObjectTagKeys other",
            "PutObject Null s3:x-amz-storage-class true");

    private final SplittableRandom random;

    DrawnIam(SplittableRandom random) {
        this.random = random;
    }

    static List<String> words(String text) {
        return List.of(text.split("\\s+", -1));
    }

    static String secretOf(String id) {
        return "secret of #" + id;
    }

    void write(Path file, String root) throws IOException {
        Map<String, Object> policies = new TreeMap<>();
        IntStream.range(0, POLICIES).forEach(i -> policies.put("policy" + i, policy()));
        Map<String, Object> users = new TreeMap<>();
        Map<String, Object> ofUsers = new TreeMap<>();
        for (int i = 0; i < USERS; i++) {
            users.put("user" + i, Map.of("secretKey", secretOf("user" + i), "status", i == 0 ? "disabled" : "enabled"));
            if (random.nextInt(6) > 0) {
                ofUsers.put("user" + i, mapping());
            }
        }
        Map<String, Object> groups = new TreeMap<>();
        Map<String, Object> ofGroups = new TreeMap<>();
        for (int i = 0; i < GROUPS; i++) {
            groups.put("group" + i, Map.of("status", "enabled", "members", some(3, this::user)));
            ofGroups.put("group" + i, mapping());
        }
        Map<String, Object> accounts = new TreeMap<>();
        for (int i = 0; i < SERVICE_ACCOUNTS; i++) {
            Map<String, Object> account = new TreeMap<>(Map.of(
                    "parent", i < 3 ? root : user(), "accessKey", "account" + i, "secretKey", secretOf("account" + i)));
            if (random.nextInt(4) > 0) {
                account.put("sessionPolicy", policy());
            }
            accounts.put("account" + i, account);
        }
        try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(file))) {
            add(zip, "policies", policies);
            add(zip, "users", users);
            add(zip, "groups", groups);
            add(zip, "svcaccts", accounts);
            add(zip, "user_mappings", ofUsers);
            add(zip, "group_mappings", ofGroups);
        }
    }

    private static void add(ZipOutputStream zip, String name, Map<String, Object> content) throws IOException {
        zip.putNextEntry(new ZipEntry("iam-assets/" + name + ".json"));
        zip.write(JSON.writeValueAsBytes(content));
    }

    private String user() {
        return "user" + random.nextInt(USERS);
    }

    private Map<String, Object> mapping() {
        List<String> names = some(
                3,
                () -> random.nextInt(5) == 0
                        ? pick(words("readwrite readonly writeonly consoleAdmin diagnostics"))
                        : "policy" + random.nextInt(POLICIES));
        return Map.of("version", 1, "policy", String.join(",", names));
    }

    private Map<String, Object> policy() {
        List<Object> statements = new ArrayList<>(some(4, () -> statement("Allow")));
        if (random.nextInt(3) == 0) {
            statements.add(statement("Deny"));
        }
        return Map.of("Version", "2012-10-17", "Statement", statements);
    }

    private Map<String, Object> statement(String effect) {
        Map<String, Object> statement = new TreeMap<>();
        statement.put("Effect", effect);
        statement.put(
                random.nextInt(10) == 0 ? "NotResource" : "Resource", some(3, () -> "arn:aws:s3:::" + pick(RESOURCES)));
        int kind = random.nextInt(8);
        if (kind < 2) {
            List<String> parts = words(pick(SPECIAL_CONDITIONS));
            statement.put("Action", List.of("s3:" + parts.getFirst()));
            statement.put("Condition", condition(parts.subList(1, parts.size())));
            return statement;
        }
        statement.put("Action", some(4, () -> "s3:" + pick(ACTIONS)));
        if (kind == 2) {
            statement.put("Condition", condition(words(pick(COMMON_CONDITIONS))));
        }
        return statement;
    }

    private static Map<String, Object> condition(List<String> parts) {
        return Map.of(parts.get(0), Map.of(parts.get(1), parts.subList(2, parts.size())));
    }

    private <T> List<T> some(int most, Supplier<T> draw) {
        return Stream.generate(draw)
                .limit(random.nextLong(1, most + 1L))
                .distinct()
                .toList();
    }

    private String pick(List<String> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
