package io.moorage.testkit;

import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** A cluster of one node that the tests of a class share. Put it into a static field with {@code @RegisterExtension}. */
@NullMarked
public final class OneNodeCluster implements BeforeAllCallback, AfterAllCallback {
    private final AtomicInteger volumes = new AtomicInteger();
    private @Nullable Path directory;
    private @Nullable InProcessCluster cluster;

    @Override
    public void beforeAll(ExtensionContext context) throws Exception {
        directory = Files.createTempDirectory("moorage-node");
        cluster = new InProcessCluster(directory, 1, Map.of());
    }

    public MoorageClient client() {
        return Objects.requireNonNull(cluster).client();
    }

    /** Returns the volume of a name, which it creates at the first call. */
    public VolumeStore volume(String name) {
        return Objects.requireNonNull(cluster).volume(name);
    }

    /** Creates a volume that no other test uses. */
    public VolumeStore newVolume() {
        return volume("volume-" + volumes.incrementAndGet());
    }

    @Override
    public void afterAll(ExtensionContext context) throws IOException {
        if (cluster != null) {
            cluster.close();
        }
        if (directory != null) {
            MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }
}
