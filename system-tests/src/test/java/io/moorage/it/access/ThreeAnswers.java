package io.moorage.it.access;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.it.RestClient;
import io.moorage.protocol.PercentCoding;
import io.moorage.sdk.internal.wire.Wire;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Compares {@code moorage can}, the console and the listings of REST with what S3 really does for the user of a scene. Its files lie on
 * both sides of every pattern that {@link DrawnRights} can draw.
 */
@NullMarked
final class ThreeAnswers {
    private final SecretsScene scene;
    private final List<String> folders;
    private final List<String> files = new ArrayList<>();
    private final List<String> faults = new ArrayList<>();

    /** What S3 lists for the user, by folder. A folder is missing if S3 refuses. */
    private final Map<String, Set<String>> listed = new HashMap<>();

    private final Set<String> readable = new HashSet<>();

    ThreeAnswers(SecretsScene scene) throws Exception {
        this.scene = scene;
        folders = List.of("", "a/", "a/sub/", "b/", scene.user + "/");
        for (String folder : folders) {
            for (String name : List.of("kept", "kept.txt", "x", "x.txt")) {
                files.add(folder + name);
                RestClient.assertStatus(scene.admin.send("PUT", scene.path + "/files/" + folder + name, "x"), 201);
            }
        }
    }

    /** Returns the differences under the present rights of the scene. */
    List<String> compare() throws Exception {
        faults.clear();
        listed.clear();
        readable.clear();
        Map<String, List<Boolean>> reads = new HashMap<>();
        Map<String, List<Boolean>> writes = new HashMap<>();
        for (String file : files) {
            if (succeeds("GET", "/" + file, "")) {
                readable.add(file);
            }
            reads.put(file, List.of(readable.contains(file)));
            // The same patterns match the absent name.
            String absent = file.replaceFirst("(\\.txt)?$", "-absent$1");
            writes.put(file, List.of(succeeds("PUT", "/" + file, "x"), succeeds("DELETE", "/" + absent, "")));
        }
        for (String path : Stream.concat(folders.stream(), files.stream()).toList()) {
            compareCan("read", path, outcomesIn(reads, path));
            compareCan("write", path, outcomesIn(writes, path));
        }
        compareCan("read", "a", outcomesIn(reads, "a/"));
        compareAdmin();
        for (String folder : folders) {
            String answer = scene.s3("GET", "?list-type=2&delimiter=/&prefix=" + folder, "");
            if (answer.startsWith("200")) {
                Set<String> names = new TreeSet<>(all(answer, "<(?:Key|CommonPrefixes><Prefix)>([^<]+)"));
                names.remove(folder);
                listed.put(folder, names);
            }
        }
        for (String folder : folders) {
            compareListings(folder);
        }
        compareReach();
        return List.copyOf(faults);
    }

    private boolean succeeds(String method, String target, String body) throws Exception {
        return scene.s3(method, target, body).startsWith("2");
    }

    private List<Boolean> outcomesIn(Map<String, List<Boolean>> outcomes, String path) {
        return files.stream()
                .filter(file -> folders.contains(path) ? file.startsWith(path) : file.equals(path))
                .flatMap(file -> outcomes.getOrDefault(file, List.of()).stream())
                .toList();
    }

    private JsonNode can(String action, String path) throws Exception {
        return RestClient.json(scene.admin.send(
                "GET",
                "/storage/users/" + scene.user + "/access?action=" + action + "&volume=" + scene.volume + "&key="
                        + path,
                null));
    }

    private static String word(JsonNode verdict) {
        return verdict.path("allowed").asBoolean()
                ? "yes"
                : verdict.path("partly").asBoolean() ? "partly" : "no";
    }

    private void compareCan(String action, String path, List<Boolean> outcomes) throws Exception {
        String truth = !outcomes.contains(false) ? "yes" : outcomes.contains(true) ? "partly" : "no";
        JsonNode verdict = can(action, path);
        boolean mayDepend = word(verdict).equals("partly")
                && scene.rights.dependsOnRequest()
                && verdict.path("rule").asText().contains("depends on");
        if (!word(verdict).equals(truth) && !mayDepend) {
            faults.add("\ncan " + action + " '" + path + "' should be " + truth + ": " + verdict);
        }
    }

    private void compareAdmin() throws Exception {
        boolean changes = succeeds("DELETE", "?cors", "")
                || scene.rest("PATCH", scene.path, "{'labels': {}}").startsWith("2");
        JsonNode verdict = can("admin", "");
        if (word(verdict).equals(changes ? "no" : "yes")) {
            faults.add("\ncan admin is wrong: " + verdict);
        }
    }

