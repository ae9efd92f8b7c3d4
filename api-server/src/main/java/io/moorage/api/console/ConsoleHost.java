package io.moorage.api.console;

import io.moorage.api.http.HttpExchange;
import io.moorage.api.rest.Authenticator;
import io.moorage.api.rest.RestFrontEnd.Route;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.security.token.SessionTokens;
import io.moorage.api.security.token.TokenVerifier;
import io.moorage.api.volumes.VolumeAccess;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** What an API server lends the console to sign users in. Everything else the console asks the APIs for, by {@link io.moorage.api.http.InternalRequest}s. */
@NullMarked
public record ConsoleHost(
        Authenticator authenticator,
        SessionTokens sessions,
        TokenVerifier tokens,
        Policies policies,
        VolumeAccess volumes) {
    /** The service that the module {@code console} provides. */
    public interface Plugin {
        Pages open(ConsoleHost host);
    }

    /** Answers the requests below /console. Thread-safe. */
    public interface Pages {
        /** Answers a request that arrived at a port with these routes of the JSON APIs. */
        void handle(HttpExchange exchange, List<Route> served) throws IOException;
    }
}
