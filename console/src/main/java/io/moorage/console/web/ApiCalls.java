package io.moorage.console.web;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.javalin.http.HttpStatus;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.CapturedResponse;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.http.InternalRequest;
import io.moorage.api.security.Principal;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.internal.wire.Wire;
import java.io.IOException;
import java.io.OutputStream;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.w3c.dom.Element;
import org.w3c.dom.Node;
import org.xml.sax.InputSource;
import org.xml.sax.SAXException;

/** Calls the REST and S3 APIs of this server as one user. Their errors become {@link Problem}s. Not thread-safe. */
@NullMarked
public final class ApiCalls {
    private static final ObjectMapper JSON = Wire.JSON;
    private static final int MAX_WAIT_SECONDS = 30;

    private final HttpExchange exchange;
    private final Principal sender;
    private final boolean waitsForRateLimits;

    ApiCalls(HttpExchange exchange, Principal sender, boolean waitsForRateLimits) {
        this.waitsForRateLimits = waitsForRateLimits;
        this.exchange = exchange;
        this.sender = sender;
    }

    public <T> T get(String target, Class<T> type) throws IOException {
        return JSON.readValue(call(request("GET", target)).body(), type);
    }

    /** Gets the field {@code items} of a list. */
    public <T> List<T> items(String target, Class<T> type) throws IOException {
        return JSON.readerForListOf(type).readValue(get(target, JsonNode.class).path("items"));
    }

    /** Sends a request without a body. */
    public void send(String method, String target) throws IOException {
        call(request(method, target));
    }

    /** Sends a request whose body is JSON, unless it is null, and reads the answer. */
    public <T extends Record> T send(String method, String target, @Nullable Object body, Class<T> answer)
            throws IOException {
        return send(request(method, target), body, answer);
    }

    public <T extends Record> T send(InternalRequest request, @Nullable Object body, Class<T> answer)
            throws IOException {
        if (body != null) {
            request.header("Content-Type", "application/json").body(JSON.writeValueAsBytes(body));
        }
        return JSON.readValue(call(request).body(), answer);
    }

    public InternalRequest request(String method, String target) {
        return new InternalRequest(exchange, sender, method, target);
    }

    public CapturedResponse call(InternalRequest request) throws IOException {
        return checked(run(request, null));
    }

    /** Like {@link #call}, but returns empty if the thing does not exist or the user may not see it. */
    public Optional<CapturedResponse> find(InternalRequest request) throws IOException {
        CapturedResponse response = run(request, null);
        return response.getStatus() == 403 || response.getStatus() == 404
                ? Optional.empty()
                : Optional.of(checked(response));
    }

    /** Like {@link #call}, but returns empty if the answer is 404. */
    public Optional<CapturedResponse> callIfExists(InternalRequest request) throws IOException {
        CapturedResponse response = run(request, null);
        return response.getStatus() == 404 ? Optional.empty() : Optional.of(checked(response));
    }

    /** Whether the answer is 404. */
    public boolean isMissing(InternalRequest request) throws IOException {
        return run(request, null).getStatus() == 404;
    }

    /** Streams the response to the browser, also if it is an error. */
    public void forward(InternalRequest request) throws IOException {
        request.forward(exchange);
    }

    /** Streams the body of a successful response to a sink. Returns only if the sink has received all of it. */
    public void stream(InternalRequest request, OutputStream sink) throws IOException {
        CapturedResponse response = checked(run(request, sink));
        if (!Long.toString(response.streamedBytes()).equals(response.getHeader("Content-Length"))) {
            throw new Problem(503, "unavailable", "the transfer ended early; retry");
        }
    }

    private CapturedResponse run(InternalRequest request, @Nullable OutputStream sink) throws IOException {
        for (int waitedSeconds = 0; ; waitedSeconds++) {
            request.setWaitsForRateLimits(
                    waitsForRateLimits && request.getContentLengthLong() == 0 && waitedSeconds < MAX_WAIT_SECONDS);
            CapturedResponse response = sink == null ? request.capture(exchange) : request.stream(exchange, sink);
            // A stream is a part of an archive, which must not be cut for load once it has begun.
            boolean waitsForMemory = sink != null
                    && exchange.context().res().isCommitted()
                    && waitedSeconds < MAX_WAIT_SECONDS
                    && response.getStatus() == 503
                    && ApiException.of(503, response.body(), "").code().equals("slow-down");
            if (!(request.mustBeRepeated() || waitsForMemory) || response.streamedBytes() > 0) {
                return response;
            }
            try {
                Thread.sleep(1000);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return response;
            }
        }
    }

    private static CapturedResponse checked(CapturedResponse response) throws IOException {
        int status = response.getStatus();
        if (status < 400) {
            return response;
        }
        if (Objects.requireNonNullElse(response.getContentType(), "").contains("json")) {
            ApiException problem = ApiException.of(status, response.body(), "");
            throw new Problem(status, problem.code(), problem.getMessage());
        }
        // S3 answers HEAD without a document.
        String message = response.body().length == 0
                ? HttpStatus.forStatus(status).getMessage()
                : text(xml(response), "Message");
        throw new Problem(status, "s3-error", message);
    }

    /** Returns the root of a document of the S3 API. */
    public static Element xml(CapturedResponse response) throws IOException {
        // S3 writes control characters as references, which XML 1.0 does not allow.
        String document = new String(response.body(), StandardCharsets.UTF_8).replaceAll("&#x\\p{XDigit}+;", "?");
        try {
            return DocumentBuilderFactory.newDefaultInstance()
                    .newDocumentBuilder()
                    .parse(new InputSource(new StringReader(document)))
                    .getDocumentElement();
        } catch (ParserConfigurationException | SAXException e) {
            throw new IllegalStateException("this server has written the document", e);
        }
    }

    /** Returns the text of the first element with a name; "" if there is none. */
    public static String text(Element parent, String name) {
        Node found = parent.getElementsByTagName(name).item(0);
        return found == null ? "" : found.getTextContent();
    }
}
