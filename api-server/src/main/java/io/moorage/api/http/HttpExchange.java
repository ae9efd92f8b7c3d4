package io.moorage.api.http;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.javalin.http.Context;
import io.javalin.http.servlet.JavalinServletContextKt;
import io.moorage.api.errors.Problem;
import io.moorage.api.errors.RequestOutcome;
import io.moorage.api.limits.RequestAllowance;
import io.moorage.api.limits.TrafficMeter;
import io.moorage.api.security.Authorizer;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.MoorageException;
import io.moorage.protocol.config.Documents;
import io.moorage.protocol.config.WholeNumbers;
import io.moorage.protocol.text.DurationText;
import io.moorage.protocol.v1.Consistency;
import io.moorage.sdk.internal.wire.Wire;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * One HTTP request and its response: who sent it, its body within the limits of the server, and the parameters that several
 * operations of the JSON APIs share. Not thread-safe.
 */
public final class HttpExchange {
    /** A proxy repeats the client's Transfer-Encoding in this header, because it may give a short chunked body a Content-Length. */
    public static final String SENT_TRANSFER_ENCODING = "X-Sent-Transfer-Encoding";

    public static final ObjectMapper JSON = Wire.JSON;

    private static final Set<String> FORM_TYPES =
            Set.of("application/x-www-form-urlencoded", "multipart/form-data", "text/plain");
    private static final Set<String> READING_METHODS = Set.of("GET", "HEAD", "OPTIONS");
    private static final Duration MAX_WAIT = Duration.ofSeconds(60);
    private static final List<String> STATE_PARAMETERS = List.of("snapshot", "at", "asOf");
    /** The answer to a write is not paced up to this size, like headers. */
    private static final int FREE_ANSWER_BYTES = 1024;
    /** The limit of running requests covers a body of up to this length. */
    private static final int FREE_BODY_BYTES = 8 << 10;
    /** A body in memory also has a parsed form, and becomes a command. */
    private static final int COPIES_OF_BODY = 3;
    /** A longer answer is not kept as text; see {@link JsonAnswer}. */
    private static final int MAX_RESERVED_ANSWER_BYTES = 4 << 20;

    private static final int MAX_JSON_BYTES = 64 * 1024;

    private final Context context;
    private final String requestId;
    private final RequestPipeline pipeline;
    private final RequestAllowance allowance;
    private final List<BatchedRequest> batched = new ArrayList<>();
    private final AuditDetails audit;
    final AdmissionWait admission;

    /** The status of the failure that ended a read after its response had begun; 0 if there was none. */
    private int lateStatus;

    /** The client for which the request occupies a slot; null until the sender is known. */
    private String slotOwner;

    private String firstVolume = "";

    /** Null unless the handler has answered with JSON that is too long to keep. */
    private JsonAnswer longAnswer;

    /** Null until it is needed. */
    private ClientConnection client;

    /** Null until it is needed. */
    private Map<String, List<String>> query;

    private String operation;
    private Authorizer authorizer = Authorizer.anonymous();
    private final HeldMemory written;
    private final HeldMemory read;

    /** Null: the signature does not cover the body. */
    private byte[] bodySha256;

    HttpExchange(
            Context context, String requestId, String operation, RequestPipeline pipeline, RequestAllowance allowance) {
        this.allowance = allowance;
        this.context = context;
        this.requestId = requestId;
        this.written = new HeldMemory(pipeline.memory.bodies);
        this.read = new HeldMemory(pipeline.memory.answers);
        this.operation = operation;
        this.pipeline = pipeline;
        this.audit = new AuditDetails(!READING_METHODS.contains(context.req().getMethod()));
        this.admission = new AdmissionWait(header("User-Agent"), header("amz-sdk-request"), bodyLength() != 0);
    }

    public Context context() {
        return context;
    }

    /** Returns the traffic of all ports of this server. */
    public TrafficMeter traffic() {
        return pipeline.traffic();
    }

