package io.moorage.api.kv;

import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.volumes.AuthorizedVolumes;
import io.moorage.client.kv.Kv;
import io.moorage.client.kv.Kv.LeaseView;
import io.moorage.protocol.v1.LeaseResult;
import io.moorage.sdk.model.LeaseInfo;
import java.io.IOException;
import java.time.Duration;

/** Leases of a volume, at /leases/{volume}. When a lease ends, the keys that were put with it are deleted. */
public final class LeasesApi {
    private final AuthorizedVolumes volumes;

    public LeasesApi(AuthorizedVolumes volumes) {
        this.volumes = volumes;
    }

    public void grant(HttpExchange exchange) throws IOException {
        LeaseInfo.Request body = exchange.body(LeaseInfo.Request.class);
        if (body.ttlMs() == null) {
            throw Problem.invalid("'ttlMs' is missing: the lease's time to live, 1000 to 86400000");
        }
        Kv kv = kv(exchange);
        long epoch = kv.origin(0).epoch();
        LeaseInfo json = KvJson.of(
                        kv.grantLease(Duration.ofMillis(body.ttlMs()), exchange.once(exchange.callOptions())), null)
                .inEpoch(epoch);
        exchange.context().header("Location", "/leases/" + exchange.pathParam("volume") + "/" + json.lease());
        exchange.json(201, json);
    }

    public void get(HttpExchange exchange) throws IOException {
        LeaseView found = kv(exchange)
                .lease(id(exchange), exchange.callOptions())
                .orElseThrow(() -> Problem.notFound("there is no lease " + id(exchange) + "; it has ended"));
        exchange.json(200, KvJson.of(found.lease(), found.keys()));
    }

    public void keepAlive(HttpExchange exchange) throws IOException {
        exchange.json(200, KvJson.of(kv(exchange).keepAlive(id(exchange), exchange.callOptions()), null));
    }

    public void revoke(HttpExchange exchange) throws IOException {
        LeaseResult result = kv(exchange).revoke(id(exchange), exchange.once(exchange.callOptions()));
        exchange.json(200, new LeaseInfo.Revoked(result.hasLease(), result.getDeleted()));
    }

    private Kv kv(HttpExchange exchange) {
        return volumes.keys(exchange, exchange.pathParam("volume"));
    }

    private static long id(HttpExchange exchange) {
        return HttpExchange.number("lease", exchange.pathParam("lease"), 1, Long.MAX_VALUE);
    }
}
