package io.moorage.testkit;

import java.io.IOException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A container of Azure Blob Storage with a time-based retention policy: on the level of versions if it {@link #hasVersions}, else of the
 * container. See learn.microsoft.com/azure/storage/blobs/immutable-version-level-worm-policies and immutable-container-level-worm-policies.
 */
public final class RetainingAzureStore extends RetainingStore {
    private static final String UNTIL = "x-ms-immutability-policy-until-date";
    private static final String MODE = "x-ms-immutability-policy-mode";
    private static final String IMMUTABLE = "BlobImmutableDueToPolicy";
    private static final DateTimeFormatter DATE = DateTimeFormatter.ofPattern(
                    "EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.US)
            .withZone(ZoneOffset.UTC);

    public RetainingAzureStore() throws IOException {}

    @Override
    public String endpoint() {
        return super.endpoint() + "/account";
    }

    @Override
    Response answer(Request request) {
        if ("list".equals(request.query().get("comp"))) {
            return list(request.query().get("prefix"));
        }
        if (request.method().equals("PUT") && request.header("Content-Length") == null) {
            return error(411, "MissingContentLengthHeader");
        }
        // The path is /account/container/name.
        String name = request.path().split("/", 4)[3];
        Version blob = current.get(name);
        boolean isPolicy = "immutabilityPolicies".equals(request.query().get("comp"));
        if (isPolicy || request.header(UNTIL) != null) {
            if (!maySetRetention) {
                return error(403, "AuthorizationPermissionMismatch");
            }
            if (!hasVersions) {
                return error(400, "InvalidHeaderValue");
            }
        }
        if (request.method().equals("PUT") && !isPolicy) {
            return blob != null && !hasVersions ? error(409, IMMUTABLE) : put(name, request);
        }
        if (blob == null) {
            return error(404, "BlobNotFound");
        }
        if (isPolicy) {
            return changePolicy(blob, request);
        }
        return switch (request.method()) {
            case "GET" -> download(blob, request.header("x-ms-range"));
            case "HEAD" -> properties(blob);
            default -> delete(blob);
        };
    }

    private Response list(String prefix) {
        return Response.of(
                200,
                "application/xml",
                current(prefix).stream()
                        .map(blob -> "<Blob><Name>" + blob.name() + "</Name><Properties><Content-Length>"
                                + blob.content().length + "</Content-Length></Properties></Blob>")
                        .collect(Collectors.joining(
                                "", "<EnumerationResults><Blobs>", "</Blobs></EnumerationResults>")));
    }

    private Response put(String name, Request request) {
        Version blob = new Version(name, request.body(), now(), null, false);
        if (request.header(UNTIL) != null) {
            blob = withPolicy(blob, request);
        } else if (hasVersions && days > 0) {
            blob = blob.retained(blob.created().plus(days, ChronoUnit.DAYS), isLocked);
        }
        replace(name, blob);
        return Response.empty(201, Map.of("x-ms-request-server-encrypted", "true"));
    }

    private static Version withPolicy(Version blob, Request request) {
        return blob.retained(Instant.from(DATE.parse(request.header(UNTIL))), "Locked".equals(request.header(MODE)));
    }

    /** An unlocked policy may be changed in any way; a locked one may only be extended. */
    private Response changePolicy(Version blob, Request request) {
        Version next = request.method().equals("DELETE") ? blob.retained(null, false) : withPolicy(blob, request);
        if (blob.isLocked() && (!next.isLocked() || next.until().isBefore(blob.until()))) {
            return error(409, "ImmutabilityPolicyDeleteOnLockedPolicy");
        }
        current.put(blob.name(), next);
        return properties(next);
    }

    private static Response properties(Version blob) {
        Map<String, String> headers = new HashMap<>(Map.of("Last-Modified", DATE.format(blob.created())));
        if (blob.until() != null) {
            headers.put(UNTIL, DATE.format(blob.until()));
            headers.put(MODE, blob.isLocked() ? "locked" : "unlocked");
        }
        return Response.empty(200, headers);
    }

    private Response delete(Version blob) {
        Instant end = hasVersions ? blob.until() : blob.created().plus(days, ChronoUnit.DAYS);
        if (end != null && end.isAfter(now())) {
            return error(409, IMMUTABLE);
        }
        replace(blob.name(), null);
        return Response.empty(202, Map.of());
    }

    private static Response error(int status, String code) {
        return Response.empty(status, Map.of("x-ms-error-code", code));
    }
}