    public String requestId() {
        return requestId;
    }

    /** Name of the operation in metrics and the access log. */
    public String operation() {
        return operation;
    }

    public void setOperation(String name) {
        operation = name;
    }

    /** Makes the audit log and the traffic counts treat a POST as a read, because it changes nothing that users see. */
    public void setRoutine() {
        audit.isChange = false;
        allowance.countAsRead();
    }

    /** The method and the operation. */
    String action() {
        return context.req().getMethod() + " " + operation;
    }

    /** Decides what the sender may do. Allows nothing until the front end has authenticated the request. */
    public Authorizer authorizer() {
        return authorizer;
    }

    /**
     * Names the sender, who pays for the request. Senders without credentials count as one client for each volume.
     *
     * @throws HttpError 503 if the server is full, and the sender has its share of the slots
     * @throws LimitExceededException if the sender is above a rate limit
     */
    public void setAuthorizer(Authorizer authenticated) {
        if (claimSlot(authenticated)) {
            allowance.chargeSender(authenticated.principal());
        }
    }

    /** Like {@link #setAuthorizer}, for a request whose {@link InternalRequest}s pay the rate limits, or that calls {@link #chargeSender}. */
    public void setAuthorizerUncharged(Authorizer authenticated) {
        claimSlot(authenticated);
    }

    /**
     * Applies the sender's rate limits, for a handler that must read the request to know which.
     *
     * @param isRenewal whether it only renews the lease of a mount
     * @throws LimitExceededException if the sender is above a limit
     */
    public void chargeSender(boolean isRenewal) {
        if (isRenewal) {
            allowance.countAsRenewal();
        }
        allowance.chargeSender(authorizer.principal());
    }

    /** Returns whether the sender is another one than before. */
    private boolean claimSlot(Authorizer authenticated) {
        authorizer = authenticated;
        String sender = share();
        if (sender.equals(slotOwner)) {
            return false;
        }
        slotOwner().ifPresent(pipeline::releaseSlot);
        slotOwner = null;
        pipeline.claimSlot(sender);
        slotOwner = sender;
        return true;
    }

    /** Returns the name under which this request counts towards the limits that clients share. */
    public String share() {
        return authorizer.principal().share(firstVolume);
    }

    Optional<String> slotOwner() {
        return Optional.ofNullable(slotOwner);
    }

    /**
     * Applies the rate limits of a volume. To be called after a right for its entries was checked, and before the request has an effect.
     *
     * @throws LimitExceededException if the volume is above a limit, or too many transfers wait
     */
    public void chargeVolume(String volume) {
        // An anonymous sender gets a volume's share only with a right for it, so invented names give no further shares.
        if (firstVolume.isEmpty()) {
            firstVolume = volume;
            if (slotOwner != null) {
                claimSlot(authorizer);
            }
        }
        allowance.chargeVolume(volume, authorizer.lastKey(volume), bodyLength());
    }

    /** Applies the limits of requests to one more file of a batch; see {@link RequestAllowance#chargeBatched}. */
    public void chargeBatched(boolean isAllowed) {
        allowance.chargeBatched(isAllowed);
    }

    /** Counts more keys of a request that cannot be split; see {@link RequestAllowance#chargeOnCredit}. */
    public void chargeOnCredit(int keys) {
        chargeOnCredit(keys, 0);
    }

    /** See {@link RequestAllowance#chargeOnCredit}. */
    public void chargeOnCredit(int keys, int refusedKeys) {
        allowance.chargeOnCredit(keys, refusedKeys);
    }

    /** Gives a key that the request changes a line in the audit log, in place of the request's own. */
    public void auditKey(String volume, String key) {
        auditKey(volume, key, "", null);
    }

    /**
     * Like {@link #auditKey(String, String)}, for a key with a version or an outcome of its own.
     *
     * @param version "" if the request names none
     * @param outcome null: that of the request
     */
    public void auditKey(String volume, String key, String version, RequestOutcome outcome) {
        audit.keys.add(new AuditDetails.Key(volume, key, version, "", outcome));
    }

