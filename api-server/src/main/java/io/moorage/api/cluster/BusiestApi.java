package io.moorage.api.cluster;

import io.moorage.api.errors.Problem;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.limits.Busiest;
import io.moorage.api.limits.Busiest.Measure;
import io.moorage.api.limits.Busiest.Rate;
import io.moorage.api.limits.Busiest.VolumeKey;
import io.moorage.api.security.Authorizer;
import io.moorage.sdk.model.BusiestNames;
import java.io.IOException;
import org.jspecify.annotations.NullMarked;

/** The busiest volumes, users and keys of this API server, at /storage/busiest. */
@NullMarked
public final class BusiestApi {
    private final Busiest busiest;

    public BusiestApi(Busiest busiest) {
        this.busiest = busiest;
    }

    public void list(HttpExchange exchange) throws IOException {
        Measure measure = switch (exchange.query("by")) {
            case "", "requests" -> Measure.REQUESTS;
            case "bytes" -> Measure.BYTES;
            default -> throw Problem.invalid("by '" + exchange.query("by") + "' must be requests or bytes");
        };
        int limit = exchange.queryNumber("limit", 10, 1, 100);
        Authorizer authorizer = exchange.authorizer();
        // A policy that lets everyone read a key does not publish its name.
        authorizer.requireGrants();
        exchange.json(
                200,
                new BusiestNames(
                        busiest.volumes(measure)
                                .limit(limit)
                                .map(BusiestApi::named)
                                .toList(),
                        busiest.users(measure)
                                .limit(limit)
                                .map(BusiestApi::named)
                                .toList(),
                        busiest.keys(measure)
                                .filter(rate -> authorizer.mayName(
                                        rate.name().volume(), rate.name().key()))
                                .limit(limit)
                                .map(BusiestApi::key)
                                .toList()));
    }

    private static BusiestNames.Named named(Rate<String> rate) {
        return new BusiestNames.Named(
                rate.name(), hundredths(rate.requestsPerSecond()), Math.round(rate.bytesPerSecond()));
    }

    private static BusiestNames.Key key(Rate<VolumeKey> rate) {
        return new BusiestNames.Key(
                rate.name().volume(),
                rate.name().key(),
                hundredths(rate.requestsPerSecond()),
                Math.round(rate.bytesPerSecond()));
    }

    private static double hundredths(double value) {
        return Math.round(value * 100) / 100.0;
    }
}
