package io.moorage.console.volumes;

import io.moorage.api.errors.Problem;
import io.moorage.api.http.CapturedResponse;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.http.InternalRequest;
import io.moorage.api.s3.bucket.ObjectLockConfiguration;
import io.moorage.api.s3.lifecycle.LifecycleConfiguration;
import io.moorage.api.s3.lifecycle.LifecycleDocument;
import io.moorage.api.s3.lifecycle.LifecycleEdits;
import io.moorage.api.volumes.RuleTexts;
import io.moorage.console.web.Href;
import io.moorage.console.web.Outcome;
import io.moorage.console.web.ShellLine;
import io.moorage.console.web.ShownState;
import io.moorage.console.web.Visit;
import io.moorage.console.web.Words;
import io.moorage.crds.BucketTypes.LifecycleRule;
import io.moorage.crds.BucketTypes.ObjectLocking;
import io.moorage.crds.LifecycleRuleBuilder;
import io.moorage.crds.VolumeSpec;
import io.moorage.protocol.KeyPrefixes;
import io.moorage.protocol.PercentCoding;
import io.moorage.sdk.model.BucketRules;
import io.moorage.sdk.model.VolumeInfo;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The tab that sets versioning, expiry and retention by requests to the S3 API.
 *
 * @param lifecycle null if the user may not read the rules
 * @param retention null if the user may not read it
 */
