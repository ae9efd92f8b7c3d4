package io.moorage.sdk.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.sdk.http.ApiClient;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.internal.wire.AnswerOrigin;
import io.moorage.testkit.FreePorts;
import io.moorage.testkit.ScriptedServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Who gets the credentials of a client whose server has stopped. */
@NullMarked
@EnabledOnOs(OS.LINUX)
class ListenerCheckTest {
    private final int port = FreePorts.one();
    private final Endpoint server = Endpoint.of("127.0.0.1:" + port).withKey("id", "secret");

    private ScriptedServer listen(boolean isMoorage) throws IOException {
        ScriptedServer listener = new ScriptedServer(new ServerSocket(port, 100, InetAddress.getLoopbackAddress()));
        ScriptedServer.Response answer = ScriptedServer.Response.of(200, "{}");
        listener.answers = request -> isMoorage ? answer.with(AnswerOrigin.HEADER, "1") : answer;
        return listener;
    }

    private ApiClient clientOf(PortOwner owner, Duration retryTime) {
        return new RetryingClient(() -> server.ownedBy(owner), ClientSettings.DEFAULT.withRetryTime(retryTime));
    }

    private static void call(ApiClient client) {
        client.run(ApiRequest.of("GET", "/storage/volumes"));
    }

    private static List<Boolean> credentialsAt(ScriptedServer listener) {
        return listener.requests.stream()
                .map(request -> request.headers().containsKey("Authorization"))
                .toList();
    }

    /** The port stays bound until the thread in accept(2) has woken. */
    private void stop(ScriptedServer listener) throws IOException {
        listener.close();
        while (!ListeningSocket.on(port).isEmpty()) {
            Thread.onSpinWait();
        }
    }

    @Test
    void anotherProgramGetsNoneAndTheRestartedServerDoes() throws IOException {
        ScriptedServer first = listen(true);
        try (ApiClient client = clientOf(PortOwner.atPresent(server), Duration.ofSeconds(30))) {
            call(client);
            assertThat(credentialsAt(first)).containsExactly(true);
            stop(first);

            ScriptedServer other = listen(false);
            assertThatThrownBy(() -> call(client.retryingFor(Duration.ZERO)))
                    .hasMessageContaining("another program answers");
            assertThat(credentialsAt(other)).containsOnly(false);
            stop(other);

            try (ScriptedServer restarted = listen(true)) {
                call(client);
                call(client);
                assertThat(credentialsAt(restarted)).containsExactly(false, true, true);
            }
        }
    }

    @Test
    void theDaemonOfAMountAsksBeforeItsFirstRequest() throws IOException {
        try (ScriptedServer other = listen(false);
                ApiClient client =
                        clientOf(PortOwner.decode(PortOwner.atPresent(server).encode()), Duration.ZERO)) {
            assertThatThrownBy(() -> call(client)).hasMessageContaining("another program answers");
            assertThat(credentialsAt(other)).containsOnly(false);
        }
    }

    @Test
    void onlyTheProcessOfALocalServerGetsThemWhateverOthersAnswer(@TempDir Path run) throws IOException {
        Path pidFile = run.resolve("serve.pid");
        Process starting = new ProcessBuilder("sleep", "60").start();
        try (ScriptedServer listener = listen(true);
                ApiClient client = clientOf(PortOwner.ofProcess(pidFile), Duration.ZERO)) {
            assertThatThrownBy(() -> call(client)).hasMessageContaining("another program answers");
            Files.writeString(pidFile, starting.pid() + " stamp");
            assertThatThrownBy(() -> call(client)).hasMessageContaining("another program answers");
            assertThat(listener.requests).isEmpty();

            Files.writeString(pidFile, ProcessHandle.current().pid() + " stamp");
            call(client);
            assertThat(credentialsAt(listener)).containsExactly(true);
        } finally {
            starting.destroy();
        }
    }

    @Test
    void anotherUserGetsNoneWhateverItAnswers() throws IOException {
        PortOwner owner = PortOwner.decode("54320;");
        assertThatThrownBy(() -> checkOf(owner, 54321).connect(InetAddress::getLoopbackAddress, () -> true))
                .hasMessageContaining("user 54321 has taken its port");
        checkOf(owner, 54320).connect(InetAddress::getLoopbackAddress, () -> true);
    }

    private ListenerCheck checkOf(PortOwner owner, long listeningUser) {
        return new ListenerCheck(
                server, owner, () -> List.of(new ListeningSocket(InetAddress.getLoopbackAddress(), listeningUser, 7)));
    }

    @Test
    void theSocketOfAnExactAddressGetsItsConnections() throws IOException {
        String rest = " 0A 00000000:00000000 00:00000000 00000000  1000        0 ";
        List<ListeningSocket> sockets = ListeningSocket.parse(
                Stream.of(
                        "  sl  local_address rem_address   st",
                        "   0: " + "0".repeat(32) + ":1F40 " + "0".repeat(32) + ":0000" + rest + "11 1",
                        "   1: 0200007F:1F40 00000000:0000" + rest + "12 1",
                        "   2: 0100007F:1F41 00000000:0000" + rest + "13 1"),
                8000);
        assertThat(ListeningSocket.serving(sockets, InetAddress.getByAddress(new byte[] {127, 0, 0, 2})))
                .map(ListeningSocket::inode)
                .contains(12L);
        assertThat(ListeningSocket.serving(sockets, InetAddress.getByAddress(new byte[] {127, 0, 0, 1})))
                .map(socket -> List.of(socket.user(), socket.inode()))
                .contains(List.of(1000L, 11L));
    }
}
