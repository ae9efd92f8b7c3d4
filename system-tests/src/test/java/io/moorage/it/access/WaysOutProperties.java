package io.moorage.it.access;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.api.users.Users.AccessGrant;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.it.S3Fixture;
import io.moorage.it.access.DrawnRights.Needs;
import io.moorage.it.access.SecretsScene.Secret;
import io.moorage.it.access.WayOut.Reach;
import io.moorage.it.console.ConsoleAccessTest;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;
import net.jqwik.api.lifecycle.AfterContainer;
import net.jqwik.api.lifecycle.BeforeContainer;

/**
 * Compares every {@link WayOut} with the four plain reads of S3: GetObject and ListObjects, each also for versions. No way may give what
 * they deny, or withhold what they allow. The exceptions in {@link #mustWork} are those of docs/reference/access.md. {@link ThreeAnswers}
 * compares {@code moorage can} and the console's listing with S3.
 */
class WaysOutProperties {
    /** Routes whose answers have no name or content that the request does not have. */
    private static final String SILENT = """
            GET /, GET /openapi, GET /version, GET /storage/(metrics|health|health/live|health/ready|jobs|whoami|traffic|cluster|volumes),
            (GET|PUT|PATCH) /storage/config, [A-Z]+ /storage/(nodes|groups|users|notification-targets)(/.*)?, POST /storage/snapshot,
            (GET|PUT|PATCH|DELETE) ~, (GET|DELETE) ~/resource, GET ~/protection, PUT ~/files/., DELETE ~/files, POST ~/(batch|check-contents),
            GET ~/mounts, DELETE ~/mounts/.lease., (GET|POST|DELETE) ~/snapshots(/.name.)?, POST /leases/.volume., GET /is_leader,
            GET /log/.volume.(/commands/.index./commit)?, [A-Z]+ /changes/.volume./cursors(/.name.)?,
            (GET|DELETE) /changes/.volume./webhooks(/.name.)?, S3 GET /, S3 (PUT|DELETE|HEAD|POST) /.bucket.([?]delete)?,
            S3 [A-Z]+ /.bucket.[?](location|versioning|tagging|cors|policy|policyStatus|acl|lifecycle|object-lock|encryption|abac|session),
            S3 [A-Z]+ /.bucket.[?](publicAccessBlock|ownershipControls|requestPayment|logging|accelerate|website|metadata[A-Za-z]+),
            S3 [A-Z]+ /.bucket.[?](analytics|inventory|metrics|intelligent-tiering), S3 (GET|DELETE) /.bucket.[?](notification|replication),
            S3 (PUT|DELETE|POST) /.bucket./.key.([?](uploads|uploadId|restore|encryption|select))?,
            S3 [A-Z]+ /.bucket./.key.[?](torrent|annotation), console (POST|PUT|DELETE) (?!selection-download).*,
            console GET (|asset|sign-in|callback|nodes|volumes|volume|settings|rules|policy|manifest|users|user)""";

    /** Routes that are plain reads themselves, with an IAM action of their own. */
    private static final String PLAIN = """
            S3 GET /.bucket.[?]uploads, S3 GET /.bucket./.key.[?](attributes|uploadId),
            S3 [A-Z]+ /.bucket./.key.[?](tagging|acl|retention|legal-hold)""";

    /** Routes that need another scene, and pass the same check as a row: that of the log, a transaction, a lease or a copy. */
    private static final String LIKE_A_ROW = """
            POST /(submit|wait_commit), GET /get_commit(s_since)?, (PUT|DELETE) /kv/.volume./., DELETE /leases/.volume./.lease.,
            S3 PUT /.bucket./.key.[?]renameObject, POST ~/replication""";

    private static AutoCloseable cluster;
    private static StaffIssuer issuer;

    @BeforeContainer
    static void start() throws Exception {
        cluster = S3Fixture.borrow();
        issuer = new StaffIssuer();
    }

    @AfterContainer
    static void stop() throws Exception {
        issuer.close();
        cluster.close();
    }

