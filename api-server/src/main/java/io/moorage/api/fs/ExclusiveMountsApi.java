package io.moorage.api.fs;

import io.moorage.api.http.HttpExchange;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.volumes.AuthorizedVolumes;
import io.moorage.client.volume.ExclusiveMounts;
import io.moorage.protocol.v1.Exclusion;
import io.moorage.protocol.v1.Lease;
import io.moorage.sdk.model.ExclusiveMountInfo;
import io.moorage.sdk.model.Items;
import java.io.IOException;
import java.time.Instant;
import org.jspecify.annotations.NullMarked;

/** Lists the exclusive mounts of a volume and ends their leases, at /storage/volumes/{volume}/mounts. Thread-safe. */
@NullMarked
public final class ExclusiveMountsApi {

    private final AuthorizedVolumes volumes;

    public ExclusiveMountsApi(AuthorizedVolumes volumes) {
        this.volumes = volumes;
    }

    public void list(HttpExchange exchange) throws IOException {
        exchange.authorizer().checkManages(exchange.pathParam("volume"));
        exchange.json(
                200,
                new Items<>(mounts(exchange).list().stream()
                        .map(ExclusiveMountsApi::json)
                        .toList()));
    }

    public void end(HttpExchange exchange) {
        // The cluster role Operator is not enough, because data may be lost.
        exchange.authorizer().check(Permission.MANAGE, Scope.below(exchange.pathParam("volume"), ""));
        mounts(exchange).end(HttpExchange.number("lease", exchange.pathParam("lease"), 1, Long.MAX_VALUE));
        exchange.context().status(204);
    }

    private ExclusiveMounts mounts(HttpExchange exchange) {
        return volumes.volumes()
                .stores()
                .apply(volumes.findVisible(exchange, exchange.pathParam("volume")))
                .mounts()
                .exclusive();
    }

    private static ExclusiveMountInfo json(Lease session) {
        Exclusion exclusion = session.getExclusion();
        return new ExclusiveMountInfo(
                session.getId(),
                exclusion.getRoot(),
                exclusion.getHolderName(),
                Instant.ofEpochMilli(exclusion.getSinceMs()),
                session.getRemainingMs());
    }
}
