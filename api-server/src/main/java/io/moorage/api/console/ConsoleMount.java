package io.moorage.api.console;

import com.google.common.base.Suppliers;
import io.javalin.config.JavalinConfig;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import io.moorage.api.cluster.ResourceAccess;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.RequestPipeline;
import io.moorage.api.rest.RestFrontEnd.Route;
import io.moorage.client.MoorageException;
import io.moorage.protocol.v1.ErrorCode;
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/** Serves the console below /console. It is loaded at its first request, so that it does not delay the start of a server. Thread-safe. */
@NullMarked
public final class ConsoleMount {
    private static final List<HandlerType> METHODS =
            List.of(HandlerType.GET, HandlerType.PUT, HandlerType.POST, HandlerType.DELETE);

    private final ResourceAccess resources;
    private final Supplier<Optional<ConsoleHost.Pages>> pages;

    public ConsoleMount(ConsoleHost host, ResourceAccess resources) {
        this.resources = resources;
        this.pages = Suppliers.memoize(
                () -> ServiceLoader.load(ConsoleHost.Plugin.class, ConsoleMount.class.getClassLoader())
                        .findFirst()
                        .map(plugin -> plugin.open(host)));
    }

    /** Serves the console on a port that has these routes of the JSON APIs. */
    public void register(JavalinConfig javalin, RequestPipeline pipeline, List<Route> served) {
        Handler handler = context -> pipeline.handle(
                context, "/console", RequestPipeline.Traffic.UNCOUNTED, exchange -> find().handle(exchange, served));
        javalin.routes.get("/console", handler);
        METHODS.forEach(method -> javalin.routes.addHttpHandler(method, "/console/*", handler));
    }

    private ConsoleHost.Pages find() {
        boolean isOn = resources
                .cluster()
                .orElseThrow(() -> new MoorageException(
                        ErrorCode.ERROR_CODE_UNAVAILABLE,
                        "the console needs the StorageCluster, which the Kubernetes API has not listed yet; retry"))
                .hasConsole();
        if (!isOn) {
            throw Problem.noRoute("the console is turned off: spec.api.console.enabled of the StorageCluster is false");
        }
        return pages.get().orElseThrow(() -> Problem.noRoute("the console is not part of this build"));
    }
}
