package io.moorage.api.rest;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.io.Resources;
import io.moorage.protocol.config.Documents;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * What each operation of the JSON APIs understands. It is read from {@code openapi.yaml}, so the published contract is the one that
 * {@link RequestCheck} enforces. Immutable.
 */
@NullMarked
final class Declarations {
    /** Stands for all headers with this beginning. OpenAPI cannot declare these as a parameter, so only {@code x-forms} names them. */
    static final String METADATA = "X-Moorage-Meta-*";

    static final Declarations ALL = new Declarations(readDocument());

    /**
     * An operation, or one of its {@code x-forms}.
     *
     * @param route the template of the path, as the table of routes writes it
     * @param op the value of the parameter op that selects this form; "" for any
     * @param path "file" or "directory" if only such a path selects this form; "" for any
     * @param flag a parameter that must be true to select this form; "" for none
     */
    record Form(
            String method,
            String route,
            boolean changes,
            String op,
            String path,
            String flag,
            List<String> parameters,
            List<String> headers,
            boolean readsBody) {

        boolean fits(boolean isDirectory, Map<String, String> query) {
            return (op.isEmpty() || op.equals(query.get("op")))
                    && (path.isEmpty() || path.equals("directory") == isDirectory)
                    && (flag.isEmpty() || !query.getOrDefault(flag, "false").equals("false"));
        }

        /** Names the form in a message, such as "POST ?op=move of a directory". */
        String title() {
            return method
                    + (op.isEmpty() ? "" : " ?op=" + op)
                    + (flag.isEmpty() ? "" : " ?" + flag + "=true")
                    + (path.isEmpty() ? "" : " of a " + path);
        }
    }

    private final List<Form> forms = new ArrayList<>();

    private Declarations(JsonNode document) {
        document.required("paths")
                .forEachEntry((path, item) -> item.forEachEntry((method, operation) -> {
                    if (!method.equals("parameters")) {
                        List<JsonNode> parameters = Stream.of(item, operation)
                                .flatMap(owner -> owner.path("parameters").valueStream())
                                .map(each -> each.has("$ref")
                                        ? document.requiredAt(
                                                each.get("$ref").asText().substring(1))
                                        : each)
                                .toList();
                        add(method.toUpperCase(Locale.ROOT), path.replace("{path}", "*"), operation, parameters);
                    }
                }));
    }

    private static JsonNode readDocument() {
        try {
            String text = Resources.toString(
                    Resources.getResource(Declarations.class, "/openapi.yaml"), StandardCharsets.UTF_8);
            // The schemas are the last half of the document, and parsing them would only delay the start.
            return Documents.readYaml(text.substring(0, text.indexOf("\n  schemas:")), "openapi.yaml");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void add(String method, String route, JsonNode operation, List<JsonNode> parameters) {
        boolean changes = !method.equals("GET") && !method.equals("HEAD") && !operation.has("x-changes-nothing");
        List<String> query = names(parameters, "query");
        List<String> headers = names(parameters, "header");
        if (!operation.has("x-forms")) {
            forms.add(new Form(method, route, changes, "", "", "", query, headers, operation.has("requestBody")));
        }
        for (JsonNode form : operation.path("x-forms")) {
            Set<String> obeyed =
                    form.required("obeys").valueStream().map(JsonNode::asText).collect(Collectors.toSet());
            forms.add(new Form(
                    method,
                    route,
                    changes,
                    form.path("op").asText(),
                    form.path("path").asText(),
                    form.path("flag").asText(),
                    query.stream()
                            .filter(name -> name.equals("op") || obeyed.contains(name))
                            .toList(),
                    Stream.concat(headers.stream(), Stream.of(METADATA))
                            .filter(obeyed::contains)
                            .toList(),
                    obeyed.contains("body")));
        }
    }

    private static List<String> names(List<JsonNode> parameters, String place) {
        return parameters.stream()
                .filter(each -> each.required("in").asText().equals(place))
                .map(each -> each.required("name").asText())
                .toList();
    }

    /** Returns the forms of all methods of a route, in the order of the document. */
    List<Form> of(String route) {
        return forms.stream().filter(form -> form.route().equals(route)).toList();
    }

    /** Returns the forms of one operation; none if the document lacks it. */
    List<Form> of(String method, String route) {
        return of(route).stream().filter(form -> form.method().equals(method)).toList();
    }

    /** Returns the headers that at least one operation obeys. */
    Set<String> headers() {
        return forms.stream()
                .flatMap(form -> form.headers().stream())
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }
}