    public AuditDetails audit() {
        return audit;
    }

    /** Records a failure after the response has begun. A change keeps its status, because it took effect before it was answered. */
    public void setCutShort(int status) {
        audit.isIncomplete = true;
        if (lateStatus == 0 && !audit.isChange) {
            lateStatus = status;
        }
        if (InternalRequest.isForwarded(this)) {
            InternalRequest.rootOf(this).setCutShort(status);
        }
    }

    /** The status for logs and metrics; see {@link #setCutShort}. */
    int outcome() {
        return lateStatus == 0 ? context.statusCode() : lateStatus;
    }

    /** Gives a file of a batch its line in the audit log. */
    public void addBatched(BatchedRequest request) {
        batched.add(request);
    }

    List<BatchedRequest> batched() {
        return batched;
    }

    private long bodyLength() {
        long announced = context.req().getContentLengthLong();
        if (announced >= 0) {
            return announced;
        }
        return context.header("Transfer-Encoding") == null ? 0 : RequestAllowance.UNKNOWN_LENGTH;
    }

    /**
     * The body of the response, at the pace of the rate limits. Handlers must not write to the servlet's stream themselves. A write blocks
     * until the client has taken it, so the bytes of an entry go through {@link #download}.
     *
     * @param length or {@link RequestAllowance#UNKNOWN_LENGTH}
     * @throws LimitExceededException if too many transfers wait
     */
    public OutputStream responseStream(long length) throws IOException {
        allowance.beginResponse(length, isGet());
        return allowance.pace(context.res().getOutputStream());
    }

    /** Answers with a range of an entry, and sets the Content-Length; see {@link EntryDownload}. */
    public void download(EntryReader reader, long offset, long length) throws IOException {
        download(new byte[0], reader, offset, length);
    }

    /** Like {@link #download(EntryReader, long, long)}, for a body that begins with a few other bytes. */
    public void download(byte[] prefix, EntryReader reader, long offset, long length) throws IOException {
        String user = share();
        try (RequestMemory.Release entry = pipeline.memory.holdEntry(reader.entry(), user)) {
            allowance.beginResponse(length, isGet());
            new EntryDownload(pipeline.memory.downloads, allowance, user, reader, offset, length).send(context, prefix);
        }
    }

    /**
     * Applies the rate limits to a response that the handler has left in memory. Javalin would send it at once, and after the request has
     * left its slot. So a long response is sent here too: a slow reader would otherwise keep its memory and a thread without any limit.
     */
    void paceResult() throws IOException {
        InputStream result = context.resultInputStream();
        long length = longAnswer != null ? longAnswer.length() : result == null ? 0 : result.available();
        if (length <= (isGet() ? 0 : FREE_ANSWER_BYTES)) {
            return;
        }
        // The answer to a write cannot be refused here, because the write has taken effect.
        if (isGet() && slotOwner != null) {
            reserveAnswerToRead(length);
        }
        if (allowance.beginResponse(length, isGet()) && length <= RequestMemory.FREE_ANSWER_BYTES) {
            allowance.moved((int) length);
        } else {
            context.res().setContentLengthLong(length);
            OutputStream out = allowance.pace(context.res().getOutputStream());
            if (longAnswer == null) {
                result.transferTo(out);
            } else {
                longAnswer.writeTo(out);
            }
        }
    }

    private boolean isGet() {
        return context.req().getMethod().equals("GET");
    }

    /** Address and protocol of the client, also behind trusted proxies. */
    public ClientConnection client() {
        if (client == null) {
            client = pipeline.clients.find(context.req());
        }
        return client;
    }

    /** Makes reading the body fail at its end unless it has this digest, which the sender has signed. */
    public void setBodySha256(byte[] digest) {
        bodySha256 = digest;
    }