    private void compareListings(String folder) throws Exception {
        String page = scene.console("GET", "files", folder);
        Set<String> rows = rows(page);
        Set<String> byS3 = listed.getOrDefault(folder, Set.of());
        if (listed.containsKey(folder) && !page.contains("these parts")) {
            check("the console shows more than S3 in", folder, minus(rows, byS3));
        }
        if (scene.rights.statements().stream().allMatch(DrawnRights.Statement::allows)) {
            check("the console shows less than S3 in", folder, minus(byS3, rows));
        }
        if (!listed.containsKey(folder)) {
            check(
                    "the console shows files that S3 does not list in",
                    folder,
                    rows.stream().filter(row -> !row.endsWith("/")).toList());
        }
        Set<String> seen = new TreeSet<>(rows);
        seen.addAll(rows(scene.console("GET", "files", folder + "&deleted=true")));
        seen.addAll(rows(scene.console("GET", "files", folder + "&state=s")));
        Set<String> paged = new TreeSet<>();
        for (String after = ""; ; ) {
            JsonNode listing = list(folder + "&omitDenied=true&limit=2&startAfter=" + PercentCoding.encode(after));
            paged.addAll(names(listing));
            if (!listing.path("truncated").asBoolean()) {
                break;
            }
            after = listing.path("next").asText();
            seen.add(after);
        }
        seen.addAll(paged);
        check(
                "denied names are shown in",
                folder,
                seen.stream().filter(scene.rights::hides).toList());
        if (!page.contains("these parts") && !paged.equals(rows)) {
            faults.add("\nsmall pages of '" + folder + "' have " + paged + " instead of " + rows);
        }
        // Programs copy and delete by these listings, so they are whole or refused.
        for (String query : List.of(folder, folder + "&recursive=true")) {
            JsonNode listing = list(query);
            JsonNode whole = RestClient.json(scene.admin.send("GET", scene.path + "/files?prefix=" + query, null));
            if (listing.has("items") && whole.has("items")) {
                check("a plain listing omits names in", query, minus(names(whole), names(listing)));
            }
        }
    }

    /** Follows the console's links from the top. They must lead to each file that S3 lists and gives. */
    private void compareReach() throws Exception {
        Set<String> reached = new HashSet<>();
        for (Deque<String> open = new ArrayDeque<>(List.of("")); !open.isEmpty(); ) {
            for (String row : rows(scene.console("GET", "files", open.remove()))) {
                if (reached.add(row) && row.endsWith("/")) {
                    open.add(row);
                }
            }
        }
        List<String> due = listed.values().stream()
                .flatMap(Set::stream)
                .filter(readable::contains)
                .toList();
        check("no link leads to files of", "", minus(due, reached));
        if (!due.isEmpty() && !scene.console("GET", "file", due.get(0)).startsWith("200")) {
            faults.add("\nthe console does not open " + due.get(0));
        }
        boolean isPublic = scene.rights.statements().stream()
                .anyMatch(each -> each.allows() && each.principal().contains("*"));
        boolean isOffered = scene.console("GET", "volumes", "").contains("\"files-" + scene.volume + "\"");
        boolean mayKnow = !listed.isEmpty() || scene.get(scene.path).startsWith("200");
        if (isOffered ? !mayKnow : !due.isEmpty() && !isPublic) {
            faults.add("\nthe list of volumes " + (isOffered ? "reveals" : "lacks") + " the volume");
        }
    }

    private JsonNode list(String query) throws Exception {
        String answer = scene.get(scene.path + "/files?prefix=" + query);
        return Wire.JSON.readTree(answer.substring(answer.indexOf('\n')));
    }

    private static Set<String> names(JsonNode listing) {
        Set<String> names = new TreeSet<>(listing.path("items").findValuesAsText("key"));
        listing.path("commonPrefixes").forEach(prefix -> names.add(prefix.asText()));
        names.remove(listing.path("prefix").asText());
        return names;
    }

    private static Set<String> rows(String page) {
        return new TreeSet<>(all(page, "<a class=\"entry [^>]*path=([^&\"]+)"));
    }

    private static List<String> all(String text, String pattern) {
        return Pattern.compile(pattern)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }

    private static List<String> minus(Collection<String> names, Set<String> others) {
        return names.stream().filter(name -> !others.contains(name)).toList();
    }

    private void check(String fault, String folder, List<String> names) {
        if (!names.isEmpty()) {
            faults.add("\n" + fault + " '" + folder + "': " + names);
        }
    }
}