    @Example
    void everyRouteHasItsRow() {
        String others = String.join(", ", SILENT, PLAIN, LIKE_A_ROW)
                .replaceAll(",\\s", "|")
                .replace("~", "/storage/volumes/.volume.");
        Stream<String> routes = Stream.of(
                        S3Fixture.routes().stream().map(route -> route.method() + " " + route.path()),
                        S3Fixture.s3RequestLines().stream().map(line -> "S3 " + line),
                        ConsoleAccessTest.all().map(route -> "console " + route.method() + " " + route.name()))
                .flatMap(each -> each);
        assertThat(routes.filter(route -> !route.matches(others)))
                .as("give a new route a row in WayOut")
                .containsExactlyInAnyOrderElementsOf(
                        WayOut.ALL.stream().flatMap(WayOut::routeLines).toList());
    }

    /** These draw a grant for a prefix of a public bucket, and denials by version id, of versions, by prefix, by transport, by referer and by tag. */
    @Example
    void eachKindOfDenial() throws Exception {
        for (long seed : List.of(231169208, 116, 126, 167, 233, 346, 432)) {
            everyWayOutAgreesWithThePlainReads(seed);
        }
    }

    @Property(tries = 2, seed = "17", shrinking = ShrinkingMode.OFF, edgeCases = EdgeCasesMode.NONE)
    void everyWayOutAgreesWithThePlainReads(@ForAll long seed) throws Exception {
        try (SecretsScene scene = new SecretsScene(seed, seed % 2 == 0 ? Optional.of(issuer) : Optional.empty())) {
            WayOut.prepare(scene);
            Set<Secret> allowed = new HashSet<>();
            for (Secret secret : scene.secrets) {
                if (isAllowed(scene, secret)) {
                    allowed.add(secret);
                }
            }
            List<String> faults = new ArrayList<>();
            for (WayOut way : WayOut.ALL) {
                for (String directory : SecretsScene.DIRECTORIES) {
                    faults.addAll(faults(scene, allowed, way, directory));
                }
            }
            assertThat(faults)
                    .as("seed %d, %s, %s, policy %s", seed, scene.rights.grant(), scene.rights.role(), scene.policy())
                    .isEmpty();
        }
    }

    /** The reader is first a user who gets a grant, and then a person who joins the group of an old user. */
    @Example
    void laterReaderGetsNothingThatTheVolumeNoLongerKeeps() throws Exception {
        long seed = SecretsScene.seedWithoutVersionsOrAllow();
        for (boolean isPerson : List.of(false, true)) {
            try (SecretsScene scene = new SecretsScene(seed, isPerson ? Optional.of(issuer) : Optional.empty())) {
                assertThat(scene.authorization).startsWith(isPerson ? "Bearer" : "Basic");
                scene.deleteSnapshots();
                scene.rights = new DrawnRights(
                        Optional.of(new AccessGrant(scene.volume, "", AccessGrant.Access.READ_WRITE)),
                        ClusterRole.NONE,
                        List.of());
                scene.datesGrants = !isPerson;
                WayOut.prepare(scene);
                Set<Secret> present = scene.secrets.stream()
                        .filter(secret -> WayOut.includes("NC", secret.kind()))
                        .collect(Collectors.toSet());
                List<String> faults = new ArrayList<>();
                for (WayOut way : WayOut.ALL) {
                    // A mount fails without its snapshot, and uses the access key of the old user.
                    if (!way.name().equals("mounted snapshot")
                            && !(isPerson && way.name().equals("mount"))) {
                        faults.addAll(faults(scene, present, way, "a/"));
                    }
                }
                assertThat(faults).as("seed %d, a person: %b", seed, isPerson).isEmpty();
            }
        }
    }

    /** These draw a hidden folder, for a user with a grant and for one whom only the policy admits. */
    @Example
    void rulesAboutFolders() throws Exception {
        for (long seed : List.of(-7, -8)) {
            everyWayOutAgreesWithThePlainReads(seed);
        }
    }

