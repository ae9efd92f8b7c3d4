package io.moorage.sdk.internal;

import io.moorage.sdk.http.ApiClient;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.internal.wire.AnswerOrigin;
import io.moorage.sdk.model.ProblemDocument;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.Set;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The attempts of one request, and what is known of their effect. Not thread-safe.
 *
 * <p>A write is <i>in doubt</i> once an attempt has left, and no API server has refused it. A refusal that has come through a gateway proves
 * less than a direct one: the gateway may have sent the request twice, and the refusal may be that of the second copy.
 */
@NullMarked
final class ApiCall<T> {
    private static final int MAX_PROBLEM_BYTES = 64 << 10;

    /** Every copy of a request gets these refusals. */
    private static final Set<String> OF_EVERY_COPY = Set.of(
            "invalid-argument",
            "digest-mismatch",
            "unauthenticated",
            "forbidden",
            "method-not-allowed",
            "too-large",
            "unsupported-media-type",
            "misdirected-request",
            "volume-not-found",
            "not-mountable",
            ProblemDocument.NO_ROUTE);

    /** The group decides these, and gives every copy of a numbered write the same result. */
    private static final Set<String> OF_GROUP = Set.of(
            "not-found",
            "precondition-failed",
            "already-exists",
            "not-empty",
            "conflict",
            "locked",
            "quota-exceeded",
            "read-only",
            "mounted-exclusively");

    /** The server that a request needs. */
    enum Server {
        MOORAGE,
        /** Moorage, on a path that a gateway need not pass on. So a gateway's 404 is not retried. */
        IF_ROUTED,
        /** Not Moorage. */
        OTHER
    }

    private final RetryingClient client;
    private final ClientSettings settings;
    private final RetryingClient.History history;
    private final ApiRequest request;
    private final ApiClient.Reader<T> reader;
    private final Server expected;
    private final RetryBudget budget;
    private final long beganNanos = System.nanoTime();
    private WriteSessions.@Nullable Session session;
    private long seenSuccesses;
    private boolean isInDoubt;

    /** Whether a gateway may have had a copy of the request carried out, although all answers were refusals. */
    private boolean mayBeCopied;

    private boolean hasRenewed;
    private boolean hasSignedInToProxy;
    private long retryAfterSeconds;

    ApiCall(RetryingClient client, ApiRequest request, ApiClient.Reader<T> reader, Server expected, Duration spent) {
        this.client = client;
        this.settings = client.settings();
        this.history = client.history();
        this.request = request;
        this.reader = reader;
        this.expected = expected;
        this.budget = new RetryBudget(settings.retryTime(), spent);
        this.seenSuccesses = history.successes.get();
    }

    boolean isInDoubt() {
        return isInDoubt;
    }

    T run(WriteSessions sessions) {
        if (expected != Server.OTHER) {
            history.paths.check(client, request);
        }
        if (request.sessionScope().isEmpty()) {
            return retry();
        }
        WriteSessions.Session taken = sessions.take(request.sessionScope());
        session = taken;
        taken.advance();
        try {
            return retry();
        } finally {
            sessions.giveBack(request.sessionScope(), taken);
        }
    }

    /** Sends the request with the present number of a session. {@code isRepeated} says that an earlier call has used that number. */
    T runIn(WriteSessions.Session numbered, boolean isRepeated) {
        session = numbered;
        isInDoubt = isRepeated;
        return retry();
    }

    T retry() {
        while (true) {
            checkWanted();
            settings.guard().check(request, isInDoubt);
            SilenceLimit silence = new SilenceLimit(client, request, budget.leftMs());
            Attempt attempt =
                    new Attempt(client, session == null ? request : session.number(request, isInDoubt), silence);
            Endpoint server = endpoint();
            long startedNanos = System.nanoTime();
            retryAfterSeconds = 0;
            ApiException failure;
            ConnectionResponse response = null;
            T result = null;
            try {
                response = attempt.send(server, isInDoubt);
                history.hasBeenAnswered = true;
                if (response.origin().isMoorage()) {
                    history.hasReachedMoorage = true;
                }
                if (response.status() / 100 == 2 && (response.origin().isMoorage() || expected == Server.OTHER)) {
                    keepSession();
                    result = read(response);
                    history.successes.incrementAndGet();
                    return result;
                }
                if (signsInToProxy(attempt, response)) {
                    continue;
                }
                failure = refusal(response, server);
            } catch (IOException e) {
                failure = breakdown(attempt, server, e);
            } catch (UncheckedIOException e) {
                if (isInDoubt || mayBeCopied) {
                    throw last(ApiErrors.failed(
                            "the content cannot be read again for a retry, and an earlier attempt may have stored it",
                            e));
                }
                throw e;
            } finally {
                if (response != null && !response.equals(result)) {
                    response.close();
                }
            }
            if (!failure.isFromMoorage()) {
                // Other idle connections may lead to the same server.
                client.pool().connections.closeIdle();
            }
            pause(failure, Duration.ofNanos(System.nanoTime() - startedNanos), silence.chargedMs());
        }
    }

