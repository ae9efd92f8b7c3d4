package io.moorage.it.fuzz;

import io.moorage.api.http.ClientConnection;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.User;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** An input as an HTTP request: a line with method and target, lines with headers, an empty line, and the body. Lines end with LF. */
@NullMarked
public final class FuzzedRequest {

    public static final Instant RECEIVED = Instant.parse("2013-05-24T00:00:00Z");
    public static final ClientConnection CLIENT = new ClientConnection("192.0.2.1", true);
    public static final User USER = new User("ann", "AK", false, ClusterRole.NONE, List.of(), List.of(), Instant.EPOCH);

    private final RequestHead head;
    private final byte[] body;

    /** @throws S3Exception if the query is malformed */
    public FuzzedRequest(byte[] input) {
        int empty = new String(input, StandardCharsets.ISO_8859_1).indexOf("\n\n");
        String[] lines = new String(input, 0, empty < 0 ? input.length : empty, StandardCharsets.UTF_8).split("\n", -1);
        List<String> fields = new ArrayList<>();
        for (int i = 1; i < lines.length; i++) {
            String[] field = lines[i].split(":", 2);
            if (field.length == 2) {
                fields.addAll(List.of(field[0], field[1].trim()));
            }
        }
        String[] start = lines[0].split(" /", 2);
        String[] target = (start.length == 2 ? start[1] : "").split("\\?", 2);
        this.head = RequestHead.of(
                start[0],
                "/" + target[0],
                target.length == 2 ? target[1] : null,
                Headers.of(fields.toArray(String[]::new)),
                RECEIVED);
        this.body = Arrays.copyOfRange(input, empty < 0 ? input.length : empty + 2, input.length);
    }

    public RequestHead head() {
        return head;
    }

    public byte[] body() {
        return body;
    }
}
