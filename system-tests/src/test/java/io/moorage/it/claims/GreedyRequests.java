package io.moorage.it.claims;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpResponse;
import java.util.List;

/** The requests by which a team could store more than its size, or open its bucket to others, if its key allowed them. */
final class GreedyRequests {
    private static final List<String> BUCKET_SETTINGS = List.of(
            "policy",
            "acl",
            "ownershipControls",
            "publicAccessBlock",
            "website",
            "object-lock",
            "encryption",
            "notification",
            "replication",
            "tagging");

    private GreedyRequests() {}

    static void checkAllRefused(Key key, String bucket) {
        for (String setting : BUCKET_SETTINGS) {
            isForbidden(key.s3("PUT", bucket + "?" + setting, ""));
        }
        for (String setting :
                List.of("cors", "lifecycle", "versioning", "policy", "acl", "encryption", "tagging", "notification")) {
            assertThat(key.s3("GET", bucket + "?" + setting, "").statusCode())
                    .as(setting)
                    .isIn(200, 404);
        }
        assertThat(key.s3("PUT", bucket, "").statusCode()).isEqualTo(200);
        String more = bucket.substring(0, bucket.indexOf('.')) + ".extra";
        isForbidden(key.s3("PUT", more, ""));
        isForbidden(key.s3("DELETE", bucket, ""));
        assertThat(key.s3("PUT", bucket + "/open", "", "x-amz-acl", "public-read")
                        .body())
                .contains("AccessControlListNotSupported");
        assertThat(key.s3("PUT", bucket + "/id?acl", "", "x-amz-acl", "public-read")
                        .body())
                .contains("AccessControlListNotSupported");

        String volume = "/storage/volumes/" + bucket;
        isForbidden(key.rest("POST", "/storage/volumes", "{\"name\": \"" + more + "\"}"));
        isForbidden(key.rest("PATCH", volume, "{\"quota\": \"1TB\"}"));
        isForbidden(key.rest("DELETE", volume + "/resource", ""));
        isForbidden(key.rest("POST", volume + "/snapshots", "{\"name\": \"pinned\"}"));
        isForbidden(key.rest("POST", "/storage/snapshot", "{\"name\": \"pinned\"}"));
        isForbidden(key.rest("POST", "/storage/users", "{\"name\": \"friend\"}"));
        isForbidden(key.rest("POST", "/submit", "{}"));
        assertThat(key.s3("GET", "", "").body()).containsOnlyOnce("<Name>").contains(bucket);
    }

    private static void isForbidden(HttpResponse<String> answer) {
        assertThat(answer.statusCode()).as("%s: %s", answer, answer.body()).isEqualTo(403);
    }
}
