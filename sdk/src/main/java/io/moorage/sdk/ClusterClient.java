package io.moorage.sdk;

import io.moorage.sdk.http.ApiClient;
import io.moorage.sdk.http.ApiRequest;
import io.moorage.sdk.internal.RetryingClient;
import io.moorage.sdk.model.BusiestNames;
import io.moorage.sdk.model.GroupInfo;
import io.moorage.sdk.model.HealthReport;
import io.moorage.sdk.model.JobInfo;
import io.moorage.sdk.model.NodeStatus;
import io.moorage.sdk.model.ProcessTasks;
import io.moorage.sdk.model.ServerSettings;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Health, storage nodes, Raft groups and jobs. Reading needs the cluster role Viewer, and changes need Operator. Thread-safe. */
@NullMarked
public final class ClusterClient {
    private static final String NODES = "/storage/nodes";
    private static final String GROUPS = "/storage/groups";
    private static final Duration MEMBER_WAIT = Duration.ofSeconds(50);

    private final RetryingClient http;
    private final Duration maxSilence;

    ClusterClient(RetryingClient http) {
        this(http, Duration.ofSeconds(60));
    }

    private ClusterClient(RetryingClient http, Duration maxSilence) {
        this.http = http;
        this.maxSilence = maxSilence;
    }

    /** Returns a client for probes, which tries each request once and waits at most so long for an answer. */
    public ClusterClient probing(Duration timeout) {
        return new ClusterClient(http.retryingFor(Duration.ZERO), timeout);
    }

    private ApiRequest request(String method, String path) {
        return ApiRequest.of(method, path).maxSilence(maxSilence);
    }

    private ApiRequest ofNode(String method, String name, String rest) {
        return request(method, NODES + "/" + VolumeView.segment("node", name) + rest);
    }

    private ApiRequest ofGroup(String method, String id, String rest) {
        return request(method, GROUPS + "/" + VolumeView.segment("group", id) + rest)
                .notIdempotent();
    }

    /** Returns when a leader of the cluster answers the API server. Needs no right. */
    public void awaitReady() {
        http.run(request("GET", "/storage/health/ready"));
    }

    public HealthReport health() {
        return http.send(request("GET", "/storage/health"), HealthReport.class);
    }

    public ServerSettings settings() {
        return http.send(request("GET", "/storage/config"), ServerSettings.class);
    }

    /** Lists up to 100 volumes, users and keys by "requests" or "bytes". */
    public BusiestNames busiest(String measure, int limit) {
        return http.send(
                request("GET", "/storage/busiest").query("by", measure).query("limit", limit), BusiestNames.class);
    }

    /** Lists the jobs of the mover. A null volume or kind matches all. */
    public JobInfo.Listing jobs(@Nullable String volume, @Nullable String kind, boolean withIdle) {
        return http.send(
                request("GET", "/storage/jobs")
                        .query("all", withIdle ? "true" : null)
                        .query("volume", volume)
                        .query("kind", kind),
                JobInfo.Listing.class);
    }

    /** Lists the recurring tasks of the cluster's processes. */
    public ProcessTasks.Listing tasks() {
        return http.send(request("GET", "/storage/tasks"), ProcessTasks.Listing.class);
    }

    /** Creates a link that signs a browser in to the console as this client. */
    public ServerSettings.ConsoleLink consoleLink() {
        return http.send(request("POST", "/console/links"), ServerSettings.ConsoleLink.class);
    }

    public List<NodeStatus> nodes() {
        return http.items(request("GET", NODES), NodeStatus.class);
    }

    public NodeStatus node(String name) {
        return http.send(ofNode("GET", name, ""), NodeStatus.class);
    }

    /** Sets the number of storage nodes; with null, adds one. Returns the node that comes or goes last. */
    public NodeStatus scale(@Nullable Integer count) {
        ApiRequest request = request("POST", NODES).json(new NodeStatus.Scaling(count));
        return http.send(count == null ? request.notIdempotent() : request, NodeStatus.class);
    }

    /** Begins to drain and remove the last storage node. */
    public NodeStatus remove(String node) {
        return http.send(ofNode("DELETE", node, ""), NodeStatus.class);
    }

    public NodeStatus cordon(String node) {
        return http.send(ofNode("POST", node, "/cordon"), NodeStatus.class);
    }

    public NodeStatus uncordon(String node) {
        return http.send(ofNode("POST", node, "/uncordon"), NodeStatus.class);
    }

    public NodeStatus drain(String node) {
        return http.send(ofNode("POST", node, "/drain"), NodeStatus.class);
    }

    public List<GroupInfo> groups() {
        return http.items(request("GET", GROUPS), GroupInfo.class);
    }

    /** Adds a node to a group, and waits up to 50 s. With force, also if the operator may revert it. */
    public ApiClient.Answer<GroupInfo> addMember(String group, String node, boolean force) {
        return changeMembers(
                ofGroup("POST", group, "/members").query("force", force).json(new GroupInfo.NodeChoice(node)));
    }

    public ApiClient.Answer<GroupInfo> removeMember(String group, String node, boolean force) {
        return changeMembers(ofGroup("DELETE", group, "/members/" + VolumeView.segment("node", node))
                .query("force", force));
    }

    public ApiClient.Answer<GroupInfo> transferLeadership(String group, String node) {
        return changeMembers(ofGroup("POST", group, "/leader").json(new GroupInfo.NodeChoice(node)));
    }

    private ApiClient.Answer<GroupInfo> changeMembers(ApiRequest request) {
        return http.exchange(request.query("wait", MEMBER_WAIT), GroupInfo.class);
    }

    /** Plans or carries out the recovery of a group that has lost its majority permanently. Needs the cluster role Admin. */
    public GroupInfo.RecoveryPlan recover(String group, GroupInfo.Recovery recovery) {
        return http.send(ofGroup("POST", group, "/recovery").json(recovery), GroupInfo.RecoveryPlan.class);
    }
}