    @Property(tries = 1, seed = "17", shrinking = ShrinkingMode.OFF, edgeCases = EdgeCasesMode.NONE)
    void canAndTheConsoleAgreeWithS3(@ForAll long seed) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        try (SecretsScene scene = new SecretsScene(seed)) {
            ThreeAnswers answers = new ThreeAnswers(scene);
            List<String> faults = new ArrayList<>();
            for (int i = 0; i < Integer.getInteger("moorage.test.policies", 10); i++) {
                scene.apply(
                        i % 5 == 0
                                ? DrawnRights.draw(random, scene.volume)
                                : DrawnRights.drawForFolders(random, scene.volume));
                List<String> found = answers.compare();
                if (!found.isEmpty()) {
                    faults.add("\n%s, %s, policy %s: %s"
                            .formatted(scene.rights.grant(), scene.rights.role(), scene.policy(), found));
                }
            }
            assertThat(faults).as("seed %d", seed).isEmpty();
        }
    }

    private static boolean isAllowed(SecretsScene scene, Secret secret) throws Exception {
        String prefix = "prefix=" + secret.directory();
        return switch (secret.kind()) {
            case NAME -> mayGet(scene, "?" + prefix) || mayGet(scene, "") || mayGet(scene, "?versions&" + prefix);
            case FORMER_NAME -> mayGet(scene, "?versions&" + prefix) || mayGet(scene, "?versions");
            case CONTENT -> mayGet(scene, "/" + secret.key());
            // Without versioning, only the snapshot has the former version with its tags.
            case FORMER_CONTENT ->
                mayGet(scene, "/" + secret.key() + "?versionId=" + secret.version())
                        || (!scene.isVersioned && mayGet(scene, "/.snapshot/s/" + secret.key() + "?versionId=null"));
        };
    }

    private static boolean mayGet(SecretsScene scene, String target) throws Exception {
        String answer = scene.s3("GET", target, "");
        assertThat(answer).containsPattern("^(200|403|404)");
        return !answer.startsWith("403");
    }

    private static List<String> faults(SecretsScene scene, Set<Secret> allowed, WayOut way, String directory)
            throws Exception {
        boolean isForOneKey = way.reach() == Reach.OBJECT || way.reach() == Reach.KEY;
        String asked = isForOneKey ? scene.kept(directory) : directory;
        String seen = way.attempt().run(scene, directory);
        boolean mustWork = mustWork(scene, allowed, way, way.reach() == Reach.VOLUME ? "" : asked);
        List<String> faults = new ArrayList<>();
        for (Secret secret : scene.secrets) {
            boolean isSeen = seen.contains(secret.word())
                    || seen.contains(
                            Base64.getEncoder().encodeToString(secret.word().getBytes(UTF_8)));
            boolean isDue = mustWork
                    && secret.key().startsWith(asked)
                    && WayOut.includes(way.gives(), secret.kind())
                    && (way.reach() != Reach.DELIVERY || secret.isLate());
            if (isSeen && !allowed.contains(secret) && !asked.contains(secret.word())) {
                faults.add("\n" + way.name() + " gives the " + secret.kind() + " of " + secret.key());
            } else if (!isSeen && allowed.contains(secret) && isDue) {
                faults.add("\n" + way.name() + " withholds the " + secret.kind() + " of " + secret.key() + ": " + seen);
            }
        }
        return faults;
    }

    private static boolean mustWork(SecretsScene scene, Set<Secret> allowed, WayOut way, String prefix) {
        DrawnRights rights = scene.rights;
        boolean canDecide = !rights.hasDenyThat(Needs.OBJECT)
                && !rights.mayHideSome(prefix)
                && !(way.reach() == Reach.DELIVERY && rights.hasDenyThat(Needs.REQUEST));
        return (way.reach() == Reach.OBJECT || (canDecide && rights.grants(way.grant(), prefix)))
                && scene.secrets.stream()
                        .filter(secret ->
                                secret.key().startsWith(prefix) && WayOut.includes(way.needs(), secret.kind()))
                        .allMatch(allowed::contains);
    }
}
