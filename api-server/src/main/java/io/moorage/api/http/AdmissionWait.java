package io.moorage.api.http;

import io.moorage.protocol.memory.SharedLimit;
import java.io.IOException;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Shortens the wait for admission if the sender cannot bear it. Not thread-safe.
 *
 * <p>The server reads no body while a request waits. botocore sends the body after 1 s even without {@code 100 Continue}, and does so under
 * its timeout for connecting, which is 1.1 s in the shortest of AWS's default modes. It would then report a closed connection instead of
 * SlowDown. It retries both by itself. So the attempts between its first and its last one wait as long as other requests, and a short
 * overload still fails no upload.
 */
@NullMarked
final class AdmissionWait {
    private static final Pattern BOTOCORE = Pattern.compile("Boto(3|core)/|aws-cli/");
    private static final Pattern RETRY = Pattern.compile("attempt=(\\d+); *max=(\\d+)");
    private static final Duration OF_BOTOCORE = Duration.ofMillis(1500);

    private final boolean isShort;
    private boolean isAdmitted;

    /** Takes the values of {@code User-Agent} and {@code amz-sdk-request}, which may be empty. */
    AdmissionWait(String userAgent, String attempts, boolean hasBody) {
        isShort = hasBody && BOTOCORE.matcher(userAgent).find() && !isMiddleAttempt(attempts);
    }

    private static boolean isMiddleAttempt(String attempts) {
        Matcher retry = RETRY.matcher(attempts);
        return retry.find() && !retry.group(1).equals("1") && !retry.group(1).equals(retry.group(2));
    }

    /** Returns how long the request may wait while its body is not read. */
    Duration shorten(Duration wait) {
        return isShort && wait.compareTo(OF_BOTOCORE) > 0 ? OF_BOTOCORE : wait;
    }

    /** Called when the body is read. From then on, an upload waits as long as it takes for the permits to send its blocks. */
    void setAdmitted() {
        isAdmitted = true;
    }

    /** Runs a handler, and shortens its waits for a {@link SharedLimit} until it is admitted. */
    void run(RequestPipeline.Handler handler, HttpExchange exchange) throws IOException {
        if (!isShort) {
            handler.handle(exchange);
            return;
        }
        ScopedValue.where(SharedLimit.WAIT_RULE, wait -> isAdmitted ? wait : shorten(wait))
                .call(() -> {
                    handler.handle(exchange);
                    return exchange;
                });
    }
}
