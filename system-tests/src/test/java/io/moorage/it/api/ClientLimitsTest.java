package io.moorage.it.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.PutOptions;
import io.moorage.client.volume.VolumeStore;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.sdk.FilesClient;
import io.moorage.sdk.MoorageApi;
import io.moorage.sdk.WriteOptions;
import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.http.RequestBody;
import io.moorage.sdk.model.ChangeEvent;
import io.moorage.sdk.model.FileBatch;
import io.moorage.testkit.FaultProxy;
import io.moorage.testkit.FaultProxy.Fault;
import io.moorage.testkit.TestControlPlane;
import io.moorage.testkit.TestFiles;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What clients get at a quota, at a rate limit, and with a wrong URL or an unusual target. */
@ExtendWith(S3Fixture.class)
@NullMarked
class ClientLimitsTest {
    private static final int UNIT = 100_000;

    private static MoorageApi connect(Object url) {
        return MoorageApi.connect(url.toString(), TestUsers.ADMIN.id(), TestUsers.ADMIN.secret());
    }

    private static VolumeStore volume(String name, Map<String, Object> settings) {
        VolumeStore store = S3Fixture.volume(name);
        try (MoorageApi api = connect(S3Fixture.api())) {
            api.http()
                    .run(ApiRequest.of("PATCH", "/storage/volumes/" + name + "?wait=60s")
                            .json(settings));
        }
        return store;
    }

    private static VolumeStore withQuota(String name) {
        return volume(name, Map.of("quota", Map.of("bytes", 10 * UNIT)));
    }

    private static void put(VolumeStore store, String key, InputStream body, long length) throws IOException {
        store.put(
                new PutOptions(key, "", List.of(), Precondition.getDefaultInstance(), List::of),
                body,
                length,
                CallOptions.DEFAULT);
    }

    private static ByteArrayInputStream units(int count) {
        return new ByteArrayInputStream(new byte[count * UNIT]);
    }

