package io.moorage.api.rest;

import com.google.common.base.Strings;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.EntryPath;
import io.moorage.api.rest.Declarations.Form;
import io.moorage.protocol.PercentCoding;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Words the refusals of {@link RequestCheck}. Each names the part that would be dropped, and the request that was probably meant.
 *
 * @param path as the client has sent it
 */
@NullMarked
record RequestAdvice(Form form, String path, Map<String, String> query) {
    private static final String FILES = "/storage/volumes/{volume}/files";

    Problem refuseParameter(String name) {
        // If op belongs to another method, that explains the other parameters too.
        String culprit = query.containsKey("op") && !form.parameters().contains("op") ? "op" : name;
        String value = query.getOrDefault(culprit, "");
        return refuse(
                "the parameter '" + culprit + (value.isEmpty() ? "" : "=" + value) + "'",
                forKnownSlip(culprit, value)
                        .or(() -> findSimilar(form.parameters(), culprit)
                                .map(meant -> "you probably meant '" + meant + "'"))
                        .or(() -> findSimilar(form.headers(), culprit).map(meant -> "send it as the header " + meant))
                        .orElseGet(() -> nameOthers(other -> other.parameters().contains(culprit)) + adviseToOmit()
                                + ". " + describeInput()));
    }

    private Optional<String> forKnownSlip(String name, String value) {
        return switch (simplify(name)) {
            case "op" ->
                Declarations.ALL.of(form.route()).stream()
                        .filter(other -> !value.isEmpty() && other.op().equals(value) && !other.equals(form))
                        .findFirst()
                        .map(other -> "you probably meant " + other.method() + " " + path + "?" + encodeQuery());
            case "prefix" -> forPrefix(value);
            case "dryrun" ->
                Optional.of(
                        "this API has no dry runs: look with GET, and leave the parameter out only to make the change");
            case "snapshot", "at", "asof" ->
                findSimilar(form.parameters(), name).isPresent()
                        ? Optional.empty()
                        : Optional.of(
                                "it names an earlier state, which can only be read and copied from; leave it out to"
                                        + " work on the present state");
            default -> Optional.empty();
        };
    }

    /** Never advises to leave the prefix of a deletion out, because that request would delete more. */
    private Optional<String> forPrefix(String prefix) {
        if (!form.method().equals("DELETE")) {
            return Optional.empty();
        }
        if (!form.route().startsWith(FILES)
                || !prefix.matches("([^/]+/)+")
                || ("/" + prefix).matches(".*/\\.\\.?/.*")) {
            return Optional.of("list the keys with that prefix, and delete each by its path");
        }
        String meant = path.substring(0, path.indexOf('/', FILES.indexOf('{'))) + "/files/" + EntryPath.encode(prefix);
        return Optional.of(
                meant.startsWith(path.endsWith("/") ? path : path + "/")
                        ? "you probably meant DELETE " + meant + "?recursive=true"
                        : "the prefix lies outside the path; write the directory's whole name in the path");
    }

    Problem refuseHeader(String name, String line) {
        String remedy = switch (name) {
            case "Range", "Content-Range" ->
                "a write cannot change a range: send the whole content, or add to a file with POST ?op=append";
            case "If-Unmodified-Since", "If-Modified-Since", "If-Range" -> suggest("If-Match", name);
            case "Content-MD5", "Digest", "Trailer" -> suggest("Content-Digest", name);
            case "Idempotency-Key" -> suggest("X-Moorage-Session", name);
            default -> suggest(name, name);
        };
        return refuse("the header '" + line + "'", remedy);
    }

    private String suggest(String substitute, String header) {
        if (form.headers().contains(substitute)) {
            return "send the header " + substitute + " instead";
        }
        return form.route().endsWith("/batch")
                ? "store each file with a PUT"
                : nameOthers(other -> other.changes() && other.headers().contains(header)) + adviseToOmit();
    }

    Problem refuseBody() {
        return refuse(
                "a body",
                form.method().equals("PUT")
                        ? "the path names a directory, which has no content; add a file's name, or leave the '/' out"
                        : adviseToOmit() + ". " + describeInput());
    }

    private Problem refuse(String part, String remedy) {
        return Problem.invalid(form.title() + " does not take " + part + " here, so nothing was changed; " + remedy);
    }

    /** The refused part may have been meant to narrow a deletion. */
    private String adviseToOmit() {
        return form.method().equals("DELETE")
                ? "note that without it, the request deletes all that its path names"
                : "leave it out";
    }

    private String describeInput() {
        return "This request takes "
                + (form.parameters().isEmpty() ? "no parameters" : "only " + String.join(", ", form.parameters()))
                + (form.readsBody() ? " besides its body" : "");
    }

    private String nameOthers(Predicate<Form> obeys) {
        String others = Declarations.ALL.of(form.route()).stream()
                .filter(obeys)
                .limit(3)
                .map(Form::title)
                .collect(Collectors.joining(" or "));
        return others.isEmpty() ? "" : "it belongs to " + others + "; ";
    }

    private String encodeQuery() {
        return query.entrySet().stream()
                .map(each -> PercentCoding.encode(each.getKey()) + "=" + PercentCoding.encode(each.getValue()))
                .collect(Collectors.joining("&"));
    }

    /** Finds a name that differs in case and punctuation, and in at most two adjacent letters. */
    private static Optional<String> findSimilar(List<String> names, String typed) {
        String one = simplify(typed);
        return names.stream()
                .filter(name -> {
                    String other = simplify(name);
                    int shared = Strings.commonPrefix(one, other).length()
                            + Strings.commonSuffix(one, other).length();
                    return shared >= Math.max(3, Math.max(one.length(), other.length()) - 2);
                })
                .findFirst();
    }

    private static String simplify(String name) {
        return name.toLowerCase(Locale.ROOT).replace("-", "").replace("_", "");
    }
}
