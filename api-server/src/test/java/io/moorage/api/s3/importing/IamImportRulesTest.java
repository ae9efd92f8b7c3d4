package io.moorage.api.s3.importing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.api.s3.auth.IdentityPolicy;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.security.Principal;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.ImportObstacle;
import io.moorage.crds.UserImportRules.ImportedUser;
import io.moorage.crds.UserImportRules.ImportedUsers;
import io.moorage.crds.UserImportRules.UserDestination;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What needs no MinIO, or cannot be set up in one. MinioRightsTest compares with the real one. */
@NullMarked
class IamImportRulesTest {
    private static final String ALL = "{'Effect': 'Allow', 'Action': 's3:*', 'Resource': '@*'}";

    private final Map<String, String> files = new TreeMap<>(Map.of(
            "policies", "{'p': {'Statement': [" + ALL + "]}}",
            "users", "{'Ann': {'secretKey': ' a #secret ', 'status': 'enabled'}}",
            "groups", "{}",
            "svcaccts", "{}",
            "user_mappings", "{'Ann': {'policy': 'deleted,p'}}",
            "group_mappings", "{}"));

    private String release = "2025-01-20";

    private ImportedUsers translate(String exporter) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ZipOutputStream zip = new ZipOutputStream(bytes)) {
            for (Map.Entry<String, String> file : files.entrySet()) {
                zip.putNextEntry(new ZipEntry("iam-assets/" + file.getKey() + ".json"));
                zip.write(file.getValue()
                        .replace('\'', '"')
                        .replace("@", "arn:aws:s3:::")
                        .getBytes(UTF_8));
            }
        }
        return new IamImportRules()
                .translate(
                        bytes.toByteArray(),
                        new UserDestination(
                                new Reference("main"),
                                Map.of("system", "app-system"),
                                List.of("here"),
                                exporter,
                                release));
    }

    @ParameterizedTest
    @CsvSource({"2025-09-07, true", "2025-10-15, false", "'', false"})
    void anInlinePolicyDeletesVersionsOnlyIfItDidInThatRelease(String date, boolean isAllowed) throws IOException {
        release = date;
        files.put(
                "svcaccts",
                "{'site': {'parent': 'Ann', 'secretKey': 'site-secret', 'status': 'on', 'sessionPolicy':"
                        + " {'Statement': [{'Effect': 'Allow', 'Action': 's3:DeleteObject', 'Resource': '@b/*'}]}}}");
        ImportedUser site = withPolicy(ALL).users().getLast();
        assertThat(site.accessKeyId()).isEqualTo("site");
        assertThat(allows(site, "DeleteObject", "b", "k")).isTrue();
        assertThat(allows(site, "DeleteObjectVersion", "b", "k")).isEqualTo(isAllowed);
    }

    private ImportedUsers withPolicy(String statements) throws IOException {
        files.put("policies", "{'p': {'Statement': [" + statements + "]}}");
        return translate("root");
    }

    private static boolean allows(ImportedUser user, String action, String bucket, String key) {
        Scope scope = key.isEmpty() ? Scope.bucket(bucket, "") : Scope.key(bucket, key);
        return Stream.concat(
                        Stream.of(user.spec().policy()),
                        Stream.ofNullable(user.spec().permissionsBoundary()))
                .allMatch(json ->
                        IdentityPolicy.parse(json).allows(Principal.ANONYMOUS, Map.of(), "s3:" + action, scope));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            true  | ListBucket          | b          | ""    | 'Action': 's3:ListBucket', 'Resource': '@b/*'
            false | ListBucket          | a-logs     | ""    | 'Action': 's3:ListBucket', 'Resource': '@*-logs'
            true  | ListBucketVersions  | b          | ""    | 'Action': 's3:ListBucket', 'Resource': '@b'
            true  | DeleteObjectVersion | b          | k     | 'Action': 's3:DeleteObject', 'Resource': '@b/*'
            false | DeleteObjectVersion | b          | k     | 'Action': 's3:DeleteObjectVersion', 'Resource': '@b/*'
            true  | GetObject           | b          | k     | 'Action': 's3:GetObjectVersion', 'Resource': '@b/*'
            false | GetObject           | b          | k     | 'Action': 's3:getobject', 'Resource': '@b/*'
            true  | PutObject           | b          | k     | 'NotAction': 's3:Get*', 'Resource': '@b/*'
            false | GetObject           | b          | k     | 'NotAction': 's3:GetObjectVersion', 'Resource': '@b/*'
            true  | GetObject           | b          | Ann/k | 'Action': 's3:*', 'Resource': '@b/${aws:username}/*'
            false | PutBucketWebsite    | b          | ""    | 'Action': 's3:*', 'Resource': '@*'
            false | GetObject           | here       | k     | 'Action': 's3:*', 'NotResource': '@b/*'
            true  | GetObject           | app-system | k     | 'Action': 's3:*', 'Resource': '@sys*'
            false | GetObject           | app-system | k     | 'Action': 's3:*', 'Resource': ['@app-*', '@app-system/*']
            false | GetObject           | app-system | k     | 'Action': 's3:*', 'NotResource': '@sys*'
            """)
    void anAllowMeansWhatItMeantInMinio(boolean isAllowed, String action, String bucket, String key, String statement)
            throws IOException {
        ImportedUsers imported = withPolicy("{'Effect': 'Allow', " + statement + "}");
        assertThat(allows(imported.users().getFirst(), action, bucket, key)).isEqualTo(isAllowed);
        assertThat(imported.obstacles()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            b          | 'Resource': '@b/*', 'Condition': {'NumericGreaterThan': {'s3:signatureAge': 600000}}
            b          | 'Resource': '@b/${aws:SourceIp}'
            app-system | 'Resource': '@app-*'
            """)
    void aDenyWithoutCounterpartDeniesMoreAndIsAnObstacle(String bucket, String denial) throws IOException {
        ImportedUsers imported = withPolicy(ALL + ", {'Effect': 'Deny', 'Action': 's3:GetObject', " + denial + "}");
        assertThat(imported.obstacles()).extracting(ImportObstacle::id).containsExactly("rights:Ann");
        assertThat(allows(imported.users().getFirst(), "GetObject", bucket, "k"))
                .isFalse();
        assertThat(allows(imported.users().getFirst(), "GetObject", "c", "k")).isTrue();
    }

    @Test
    void aKeyIsLeftOutIfItsPolicyIsUnknownOrTooLarge() throws IOException {
        String many = IntStream.range(0, 3000)
                .mapToObj(i -> "'@bucket/directory-" + i + "/*'")
                .collect(Collectors.joining(","));
        for (String rest : List.of("'Resource': [" + many + "]", "'Resource': '@b', 'Unless': 1")) {
            ImportedUsers imported = withPolicy(ALL + ", {'Effect': 'Deny', 'Action': 's3:GetObject', " + rest + "}");
            assertThat(imported.users()).isEmpty();
            assertThat(imported.obstacles()).extracting(ImportObstacle::id).containsExactly("user:Ann");
        }
    }

    @Test
    void serviceAccountsKeepStatusExpiryAndParent() throws IOException {
        files.put(
                "users",
                "{'Ann': {'secretKey': ' a #secret ', 'status': 'disabled'}, 'a b': {'secretKey': 'long enough'}}");
        files.put("svcaccts", """
                {'of-ann': {'parent': 'Ann', 'secretKey': 'long enough', 'status': 'on', 'expiration': '2020-01-01T01:00:00+01:00',
                            'sessionPolicy': {'Version': '2012-10-17', 'Statement': []}},
                 'of-root': {'parent': 'root', 'secretKey': 'long enough', 'status': 'on', 'expiration': '1970-01-01T00:00:00Z',
                             'sessionPolicy': {'Version': '', 'Statement': null}},
                 'of-former-root': {'parent': 'minioadmin', 'secretKey': 'long enough', 'status': 'on'},
                 'of-ldap': {'parent': 'Ann', 'secretKey': 'long enough', 'claims': {'ldapUser': 'Ann'}}}""");
        for (String exporter : List.of("root", "of-root")) {
            ImportedUsers imported = translate(exporter);
            assertThat(imported.obstacles())
                    .extracting(ImportObstacle::id)
                    .containsExactly("user:a b", "user:of-former-root", "user:of-ldap");
            assertThat(imported.users())
                    .extracting(user -> "%s [%s] %s %s %s"
                            .formatted(
                                    user,
                                    user.secretAccessKey(),
                                    user.spec().suspended(),
                                    user.spec().expirationTime(),
                                    allows(user, "GetObject", "b", "k")))
                    .containsExactly(
                            "Ann [ a #secret ] true null true",
                            "of-ann [long enough] true 2020-01-01T00:00:00Z false",
                            "of-root [long enough] false null true");
        }
        assertThat(translate("Ann").obstacles()).extracting(ImportObstacle::id).contains("user:of-root");
    }

    @Test
    void refusesAnArchiveThatIsPartialMalformedOrHuge() {
        files.put("users", "{'Ann': {'secretKey': top-secret}}");
        assertThatThrownBy(() -> translate("root"))
                .hasMessageContaining("users.json")
                .hasMessageNotContaining("top")
                .hasNoCause();
        files.put("users", " ".repeat(17 << 20));
        assertThatThrownBy(() -> translate("root")).hasMessageContaining("more than 16 MiB");
        files.put("users", "{}");
        files.remove("group_mappings");
        assertThatThrownBy(() -> translate("root")).hasMessageContaining("lacks iam-assets/group_mappings.json");
    }
}
