package io.moorage.cli.rest;

import io.moorage.protocol.tls.CaCertificates;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.internal.ClientSettings;
import io.moorage.sdk.internal.Endpoint;
import io.moorage.sdk.internal.RetryingClient;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** Creates the clients of commands. If no server has ever answered such a client, the first refused connection is final. */
@NullMarked
public final class Clients {
    private Clients() {}

    /** The remedy is what the user can do if no server answers. */
    public static MoorageApi of(Endpoint server, Duration retryTime, String remedy) {
        return of(server, retryTime, remedy, ClientSettings.DEFAULT.guard());
    }

    public static MoorageApi of(Endpoint server, Duration retryTime, String remedy, ClientSettings.Guard guard) {
        return new MoorageApi(http(server, retryTime, remedy, guard));
    }

    public static RetryingClient http(Endpoint server, Duration retryTime, String remedy, ClientSettings.Guard guard) {
        ClientSettings.Hints hints = new ClientSettings.Hints(
                remedy,
                "name its CA with MOORAGE_CA_FILE",
                "MOORAGE_CA_FILE must name a PEM file",
                "`moorage whoami` shows what you may do");
        return new RetryingClient(
                () -> server,
                new ClientSettings(retryTime, false, false, "moorage-cli", hints, guard, CaCertificates::context));
    }

    public static Endpoint withKey(Endpoint server, AccessKey key, String remedy) {
        return server.withKey(key.id(), key.secret()).withRemedy(remedy);
    }
}