    /** The body. Reading fails if it arrives more slowly than {@code limits.min-bytes-per-second}. */
    public InputStream bodyStream() throws IOException {
        InputStream sent = context.header("Expect") == null
                ? context.req().getInputStream()
                : new BodyStreams.ExpectedInputStream(context.req());
        InputStream body = new BodyStreams.PacedInputStream(
                allowance.pace(sent),
                pipeline.minBytesPerSecond,
                allowance::waitedNanos,
                System::nanoTime,
                admission::setAdmitted);
        return bodySha256 == null ? body : new BodyStreams.SignedInputStream(body, bodySha256);
    }

    /** Uses a body that is in memory. */
    public interface BodyHandler {
        void handle(byte[] body) throws IOException;
    }

    /**
     * Reads a body that a handler needs as a whole; see {@link #counted}.
     *
     * @param body this request's, perhaps decoded
     * @return more than {@code maxBytes} bytes if the body is longer
     */
    public byte[] readWhole(InputStream body, int maxBytes) throws IOException {
        return counted(body, maxBytes).readNBytes(maxBytes + 1);
    }

    /**
     * Returns a stream for a body, or for its beginning, that will stay in memory. Once 8 KiB have arrived, the stream waits in line for the
     * memory of the announced length, or else of the longest one. A body that has got that memory is not refused for load afterwards. Reading throws SLOW_DOWN if no
     * memory is free until the default deadline.
     */
    public InputStream counted(InputStream body, int maxBytes) {
        return new BufferedBodyStream(body, maxBytes);
    }

    /** Takes memory for the answer to a request that has had no effect. @throws MoorageException SLOW_DOWN if too much is in use */
    public void reserveAnswerToRead(long bytes) {
        reserveAnswer(read, bytes);
    }

    /** Takes memory for the answer to a write, which may use that of the body. Returns false if too much is in use. */
    public boolean reserveAnswerToWrite(long bytes) {
        try {
            reserveAnswer(written, bytes);
            return true;
        } catch (MoorageException e) {
            return false;
        }
    }

    private void reserveAnswer(HeldMemory memory, long bytes) {
        memory.growTo(
                Math.min(bytes - RequestMemory.FREE_ANSWER_BYTES, MAX_RESERVED_ANSWER_BYTES), share(), Duration.ZERO);
    }

    /** Returns the memory that this request has taken to the pipeline. */
    void releaseBuffer() {
        written.release();
        read.release();
    }

    /**
     * Reads the whole body into memory ({@link #readWhole}) and calls the handler with it.
     *
     * @throws Problem 413 if the body is longer than {@code maxBytes}
     */
    public void withBody(int maxBytes, BodyHandler handler) throws IOException {
        long announced = context.req().getContentLengthLong();
        if (announced > maxBytes) {
            throw tooLarge(announced + "", maxBytes);
        }
        byte[] body = readWhole(bodyStream(), maxBytes);
        if (body.length > maxBytes) {
            throw tooLarge("more than " + maxBytes, maxBytes);
        }
        if (announced >= 0 && body.length < announced) {
            throw new Problem(400, "length-mismatch", "the body ended before it was complete; nothing was stored");
        }
        handler.handle(body);
    }

    private static Problem tooLarge(String actual, int max) {
        return new Problem(413, "too-large", "the body has " + actual + " bytes; at most " + max + " are allowed here");
    }

    /**
     * How to call the cluster for an operation on the present state.
     *
     * @throws Problem 400 if the request names an earlier state: a DELETE that is meant for a snapshot must not delete the present file
     */
    public CallOptions callOptions() {
        stateParameter().ifPresent(name -> {
            throw Problem.invalid(
                    name + " '" + query(name) + "' names an earlier state, which can only be read and copied from;"
                            + " leave it out to work on the present state");
        });
        return headerOptions();
    }

