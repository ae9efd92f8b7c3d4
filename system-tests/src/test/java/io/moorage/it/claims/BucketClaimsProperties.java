package io.moorage.it.claims;

import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.crds.BucketClaim;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.AfterContainer;
import net.jqwik.api.lifecycle.BeforeContainer;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.endpoints.S3EndpointProvider;

/**
 * A team reaches only its own buckets, and stores no more than its share. Draws an order of all {@link ClaimSteps}, and a team for each.
 * After each step, {@link ClaimScene} compares the model in {@link Team} with real requests of every key that was ever issued.
 */
class BucketClaimsProperties {
    private static ClaimCluster cluster;

    @BeforeContainer
    static void start() throws IOException {
        cluster = new ClaimCluster();
        cluster.start();
    }

    @AfterContainer
    static void stop() throws IOException {
        if (cluster != null) {
            cluster.close();
        }
    }

    /** The Service has no names below its own, and most SDKs have no variable that asks for the bucket in the path. */
    @Example
    void anAwsSdkNamesTheBucketOfAClaimInThePath() {
        String service = "https://main-api.storage.svc:9000";
        assertThat(S3EndpointProvider.defaultProvider()
                        .resolveEndpoint(request -> request.region(Region.US_EAST_1)
                                .endpoint(service)
                                .bucket("shop.uploads"))
                        .join()
                        .endpointUrl()
                        .toUri())
                .hasToString(service + "/shop.uploads");
    }

    @Example
    void aClaimOnAClusterThatNoOperatorWatchesIsRefused() {
        BucketClaim claim = cluster.create(
                BucketClaim.class,
                ClaimCluster.NAMESPACE,
                "mistyped",
                "spec: {clusterRef: {name: local, namespace: elsewhere}, size: 1Mi}");
        BucketClaim answered =
                ClaimCluster.soon().until(cluster.kubernetes.resource(claim)::get, found -> found.getStatus() != null);

        assertThat(ClaimScene.condition(answered, "Ready").getReason()).isEqualTo("NamespaceNotAllowed");
        cluster.kubernetes.resource(claim).delete();
    }

    @Property(tries = 1, seed = "104", shrinking = ShrinkingMode.OFF, edgeCases = EdgeCasesMode.NONE)
    void teamsGetTheirShareAndNoMore(@ForAll long seed) {
        Random random = new Random(seed);
        ClaimScene scene = new ClaimScene(cluster);
        Map<String, Consumer<Team>> steps = new TreeMap<>(new ClaimSteps(scene, random).all());
        List<String> order = new ArrayList<>(steps.keySet());
        order.addAll(List.of("claim", "claim", "create the namespace again"));
        Collections.shuffle(order, random);
        List<String> history = new ArrayList<>();
        for (String step : order) {
            Team team = scene.teams.get(random.nextInt(2));
            history.add(team.namespace + ": " + step);
            try {
                steps.get(step).accept(team);
                scene.check();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + ", after " + history + ": " + e.getMessage(), e);
            }
        }
    }
}
