package io.moorage.sdk.internal.wire;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.sdk.model.ProblemDocument;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/** Makes the problem document of an error, from the body of an answer or from a message of this client. */
@NullMarked
public final class ProblemDocuments {
    /** Begins the type of an error that an API server has sent. */
    public static final String MOORAGE = "https://moorage.io/problems/";

    /** Begins the type of an answer that no API server has sent. */
    public static final String FOREIGN = "http-";

    private static final int MAX_DETAIL_LENGTH = 2000;

    private ProblemDocuments() {}

    public static ProblemDocument local(String code, String message) {
        return new ProblemDocument(code, "", 0, message, "", "", null, null, null);
    }

    /** If the body is not from an API server, the type consists of {@code otherCode} and the status. */
    public static ProblemDocument read(int status, byte[] body, String requestId, String otherCode) {
        ProblemDocument sent = local(otherCode + status, "");
        try {
            JsonNode json = Wire.JSON.readTree(body);
            sent = json.path("type").asText().startsWith(MOORAGE)
                    ? Wire.JSON.treeToValue(json, ProblemDocument.class)
                    : local(
                            sent.type(),
                            json.path("message")
                                    .asText(json.path("detail")
                                            .asText(json.path("reason").asText(""))));
        } catch (IOException e) {
            // The status has to suffice.
        }
        String detail = sent.detail().length() > MAX_DETAIL_LENGTH
                ? sent.detail().substring(0, MAX_DETAIL_LENGTH) + "…"
                : sent.detail();
        if (sent.type().startsWith(FOREIGN)) {
            detail = "the answer with HTTP status " + status + (detail.isEmpty() ? "" : " (" + detail + ")")
                    + " is not from Moorage; check the gateway, or is this the address of a Moorage API server?"
                    + (status / 100 == 2
                            ? " A gateway must pass the header " + AnswerOrigin.HEADER + " unchanged."
                            : "");
        }
        return new ProblemDocument(
                sent.type(),
                sent.title(),
                status,
                detail.isEmpty() ? "the server answered with HTTP status " + status : detail,
                sent.instance(),
                sent.requestId().isEmpty() ? requestId : sent.requestId(),
                sent.currentVersion(),
                sent.horizon(),
                sent.mayHaveTakenEffect(),
                sent.reason());
    }
}
