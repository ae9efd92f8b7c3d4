package io.moorage.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.moorage.admin.control.RateLimits;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.UserChange;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/**
 * Compares the audit lines of a request with its answer. The tests that use it take their operations from the declarations: {@code
 * RestAuditTest} from openapi.yaml, and {@code AuditedOperationsTest} from the tables of S3 and the console, and from mount.proto. It
 * collects all faults, and reports them when it is closed. Not thread-safe.
 */
@NullMarked
public final class AuditOracle implements AutoCloseable {
    private static final ObjectMapper JSON = new ObjectMapper();

    /** A request that was sent: the status that describes its answer, and the lines that it has left. */
    public record Call(String name, int status, List<JsonNode> lines) {
        /** Returns a field of the first line; "" if it is missing. */
        public String field(String field) {
            return lines.isEmpty() ? "" : lines.get(0).path(field).asText();
        }

        /** Returns the first components of the fields that the lines call changed. */
        public Set<String> changedFields() {
            Set<String> names = new TreeSet<>();
            lines.forEach(line ->
                    line.path("changes").fieldNames().forEachRemaining(path -> names.add(path.split("\\.", 2)[0])));
            return names;
        }
    }

    private final List<String> heard = new CopyOnWriteArrayList<>();
    private final AutoCloseable listener = AuditLines.collect(heard);
    private final Set<String> secrets = new HashSet<>(Set.of(TestUsers.ADMIN.secret()));
    private final List<String> faults = new ArrayList<>();
    private final List<RestClient> ports = new ArrayList<>();

    /** Takes the URLs of all ports that the requests go to. */
    public AuditOracle(String... urls) {
        for (String url : urls) {
            ports.add(new RestClient(url, ""));
        }
    }

    public static void setSuspended(TestUsers users, AccessKey key, boolean isSuspended) {
        users.update(
                key.user().name(),
                new UserChange(
                        Optional.empty(),
                        Optional.empty(),
                        Optional.empty(),
                        Optional.of(isSuspended),
                        RateLimits.Update.NOTHING,
                        UnaryOperator.identity(),
                        present -> {}));
    }

    /** Returns the fields in which two objects differ. */
    public static Set<String> differingFields(JsonNode before, JsonNode after) {
        Set<String> names = new TreeSet<>();
        before.fieldNames().forEachRemaining(names::add);
        after.fieldNames().forEachRemaining(names::add);
        names.removeIf(name -> before.path(name).equals(after.path(name)));
        return names;
    }

    /** Makes it a fault if any later line contains a text. */
    public String secret(String text) {
        secrets.add(text);
        return text;
    }

    /** Sends a request, which returns its status. */
    public Call call(String name, Callable<Integer> request) throws Exception {
        awaitEarlierLines();
        int status = request.call();
        List<JsonNode> lines = new ArrayList<>();
        for (String line : awaitEarlierLines()) {
            lines.add(JSON.readTree(line));
        }
        Call call = new Call(name, status, lines);
        expect(call, secrets.stream().noneMatch(lines.toString()::contains), "no secret");
        return call;
    }

    /** A line may be written after its answer, but before the connection serves its next request. Returns the lines since the last call. */
    private List<String> awaitEarlierLines() throws IOException, InterruptedException {
        String mark = "mark-" + UUID.randomUUID();
        for (RestClient port : ports) {
            port.send("DELETE", "/kv/" + mark + "/k", null);
        }
        await().atMost(Duration.ofMinutes(1))
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(2))
                .until(() -> heard.stream().filter(line -> line.contains(mark)).count() == ports.size());
        List<String> lines = heard.stream().filter(line -> !line.contains(mark)).toList();
        heard.clear();
        return lines;
    }

    public void expect(Call call, boolean holds, String expectation) {
        if (!holds) {
            faults.add(call.name() + " got " + call.status() + "; expected " + expectation + " in " + call.lines());
        }
    }

    public void expectNoLine(Call call) {
        expect(call, call.lines().isEmpty(), "no line");
    }

    /**
     * Checks the request of a caller who has no right to it.
     *
     * @param person "" if the credentials prove nobody's identity
     * @param resource a name that the URL has
     */
    public void expectRefusal(Call call, String person, String resource) {
        expect(call, call.lines().size() == 1, "one line");
        if (!call.lines().isEmpty()) {
            expect(call, call.field("allowed").equals("false"), "allowed false");
            // A malformed request of a known user may fail before any rule is asked.
            boolean isMalformed = call.status() == 400 && !call.field("user").isEmpty();
            expect(
                    call,
                    call.field("outcome").matches(isMalformed ? "refused|failed" : "refused"),
                    "the outcome refused");
            expect(
                    call,
                    !call.field("outcome").equals("refused")
                            || !call.field("rule").matches("|HTTP \\d+"),
                    "the rule that refused");
            expect(call, call.field("person").equals(person), "the person '" + person + "'");
            expect(call, call.field("resource").contains(resource), "the resource " + resource);
            expectStatus(call);
        }
    }

    /** Checks a change that its caller may make. It has one line for each resource. */
    public void expectChange(Call call, String person, String resource) {
        Set<String> resources = call.lines().stream()
                .map(line -> line.path("resource").asText())
                .collect(Collectors.toSet());
        expect(call, !resources.isEmpty() && resources.size() == call.lines().size(), "one line for each resource");
        // A page of the console has the status 200 also if its call got 202.
        String outcome = call.status() == 202
                        || (call.field("status").equals("202")
                                && !call.field("via").isEmpty())
                ? "accepted"
                : call.status() < 400 ? "done" : call.status() == 500 || call.status() == 503 ? "unknown" : "failed";
        for (JsonNode line : call.lines()) {
            expect(call, line.path("allowed").asBoolean(), "allowed true");
            expect(call, line.path("outcome").asText().equals(outcome), "the outcome " + outcome);
            expect(call, line.path("person").asText().equals(person), "the person " + person);
            expect(call, line.path("resource").asText().contains(resource), "the resource " + resource);
        }
        expectStatus(call);
    }

    /** Only an answer that hides a failure, or a page that shows the result of a call, may have another status than its line. */
    private void expectStatus(Call call) {
        expect(
                call,
                call.status() < 400 || call.field("status").equals(Integer.toString(call.status())),
                "the same status");
    }

    @Override
    public void close() throws Exception {
        listener.close();
        assertThat(faults).as("%d faults", faults.size()).isEmpty();
    }
}
