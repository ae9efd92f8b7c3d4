package io.moorage.testkit;

import io.fabric8.mockwebserver.http.Response;
import io.fabric8.mockwebserver.http.WebSocket;
import io.fabric8.mockwebserver.http.WebSocketListener;
import org.jspecify.annotations.NullMarked;

/**
 * A watch of the mock server that ends without waiting for its unsent events. Fabric8 7.8 waits for them on the event loop that would
 * send them, so that the server answers no request for 30 s.
 */
@NullMarked
final class PromptlyClosingWatch extends WebSocketListener {
    private final WebSocketListener watch;

    PromptlyClosingWatch(WebSocketListener watch) {
        this.watch = watch;
    }

    @Override
    public void onOpen(WebSocket socket, Response response) {
        watch.onOpen(socket, response);
    }

    @Override
    public void onClosing(WebSocket socket, int code, String reason) {
        watch.onClosing(socket, code, reason);
    }

    @Override
    public void onClosed(WebSocket socket, int code, String reason) {
        withoutWaiting(() -> watch.onClosed(socket, code, reason));
    }

    @Override
    public void onFailure(WebSocket socket, Throwable failure, Response response) {
        withoutWaiting(() -> watch.onFailure(socket, failure, response));
    }

    /** An interrupted thread skips Fabric8's wait, and still removes the watch. */
    private static void withoutWaiting(Runnable ending) {
        Thread.currentThread().interrupt();
        try {
            ending.run();
        } finally {
            Thread.interrupted();
        }
    }
}