    /** Returns the name of the query parameter that selects an earlier state. @throws Problem 400 if there are several */
    public Optional<String> stateParameter() {
        if (context.req().getQueryString() == null) {
            return Optional.empty();
        }
        List<String> given = STATE_PARAMETERS.stream()
                .filter(name -> queryOrNull(name) != null)
                .toList();
        if (given.size() > 1) {
            throw Problem.invalid(String.join(" and ", given) + " exclude each other; give one of them");
        }
        given.forEach(audit::addOption);
        return given.stream().findFirst();
    }

    /** How to call the cluster, by the headers X-Consistency and X-Deadline-Ms. */
    public CallOptions headerOptions() {
        CallOptions options = CallOptions.DEFAULT.withUser(share());
        String deadline = context.header("X-Deadline-Ms");
        if (deadline != null) {
            options = options.withDeadline(Duration.ofMillis(number("X-Deadline-Ms", deadline, 1, 60_000)));
        }

        String consistency = context.header("X-Consistency");
        return consistency == null ? options : options.withConsistency(consistency("X-Consistency", consistency));
    }

    /**
     * Like {@link #callOptions}, for a handler that sends a single command: if the request has an Idempotency-Key, the command takes
     * effect once, however often and to whichever API servers the client sends the request. A repeat with other content is refused.
     */
    public CallOptions commandOptions(byte[] body) {
        return new RepeatedRequests(this).byKeyOrSession(callOptions(), body);
    }

    /** Whether a parameter of the query has no meaning unless the route declares it, as a cache buster. */
    public static boolean isIgnoredParameter(String name) {
        return RepeatedRequests.IGNORED_PARAMETER.matcher(name).matches();
    }

    /** Makes the single command of a handler take effect once, if the client numbers its requests in a session. */
    public CallOptions once(CallOptions options) {
        return new RepeatedRequests(this).bySession(options);
    }

    /** Like {@link #once}, for a handler with several commands. It gives each the same {@link CallOptions#atStep step} in every attempt. */
    public CallOptions onceInSteps(CallOptions options) {
        return new RepeatedRequests(this).bySessionInSteps(options);
    }

    public static Consistency consistency(String field, String value) {
        return switch (value.toLowerCase(Locale.ROOT)) {
            case "strong" -> Consistency.CONSISTENCY_STRONG;
            case "quorum" -> Consistency.CONSISTENCY_QUORUM;
            case "eventual" -> Consistency.CONSISTENCY_EVENTUAL;
            default -> throw Problem.invalid(field + " '" + value + "' must be strong, quorum or eventual");
        };
    }

    public static long number(String field, String value, long min, long max) {
        try {
            return WholeNumbers.parse(field, value, min, max);
        } catch (IllegalArgumentException e) {
            String cause = e.getMessage().contains("ambiguous") ? ": " + e.getMessage() : "";
            throw Problem.invalid(field + " '" + value + "' must be a whole number from " + min + " to " + max + cause);
        }
    }

    /** A query parameter that is true or false. Without a value it is true, and if it is missing it is false. */
    public boolean flag(String name) {
        String value = queryOrNull(name);
        if (value == null || value.equals("false")) {
            return false;
        }
        if (value.isEmpty() || value.equals("true")) {
            audit.addOption(name);
            return true;
        }
        throw Problem.invalid(name + " '" + value + "' must be true or false");
    }

    /** The query parameter wait: how long the client waits for the effect of its request, 0s to 60s. */
    public Optional<Duration> waitTime() {
        String value = queryOrNull("wait");
        if (value == null) {
            return Optional.empty();
        }
        try {
            Duration wait = DurationText.parse(value);
            if (wait.compareTo(MAX_WAIT) <= 0) {
                return Optional.of(wait);
            }
        } catch (IllegalArgumentException e) {
            throw Problem.invalid("wait " + e.getMessage() + "; it must be 0s to 60s");
        }
        throw Problem.invalid("wait '" + value + "' must be a duration from 0s to 60s, such as 30s or 500ms");
    }

    /** Reads a JSON body of at most 64 KiB. Unknown fields are an error. */
    public <T> T body(Class<T> type) throws IOException {
        return audited(parse(json(), type));
    }

