package io.moorage.it.api;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import com.google.common.base.Splitter;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.cli.MoorageCommand;
import io.moorage.cli.rest.AccessKey;
import io.moorage.cli.terminal.Console;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatusBuilder;
import io.moorage.it.RestClient;
import io.moorage.it.S3Fixture;
import io.moorage.it.TestUsers;
import io.moorage.protocol.v1.JobList;
import io.moorage.protocol.v1.JobOwner;
import io.moorage.protocol.v1.JobState;
import io.moorage.protocol.v1.JobStatus;
import io.moorage.protocol.v1.ListJobsRequest;
import io.moorage.protocol.v1.MoverServiceGrpc;
import io.moorage.testkit.FreePorts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** GET /storage/jobs and the commands that use it, with a mover that only lists prepared jobs. */
@ExtendWith(S3Fixture.class)
class JobListTest {
    private static final String ODD = "a\u001b[2J\nb";
    private static final String ODD_ESCAPED = "a\\u001b[2J\\nb";
    private static final long BUDGET = 50 << 20;

    private static final JobStatus BACKUP = job("backup/1", "backup", "photos", JobState.JOB_STATE_RUNNING)
            .setOwner(JobOwner.newBuilder().setKind("Backup").setName("nightly"))
            .setWhat("copying to s3://b")
            .setWhy("Backup nightly asks for it")
            .setDoneBytes(1L << 30)
            .setLeftBytes(3L << 30)
            .setBytesPerSecond(BUDGET)
            .setSecondsLeft(120)
            .setStartedMs(1000)
            .build();
    private static final JobStatus FAILING = job(ODD, "rewrite", ODD, JobState.JOB_STATE_RETRYING)
            .setWhat(ODD)
            .setWhy(ODD)
            .setError(ODD + "x".repeat(4000) + "end")
            .setDoneBytes(-1)
            .setLeftBytes(Long.MAX_VALUE)
            .setBytesPerSecond(-1)
            .setSecondsLeft(-1)
            .setFailures(-1)
            .setFailingSinceMs(2000)
            .build();
    private static final JobStatus IDLE =
            job("audit", "audit", "", JobState.JOB_STATE_IDLE).build();

    private static final int PORT = FreePorts.one();

    private static volatile List<JobStatus> jobs = List.of();
    private static Server mover;
    private static @Nullable String formerAddress;

    @TempDir
    Path directory;

    private final ByteArrayOutputStream output = new ByteArrayOutputStream();

    private static JobStatus.Builder job(String id, String kind, String volume, JobState state) {
        return JobStatus.newBuilder().setId(id).setKind(kind).setVolume(volume).setState(state);
    }

    @BeforeAll
    static void announceMover() throws Exception {
        S3Fixture.volume("a-jobless");
        startMover();
        formerAddress = S3Fixture.cluster().get().getStatus().moverAddress();
        setAddress("127.0.0.1:" + PORT);
    }

    @AfterAll
    static void removeMover() {
        setAddress(formerAddress);
        mover.shutdownNow();
    }

    private static void setAddress(@Nullable String address) {
        StorageCluster cluster = S3Fixture.cluster().get();
        cluster.setStatus(StorageClusterStatusBuilder.builder(cluster.getStatus())
                .moverAddress(address)
                .build());
        S3Fixture.kubernetes().resource(cluster).updateStatus();
    }

