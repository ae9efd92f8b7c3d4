package io.moorage.mover.assignment;

import static io.moorage.testkit.SparseBucket.element;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.moorage.objectstore.Target;
import io.moorage.protocol.v1.StoreLocation;
import io.moorage.testkit.ScriptedServer;
import io.moorage.testkit.ScriptedServer.Response;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class StoreLocationsTest {
    private static StoreLocation lent(String url, ScriptedServer store, String session) {
        return StoreLocation.newBuilder()
                .setUrl(url)
                .setEndpoint(store.endpoint())
                .putCredentials("accessKeyId", ByteString.copyFromUtf8("id"))
                .putCredentials("secretAccessKey", ByteString.copyFromUtf8("secret"))
                .putCredentials("sessionToken", ByteString.copyFromUtf8(session))
                .build();
    }

    private static List<String> takeSessions(ScriptedServer store) {
        List<String> sessions = store.requests.stream()
                .map(request -> request.header("X-Amz-Security-Token"))
                .toList();
        store.requests.clear();
        return sessions;
    }

    @Test
    void openTargetAndItsObjectLockUseTheNewestCredentialsOfTheirPlace() throws IOException {
        try (ScriptedServer store = new ScriptedServer()) {
            String rule =
                    element("Rule", element("DefaultRetention", element("Mode", "COMPLIANCE") + element("Days", 1)));
            store.answers = request -> Response.of(
                    200, request.query().containsKey("object-lock") ? element("ObjectLockConfiguration", rule) : "");
            AtomicReference<StoreLocation> newest = new AtomicReference<>(lent("s3://bucket/a", store, "first"));
            try (Target target = new StoreLocations(false).target(newest::get).open()) {
                Target.ObjectLock lock = target.objectLock().orElseThrow();
                assertThat(takeSessions(store)).containsOnly("first");

                newest.set(lent("s3://bucket/a", store, "second"));
                target.delete("file");
                lock.extend("config", Instant.parse("2040-01-01T00:00:00Z"));
                assertThat(takeSessions(store)).containsOnly("second");

                newest.set(lent("s3://bucket/b", store, "for another place"));
                target.delete("file");
                assertThat(takeSessions(store)).containsOnly("second");
            }
        }
    }

    @Test
    void unchangedCredentialsAreDecodedOnce() throws IOException {
        StoreLocation.Builder location = StoreLocation.newBuilder()
                .setUrl("s3://bucket")
                .putCredentials("ca.crt", ByteString.copyFromUtf8("bundle"));
        var newest = new StoreLocations(false).target(location::build).renewal().orElseThrow();
        var first = newest.get();

        assertThat(newest.get()).hasSize(1).isSameAs(first);
    }

    @Test
    void podRefusesDirectories() {
        StoreLocation directory =
                StoreLocation.newBuilder().setUrl("file:///backups").build();
        assertThatThrownBy(() -> new StoreLocations(false).target(() -> directory))
                .hasMessageContaining("use an object store");
    }
}