    /** Like {@link #body}, for requests that need no body. */
    public <T> Optional<T> optionalBody(Class<T> type) throws IOException {
        byte[] bytes = json();
        return bytes.length == 0 ? Optional.empty() : Optional.of(audited(parse(bytes, type)));
    }

    private <T> T audited(T body) {
        audit.setRequested(body);
        return body;
    }

    private byte[] json() throws IOException {
        requireJson();
        byte[] bytes = readWhole(bodyStream(), MAX_JSON_BYTES);
        if (bytes.length > MAX_JSON_BYTES) {
            throw new Problem(413, "too-large", "a JSON body has at most " + MAX_JSON_BYTES + " bytes");
        }
        return bytes;
    }

    /**
     * Refuses the types that a web page may send to another site without asking it first (Fetch standard, "CORS-safelisted
     * request-header"): a form must not be taken for JSON.
     */
    public void requireJson() {
        String type = header("Content-Type").split(";", 2)[0].trim().toLowerCase(Locale.ROOT);
        if (FORM_TYPES.contains(type)) {
            throw new Problem(
                    415,
                    "unsupported-media-type",
                    "the body is sent as " + type
                            + ", but must be JSON: send Content-Type: application/json (curl --json)");
        }
    }

    /** Parses JSON as {@link Documents} does. */
    public static <T> T parse(byte[] bytes, Class<T> type) throws IOException {
        try {
            T value = Documents.readJson(bytes, type, "the body");
            if (value == null) {
                throw Problem.invalid("the body must be a JSON object");
            }
            return value;
        } catch (Documents.InvalidException e) {
            throw Problem.invalid(e.getMessage());
        }
    }

    /** A query parameter that is a number. */
    public int queryNumber(String name, int fallback, int min, int max) {
        String value = queryOrNull(name);
        return value == null ? fallback : (int) number(name, value, min, max);
    }

    /** A query parameter, or null. Javalin's own method would decode it by the charset of the body, and drop it if that is unknown. */
    public String queryOrNull(String name) {
        if (query == null) {
            String raw = context.req().getQueryString();
            query = raw == null ? Map.of() : JavalinServletContextKt.splitKeyValueStringAndGroupByKey(raw, "UTF-8");
        }
        List<String> values = query.getOrDefault(name, List.of());
        return values.isEmpty() ? null : values.get(0);
    }

    /** A query parameter, or "". */
    public String query(String name) {
        String value = queryOrNull(name);
        return value == null ? "" : value;
    }

    /** A header, or "". */
    public String header(String name) {
        String value = context.header(name);
        return value == null ? "" : value;
    }

    /** A parameter of the route's path. */
    public String pathParam(String name) {
        return context.pathParam(name);
    }

    /** Answers with a record of the contract. */
    public void json(int status, Record value) throws IOException {
        context.status(status);
        context.contentType("application/json");
        JsonAnswer answer = new JsonAnswer(JSON, value);
        longAnswer = null;
        answer.kept().ifPresentOrElse(context::result, () -> longAnswer = answer);
    }

    private final class BufferedBodyStream extends FilterInputStream {
        private final int maxBytes;
        private long bytes;

        BufferedBodyStream(InputStream body, int maxBytes) {
            super(body);
            this.maxBytes = maxBytes;
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            int n = in.read(target, offset, length);
            bytes += Math.max(0, n);
            if (bytes > FREE_BODY_BYTES) {
                long expected = bodyLength() < 0 ? maxBytes : Math.min(maxBytes, bodyLength());
                written.growTo(COPIES_OF_BODY * expected, share(), admission.shorten(CallOptions.DEFAULT_DEADLINE));
            }
            return n;
        }
    }

    /** Keeps browsers from running a stored file, which may be HTML, in the origin of the JSON APIs. */
    public void isolateInBrowsers() {
        context.header("X-Content-Type-Options", "nosniff");
        context.header("Content-Security-Policy", "sandbox; default-src 'none'");
    }
}
