package io.moorage.mount.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.moorage.mount.control.ApiAccess;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.testkit.ScriptedServer;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HttpTransportTest {
    private static Transport.Failure failureAfter(int status, String body) throws IOException {
        try (ScriptedServer server = new ScriptedServer()) {
            server.answers = request -> ScriptedServer.Response.of(status, body);
            Transport.Attempt attempt = new Transport.Attempt(
                    () -> false,
                    new ApiAccess(server.endpoint(), "", ""),
                    MountRequest.getDefaultInstance(),
                    null,
                    (response, rest) -> {},
                    60_000);
            return catchThrowableOfType(
                    Transport.Failure.class, () -> new HttpTransport("v", new ResponseMemory()).send(attempt));
        }
    }

    /** One zero byte would be a successful response. */
    @ParameterizedTest
    @ValueSource(ints = {200, 400, 403, 404, 413, 500})
    void pageOfAGatewayIsNeitherAnAnswerNorARefusal(int status) throws IOException {
        Transport.Failure failure = failureAfter(status, "\0");
        assertThat(failure.status).isZero();
        assertThat(failure.stage).isEqualTo(Transport.Stage.SENT);
        assertThat(failure).hasMessageContaining("status " + status + " is not from Moorage");
    }

    @ParameterizedTest
    @ValueSource(ints = {403, 404})
    void problemOfAServerIsARefusal(int status) throws IOException {
        assertThat(failureAfter(status, "{\"type\":\"https://moorage.io/problems/any\"}").status)
                .isEqualTo(status);
    }
}
