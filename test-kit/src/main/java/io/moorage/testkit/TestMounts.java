package io.moorage.testkit;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.moorage.client.MoorageException;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import java.io.InputStream;
import java.time.Duration;
import org.jspecify.annotations.NullMarked;

/** Opens sessions of exclusive mounts without a daemon or an API server. */
@NullMarked
public final class TestMounts {

    public static final ByteString HOLDER = ByteString.copyFromUtf8("holder");

    private TestMounts() {}

    /** Makes a volume mountable, and holds one of its directories for ten minutes under the name "pod db-0". */
    public static MountResponse hold(MoorageClient client, VolumeStore store, String root) {
        TestControlPlane.changeSettings(client, store.volume().name(), spec -> spec.setMountable(true));
        MountRequest.Builder call = MountRequest.newBuilder().setRoot(root);
        call.getOpenExclusiveBuilder().setTtlMs(600_000).setHolderName("pod db-0");
        // The tree is built in the background.
        return await().atMost(Duration.ofSeconds(30))
                .ignoreException(MoorageException.class)
                .until(
                        () -> store.mounts().change(call.build(), HOLDER, InputStream.nullInputStream()),
                        MountResponse::hasInfo);
    }
}
