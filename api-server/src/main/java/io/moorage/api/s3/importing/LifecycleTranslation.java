package io.moorage.api.s3.importing;

import io.moorage.admin.lifecycle.LifecycleEvaluation;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.s3.http.XmlReader;
import io.moorage.api.s3.http.XmlTree;
import io.moorage.api.s3.lifecycle.LifecycleConfiguration;
import io.moorage.api.s3.lifecycle.LifecycleDocument;
import io.moorage.crds.BucketTypes.ClassTransition;
import io.moorage.crds.BucketTypes.LifecycleRule;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Translates lifecycle rules. A rule is kept whole or not at all, because an element that Moorage does not know may narrow what it deletes. */
@NullMarked
final class LifecycleTranslation {
    private static final String ROOT = "LifecycleConfiguration";
    private static final String ALL_VERSIONS = "ExpiredObjectAllVersions";
    private static final int MAX_PREFIX_LENGTH = 1024;

    private LifecycleTranslation() {}

    static List<LifecycleRule> rules(SourceSettings source) {
        return source.read(
                        "lifecycle",
                        ROOT,
                        "the bucket has no lifecycle rules",
                        document -> Optional.of(rules(source, document)))
                .orElse(List.of());
    }

    private static List<LifecycleRule> rules(SourceSettings source, XmlTree document) {
        // With site replication, MinIO adds the time of the last change.
        List<XmlTree> written = document.without("ExpiryUpdatedAt").children();
        if (written.size() > LifecycleConfiguration.MAX_RULES
                || written.size() != document.all("Rule").size()) {
            throw XmlReader.malformed(ROOT + " has only Rule elements, at most " + LifecycleConfiguration.MAX_RULES);
        }
        List<LifecycleRule> kept = new ArrayList<>();
        Set<String> ids = new HashSet<>();
        for (XmlTree rule : written) {
            String id =
                    SourceSettings.uniqueId(rule.find("ID").map(XmlTree::text).orElse(""), "rule", ids.size() + 1, ids);
            source.attempt(
                            "lifecycle/" + id,
                            "the whole rule is left out, and deletes and moves nothing",
                            rule.without("ID").with(XmlTree.of("ID", id)),
                            named -> Optional.of(read(named, source.bucket().isMinio())))
                    .ifPresent(kept::add);
        }
        return kept;
    }

    private static LifecycleRule read(XmlTree written, boolean isMinio) throws IOException {
        if (isMinio
                && written.children().stream().anyMatch(child -> child.name().endsWith("Transition"))) {
            throw S3Exception.notImplemented("The rule moves objects to a tier of MinIO, which Moorage does not have");
        }
        XmlTree plain = written.changing(
                "Expiration",
                action -> action.textOf(ALL_VERSIONS).equals("false") ? action.without(ALL_VERSIONS) : action);
        if (plain.find("Filter").isEmpty() && plain.find("Prefix").isEmpty()) {
            // MinIO, SeaweedFS and Garage return such rules, and apply them to all keys.
            plain = plain.with(XmlTree.of("Filter"));
        } else if (plain.find("Filter").isPresent() && plain.all("Prefix").equals(List.of(XmlTree.of("Prefix")))) {
            plain = plain.without("Prefix");
        }
        LifecycleRule rule = LifecycleDocument.read(XmlTree.of(ROOT, plain).open())
                .withMinimumSize(LifecycleEvaluation.MINIMUM_FOR_ALL)
                .rules()
                .getFirst();
        // For a request, the Volume's schema checks these.
        boolean hasUsualDates = Stream.concat(
                        Stream.ofNullable(rule.expirationDate()),
                        rule.transitions().stream().map(ClassTransition::date).filter(Objects::nonNull))
                .allMatch(date -> date.matches("(19[7-9]\\d|[2-9]\\d{3})-.*"));
        if (!hasUsualDates || Objects.requireNonNullElse(rule.prefix(), "").length() > MAX_PREFIX_LENGTH) {
            throw S3Exception.notImplemented(
                    "A rule has dates from 1970 to 9999, and a prefix of at most " + MAX_PREFIX_LENGTH + " characters");
        }
        return rule;
    }
}
