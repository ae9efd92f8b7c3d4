package io.moorage.it.contract;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.google.common.base.Splitter;
import com.google.common.io.Resources;
import io.moorage.it.RestClient;
import io.moorage.sdk.internal.wire.Wire;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Sends the requests of {@code wire/requests.txt} to a new local cluster of three nodes. {@link #main} records the answers of a release.
 *
 * <p>A line is METHOD PATH [BODY], then any " | Header: value", then optionally " -> NAME /json/pointer", which later lines use as $NAME.
 * A line that begins with "~" depends on timing or on the machine, so only the fields and types of its answer are compared.
 */
final class WireScenario {
    /** Fields whose values differ from run to run. */
    private static final Pattern VOLATILE = Pattern.compile(
            "(?i).*(version|At|index|Id|time|since|term)|etag|next|horizon|position|lease|group|detail|instance|remainingMs|secretAccessKey|credential|reason");

    /** Fields that the release did not have. */
    private static final Set<String> ADDED = Set.of(
            "publicAccess",
            "erasureCoding",
            "redundancy",
            "healing",
            "attributes",
            "unreadableKeys",
            "diskId",
            "mayHaveUnreadableFiles",
            "kubernetesUnreachable",
            "ruleWarnings",
            "s3.cors-origins",
            "keptVersions",
            "keptBytes",
            "kept",
            "epoch",
            "verifiedAt",
            "oneProcess",
            "s3Endpoint",
            "clockAheadMs",
            "reclaimableBytes",
            "freeing",
            "findings",
            "checks",
            "rules");

    /** The body is a null node unless it is JSON. */
    record Exchange(String request, int status, String contentType, JsonNode body) {
        /** Returns the method and the path as {@code openapi.yaml} has them. */
        String operation() {
            List<String> words = Splitter.on(' ').splitToList(request.replace("~", ""));
            String path = words.get(1).replaceFirst("\\?.*", "");
            return words.get(0) + " "
                    + OpenApiSchemas.DOCUMENT
                            .get("paths")
                            .propertyStream()
                            .map(Map.Entry::getKey)
                            .filter(template -> path.matches(
                                    template.replace("{path}", ".*").replaceAll("\\{\\w+}", "[^/]+")))
                            .findFirst()
                            .orElseThrow();
        }

        boolean hasRoute() {
            return !body.path("detail").asText().equals("no route has this path");
        }

        JsonNode schema() {
            List<String> operation = Splitter.on(' ').splitToList(operation());
            JsonNode responses = OpenApiSchemas.DOCUMENT
                    .get("paths")
                    .get(operation.get(1))
                    .get(operation.get(0).toLowerCase(Locale.ROOT))
                    .get("responses");
            JsonNode response = responses.path(Integer.toString(status));
            JsonNode content = OpenApiSchemas.resolve(response).path("content");
            return (content.has(contentType)
                            ? content
                            : OpenApiSchemas.resolve(responses.path("default")).path("content"))
                    .path(contentType)
                    .path("schema");
        }
    }

    private WireScenario() {}

    /** Takes the URL, the header Authorization and the file to write. */
    public static void main(String[] arguments) throws Exception {
        List<String> lines = new ArrayList<>();
        for (Exchange exchange : run(new RestClient(arguments[0], arguments[1]))) {
            lines.add(Wire.JSON.writeValueAsString(exchange).replaceAll("(secretAccessKey\":\")[^\"]+", "$1secret"));
        }
        Files.write(Path.of(arguments[2]), lines);
    }

    private static List<String> lines(String name) throws IOException {
        return Resources.readLines(Resources.getResource("wire/" + name), UTF_8);
    }

    static List<Exchange> recorded() throws IOException {
        return Wire.JSON
                .readerFor(Exchange.class)
                .<Exchange>readValues(String.join("\n", lines("answers-a2750106.jsonl")))
                .readAll();
    }

    static List<Exchange> run(RestClient rest) throws Exception {
        Map<String, String> variables = new HashMap<>();
        List<Exchange> exchanges = new ArrayList<>();
        for (String line : lines("requests.txt")) {
            String filled = Pattern.compile("\\$(\\w+)")
                    .matcher(line.replace("~", ""))
                    .replaceAll(name -> variables.get(name.group(1)));
            List<String> andCapture = Splitter.on(" -> ").splitToList(filled);
            List<String> andHeaders = Splitter.on(" | ").splitToList(andCapture.get(0));
            List<String> words = Splitter.on(' ').limit(3).splitToList(andHeaders.get(0));
            String[] headers = andHeaders.stream()
                    .skip(1)
                    .flatMap(Splitter.on(": ")::splitToStream)
                    .toArray(String[]::new);
            HttpResponse<byte[]> response =
                    rest.send(words.get(0), words.get(1), words.size() > 2 ? words.get(2) : null, headers);
            String type =
                    response.headers().firstValue("Content-Type").orElse("").replaceFirst(";.*", "");
            JsonNode body = type.endsWith("json") && response.body().length > 0
                    ? RestClient.json(response)
                    : NullNode.getInstance();
            if (andCapture.size() > 1) {
                List<String> capture = Splitter.on(' ').splitToList(andCapture.get(1));
                variables.put(capture.get(0), body.requiredAt(capture.get(1)).asText());
            }
            exchanges.add(new Exchange(line, response.statusCode(), type, body));
        }
        return exchanges;
    }

    /** Notes how an answer differs from the recorded one. */
    static void compare(String path, JsonNode then, JsonNode now, boolean withValues, List<String> differences) {
        if (!withValues && (then.isNull() || now.isNull()) && !now.isMissingNode()) {
            return;
        }
        if (then.getNodeType() != now.getNodeType()
                || (withValues
                        && (then.isValueNode() ? !then.equals(now) : then.isArray() && then.size() != now.size()))) {
            differences.add(path + " was " + then + " and is " + now);
        } else if (then.isObject()) {
            then.forEachEntry((name, value) -> compare(
                    path + "." + name,
                    value,
                    now.path(name),
                    withValues && !VOLATILE.matcher(name).matches(),
                    differences));
            now.propertyStream()
                    .map(Map.Entry::getKey)
                    .filter(name -> !then.has(name) && !ADDED.contains(name))
                    .forEach(name -> differences.add(path + "." + name + " is new"));
        } else {
            for (int i = 0; i < Math.min(then.size(), now.size()); i++) {
                compare(path + "[" + i + "]", then.get(i), now.get(i), withValues, differences);
            }
        }
    }
}
