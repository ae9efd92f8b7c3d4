package io.moorage.sdk.internal.wire;

import java.util.HexFormat;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.hc.core5.http.Header;
import org.apache.hc.core5.http.HttpResponse;
import org.jspecify.annotations.NullMarked;

/**
 * Who has sent the head of an answer. Gateways answer by themselves with any status, also with 200 and JSON, and even after they have
 * passed the request on. An echo of the request id proves nothing, because Envoy can echo it in its own answers, or replace it.
 *
 * <p>An error is proved by its body instead: see {@code ApiException.isFromMoorage}.
 */
@NullMarked
public enum AnswerOrigin {
    /** The head has no mark of an API server. */
    UNKNOWN,
    /** The answer belongs to another request. */
    OTHER_REQUEST,
    /** An API server behind a gateway, which may have sent it the request more than once. */
    RELAYED,
    /** The API server at the other end of this connection. */
    DIRECT;

    /** API servers answer with the TCP port from which they have got the request. */
    public static final String HEADER = "X-Moorage-Answer";

    public static final String REQUEST_ID = "X-Request-Id";

    private static final String ID_PREFIX = "call-";

    /** Returns the request id for one attempt. */
    public static String newRequestId() {
        return ID_PREFIX
                + HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong());
    }

    public static AnswerOrigin of(HttpResponse head, String requestId, int localPort) {
        String answeredId = value(head, REQUEST_ID);
        if (answeredId.startsWith(ID_PREFIX) && !answeredId.equals(requestId)) {
            return OTHER_REQUEST;
        }
        if (head.containsHeader(HEADER)) {
            return value(head, HEADER).equals(Integer.toString(localPort)) ? DIRECT : RELAYED;
        }
        return UNKNOWN;
    }

    private static String value(HttpResponse head, String name) {
        Header header = head.getFirstHeader(name);
        return header == null ? "" : header.getValue();
    }

    public boolean isMoorage() {
        return this != UNKNOWN && this != OTHER_REQUEST;
    }
}