@NullMarked
public record RulesPage(
        VolumeInfo volume,
        @Nullable List<LifecycleRule> lifecycle,
        @Nullable LockSetting retention) {
    public static final List<String> MODES = List.of("None", "Governance", "Compliance");
    public static final List<String> UNITS = List.of("Days", "Years");

    private static final int MAX_DAYS = 36_500;

    /** Object Lock and its default retention, as the form has them. The period is "" for the mode None. */
    public record LockSetting(boolean isOn, String mode, String period, String unit) {
        static LockSetting of(@Nullable ObjectLocking lock) {
            if (lock == null || !lock.enabled() || lock.defaultRetention() == null) {
                return new LockSetting(lock != null && lock.enabled(), "None", "", "Days");
            }
            var retention = lock.defaultRetention();
            String mode = MODES.stream()
                    .filter(retention.mode().name()::equalsIgnoreCase)
                    .findFirst()
                    .orElseThrow();
            return retention.years() == null
                    ? new LockSetting(true, mode, retention.days().toString(), "Days")
                    : new LockSetting(true, mode, retention.years().toString(), "Years");
        }

        public String text() {
            if (period.isEmpty()) {
                return isOn ? "Object Lock is on, without a default retention." : "Object Lock is off.";
            }
            return "New versions are locked for "
                    + Words.count(Long.parseLong(period), unit.equals("Days") ? "day" : "year") + " in "
                    + mode.toLowerCase(Locale.ROOT) + " mode.";
        }
    }

    public static void show(Visit visit) throws IOException {
        VolumeInfo volume = VolumeFacts.get(visit, visit.required("volume"));
        BucketRules readable = volume.rules();
        visit.render(
                "rules",
                new RulesPage(
                        volume,
                        readable != null && readable.lifecycle() == null ? null : readLifecycle(visit),
                        readable != null && readable.objectLock() == null ? null : readLock(visit)));
    }

    private static List<LifecycleRule> readLifecycle(Visit visit) throws IOException {
        Optional<CapturedResponse> document = visit.api().callIfExists(request(visit, "GET", "lifecycle"));
        return document.isEmpty()
                ? List.of()
                : LifecycleDocument.readUnchecked(
                                new ByteArrayInputStream(document.get().body()))
                        .rules();
    }

    private static LockSetting readLock(Visit visit) throws IOException {
        Optional<CapturedResponse> document = visit.api().callIfExists(request(visit, "GET", "object-lock"));
        return LockSetting.of(
                document.isEmpty()
                        ? null
                        : ObjectLockConfiguration.read(
                                new ByteArrayInputStream(document.get().body())));
    }

    public static Outcome setVersioning(Visit visit) throws IOException {
        String status = choice(visit, "status", List.of("Enabled", "Suspended"));
        put(
                visit,
                "versioning",
                "<VersioningConfiguration><Status>" + status + "</Status></VersioningConfiguration>",
                spec -> ShownState.matches(
                        visit, ShownState.of(spec.versioning().name().toLowerCase(Locale.ROOT))));
        return done(
                visit,
                "Versioning is " + status.toLowerCase(Locale.ROOT) + ".",
                ShellLine.of(
                        "aws s3api put-bucket-versioning --bucket",
                        visit.param("volume"),
                        "--versioning-configuration",
                        "Status=" + status));
    }

    public static Outcome addExpiry(Visit visit) throws IOException {
        String prefix = visit.param("prefix");
        refuseControlCharacters(visit, "name");
        refuseControlCharacters(visit, "prefix");
        findMistake(visit.required("volume"), prefix).ifPresent(mistake -> {
            throw Problem.invalid("the prefix '" + prefix + "' " + mistake);
        });
        LifecycleRule rule = LifecycleRuleBuilder.builder()
                .id(visit.required("name"))
                .prefix(prefix)
                .expirationDays(days(visit, "days", "files"))
                .noncurrentDays(days(visit, "noncurrentDays", "noncurrent versions"))
                .build();
        if (rule.expirationDays() == null && rule.noncurrentDays() == null) {
            throw Problem.invalid(
                    "the rule would delete nothing; fill in the days for files, for noncurrent versions, or for both");
        }
        visit.confirm(visit.required("volume"), "changed");
        byte[] document =
                LifecycleDocument.of(new LifecycleConfiguration(List.of(rule))).bytes();
        visit.api().call(request(visit, "PUT", "lifecycle").asEdit().body(document));
        return changedLifecycle(visit, "The new " + RuleTexts.lifecycle(rule) + ".");
    }

    private static void refuseControlCharacters(Visit visit, String field) {
        String typed = visit.param(field);
        if (typed.chars().anyMatch(Character::isISOControl)) {
            throw Problem.invalid("the " + field + " '" + Words.name(typed) + "' has a control character; remove it");
        }
    }

    /** A blank at the end is no mistake: without it, the prefix "Copy of " would delete more files. */
    private static Optional<String> findMistake(String volume, String prefix) {
        return prefix.startsWith(volume + ":")
                ? Optional.of("begins with the name of the volume; write only the path after the colon")
                : KeyPrefixes.findMistake(prefix);
    }

    /** Returns the {@link ShownState} of a rule. A page knows only what S3's document has of it. */
    public static String stateOf(LifecycleRule rule) {

        return ShownState.of(new String(
                LifecycleDocument.of(new LifecycleConfiguration(List.of(rule))).bytes(), StandardCharsets.UTF_8));
    }

    public static Outcome removeExpiry(Visit visit) throws IOException {
        String id = visit.required("name");
        InternalRequest removal = request(visit, "DELETE", "lifecycle")
                .asEdit()
                .header(LifecycleEdits.RULE, PercentCoding.encode(id))
                .onlyIf(
                        VolumeSpec.class,
                        spec -> spec.lifecycle().stream()
                                .filter(rule -> rule.id().equals(id))
                                .allMatch(rule -> ShownState.matches(visit, stateOf(rule))));
        ShownState.write("the rule", () -> visit.api().call(removal));
        return changedLifecycle(visit, "The rule '" + id + "' is removed.");
    }

    /** Shows no command that writes, because S3's would replace the other rules. */
    private static Outcome changedLifecycle(Visit visit, String text) {
        String command = ShellLine.of("moorage volume show", visit.param("volume"));
        return new Outcome(
                page(visit),
                Words.name(text),
                true,
                List.of(new Outcome.Snippet("List all rules", command, false)),
                "");
    }

    public static Outcome setRetention(Visit visit) throws IOException {
        LockSetting present = readLock(visit);
        if (!present.text().equals(visit.param("was"))) {
            throw ShownState.conflict("the retention");
        }
        LockSetting wanted = lockOfForm(visit);
        visit.confirm(visit.required("volume"), "changed");
        String rule = "";
        String option = "ObjectLockEnabled=Enabled";
        if (!wanted.period.isEmpty()) {
            String mode = wanted.mode.toUpperCase(Locale.ROOT);
            rule = "<Rule><DefaultRetention><Mode>%s</Mode><%s>%s</%s></DefaultRetention></Rule>"
                    .formatted(mode, wanted.unit, wanted.period, wanted.unit);
            option += ",Rule={DefaultRetention={Mode=%s,%s=%s}}".formatted(mode, wanted.unit, wanted.period);
        }
        put(
                visit,
                "object-lock",
                "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled>" + rule
                        + "</ObjectLockConfiguration>",
                spec -> LockSetting.of(spec.objectLock()).equals(present));
        return done(
                visit,
                wanted.text(),
                ShellLine.of(
                        "aws s3api put-object-lock-configuration --bucket",
                        visit.param("volume"),
                        "--object-lock-configuration",
                        option));
    }

    private static LockSetting lockOfForm(Visit visit) {
        String mode = choice(visit, "mode", MODES);
        String unit = choice(visit, "unit", UNITS);
        String period = visit.param("period").strip();
        if (!mode.equals("None")) {
            long max = unit.equals("Days") ? MAX_DAYS : MAX_DAYS / 365;
            period = Long.toString(HttpExchange.number("the period", period, 1, max));
        } else if (!period.isEmpty()) {
            throw Problem.invalid("the period '" + period + "' needs a mode; choose one, or empty the period");
        }
        return new LockSetting(true, mode, period, unit);
    }

    private static @Nullable Integer days(Visit visit, String field, String kept) {
        String typed = visit.param(field).strip();
        return typed.isEmpty()
                ? null
                : (int) HttpExchange.number("the number of days to keep " + kept, typed, 1, MAX_DAYS);
    }

    private static String choice(Visit visit, String field, List<String> choices) {
        String value = visit.param(field);
        if (!choices.contains(value)) {
            throw Problem.invalid("the " + field + " '" + value + "' must be one of " + String.join(", ", choices));
        }
        return value;
    }

    private static InternalRequest request(Visit visit, String method, String setting) {
        return visit.api().request(method, Href.bucket(visit.required("volume")) + "?" + setting);
    }

    private static void put(Visit visit, String setting, String document, Predicate<VolumeSpec> isUnchanged)
            throws IOException {
        InternalRequest put = request(visit, "PUT", setting)
                .body(document.getBytes(StandardCharsets.UTF_8))
                .onlyIf(VolumeSpec.class, isUnchanged);
        ShownState.write("this setting", () -> visit.api().call(put));
    }

    private static Outcome done(Visit visit, String text, String command) {
        return Outcome.done(page(visit), text, command);
    }

    private static String page(Visit visit) {
        return Href.to("rules", "volume", visit.param("volume"));
    }
}
