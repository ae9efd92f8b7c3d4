package io.moorage.api.s3.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.moorage.admin.lifecycle.LifecycleEvaluation;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.crds.BucketTypes.LifecycleRule;
import io.moorage.protocol.v1.ExpiryRule;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LifecycleTest {
    private static final Instant WRITTEN = Instant.parse("2024-01-15T10:30:00Z");

    private static LifecycleConfiguration read(String rules) throws IOException {
        return LifecycleDocument.read(new ByteArrayInputStream(
                ("<LifecycleConfiguration>" + rules + "</LifecycleConfiguration>").getBytes(StandardCharsets.UTF_8)));
    }

    private static LifecycleEvaluation evaluation(String rules) throws IOException {
        return new LifecycleEvaluation(read(rules).expiryRules(), Duration.ofDays(1));
    }

    private static String rule(String filter, String actions) {
        return "<Rule><Status>Enabled</Status>" + filter + actions + "</Rule>";
    }

    private static LifecycleEvaluation.Version object(String key, long size) {
        return new LifecycleEvaluation.Version(key, size, Map.of("class", "log"), WRITTEN);
    }

    private static Instant day(int day) {
        return Instant.parse("2024-01-%02dT00:00:00Z".formatted(day));
    }

    @Test
    void expirationIsRoundedUpToMidnight() throws IOException {
        // The user guide's example: three days from 15 January 10:30 is 19 January 00:00.
        LifecycleEvaluation evaluation =
                evaluation(rule("<Filter><Prefix>logs/</Prefix></Filter>", "<Expiration><Days>3</Days></Expiration>"));
        LifecycleEvaluation.Version object = object("logs/a", 1);

        assertThat(LifecycleConfiguration.header(evaluation.expiry(object).orElseThrow()))
                .isEqualTo("expiry-date=\"Fri, 19 Jan 2024 00:00:00 GMT\", rule-id=\"rule-1\"");
        assertThat(evaluation.expiredBy(object, day(19).minusMillis(1))).isEmpty();
        assertThat(evaluation.expiredBy(object, day(19))).isPresent();
        assertThat(evaluation.expiry(object("log", 1))).isEmpty();
    }

    @Test
    void onlyAFileThatIsRestoredNearItsExpiryGetsMoreTime() throws IOException {
        LifecycleEvaluation days = evaluation(rule("<Prefix/>", "<Expiration><Days>365</Days></Expiration>"));
        assertThat(expiryIfRestored(days, "2024-12-01")).isEqualTo("2025-01-15T00:00:00Z");
        assertThat(expiryIfRestored(days, "2025-01-14")).isEqualTo("2026-01-14T00:00:00Z");
        assertThat(expiryIfRestored(days, "2026-03-01")).isEqualTo("2027-03-01T00:00:00Z");

        LifecycleEvaluation date =
                evaluation(rule("<Prefix/>", "<Expiration><Date>2024-06-01T00:00:00Z</Date></Expiration>"));
        assertThat(expiryIfRestored(date, "2024-02-01")).isEqualTo("2024-06-01T00:00:00Z");
        assertThat(expiryIfRestored(date, "2024-07-01")).isEqualTo("2024-07-31T00:00:00Z");
    }

    private static Instant expiryIfRestored(LifecycleEvaluation rules, String date) {
        Optional<Instant> restored = Optional.of(Instant.parse(date + "T00:00:00Z"));
        return rules.expiry(new LifecycleEvaluation.Version("a", 1, Map.of(), WRITTEN, restored))
                .orElseThrow()
                .at();
    }

    @Test
    void theEarliestEnabledRuleApplies() throws IOException {
        LifecycleEvaluation evaluation = evaluation(rule("<Prefix/>", "<Expiration><Days>9</Days></Expiration>")
                + rule("<Prefix/>", "<ID>date</ID><Expiration><Date>2024-01-17T00:00:00Z</Date></Expiration>")
                + "<Rule><ID>off</ID><Status>Disabled</Status><Prefix/><Expiration><Days>1</Days></Expiration></Rule>");
        assertThat(evaluation.expiry(object("a", 1)).orElseThrow())
                .isEqualTo(new LifecycleEvaluation.Expiry(day(17), "date"));
    }

    @Test
    void filters() throws IOException {
        String expire = "<Expiration><Days>1</Days></Expiration>";
        String tag = "<Tag><Key>class</Key><Value>%s</Value></Tag>";
        for (Object[] filter : new Object[][] {
            {"<Filter/>", true},
            {"<Filter>" + tag.formatted("log") + "</Filter>", true},
            {"<Filter>" + tag.formatted("doc") + "</Filter>", false},
            {"<Filter><ObjectSizeGreaterThan>9</ObjectSizeGreaterThan></Filter>", true},
            {"<Filter><ObjectSizeGreaterThan>10</ObjectSizeGreaterThan></Filter>", false},
            {"<Filter><ObjectSizeLessThan>10</ObjectSizeLessThan></Filter>", false},
            {"<Filter><And><Prefix>b</Prefix>" + tag.formatted("log") + "</And></Filter>", false},
            {"<Filter><And><Prefix>a</Prefix>" + tag.formatted("log") + "</And></Filter>", true},
        }) {
            assertThat(evaluation(rule((String) filter[0], expire))
                            .expiredBy(object("a", 10), day(20))
                            .isPresent())
                    .as((String) filter[0])
                    .isEqualTo(filter[1]);
        }
    }

    @Test
    void theNewestNoncurrentVersionsAreKept() throws IOException {
        LifecycleEvaluation evaluation = evaluation(
                rule(
                        "<Filter/>",
                        "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays><NewerNoncurrentVersions>2</NewerNoncurrentVersions></NoncurrentVersionExpiration>"));
        assertThat(evaluation.noncurrentExpiredBy(object("a", 1), 2, day(17))).isPresent();
        assertThat(evaluation.noncurrentExpiredBy(object("a", 1), 1, day(17))).isEmpty();
        assertThat(evaluation.noncurrentExpiredBy(object("a", 1), 2, day(16))).isEmpty();
        assertThat(evaluation.expiredBy(object("a", 1), day(31))).isEmpty();
    }

    @Test
    void aRestoredNoncurrentVersionGetsItsDaysAgain() throws IOException {
        LifecycleEvaluation evaluation = evaluation(rule(
                "<Filter/>",
                "<NoncurrentVersionExpiration><NoncurrentDays>3</NoncurrentDays></NoncurrentVersionExpiration>"));
        LifecycleEvaluation.Version restored =
                new LifecycleEvaluation.Version("a", 1, Map.of(), WRITTEN, Optional.of(day(25)));
        assertThat(evaluation.noncurrentExpiredBy(restored, 0, day(27))).isEmpty();
        assertThat(evaluation.noncurrentExpiredBy(restored, 0, day(30))).isPresent();
    }

    @Test
    void markersAndUploads() throws IOException {
        LifecycleEvaluation.Version marker = new LifecycleEvaluation.Version("a", 0, Map.of(), WRITTEN);
        assertThat(evaluation(rule(
                                "<Filter/>",
                                "<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>"))
                        .markerExpiredBy(marker, WRITTEN))
                .isPresent();
        LifecycleEvaluation days = evaluation(rule("<Filter/>", "<Expiration><Days>1</Days></Expiration>"));
        assertThat(days.markerExpiredBy(marker, day(16))).isEmpty();
        assertThat(days.markerExpiredBy(marker, day(17))).isPresent();
        LifecycleEvaluation uploads = evaluation(
                rule(
                        "<Filter><Prefix>a</Prefix></Filter>",
                        "<AbortIncompleteMultipartUpload><DaysAfterInitiation>2</DaysAfterInitiation></AbortIncompleteMultipartUpload>"));
        assertThat(uploads.abortion("ab", WRITTEN).orElseThrow().at()).isEqualTo(day(18));
        assertThat(uploads.abortion("b", WRITTEN)).isEmpty();
    }

    @Test
    void shorterDays() throws IOException {
        LifecycleEvaluation evaluation = new LifecycleEvaluation(
                read(rule("<Filter/>", "<Expiration><Days>3</Days></Expiration>"))
                        .expiryRules(),
                Duration.ofSeconds(10));
        assertThat(evaluation.expiry(object("a", 1)).orElseThrow().at()).isEqualTo(WRITTEN.plusSeconds(30));
        assertThat(evaluation
                        .expiry(new LifecycleEvaluation.Version("a", 1, Map.of(), WRITTEN.plusMillis(1)))
                        .orElseThrow()
                        .at())
                .isEqualTo(WRITTEN.plusSeconds(40));
    }

    @Test
    void writtenConfigurationsCanBeRead() throws IOException {
        LifecycleConfiguration configuration = read(
                rule("<Prefix>old</Prefix>", "<ID>one</ID><Expiration><Days>3</Days></Expiration>")
                        + rule(
                                "<Filter><And><Prefix>p</Prefix><Tag><Key>k</Key><Value>v</Value></Tag><ObjectSizeGreaterThan>1</ObjectSizeGreaterThan></And></Filter>",
                                "<Expiration><Date>2030-01-01T00:00:00.000Z</Date></Expiration><NoncurrentVersionExpiration><NoncurrentDays>4</NoncurrentDays></NoncurrentVersionExpiration>")
                        + rule(
                                "<Filter><Prefix></Prefix></Filter>",
                                "<AbortIncompleteMultipartUpload><DaysAfterInitiation>2</DaysAfterInitiation></AbortIncompleteMultipartUpload>"));
        assertThat(configuration.rules()).extracting(LifecycleRule::id).containsExactly("one", "rule-2", "rule-3");
        assertThat(LifecycleDocument.read(new ByteArrayInputStream(
                        LifecycleDocument.of(configuration).bytes())))
                .isEqualTo(configuration);
    }

    @Test
    void invalidConfigurations() {
        String days = "<Expiration><Days>1</Days></Expiration>";
        String tag = "<Filter><Tag><Key>k</Key><Value>v</Value></Tag></Filter>";
        for (Object[] bad : new Object[][] {
            {"", S3ErrorCode.MALFORMED_XML},
            {rule("", days), S3ErrorCode.MALFORMED_XML},
            {rule("<Filter/><Prefix/>", days), S3ErrorCode.MALFORMED_XML},
            {rule("<Filter/>", ""), S3ErrorCode.INVALID_REQUEST},
            {"<Rule><Filter/>" + days + "</Rule>", S3ErrorCode.MALFORMED_XML},
            {rule("<Filter/>", "<Expiration><Days>0</Days></Expiration>"), S3ErrorCode.INVALID_ARGUMENT},
            {
                rule(
                        "<Filter/>",
                        "<Expiration><Days>1</Days><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>"),
                S3ErrorCode.MALFORMED_XML
            },
            {
                rule("<Filter/>", "<Expiration><Date>2024-01-01T01:00:00Z</Date></Expiration>"),
                S3ErrorCode.INVALID_ARGUMENT
            },
            {
                rule("<Filter/>", "<Transition><Days>1</Days><StorageClass>STANDARD</StorageClass></Transition>"),
                S3ErrorCode.INVALID_STORAGE_CLASS
            },
            {
                rule("<Filter/>", "<Transition><StorageClass>GLACIER</StorageClass></Transition>"),
                S3ErrorCode.MALFORMED_XML
            },
            {
                rule("<Filter><Prefix>a</Prefix><ObjectSizeLessThan>1</ObjectSizeLessThan></Filter>", days),
                S3ErrorCode.MALFORMED_XML
            },
            {
                rule(
                        tag,
                        "<AbortIncompleteMultipartUpload><DaysAfterInitiation>2</DaysAfterInitiation></AbortIncompleteMultipartUpload>"),
                S3ErrorCode.INVALID_REQUEST
            },
            {
                rule("<Filter/>", "<ID>a</ID>" + days) + rule("<Filter/>", "<ID>a</ID>" + days),
                S3ErrorCode.INVALID_ARGUMENT
            },
        }) {
            assertThat(catchThrowableOfType(S3Exception.class, () -> read((String) bad[0]))
                            .code())
                    .as((String) bad[0])
                    .isEqualTo(bad[1]);
        }
    }

    @Test
    void numberOfNewerVersionsNeedsNoDays() throws IOException {
        LifecycleEvaluation evaluation = evaluation(
                rule(
                        "<Filter/>",
                        "<NoncurrentVersionExpiration><NewerNoncurrentVersions>2</NewerNoncurrentVersions></NoncurrentVersionExpiration>"));
        assertThat(evaluation.noncurrentExpiredBy(object("a", 1), 1, day(30))).isEmpty();
        assertThat(evaluation.noncurrentExpiredBy(object("a", 1), 2, WRITTEN)).isPresent();
    }

    @Test
    void transitionOfNoncurrentVersionsSparesTheNewerOnes() throws IOException {
        LifecycleEvaluation evaluation = evaluation(
                rule(
                        "<Filter/>",
                        "<NoncurrentVersionTransition><NoncurrentDays>1</NoncurrentDays><NewerNoncurrentVersions>2</NewerNoncurrentVersions><StorageClass>GLACIER</StorageClass></NoncurrentVersionTransition>"));
        assertThat(evaluation.transition(object("a", 1 << 20), false, 1, "STANDARD", day(30)))
                .isEmpty();
        assertThat(evaluation.transition(object("a", 1 << 20), false, 2, "STANDARD", day(30)))
                .contains("GLACIER");
    }

    @ParameterizedTest
    @CsvSource({
        "'', STANDARD_IA, 1, true",
        "all_storage_classes_128K, GLACIER, 131071, false",
        "all_storage_classes_128K, GLACIER, 131072, true",
        "varies_by_storage_class, GLACIER, 1, true",
        "varies_by_storage_class, STANDARD_IA, 1, false"
    })
    void smallObjectsMoveOnlyIfTheMinimumSizeAllowsIt(String minimum, String storageClass, long size, boolean moves)
            throws IOException {
        ExpiryRule rule = read(rule(
                        "<Filter/>",
                        "<Transition><Days>1</Days><StorageClass>" + storageClass + "</StorageClass></Transition>"))
                .expiryRules()
                .get(0);
        LifecycleEvaluation evaluation = new LifecycleEvaluation(
                List.of(rule.toBuilder().setTransitionMinimumSize(minimum).build()), Duration.ofDays(1));
        assertThat(evaluation
                        .transition(object("a", size), true, 0, "STANDARD", day(30))
                        .isPresent())
                .isEqualTo(moves);
    }
}
