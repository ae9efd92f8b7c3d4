package io.moorage.objectstore;

import static io.moorage.protocol.text.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.objectstore.TargetLocation.Credential;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Where the resources of each namespace may borrow the workload identity of the operator, which serves many tenants: see {@link Loan}. A grant fixes everything
 * that decides where a token goes and what it reaches: endpoint, bucket, prefix and trusted CAs.
 */
@NullMarked
public record IdentityGrants(List<Grant> grants) {
    public static final IdentityGrants NONE = new IdentityGrants(List.of());

    private static final Set<String> FIELDS = Set.of("namespace", "url", "endpoint");
    /** Excludes what a store or a library might resolve to another prefix: escapes, and segments that are empty or only dots. */
    private static final Pattern PLAIN_URL =
            Pattern.compile("(s3|gs|azblob)://[a-z0-9][a-z0-9._-]*(/(?!\\.+(/|$))[-\\w.=+@,]+)*+/?");

    private static final Pattern REGION = Pattern.compile("[a-z0-9-]+");

    /**
     * Lets one namespace use a place.
     *
     * @param url a bucket, or a prefix in it
     * @param endpoint the one that resources must name; empty if they must name none
     */
    public record Grant(String namespace, String url, Optional<String> endpoint) {
        private boolean covers(TargetLocation location) {
            return withSlash(location.url()).startsWith(withSlash(url))
                    && location.endpoint().map(Grant::withSlash).equals(endpoint.map(Grant::withSlash));
        }

        private static String withSlash(String url) {
            return url.endsWith("/") ? url : url + "/";
        }
    }

    /**
     * Reads a JSON list of grants.
     *
     * @throws IllegalArgumentException says what is wrong with it
     */
    public static IdentityGrants parse(String json) {
        String form = "it must be a list such as [{\"namespace\": \"photos\", \"url\": \"s3://backups/photos\"}]";
        JsonNode list;
        try {
            list = JSON.readTree(json);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(form, e);
        }
        require(list.isArray(), form);
        List<Grant> grants = new ArrayList<>();
        for (JsonNode item : list) {
            require(
                    item.properties().stream()
                            .allMatch(field -> FIELDS.contains(field.getKey())
                                    && field.getValue().isTextual()),
                    item + " may have only the texts namespace, url and endpoint");
            Grant grant = new Grant(
                    item.path("namespace").asText(),
                    item.path("url").asText(),
                    Optional.ofNullable(item.path("endpoint").textValue()));
            check(grant, item.toString());
            grants.add(grant);
        }
        return new IdentityGrants(List.copyOf(grants));
    }

    private static void check(Grant grant, String shown) {
        require(grant.namespace.matches("[a-z0-9-]+"), shown + " needs the name of one namespace");
        require(
                PLAIN_URL.matcher(grant.url).matches(),
                shown + " needs a url such as s3://bucket/prefix, gs://bucket or azblob://container, with letters,"
                        + " digits and -_.=+@, in the prefix");
        require(
                grant.endpoint.map(address -> address.startsWith("https://")).orElse(true),
                shown + " needs an endpoint with https://, because tokens are sent to it");
        require(
                grant.endpoint.isPresent() || !grant.url.startsWith("azblob:"),
                shown + " needs an endpoint, such as https://ACCOUNT.blob.core.windows.net");
        require(grant.endpoint.isEmpty() || !grant.url.startsWith("gs:"), shown + " must have no endpoint for gs://");
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalArgumentException(otherwise);
        }
    }

    /** Whether a namespace has a grant for the whole bucket of a location that it may use. */
    boolean coversBucket(String namespace, TargetLocation location) {
        String root = URI.create(location.url()).getScheme() + "://" + location.bucket();
        return apply(
                        namespace,
                        new TargetLocation(root, location.endpoint(), location.region(), location.credentials()))
                .mayUseIdentity();
    }

    /** Returns a location that a resource of a namespace names, with the identity if it may use that. */
    public TargetLocation apply(String namespace, TargetLocation location) {
        return location.withIdentity(PLAIN_URL.matcher(location.url()).matches()
                // The region becomes a part of the host name.
                && location.region().map(name -> REGION.matcher(name).matches()).orElse(true)
                && location.find(Credential.CA_CERTIFICATES).isEmpty()
                && grants.stream().anyMatch(grant -> grant.namespace.equals(namespace) && grant.covers(location)));
    }
}
