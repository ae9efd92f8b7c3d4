package io.moorage.api.cluster;

import com.fasterxml.jackson.databind.JsonNode;
import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.security.RoutePermission;
import io.moorage.client.MoorageException;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.sdk.model.VolumeResource;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/** The StorageCluster at /storage/cluster, and the Volume resources below /storage/volumes/{volume}. */
@NullMarked
public final class ResourcesApi {
    private final ResourceAccess resources;

    public ResourcesApi(ResourceAccess resources) {
        this.resources = resources;
    }

    public void cluster(HttpExchange exchange) throws IOException {
        exchange.json(
                200,
                resources
                        .cluster()
                        .orElseThrow(() -> new MoorageException(
                                ErrorCode.ERROR_CODE_UNAVAILABLE,
                                "the StorageCluster is not known: the Kubernetes API has not listed it; retry")));
    }

    public void show(HttpExchange exchange) throws IOException {
        exchange.json(200, resources.volume(exchange.pathParam("volume")));
    }

    public void replace(HttpExchange exchange) throws IOException {
        VolumeResource.Replacement body = exchange.body(VolumeResource.Replacement.class);
        if (body.generation() == null || body.spec() == null || !body.spec().isObject()) {
            throw Problem.invalid("the body needs the fields 'generation', as GET shows it, and 'spec', an object");
        }
        String name = exchange.pathParam("volume");
        JsonNode target = body.spec().path("replicateTo");
        if (target.isObject() && !target.equals(resources.volume(name).spec().path("replicateTo"))) {
            exchange.authorizer().checkReadsAll(name, "");
        }
        JsonNode former = resources.volume(name).spec();
        exchange.audit().setChanges(former, body.spec());
        resources.replaceSpec(name, body.generation(), body.spec());
        // Kubernetes has added the defaults.
        exchange.audit().setChanges(former, resources.volume(name).spec());
        show(exchange);
    }

    public void delete(HttpExchange exchange) {
        String name = exchange.pathParam("volume");
        exchange.authorizer().checkDeletes(name, true);
        resources.deleteVolume(name);
        exchange.context().status(204);
    }

    public void protection(HttpExchange exchange) throws IOException {
        String name = exchange.pathParam("volume");
        if (!RoutePermission.VIEWER.admits(exchange.authorizer().principal())) {
            exchange.authorizer().checkManages(name);
        }
        exchange.json(200, resources.protection(name));
    }
}