    @Test
    void bodyBeyondTheQuotaIsNotRead() {
        VolumeStore store = withQuota("quota-unread");
        ByteArrayInputStream body = units(100);
        assertThatThrownBy(() -> put(store, "a", body, 100 * UNIT)).hasMessageContaining("raise quota.bytes");
        assertThatThrownBy(() -> put(store.hidden(), "\u0001part", body, 100 * UNIT))
                .hasMessageContaining("raise quota.bytes");
        assertThatThrownBy(() ->
                        store.append("a", "", Precondition.getDefaultInstance(), body, 100 * UNIT, CallOptions.DEFAULT))
                .hasMessageContaining("raise quota.bytes");
        assertThat(body.available()).isEqualTo(100 * UNIT);

        assertThatThrownBy(() -> put(store, "a", body, -1)).hasMessageContaining("raise quota.bytes");
        assertThat(body.available()).isGreaterThan(70 * UNIT);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void exactlyTheUploadsThatFitAreStored(boolean isSuspended) {
        VolumeStore store = withQuota("quota-exact-" + isSuspended);
        if (isSuspended) {
            TestControlPlane.setVersioning(
                    S3Fixture.client(), store.volume(), VersioningState.VERSIONING_STATE_SUSPENDED);
        }
        Random random = new Random(1);
        int[] sizes = new int[3];
        for (int step = 0; step < 50; step++) {
            int file = random.nextInt(sizes.length);
            int size = random.nextInt(9);
            long length = random.nextBoolean() ? -1 : (long) size * UNIT;
            MoorageException refusal =
                    catchThrowableOfType(MoorageException.class, () -> put(store, "f" + file, units(size), length));
            if (IntStream.of(sizes).sum() - sizes[file] + size <= 10) {
                assertThat(refusal).as("step %d", step).isNull();
                sizes[file] = size;
            } else {
                assertThat(refusal).as("step %d", step).hasMessageContaining("raise quota.bytes");
            }
        }
    }

    @Test
    void repeatedUploadGetsItsFirstAnswerWhateverRoomIsLeft() throws IOException {
        withQuota("quota-repeated");
        try (FaultProxy proxy = new FaultProxy(S3Fixture.api().getPort(), 1);
                MoorageApi relayed = connect(proxy.url());
                MoorageApi direct = connect(S3Fixture.api())) {
            FilesClient files = relayed.files("quota-repeated");
            FilesClient other = direct.files("quota-repeated");
            RequestBody body = RequestBody.of(new byte[6 * UNIT]);
            // This refusal makes the server read the usage anew.
            proxy.afterServer(() -> assertThatThrownBy(() -> other.put("x", new byte[10 * UNIT + 1]))
                    .isInstanceOf(ApiException.NoSpace.class));
            proxy.script(Fault.DROP_ANSWER);
            assertThat(files.append("a", body, WriteOptions.NONE).size()).isEqualTo(6 * UNIT);

            proxy.afterServer(() -> other.delete("a"));
            proxy.script(Fault.DROP_ANSWER);
            assertThatThrownBy(() -> files.put("b", body, WriteOptions.NONE)).isInstanceOf(ApiException.NoSpace.class);
            assertThat(other.listAll("")).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void batchWaitsOutARateLimitAndWritesEachFileOnce(boolean losesAnswer) throws IOException {
        String name = "limited-batch-" + losesAnswer;
        volume(name, Map.of("rateLimits", Map.of("requestsPerSecond", 20)));
        List<String> keys = IntStream.range(0, 50).mapToObj(i -> "f" + i).toList();
        try (FaultProxy proxy = new FaultProxy(S3Fixture.api().getPort(), 1);
                MoorageApi api = connect(losesAnswer ? proxy.url() : S3Fixture.api())) {
            proxy.script(Fault.DROP_ANSWER);
            assertThat(api.files(name)
                            .putAll(keys.stream()
                                    .map(key -> new FileBatch.Item(key, "eA==", null, null, null, null))
                                    .toList()))
                    .isEqualTo(keys.stream().map(FileBatch.Result::stored).toList());
            assertThat(api.http()
                            .send(ApiRequest.of("GET", "/changes/" + name + "?since=oldest"), ChangeEvent.Page.class)
                            .items())
                    .extracting(ChangeEvent::key)
                    .containsExactlyInAnyOrderElementsOf(keys);
        }
    }

    @Test
    void wrongPathInTheUrlIsNoMissingKey() {
        S3Fixture.volume("wrong-url");
        for (String path :
                List.of("/console/", "/moorage", "/storage", "/kv/wrong-url", "/storage/volumes/wrong-url/files")) {
            try (MoorageApi api = connect(S3Fixture.api().resolve(path))) {
                assertThatThrownBy(() -> api.keys("wrong-url").get("k"))
                        .isInstanceOf(ApiException.Invalid.class)
                        .hasMessageContaining("leave the path out");
                assertThatThrownBy(() -> api.keys("wrong-url").put("k", "")).isInstanceOf(ApiException.Invalid.class);
            }
        }
    }

    @Test
    void getWritesIntoAPipe(@TempDir Path directory) throws Exception {
        TestFiles.put(S3Fixture.volume("get-pipe"), "k", "line\n".getBytes(UTF_8), CallOptions.DEFAULT);
        Path pipe = directory.resolve("pipe");
        assertThat(new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor())
                .isZero();
        try (RandomAccessFile reader = new RandomAccessFile(pipe.toFile(), "rw");
                MoorageApi api = connect(S3Fixture.api())) {
            api.files("get-pipe").get("k", Files.createSymbolicLink(directory.resolve("link"), pipe));
            S3Fixture.moorage(directory, 0, "get", "get-pipe:k", pipe.toString());
            assertThat(Files.isRegularFile(directory.resolve("link"))).isFalse();
            assertThat(reader.readLine() + reader.readLine()).isEqualTo("lineline");
        }
    }
}
