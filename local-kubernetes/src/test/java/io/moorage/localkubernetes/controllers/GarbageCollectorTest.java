package io.moorage.localkubernetes.controllers;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.moorage.localkubernetes.schema.ResourceCatalog;
import io.moorage.localkubernetes.server.ResourceRegistry;
import io.moorage.localkubernetes.server.ResourceStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class GarbageCollectorTest {
    @Test
    void onlyTheLatestEventsOfAnHourStay(@TempDir Path directory) throws IOException {
        InstantSource clock = InstantSource.fixed(Instant.parse("2026-01-01T00:00:00Z"));
        try (ResourceStore store = ResourceStore.open(directory.resolve("log"), directory.resolve("copy"))) {
            ResourceRegistry resources = new ResourceRegistry(store, ResourceCatalog.load(), clock);
            new Bootstrap(resources).run();
            ControllerClient api = new ControllerClient(resources, "test", clock);
            ObjectNode about = api.find("namespaces", "", "default").orElseThrow();
            for (int i = 0; i < GarbageCollector.MAX_EVENTS + 2; i++) {
                api.event(about, "Normal", "Tested", "event " + i);
            }
            api.event(about, "Normal", "Tested", "event 0");

            new GarbageCollector(api, resources, clock).reconcile();

            assertThat(api.list("events"))
                    .extracting(event -> event.path("message").asText())
                    .hasSize(GarbageCollector.MAX_EVENTS)
                    .contains("event 0", "event 3")
                    .doesNotContain("event 1", "event 2");
        }
    }
}
