package io.moorage.it.console;

import static io.moorage.it.console.ConsoleAccessTest.send;
import static io.moorage.protocol.PercentCoding.encode;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.moorage.api.users.Users.AccessGrant.Access;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.volumes.VolumeSettings.Effect;
import io.moorage.console.ConsoleRoutes.ConsoleRoute;
import io.moorage.console.ConsoleRoutes.Guard;
import io.moorage.crds.VolumeSpec;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.it.access.StaffIssuer;
import io.moorage.it.console.ConsoleAccessTest.Login;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Every form of the console saves against the state that its page showed. A new action fails here until it has a case or a reason. */
@ExtendWith(S3Fixture.class)
class ConsoleConflictsTest {
    private static final List<String> CHANGE_NO_DATA = List.of("sign-out", "selection-download");

    private static final List<String> ONLY_CREATE = List.of(
            "volume-create",
            "volume-clone",
            "volume-bring-back",
            "folder-create",
            "snapshot-create",
            "user-create",
            "expiry-add",
            "selection-restore",
            "node-add");

    /** Their pages show names, not versions. An upload asks before it replaces, and a restore keeps the former state in a snapshot. */
    private static final List<String> ACT_ON_NAMES = List.of("upload", "restore", "selection-delete", "node-maintain");

    /** Only an operator lists deleted volumes, so ConsoleJourneys tests the second. */
    private static final List<String> HAVE_OWN_TESTS = List.of("share", "volume-erase");

    private static final String FILE = "file?volume=@&path=a";
    private static final String RULES = "rules?volume=@";
    private static final String SETTINGS = "settings?volume=@";
    private static final String USER = "user?user=@";
    private static final String POLICY = """
            text={"Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::@/#"}]}""";

    private static Login admin;

    interface SceneStep {
        void run(ConsoleScene scene) throws Exception;
    }

    /**
     * A form, and a change that another person makes while it is open. Without such a change, the other person uses the same form.
     * In the texts, @ stands for the name of the volume and its user, and # for a number that differs between the people.
     */
    record FormCase(String route, String page, String typed, SceneStep before, SceneStep meanwhile) {
        FormCase(String route, String page, String typed) {
            this(route, page, typed, scene -> {}, null);
        }

        FormCase after(SceneStep step) {
            return new FormCase(route, page, typed, step, meanwhile);
        }

        FormCase against(SceneStep step) {
            return new FormCase(route, page, typed, before, step);
        }

        @Override
        public String toString() {
            return route;
        }
    }

    private record OpenedForm(String url, String fields) {
        HttpResponse<String> submit(int number) throws Exception {
            return send(admin, "POST", url, fields.replace("#", Integer.toString(number)));
        }
    }

    @BeforeAll
    static void signIn() throws Exception {
        admin = ConsoleAccessTest.signIn(TestUsers.ADMIN);
    }

    /** Forms that are compared within the write. */
    static Stream<FormCase> editors() {
        return Stream.of(
                new FormCase("file-text", FILE, "text=#"),
                new FormCase("file-metadata", FILE, "type=text/x-#"),
                new FormCase("policy", "policy?volume=@", POLICY),
                new FormCase("settings", SETTINGS, "/quota/entries=10#"),
                new FormCase("retention", RULES, "mode=Governance&unit=Days&period=#&confirm=@")
                        .after(ConsoleScene::enableVersioning));
    }

    static Stream<FormCase> forms() {
        SceneStep write = scene -> scene.put("a");
        SceneStep snapshot = scene -> scene.post("snapshot-create", "name=s", 200);
        SceneStep otherUser = scene -> {
            S3Fixture.users().delete(scene.volume);
            S3Fixture.users().create(scene.volume, ClusterRole.VIEWER, List.of());
        };
        return Stream.concat(
                editors(),
                Stream.of(
                        new FormCase("file-tags", FILE, "name=n&value=#"),
                        new FormCase("rename", FILE, "to=b").against(write),
                        new FormCase("delete", FILE, "confirm=a").against(write),
                        new FormCase("file-version", FILE, "").against(write).after(scene -> {
                            scene.enableVersioning();
                            write.run(scene);
                        }),
                        new FormCase("manifest", "manifest?volume=@", "")
                                .against(scene -> patch(scene, "{'maxEntries': 9}")),
                        new FormCase("encryption", SETTINGS, "keySecret=key-#"),
                        new FormCase("versioning", RULES, ""),
                        new FormCase("expiry-remove", RULES, "")
                                .after(scene -> expireAfter(scene, 8))
                                .against(scene -> expireAfter(scene, 9)),
                        new FormCase("snapshot-delete", "time?volume=@&state=s", "confirm=s")
                                .after(snapshot)
                                .against(scene -> {
                                    scene.post("snapshot-delete", "state=s&confirm=s", 200);
                                    snapshot.run(scene);
                                }),
                        new FormCase("volume-delete", "volume?volume=@", "confirm=@").against(scene -> {
                            scene.administer("DELETE", "/storage/volumes/" + scene.volume + "?force=true", "");
                            scene.s3.createBucket(b -> b.bucket(scene.volume));
                        }),
                        new FormCase("user", USER, "clusterRole=None")
                                .against(scene -> scene.administer(
                                        "PATCH", "/storage/users/" + scene.volume, "{'suspended': true}")),
                        new FormCase("user-key", USER, "").against(otherUser),
                        new FormCase("user-delete", USER, "confirm=@").against(otherUser)));
    }