    private static void startMover() throws IOException {
        mover = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), PORT))
                .addService(new MoverServiceGrpc.MoverServiceImplBase() {
                    @Override
                    public void listJobs(ListJobsRequest request, StreamObserver<JobList> answer) {
                        JobList.Builder list = JobList.newBuilder().setBytesPerSecond(BUDGET);
                        jobs.stream()
                                .filter(job -> request.getWithIdle() || job.getState() != JobState.JOB_STATE_IDLE)
                                .forEach(list::addJobs);
                        answer.onNext(list.build());
                        answer.onCompleted();
                    }
                })
                .build()
                .start();
    }

    @BeforeEach
    void prepareJobs() {
        jobs = List.of(BACKUP, FAILING, IDLE);
        await().atMost(Duration.ofMinutes(1)).until(() -> ids("").contains(BACKUP.getId()));
    }

    private static RestClient rest() {
        return new RestClient(S3Fixture.api().toString());
    }

    private static HttpResponse<byte[]> get(String query) throws Exception {
        return rest().send("GET", "/storage/jobs" + query, null);
    }

    private static List<String> ids(String query) throws Exception {
        return RestClient.json(get(query)).findValuesAsText("id");
    }

    @Test
    void routeDescribesJobsAsItsDocumentSays() throws Exception {
        JsonNode answer = RestClient.json(get(""));
        assertThat(answer.path("budgetBytesPerSecond").asLong()).isEqualTo(BUDGET);
        assertThat(answer.at("/items/1")).isEqualTo(new ObjectMapper().readTree("""
                {"id": "backup/1", "kind": "backup", "volume": "photos", "owner": {"kind": "Backup", "name": "nightly"},
                 "state": "running", "what": "copying to s3://b", "why": "Backup nightly asks for it", "waitsFor": null,
                 "doneBytes": 1073741824, "leftBytes": 3221225472, "bytesPerSecond": 52428800, "secondsLeft": 120,
                 "startedAt": "1970-01-01T00:00:01Z", "lastError": null, "failures": 0, "failingSince": null}"""));
        JsonNode failing = answer.at("/items/0");
        assertThat(failing.path("lastError").asText()).isEqualTo(FAILING.getError());
        assertThat(failing.path("doneBytes").asLong()).isEqualTo(Long.MAX_VALUE);
        assertThat(failing.path("failures").asLong()).isEqualTo(0xffff_ffffL);
        JsonNode schemas = new YAMLMapper()
                .readTree(rest().send("GET", "/openapi", null).body())
                .at("/components/schemas");
        assertThat(fields(schemas.at("/Jobs/properties"))).isEqualTo(fields(answer));
        assertThat(fields(schemas.at("/Job/properties"))).isEqualTo(fields(failing));
    }

    private static List<String> fields(JsonNode object) {
        return object.propertyStream().map(Map.Entry::getKey).toList();
    }

    @Test
    void routeFiltersAndRefusesUnknownValues() throws Exception {
        assertThat(ids("?all=true")).containsExactly(ODD, "backup/1", "audit");
        assertThat(ids("?volume=photos")).containsExactly("backup/1");
        assertThat(ids("?kind=audit&all=true")).containsExactly("audit");
        assertThat(RestClient.json(get("?volume=a-jobless")).path("total").asInt(-1))
                .isZero();
        assertRefused("?kind=backups", 400, "invalid-argument", "kind 'backups' must be one of restore, replication,");
        assertRefused("?all=yes", 400, "invalid-argument", "must be true or false");
        assertRefused("?volume=fotos", 404, "volume-not-found", "a-jobless");
    }

    private static void assertRefused(String query, int status, String code, String detail) throws Exception {
        HttpResponse<byte[]> response = get(query);
        RestClient.assertProblem(response, status, code);
        assertThat(RestClient.text(response)).contains(detail);
    }

    @Test
    void routeNeedsTheRoleViewer() throws Exception {
        for (ClusterRole role : List.of(ClusterRole.METRICS, ClusterRole.VIEWER)) {
            String user = "jobs-of-" + role;
            RestClient client = new RestClient(
                    S3Fixture.api().toString(),
                    TestUsers.basic(S3Fixture.users().create(user, role, List.of())));
            RestClient.assertStatus(client.send("GET", "/storage/jobs", null), role == ClusterRole.VIEWER ? 200 : 403);
            S3Fixture.users().delete(user);
        }
    }

    @Test
    void longListIsCutButKeepsFailingJobs() throws Exception {
        jobs = Stream.concat(Collections.nCopies(1500, BACKUP).stream(), Stream.of(FAILING))
                .toList();
        assertThat(ids("")).hasSize(1000).startsWith(ODD);
        assertThat(moorage("jobs")).contains("and 501 more; --volume or --kind shows them");
    }

    @Test
    void commandShowsTextsInFullAndEscaped() throws Exception {
        assertThat(moorage("jobs", "--volume", "photos")).isEqualTo("""
                KIND    VOLUME  STATE    PROGRESS                                    WHAT
                backup  photos  running  1.0 GiB of 4.0 GiB, 50.0 MiB/s, 2 min left  copying to s3://b
                  why: Backup nightly asks for it

                Budget: 50.0 MiB/s for all jobs together.
                """);
        assertThat(moorage("jobs", "--kind", "rewrite"))
                .contains(
                        "8.0 EiB of 8.0 EiB, 8.0 EiB/s, 2562047788015216 h left",
                        "\n  why: " + ODD_ESCAPED + "\n",
                        "4294967295 times since 1970-01-01T00:00:02Z: " + ODD_ESCAPED + "x".repeat(4000) + "end\n")
                .doesNotContain("\u001b");
        assertThat(moorage("jobs", "--kind", "audit", "--all")).contains("audit  -       idle   -\n");
        assertThat(moorage("jobs", "--kind", "audit")).startsWith("No job of the kind audit has work to do. --all");
        assertThat(new ObjectMapper().readTree(moorage("jobs", "--json"))).isEqualTo(RestClient.json(get("")));
    }

    @Test
    void statusNamesJobsThatKeepFailing() throws Exception {
        JobStatus recent = FAILING.toBuilder()
                .setKind("balance")
                .setFailingSinceMs(System.currentTimeMillis())
                .build();
        jobs = List.of(BACKUP, FAILING, recent);
        assertThat(moorage("status").lines().filter(line -> line.contains(" has failed since ")))
                .singleElement()
                .asString()
                .startsWith("  Rewrite of " + ODD_ESCAPED + " has failed");
    }

    @Test
    void watchSurvivesARestartOfTheMover() throws Exception {
        jobs = List.of(BACKUP);
        Thread watch = start(Optional.empty(), "jobs", "--watch");
        try {
            awaitOutput("\tbackup/1\tphotos\trunning\t1.0 GiB of 4.0 GiB");
            mover.shutdownNow().awaitTermination();
            try {
                assertRefused("", 503, "unavailable", "kubectl describe pods");
                awaitOutput("still trying: the mover at 127.0.0.1:" + PORT + " does not answer");
                jobs = List.of(FAILING);
            } finally {
                startMover();
            }
            awaitOutput("\tbackup/1\tphotos\tgone");
        } finally {
            watch.interrupt();
            watch.join();
        }
        assertThat(output.toString(UTF_8))
                .containsOnlyOnce("\trunning\t")
                .containsOnlyOnce("still trying")
                .contains("the mover answers again", "\tretrying\t")
                .doesNotContain("\u001b");
    }

    @Test
    void watchRedrawsWhatFitsOnTheScreen() throws Exception {
        jobs = Collections.nCopies(50, BACKUP);
        Thread watch = start(Optional.of(new Console.Screen(10, 120)), "jobs", "--watch");
        try {
            await().atMost(Duration.ofMinutes(1)).until(() -> frames().size() > 2);
        } finally {
            watch.interrupt();
            watch.join();
        }
        assertThat(frames().get(1).lines())
                .hasSize(9)
                .endsWith("... more without --watch")
                .first()
                .asString()
                .startsWith("KIND");
    }

    private List<String> frames() {
        return Splitter.on("\033[H\033[J").splitToList(output.toString(UTF_8));
    }

    private void awaitOutput(String text) {
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(output.toString(UTF_8)).contains(text));
    }

    private Thread start(Optional<Console.Screen> screen, String... arguments) throws IOException {
        Map<String, String> environment = environment();
        Thread command = new Thread(() -> MoorageCommand.run(console(screen), environment, arguments));
        command.start();
        return command;
    }

    /** Runs a command that succeeds, and returns all that it printed. */
    private String moorage(String... arguments) throws IOException {
        output.reset();
        int exitCode = MoorageCommand.run(console(Optional.empty()), environment(), arguments);
        assertThat(exitCode).as(output.toString(UTF_8)).isZero();
        return output.toString(UTF_8);
    }

    private Console console(Optional<Console.Screen> screen) {
        PrintStream stream = new PrintStream(output, true, UTF_8);
        return new Console(InputStream.nullInputStream(), stream, stream, screen.isPresent(), screen);
    }

    private Map<String, String> environment() throws IOException {
        Path key = directory.resolve("key");
        new AccessKey(TestUsers.ADMIN.id(), TestUsers.ADMIN.secret()).write(key);
        return Map.of("MOORAGE_API", S3Fixture.api().toString(), "MOORAGE_CREDENTIALS", key.toString());
    }
}
