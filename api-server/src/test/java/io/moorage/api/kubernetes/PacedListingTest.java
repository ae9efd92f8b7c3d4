package io.moorage.api.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.DefaultKubernetesResourceList;
import io.fabric8.kubernetes.api.model.KubernetesResourceList;
import io.fabric8.kubernetes.api.model.ListMetaBuilder;
import io.fabric8.kubernetes.api.model.ListOptions;
import io.moorage.admin.findings.FindingKind;
import io.moorage.crds.Snapshot;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@NullMarked
class PacedListingTest {
    private long nowNanos;
    private int requests;

    @ParameterizedTest
    @ValueSource(ints = {1, 4, 50})
    void eachScrapeSeesAllPagesAtARateThatDoesNotDependOnTheirNumber(int pages) {
        PacedListing<Snapshot> listing = new PacedListing<>(
                "snapshots",
                options -> page(options, pages),
                any -> List.of(FindingKind.RESOURCE_FAILING.of("failed")),
                () -> nowNanos);
        for (int scrape = 0; scrape < 200; scrape++) {
            assertThat(listing.symptoms()).hasSize(pages);
            nowNanos += PacedListing.PAUSE_PER_PAGE.toNanos() / 2;
        }
        assertThat(requests).isEqualTo(100);
    }

    private KubernetesResourceList<Snapshot> page(ListOptions options, int pages) {
        requests++;
        int number = options.getContinue() == null ? 1 : Integer.parseInt(options.getContinue());
        DefaultKubernetesResourceList<Snapshot> page = new DefaultKubernetesResourceList<>();
        page.setItems(List.of(new Snapshot()));
        page.setMetadata(new ListMetaBuilder()
                .withContinue(number < pages ? Integer.toString(number + 1) : "")
                .build());
        return page;
    }
}
