package io.moorage.testkit;

import static io.moorage.protocol.text.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.Map;

/**
 * A bucket of Google Cloud Storage with a retention policy, by the JSON API; of the XML API it has only DELETE. See
 * cloud.google.com/storage/docs/bucket-lock and object-lock. Unless it {@link #maySetRetention}, the caller has roles/storage.objectUser.
 */
public final class RetainingGoogleStore extends RetainingStore {
    /** Whether Object Retention Lock is enabled. */
    public volatile boolean hasObjectRetention = true;

    public RetainingGoogleStore() throws IOException {}

    @Override
    Response answer(Request request) throws IOException {
        if (!request.path().contains("/storage/v1/b/")) {
            return delete(current.get(request.path().split("/", 3)[2])).status() == 204
                    ? Response.empty(204, Map.of())
                    : Response.of(403, "application/xml", "<Error><Code>RetentionPolicyNotMet</Code></Error>");
        }
        if (request.path().startsWith("/upload/")) {
            return upload(request);
        }
        // The bucket, "o", and the name of the object.
        String[] path = request.path().split("/storage/v1/b/", 2)[1].split("/", 3);
        if (path.length < 3) {
            return path.length == 1 ? bucket() : list(request.query().get("prefix"));
        }
        Version object = current.get(path[2]);
        if (object == null) {
            return error(404, "notFound");
        }
        if ("PATCH".equals(request.header("X-HTTP-Method-Override"))) {
            return patch(object, request);
        }
        if (request.method().equals("DELETE")) {
            return delete(object);
        }
        return "media".equals(request.query().get("alt"))
                ? download(object, request.header("Range"))
                : metadata(object);
    }

    private Response bucket() {
        if (!maySetRetention) {
            return error(403, "forbidden");
        }
        ObjectNode bucket = JSON.createObjectNode();
        if (days > 0) {
            ObjectNode policy = bucket.putObject("retentionPolicy")
                    .put("retentionPeriod", String.valueOf(Duration.ofDays(days).toSeconds()));
            if (isLocked) {
                policy.put("isLocked", true);
            }
        }
        if (hasObjectRetention) {
            bucket.putObject("objectRetention").put("mode", "Enabled");
        }
        return json(200, bucket);
    }

    private Response list(String prefix) {
        ObjectNode page = JSON.createObjectNode();
        ArrayNode items = page.putArray("items");
        current(prefix).forEach(object -> items.addObject().put("name", object.name()));
        return json(200, page);
    }

    /** The body is multipart/related: the metadata, then the content. */
    private Response upload(Request request) throws IOException {
        String boundary = request.header("Content-Type").split("boundary=")[1];
        String[] parts = new String(request.body(), StandardCharsets.ISO_8859_1).split("\r\n--" + boundary);
        String name =
                JSON.readTree(parts[0].split("\r\n\r\n", 2)[1]).path("name").asText();
        if (isStuck(current.get(name))) {
            return error(403, "retentionPolicyNotMet");
        }
        byte[] content = parts[1].split("\r\n\r\n", 2)[1].getBytes(StandardCharsets.ISO_8859_1);
        replace(name, new Version(name, content, now(), null, false));
        return metadata(current.get(name));
    }

    private Response delete(Version object) {
        if (isStuck(object)) {
            return error(403, "retentionPolicyNotMet");
        }
        replace(object.name(), null);
        return Response.empty(204, Map.of());
    }

    private boolean isStuck(Version object) {
        return object != null
                && !hasVersions
                && (object.created().plus(days, ChronoUnit.DAYS).isAfter(now())
                        || object.until() != null && object.until().isAfter(now()));
    }

    private Response patch(Version object, Request request) throws IOException {
        byte[] claims =
                Base64.getUrlDecoder().decode(request.header("Authorization").split("\\.")[1]);
        if (!maySetRetention || !JSON.readTree(claims).path("scope").asText().endsWith("/devstorage.full_control")) {
            return error(403, "forbidden");
        }
        JsonNode retention = JSON.readTree(request.body()).path("retention");
        Version next = object.retained(
                Instant.parse(retention.path("retainUntilTime").asText()),
                retention.path("mode").asText().equals("Locked"));
        boolean needsOverride = object.until() != null
                && (next.until().isBefore(object.until()) || next.isLocked() != object.isLocked());
        if (!hasObjectRetention
                || needsOverride
                        && (object.isLocked() || !"true".equals(request.query().get("overrideUnlockedRetention")))) {
            return error(400, "invalid");
        }
        current.put(object.name(), next);
        return metadata(next);
    }

    private Response metadata(Version object) {
        ObjectNode metadata = JSON.createObjectNode().put("name", object.name());
        if (days > 0) {
            metadata.put(
                    "retentionExpirationTime",
                    object.created().plus(days, ChronoUnit.DAYS).toString());
        }
        if (object.until() != null) {
            metadata.putObject("retention")
                    .put("mode", object.isLocked() ? "Locked" : "Unlocked")
                    .put("retainUntilTime", object.until().toString());
        }
        return json(200, metadata);
    }

    private static Response error(int status, String reason) {
        ObjectNode body = JSON.createObjectNode();
        body.putObject("error")
                .put("code", status)
                .putArray("errors")
                .addObject()
                .put("reason", reason);
        return json(status, body);
    }

    private static Response json(int status, JsonNode body) {
        return Response.of(status, "application/json", body.toString());
    }
}
