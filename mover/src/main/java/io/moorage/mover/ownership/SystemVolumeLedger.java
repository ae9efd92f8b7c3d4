package io.moorage.mover.ownership;

import com.google.common.base.Splitter;
import io.moorage.client.CallOptions;
import io.moorage.client.EntryReader;
import io.moorage.client.PutOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.GroupSnapshot;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.ClusterResource;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.Volume;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Keeps the record of {@link SoleOwnership} in the system volume, as lines: the residence, and then the marks. Thread-safe. */
@NullMarked
final class SystemVolumeLedger implements SoleOwnership.Ledger {
    private static final String KEY = "mover/ownership";
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final CallOptions OPTIONS =
            CallOptions.DEFAULT.withConsistency(Consistency.CONSISTENCY_STRONG).withDeadline(TIMEOUT);

    private record Located(Volume volume, VolumeStore store) {}

    private final MoorageClient client;
    private final Supplier<ClusterResource> resource;
    private final @Nullable Path directory;
    private @Nullable Residence ofDirectory;

    SystemVolumeLedger(MoorageClient client, Supplier<ClusterResource> resource, @Nullable Path directory) {
        this.client = client;
        this.resource = resource;
        this.directory = directory;
    }

    @Override
    public synchronized Residence residence() throws IOException {
        if (directory == null) {
            return Residence.of(resource.get());
        }
        if (ofDirectory == null) {
            ofDirectory = Residence.of(directory);
        }
        return ofDirectory;
    }

    @Override
    public SoleOwnership.Deed read() throws IOException {
        Located system = locate();
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        long version = 0;
        try (EntryReader reader = system.store.open(KEY, OPTIONS).orElse(null)) {
            if (reader != null) {
                version = reader.entry().getVersion();
                reader.transferTo(0, reader.entry().getSize(), content);
            }
        }
        List<String> lines = Splitter.on('\n').splitToList(content.toString(StandardCharsets.UTF_8));
        return new SoleOwnership.Deed(
                HexFormat.of().toHexDigits(system.volume.getOwnerId()),
                system.volume.getCreatedAtMs(),
                version,
                lines.get(0),
                lines.subList(1, lines.size()));
    }

    @Override
    public void replace(SoleOwnership.Deed former, String residence, List<String> marks) throws IOException {
        byte[] content = Stream.concat(Stream.of(residence), marks.stream())
                .collect(Collectors.joining("\n"))
                .getBytes(StandardCharsets.UTF_8);
        Precondition.Builder unchanged = former.version() == 0
                ? Precondition.newBuilder().setMustNotExist(true)
                : Precondition.newBuilder().addVersionAnyOf(former.version());
        locate().store
                .put(
                        new PutOptions(KEY, "", List.of(), unchanged.build(), List::of),
                        new ByteArrayInputStream(content),
                        content.length,
                        OPTIONS);
    }

    private Located locate() throws IOException {
        return new ClusterSnapshot(client.admin().describe(TIMEOUT))
                .systemGroup()
                .map(GroupSnapshot::id)
                .flatMap(group -> client.volumes(group, OPTIONS).stream()
                        .filter(volume -> volume.getSpec().getName().equals(VolumeRef.SYSTEM))
                        .findFirst()
                        .map(volume -> new Located(volume, client.store(VolumeRef.of(group, volume)))))
                .orElseThrow(() -> new IOException("no storage node that answers has the cluster's own volume"));
    }
}