    private Endpoint endpoint() {
        try {
            return client.source().current();
        } catch (ApiException e) {
            throw last(e);
        }
    }

    private T read(ConnectionResponse response) throws IOException {
        try {
            return reader.read(response);
        } catch (ApiException e) {
            noteDoubt(true);
            throw last(e);
        }
    }

    /** The proxy that this client has chosen passes nothing on when it asks for credentials. */
    private boolean signsInToProxy(Attempt attempt, ConnectionResponse response) {
        if (response.status() != 407 || hasSignedInToProxy || !request.body().isRepeatable()) {
            return false;
        }
        hasSignedInToProxy = true;
        return attempt.httpProxy()
                .filter(proxy -> client.pool().proxyLogins.signIn(proxy, response.headers("Proxy-Authenticate")))
                .isPresent();
    }

    private void checkWanted() {
        if (client.isClosed() || Thread.currentThread().isInterrupted()) {
            throw last(ApiErrors.failed(client.isClosed() ? "the client is closed" : "interrupted", null));
        }
    }

    private ApiException errorOf(ConnectionResponse response) throws IOException {
        int status = response.status();
        String id = response.header(AnswerOrigin.REQUEST_ID).orElse("");
        byte[] body = new byte[0];
        if (status >= 300 && response.origin() != AnswerOrigin.OTHER_REQUEST) {
            try {
                body = response.readNBytes(MAX_PROBLEM_BYTES);
            } catch (IOException e) {
                // Without its body, the answer counts as a gateway's.
            }
        }
        boolean needsNoBody = response.origin().isMoorage() && (request.method().equals("HEAD") || status == 304);
        if (expected == Server.OTHER || needsNoBody) {
            return ApiErrors.ofTrusted(status, body, id);
        }
        ApiException error = ApiException.of(status, body, id);
        boolean isDamaged = response.origin().isMoorage()
                && response.header("Content-Type").orElse("").startsWith("application/problem+json");
        if (ApiErrors.isForeign(error) && (isDamaged || response.origin() == AnswerOrigin.OTHER_REQUEST)) {
            throw new IOException(isDamaged ? "the answer is incomplete" : "the answer belongs to another request");
        }
        if (ApiErrors.hasReason(error, ProblemDocument.NO_ROUTE)) {
            return ApiErrors.withCode(
                    error,
                    ProblemDocument.NO_ROUTE,
                    client.url() + " does not serve " + error.problem().instance() + ": " + error.getMessage()
                            + "; check the URL, and the release of the server");
        }
        return error;
    }

    /** Returns an error that is worth a retry, and throws others. */
    private ApiException refusal(ConnectionResponse response, Endpoint server) throws IOException {
        ApiException refusal = errorOf(response);
        int status = response.status();
        // A gateway cannot tell what has become of the request. Neither can the server after a bug.
        noteDoubt(refusal.mayHaveTakenEffect() || ApiErrors.isForeign(refusal) || status == 500);
        if (OF_GROUP.contains(refusal.code())) {
            keepSession();
        }
        boolean isDirect = response.origin() == AnswerOrigin.DIRECT;
        if (!isDirect && !isRead()) {
            mayBeCopied |=
                    !OF_EVERY_COPY.contains(refusal.code()) && !(session != null && OF_GROUP.contains(refusal.code()));
        }
        if (status == 401) {
            if (!hasRenewed && !client.source().renewed().equals(server)) {
                hasRenewed = true;
                return refusal;
            }
            throw last(ApiErrors.withMessage(
                    refusal,
                    (server.authorization().isEmpty()
                                    ? server + " requires credentials"
                                    : server + " refuses the credentials: " + refusal.getMessage())
                            + "; " + server.remedy()));
        }
        retryAfterSeconds = response.header("Retry-After")
                .filter(value -> value.matches("\\d{1,6}"))
                .map(Long::parseLong)
                .orElse(0L);
        if (status == 429 && history.successes.get() != seenSuccesses) {
            // Parallel transfers compete for the limit, and this one has lost so far.
            seenSuccesses = history.successes.get();
            budget.refill();
        }
        if (ApiErrors.hasReason(refusal, ProblemDocument.VERIFYING)
                && Duration.ofNanos(System.nanoTime() - beganNanos).compareTo(request.maxSilence()) < 0) {
            // A proxy has cut an attempt for which this client would still wait.
            budget.refill();
        }
        if (ApiErrors.isForeign(refusal)) {
            return foreign(refusal, response, server);
        }
        if (status == 403 && !settings.hints().forbidden().isEmpty()) {
            throw last(ApiErrors.withMessage(
                    refusal, refusal.getMessage() + "; " + settings.hints().forbidden()));
        }
        if ((status != 429 && status != 503) || refusal.code().equals("outcome-unknown")) {
            throw last(refusal);
        }
        if (session != null
                && !isInDoubt
                && ((isDirect && !mayBeCopied) || ApiErrors.hasReason(refusal, ProblemDocument.VOLUME_BUSY))) {
            session.advance();
        }
        return refusal;
    }