    private static void expireAfter(ConsoleScene scene, int days) {
        patch(scene, "{'lifecycle': [{'id': 'r', 'tags': {'z': '1', 'a': '2'}, 'expirationDays': " + days + "}]}");
    }

    private static void patch(ConsoleScene scene, String json) {
        S3Fixture.plane()
                .settings()
                .update(
                        scene.volume,
                        spec -> {
                            KubernetesSerialization converter = new KubernetesSerialization();
                            ObjectNode fields = converter.convertValue(spec, ObjectNode.class);
                            fields.setAll(Serialization.unmarshal(json.replace('\'', '"'), ObjectNode.class));
                            return converter.convertValue(fields, VolumeSpec.class);
                        },
                        Effect.ON_API_SERVERS);
    }

    /** Reads a form from its page. The typed fields come first, so they override the shown ones. */
    private static OpenedForm open(FormCase form, ConsoleScene scene) throws Exception {
        String page =
                send(admin, "GET", form.page.replace("@", scene.volume), "").body();
        Matcher found = Pattern.compile("(?s)hx-post=\"(" + form.route + "\\?[^\"]*)(.*?)</(form|td)>")
                .matcher(page);
        assertThat(found.find()).as(page).isTrue();
        StringBuilder fields = new StringBuilder(form.typed.replace("@", scene.volume));
        Matcher setting =
                Pattern.compile("name=\"was([^\"]+)\"(?: value=\"([^\"]*))?").matcher(found.group(2));
        while (setting.find()) {
            String pair = setting.group(1) + "=" + encode(Objects.toString(setting.group(2), ""));
            fields.append('&').append(pair).append("&was").append(pair);
        }
        Matcher text = Pattern.compile("<textarea[^>]*>([^<]*)").matcher(found.group(2));
        if (text.find()) {
            fields.append("&text=").append(encode(text.group(1)));
        }
        return new OpenedForm(found.group(1).replace("&amp;", "&"), fields.toString());
    }

    private static void assertStatus(HttpResponse<String> response, Integer... expected) {
        assertThat(response.statusCode()).as(response.body()).isIn(List.of(expected));
    }

    private static ConsoleScene prepare(String prefix, FormCase form) throws Exception {
        ConsoleScene scene = new ConsoleScene(prefix + form.route, "", Access.ADMIN);
        scene.put("a");
        form.before.run(scene);
        return scene;
    }

    @Test
    void everyActionHasACaseOrAReason() {
        assertThat(ConsoleAccessTest.all()
                        .filter(route ->
                                route.guard() == Guard.LOGIN && route.method().equals("POST"))
                        .map(ConsoleRoute::name))
                .containsExactlyInAnyOrderElementsOf(Stream.of(
                                forms().map(FormCase::route).toList(),
                                CHANGE_NO_DATA,
                                ONLY_CREATE,
                                ACT_ON_NAMES,
                                HAVE_OWN_TESTS)
                        .flatMap(List::stream)
                        .toList());
    }

    @ParameterizedTest
    @MethodSource("forms")
    void aStaleFormChangesNothingAndAFreshOneSaves(FormCase form) throws Exception {
        try (ConsoleScene scene = prepare("stale-", form)) {
            OpenedForm stale = open(form, scene);
            if (form.meanwhile == null) {
                assertStatus(stale.submit(1), 200);
            } else {
                form.meanwhile.run(scene);
            }
            OpenedForm fresh = open(form, scene);
            HttpResponse<String> refusal = stale.submit(2);
            assertThat(refusal.statusCode()).as(form.route).isIn(409, 412);
            assertThat(refusal.body()).contains("changed");
            assertThat(open(form, scene)).isEqualTo(fresh);
            assertStatus(fresh.submit(2), 200);
        }
    }

    @Test
    void aPersonSharesOnlyTheContentThatThePageShowed() throws Exception {
        FormCase form = new FormCase("share", FILE, "seconds=60");
        try (ConsoleScene scene = prepare("stale-", form);
                StaffIssuer issuer = new StaffIssuer()) {
            scene.administer(
                    "PATCH", "/storage/users/" + scene.volume, "{'subjects': [{'kind': 'Group', 'name': 'sharers'}]}");
            Login ann = issuer.signIn(List.of("sharers"));
            OpenedForm stale = open(form, scene);
            scene.put("a");
            assertStatus(send(ann, "POST", stale.url, form.typed), 409);
            assertStatus(send(ann, "POST", open(form, scene).url, form.typed), 200);
        }
    }

    @ParameterizedTest
    @MethodSource("editors")
    void oneOfSeveralSimultaneousSavesWins(FormCase form) throws Exception {
        ExecutorService people = Executors.newFixedThreadPool(3);
        try (ConsoleScene scene = prepare("raced-", form)) {
            OpenedForm shown = open(form, scene);
            List<Integer> statuses = new ArrayList<>();
            for (Future<Integer> status : people.invokeAll(Stream.of(1, 2, 3)
                    .<Callable<Integer>>map(number -> () -> shown.submit(number).statusCode())
                    .toList())) {
                statuses.add(status.get());
            }
            assertThat(statuses).as(form.route).containsOnlyOnce(200).isSubsetOf(200, 409, 412);
        } finally {
            people.shutdownNow();
        }
    }
}
