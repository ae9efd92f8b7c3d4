package io.moorage.it.claims;

import static io.moorage.it.claims.ClaimCluster.patch;
import static io.moorage.it.claims.ClaimCluster.soon;
import static io.moorage.it.claims.ClaimSteps.WORKING;
import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.crds.BucketTypes.LifecycleRule;
import io.moorage.it.claims.Team.Bucket;
import java.net.http.HttpResponse;

/** Sets cors, lifecycle and versioning by a claim and by its key. The rule decides, or else the claim, or else the key. */
final class SettingSteps {

    private static final String CORS =
            "<CORSConfiguration><CORSRule><ID>of-key</ID><AllowedMethod>GET</AllowedMethod><AllowedOrigin>*</AllowedOrigin></CORSRule></CORSConfiguration>";
    private static final String LIFECYCLE =
            "<LifecycleConfiguration><Rule><ID>of-key</ID><Filter><Prefix>tmp/</Prefix></Filter><Status>Enabled</Status>"
                    + "<Expiration><Days>9</Days></Expiration></Rule></LifecycleConfiguration>";
    private static final String EXPIRY = "[{'id': 'of-claim', 'prefix': 'tmp/', 'expirationDays': 7}]";

    private final ClaimScene scene;
    private final Team team;
    private final String name;
    private final Bucket bucket;

    SettingSteps(ClaimScene scene, Team team, String name) {
        this.scene = scene;
        this.team = team;
        this.name = name;
        bucket = team.buckets.get(name);
    }

    void run() {
        setRules(
                "cors",
                CORS,
                "[{'id': 'of-claim', 'allowedMethods': ['PUT'], 'allowedOrigins': ['https://shop.example']}]");
        setRules("lifecycle", LIFECYCLE, EXPIRY);
        setVersioning();
        respectDeny();
        ask(
                "lifecycle",
                "[{'id': 'long', 'expirationDays': 1, 'tags': {'a': '" + "x".repeat(300_000) + "'}}]",
                "SettingNotAllowed");
        ask("lifecycle", "null", WORKING);
    }

    private void setRules(String setting, String ofKey, String ofClaim) {
        awaitPut(setting, ofKey, 200);
        soon().until(() -> send("GET", setting, "").body().contains("of-key"));
        ask(setting, ofClaim, WORKING);
        awaitPut(setting, ofKey, 403);
        soon().untilAsserted(() ->
                assertThat(send("GET", setting, "").body()).contains("of-claim").doesNotContain("of-key"));
        ask(setting, "null", WORKING);
        soon().until(() -> send("GET", setting, "").statusCode() == 404);
        awaitPut(setting, ofKey, 200);
        ask(setting, "[]", WORKING);
        awaitPut(setting, ofKey, 403);
        soon().until(() -> send("GET", setting, "").statusCode() == 404);
        ask(setting, "null", WORKING);
    }

    /** Leaves the versioning as it was, because the model counts by it. */
    private void setVersioning() {
        if (team.hasVersions()) {
            awaitPut(
                    "versioning", "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>", 403);
            ask("versioning", "'Suspended'", "SettingNotAllowed");
            assertThat(send("GET", "versioning", "").body()).contains("Enabled");
        } else {
            String enabled = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
            awaitPut("versioning", enabled, 200);
            ask("versioning", "'Disabled'", "SettingNotAllowed");
            awaitPut("versioning", enabled, 403);
            assertThat(send("GET", "versioning", "").body()).contains("Enabled");
            patch(scene.volume(bucket), "{'spec': {'versioning': 'Disabled'}}");
            scene.awaitReason(team, name, WORKING);
            soon().until(() -> !send("GET", "versioning", "").body().contains("Enabled"));
        }
        ask("versioning", "null", WORKING);
    }

    private void respectDeny() {
        String before = scene.volume(bucket).get().getSpec().policy();
        scene.writePolicy(bucket, """
                {"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:DeleteObject",\
                "Resource":"arn:aws:s3:::%s/tmp/held/*"}]}""".formatted(bucket.name));
        awaitPut("lifecycle", LIFECYCLE, 403);
        awaitPut("versioning", "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>", 403);
        // The team copies the platform team's rule into its claim, and removes it there.
        String ofPlatform = EXPIRY.replace("of-claim", "of-platform");
        patch(scene.volume(bucket), "{'spec': {'lifecycle': " + ofPlatform + "}}");
        ask("lifecycle", ofPlatform, WORKING);
        ask("lifecycle", EXPIRY, "SettingNotAllowed");
        ask("lifecycle", "null", WORKING);
        assertThat(scene.volume(bucket).get().getSpec().lifecycle())
                .extracting(LifecycleRule::id)
                .containsExactly("of-platform");
        patch(scene.volume(bucket), "{'spec': {'lifecycle': null}}");
        scene.writePolicy(bucket, before);
    }

    private void ask(String field, String value, String... reasons) {
        patch(scene.claim(team, name), "{'spec': {'" + field + "': " + value + "}}");
        scene.awaitReason(team, name, reasons);
    }

    private void awaitPut(String setting, String document, int status) {
        soon().untilAsserted(() -> {
            HttpResponse<String> answer = send("PUT", setting, document);
            assertThat(answer.statusCode()).as("%s: %s", setting, answer.body()).isEqualTo(status);
        });
    }

    private HttpResponse<String> send(String method, String setting, String body) {
        return team.claims.get(name).key.s3(method, bucket.name + "?" + setting, body);
    }
}
