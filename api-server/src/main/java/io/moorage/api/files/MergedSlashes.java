package io.moorage.api.files;

import io.moorage.api.errors.Problem;
import io.moorage.api.http.EntryPath;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.http.InternalRequest;
import io.moorage.api.http.RequestPipeline.Handler;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.volumes.VolumeAccess;
import io.moorage.client.CallOptions;
import io.moorage.client.volume.VolumeStore;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Refuses a DELETE that a proxy may have turned from {@code a//b} into {@code a/b}. Envoy Gateway and Traefik merge slashes by default, and
 * no HTTPRoute can turn that off. S3 needs no such guard, because its signatures cover the path.
 *
 * <p>The header {@code X-Sent-Path} settles the matter. Without it, a relayed request is refused if the volume has a <em>twin</em>: a key
 * that differs only by further slashes. The search costs one short listing for each segment of the key.
 */
@NullMarked
public final class MergedSlashes {
    private static final String SENT_PATH = "X-Sent-Path";
    private static final Pattern EMPTY_SEGMENT = Pattern.compile("(?i)(/|%2F)(?=/|%2F)");

    /** Limits the search among keys with empty segments. A search that needs more counts as having found a twin. */
    private static final int MAX_DETOURS = 100;

    private final VolumeStore store;
    private int detours;

    private MergedSlashes(VolumeStore store) {
        this.store = store;
    }

    /** Returns a handler that checks the path before it runs a deletion. */
    public static Handler guard(VolumeAccess volumes, Function<HttpExchange, EntryPath> pathOf, Handler deletion) {
        return exchange -> {
            String sent = exchange.header(SENT_PATH);
            if (!sent.isEmpty()) {
                checkUnchanged(sent.split("\\?", 2)[0], exchange.context().req().getRequestURI());
            } else if (exchange.client().isRelayed()
                    && InternalRequest.senderOf(exchange).isEmpty()) {
                checkHasNoTwin(volumes, exchange, pathOf.apply(exchange));
            }
            deletion.handle(exchange);
        };
    }

    private static void checkUnchanged(String sent, String arrived) {
        if (EMPTY_SEGMENT.matcher(sent).results().count()
                > EMPTY_SEGMENT.matcher(arrived).results().count()) {
            throw new Problem(
                    409,
                    "unsafe",
                    "nothing was deleted, because a proxy has merged slashes of the path in " + SENT_PATH
                            + "; let the proxy pass paths on unchanged");
        }
    }

    private static void checkHasNoTwin(VolumeAccess volumes, HttpExchange exchange, EntryPath path) {
        // A sender without the right learns nothing: the deletion refuses it.
        if (exchange.authorizer().allows(Permission.DELETE, Scope.key(path.volume(), path.key()))
                && new MergedSlashes(volumes.store(path.volume())).findsTwin("", path.key(), false)) {
            throw new Problem(
                    409,
                    "unsafe",
                    "nothing was deleted: the volume has a name that differs from this one only by repeated slashes,"
                            + " which a proxy may have merged; use moorage rm or S3, or repeat the request with its"
                            + " path in the header " + SENT_PATH);
        }
    }

    /**
     * @param head the beginning of a possible twin; empty, or with a final slash
     * @param rest what remains of the key; empty at the end of a directory
     * @param differs whether the head has a further slash
     */
    private boolean findsTwin(String head, String rest, boolean differs) {
        if (differs && ++detours > MAX_DETOURS) {
            return true;
        }
        if (hasKeysWith(head + "/") && findsTwin(head + "/", rest, true)) {
            return true;
        }
        int end = rest.indexOf('/') + 1;
        if (end == 0) {
            return differs
                    && (rest.isEmpty()
                            || store.stat(head + rest, CallOptions.DEFAULT).isPresent());
        }
        String next = head + rest.substring(0, end);
        return (!differs || hasKeysWith(next)) && findsTwin(next, rest.substring(end), differs);
    }

    private boolean hasKeysWith(String prefix) {
        return store.list(prefix, "", "", 1, CallOptions.DEFAULT).getEntriesCount() > 0;
    }
}
