package io.moorage.backup.replication;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.moorage.objectstore.TargetLocation.Credential;
import io.moorage.protocol.v1.StandbyRequest;
import io.moorage.sdk.http.ApiClient;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.internal.ClientSettings;
import io.moorage.sdk.internal.Endpoint;
import io.moorage.sdk.internal.RetryingClient;
import io.moorage.testkit.EndlessServer;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A second site whose answers do not end. */
class StandbyConnectionTest {
    private static final String OK = EndlessServer.OK + "X-Moorage-Answer: 0\r\n";
    private static final Duration DRIP = Duration.ofMillis(10);
    private static final Duration SHORT = Duration.ofSeconds(1);

    static Stream<Arguments> endlessAnswers() {
        return Stream.of(
                arguments(OK, "A: " + "a".repeat(1000) + "\r\n", "more than 1048576 bytes"),
                arguments("", "HTTP/1.1 102 Processing\r\n\r\n", "more than 8 responses of status 1xx"),
                arguments(OK + "Transfer-Encoding: chunked\r\n\r\n0\r\n", "A: a\r\n", "header count exceeded"),
                arguments(OK + "\r\n", "a", "more than 64.0 KiB"));
    }

    @ParameterizedTest(name = "{2}")
    @MethodSource("endlessAnswers")
    void endlessAnswerFails(String beginning, String repeated, String limit) throws IOException {
        try (EndlessServer site = new EndlessServer(beginning, repeated)) {
            StandbyConnection connection = new StandbyConnection(
                    site.endpoint(), "v", Map.of(Credential.ACCESS_KEY_ID, "id", Credential.SECRET_ACCESS_KEY, "s"));
            assertThatThrownBy(
                            () -> connection.call(StandbyRequest.getDefaultInstance(), InputStream.nullInputStream()))
                    .hasMessageContainingAll(site.authority(), limit);
        }
    }

    @Test
    void headersThatTheConnectionCutsAreNoAnswer() throws IOException {
        try (EndlessServer site = EndlessServer.endingAfter(OK + "Content-Length: 0\r\n")) {
            StandbyConnection connection = new StandbyConnection(
                    site.endpoint(), "v", Map.of(Credential.ACCESS_KEY_ID, "id", Credential.SECRET_ACCESS_KEY, "s"));
            assertThatThrownBy(
                            () -> connection.call(StandbyRequest.getDefaultInstance(), InputStream.nullInputStream()))
                    .hasMessageContainingAll(site.authority(), "within the headers");
        }
    }

    @Test
    void drippingAnswerEnds() throws IOException {
        assertDripFails(OK + "\r\n", "did not end within 1s");
    }

    @Test
    void drippingErrorEnds() throws IOException {
        assertDripFails("HTTP/1.1 400 No\r\n\r\n", "400");
    }

    private static void assertDripFails(String head, String message) throws IOException {
        try (EndlessServer site = new EndlessServer(head, "a", DRIP);
                ApiClient client = new RetryingClient(
                        () -> Endpoint.of(site.endpoint()), ClientSettings.DEFAULT.withRetryTime(Duration.ZERO))) {
            ApiRequest request = ApiRequest.of("GET", "/").maxSilence(SHORT);
            assertThatThrownBy(() -> client.call(request, response -> StandbyConnection.read(response, SHORT)))
                    .hasMessageContaining(message);
        }
    }
}