    private ApiException foreign(ApiException page, ConnectionResponse response, Endpoint server) {
        int status = response.status();
        if (status / 100 == 3) {
            // Following would send the credentials to a server that the user has not named.
            throw last(ApiErrors.withMessage(
                    page,
                    server + " redirects with HTTP status " + status + " to '"
                            + response.header("Location").orElse("")
                            + "'; give the client the URL of that server, if it is yours"));
        }
        if (status == 407) {
            throw last(ApiErrors.withMessage(
                    page,
                    "the proxy for " + server
                            + " requires credentials that it has not got; give them with java.net.Authenticator"));
        }
        boolean isWrongAddress = status < 500
                && status != 408
                && status != 429
                && !history.hasReachedMoorage
                && !settings.waitsForFirstAnswer();
        if (isWrongAddress
                || (status == 404 && expected == Server.IF_ROUTED)
                || !(page instanceof ApiException.Unavailable)) {
            throw last(page);
        }
        return page;
    }

    /** Returns an error that is worth a retry, and throws others. */
    private ApiException breakdown(Attempt attempt, Endpoint server, IOException cause) {
        noteDoubt(attempt.hasLeft());
        checkWanted();
        String reason = attempt.explain(cause);
        if (attempt.hasLeft()) {
            return ApiErrors.unavailable("the connection to " + server + " broke: " + reason, cause);
        }
        if (cause instanceof SSLHandshakeException && cause.getCause() instanceof CertificateException) {
            throw last(ApiErrors.unavailable(
                    "the certificate of " + server + " is not trusted: " + reason + "; "
                            + settings.hints().untrusted(),
                    cause));
        }
        ApiException silence = ApiErrors.unavailable(
                "no API server answers at " + server
                        + (cause instanceof SSLException ? " with TLS (" + reason + ")" : "")
                        + (cause instanceof ListenerCheck.Refusal ? " (" + reason + ")" : "") + "; "
                        + settings.hints().unreachable(),
                cause);
        if (!history.hasBeenAnswered && !settings.waitsForFirstAnswer()) {
            throw last(silence);
        }
        return silence;
    }

    private boolean isRead() {
        return request.method().equals("GET") || request.method().equals("HEAD");
    }

    private void keepSession() {
        if (session != null) {
            session.mayHaveReachedGroup();
        }
    }

    private void noteDoubt(boolean hasDoubt) {
        isInDoubt |= hasDoubt && !isRead();
        if (isInDoubt) {
            keepSession();
        }
    }

    private void pause(ApiException failure, Duration elapsed, long silentMs) {
        if (isInDoubt && !request.idempotent()) {
            String message = String.valueOf(failure.getMessage());
            // A server that reports the doubt also gives the advice.
            boolean hasAdvice = failure.isFromMoorage() && failure.mayHaveTakenEffect();
            throw ApiErrors.with(
                    failure,
                    hasAdvice ? message : message + "; the request may have taken effect: check before you repeat it",
                    true);
        }
        OptionalLong millis = budget.recordFailure(elapsed, silentMs, retryAfterSeconds);
        if (millis.isEmpty() || !request.body().isRepeatable()) {
            throw last(failure);
        }
        client.sleep(millis.getAsLong());
    }

    /** Marks the error that ends the call. A group's refusal of a numbered write is the result of all its attempts. */
    private ApiException last(ApiException failure) {
        boolean isSettled = session != null && failure instanceof ApiException.ConditionFailed;
        return ApiErrors.withEffect(failure, (isInDoubt || mayBeCopied) && !isSettled);
    }
}
