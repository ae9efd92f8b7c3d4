package io.moorage.api.s3.importing;

import io.moorage.api.s3.bucket.CorsConfiguration;
import io.moorage.api.s3.bucket.WebsiteDocument;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.crds.BucketAccessTypes.BucketWebsite;
import io.moorage.crds.BucketTypes.CorsRule;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/** Translates the settings that open a bucket to browsers. The limits here are those that only the Volume's schema checks for a request. */
@NullMarked
final class WebSettings {
    private static final int MAX_ID_LENGTH = 255;
    private static final int MAX_ITEMS = 100;
    private static final int MAX_ITEM_LENGTH = 1024;
    private static final int MAX_HOST_LENGTH = 253;

    private WebSettings() {}

    /** Keeps all rules or none, because without one rule a later one would apply in its place. */
    static List<CorsRule> cors(SourceSettings source) {
        return source.read(
                        "cors",
                        "CORSConfiguration",
                        "the bucket has no CORS rules",
                        document -> document.children().isEmpty()
                                ? Optional.<List<CorsRule>>empty()
                                : Optional.of(CorsConfiguration.read(document.open()).rules().stream()
                                        .map(WebSettings::withinLimits)
                                        .toList()))
                .orElse(List.of());
    }

    private static CorsRule withinLimits(CorsRule rule) {
        boolean fits = Objects.requireNonNullElse(rule.id(), "").length() <= MAX_ID_LENGTH
                && Objects.requireNonNullElse(rule.maxAgeSeconds(), 0L) >= 0
                && Stream.of(rule.allowedOrigins(), rule.allowedHeaders(), rule.exposeHeaders())
                        .allMatch(items -> items.size() <= MAX_ITEMS
                                && items.stream().allMatch(item -> item.length() <= MAX_ITEM_LENGTH));
        if (!fits) {
            throw S3Exception.notImplemented(
                    "A CORS rule has an ID of at most " + MAX_ID_LENGTH + " characters, lists of at most " + MAX_ITEMS
                            + " items of " + MAX_ITEM_LENGTH + " characters, and no negative MaxAgeSeconds");
        }
        return new CorsRule(
                rule.id(),
                rule.allowedMethods().stream().distinct().toList(),
                rule.allowedOrigins(),
                rule.allowedHeaders(),
                rule.exposeHeaders(),
                rule.maxAgeSeconds());
    }

    /** @param isPublic whether the bucket's policy allows something to everybody */
    static Optional<BucketWebsite> website(SourceSettings source, boolean isPublic) {
        return source.read("website", "WebsiteConfiguration", "the bucket is no website", document -> {
            if (document.children().isEmpty()) {
                return Optional.empty();
            }
            BucketWebsite website =
                    WebsiteDocument.read(document.without("RoutingRules").open());
            String host = website.redirectHost();
            if (host != null && host.length() > MAX_HOST_LENGTH) {
                throw S3Exception.notImplemented("HostName has more than " + MAX_HOST_LENGTH + " characters");
            }
            if (document.find("RoutingRules", "RoutingRule").isPresent()) {
                source.obstruct("website", "Moorage has no routing rules", "the website lacks these redirects");
            }
            if (host == null && !isPublic) {
                source.note("the website serves only public objects, and the bucket's policy makes none public");
            }
            return Optional.of(website);
        });
    }
}
