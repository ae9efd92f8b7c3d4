package io.moorage.it.access;

import static io.moorage.it.access.SecretsScene.text;
import static io.moorage.it.console.ConsoleAccessTest.send;
import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.AccessGrant.Access;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.testkit.FreePorts;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Whatever role and grant a user has, it sees the URL of a webhook exactly if it can delete that webhook. */
@NullMarked
@ExtendWith(S3Fixture.class)
class WebhookUrlsTest {
    private static final String VOLUME = "webhook-urls";
    private static final String WEBHOOKS = "/changes/" + VOLUME + "/webhooks";
    private static final String WEBHOOK = WEBHOOKS + "/deploy";

    private static String call(AccessKey key, String method, String path, String body) throws Exception {
        return text(
                send(method, path, body, "Authorization", TestUsers.basic(key), "Content-Type", "application/json"));
    }

    private static String create(AccessKey owner, String url) throws Exception {
        return call(owner, "PUT", WEBHOOK, "{\"url\": \"" + url + "\", \"secret\": \"a secret of some length\"}");
    }

    @Test
    void onlyUsersWhoMayDeleteAWebhookSeeMoreThanItsHost() throws Exception {
        S3Fixture.volume(VOLUME);
        TestUsers users = S3Fixture.users();
        String origin = "http://127.0.0.1:" + FreePorts.one();
        AccessKey owner =
                users.create("url-owner", ClusterRole.NONE, List.of(new AccessGrant(VOLUME, "", Access.READ_ONLY)));
        List<AccessKey> callers = new ArrayList<>(List.of(owner));
        for (ClusterRole role : ClusterRole.values()) {
            for (Access access : Access.values()) {
                callers.add(users.create("url-" + callers.size(), role, List.of(new AccessGrant(VOLUME, "", access))));
            }
        }
        try {
            for (AccessKey caller : callers) {
                assertThat(create(owner, origin + "/hooks/hush?token=hush")).startsWith("201");
                List<String> answers = List.of(call(caller, "GET", WEBHOOKS, ""), call(caller, "GET", WEBHOOK, ""));
                assertThat(call(caller, "GET", "/storage/health", "")).doesNotContain("hush");
                boolean hasDeleted = call(caller, "DELETE", WEBHOOK, "").startsWith("204");
                assertThat(answers)
                        .as("%s", caller.user())
                        .allMatch(answer -> answer.contains("hush") == hasDeleted)
                        .allMatch(answer -> !answer.contains("\"url\"") || answer.contains(origin));
                call(owner, "DELETE", WEBHOOK, "");
            }
            assertThat(create(owner, origin.replace("//", "//ann:hush@")))
                    .startsWith("400")
                    .doesNotContain("hush");
        } finally {
            callers.forEach(caller -> users.delete(caller.user().name()));
            call(TestUsers.ADMIN, "DELETE", "/storage/volumes/" + VOLUME + "?force=true", "");
        }
    }
}
