package io.moorage.api;

import static io.moorage.api.rest.RestFrontEnd.Route.delete;
import static io.moorage.api.rest.RestFrontEnd.Route.get;
import static io.moorage.api.rest.RestFrontEnd.Route.head;
import static io.moorage.api.rest.RestFrontEnd.Route.patch;
import static io.moorage.api.rest.RestFrontEnd.Route.post;
import static io.moorage.api.rest.RestFrontEnd.Route.put;
import static io.moorage.api.security.RoutePermission.ADMIN;
import static io.moorage.api.security.RoutePermission.MANAGES_VOLUMES;
import static io.moorage.api.security.RoutePermission.METRICS;
import static io.moorage.api.security.RoutePermission.OPERATOR;
import static io.moorage.api.security.RoutePermission.PROBE;
import static io.moorage.api.security.RoutePermission.READS_ENTRIES;
import static io.moorage.api.security.RoutePermission.SIGNED_IN;
import static io.moorage.api.security.RoutePermission.VIEWER;
import static io.moorage.api.security.RoutePermission.WRITES_ENTRIES;

import io.moorage.admin.control.ControlPlane;
import io.moorage.api.cluster.AccessApi;
import io.moorage.api.cluster.BusiestApi;
import io.moorage.api.cluster.GroupsApi;
import io.moorage.api.cluster.HealthApi;
import io.moorage.api.cluster.JobsApi;
import io.moorage.api.cluster.MountReports;
import io.moorage.api.cluster.NodesApi;
import io.moorage.api.cluster.ResourcesApi;
import io.moorage.api.cluster.SuspensionRecords;
import io.moorage.api.cluster.TasksApi;
import io.moorage.api.cluster.TrafficHistory;
import io.moorage.api.cluster.UsersApi;
import io.moorage.api.cluster.VolumesApi;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.feed.CursorsApi;
import io.moorage.api.feed.NotificationTargetsApi;
import io.moorage.api.feed.WebhooksApi;
import io.moorage.api.files.BatchWrites;
import io.moorage.api.files.ChecksApi;
import io.moorage.api.files.FileReads;
import io.moorage.api.files.FileWrites;
import io.moorage.api.files.MergedSlashes;
import io.moorage.api.files.ObjectFields;
import io.moorage.api.files.UnlockedVersionsApi;
import io.moorage.api.findings.HealthSurvey;
import io.moorage.api.fs.ExclusiveMountsApi;
import io.moorage.api.fs.MountsApi;
import io.moorage.api.history.HistoryApi;
import io.moorage.api.history.SnapshotsApi;
import io.moorage.api.http.EntryPath;
import io.moorage.api.http.RequestPipeline;
import io.moorage.api.kv.ChangesApi;
import io.moorage.api.kv.KeysApi;
import io.moorage.api.kv.LeasesApi;
import io.moorage.api.kv.LogApi;
import io.moorage.api.kv.RaftApi;
import io.moorage.api.kv.Watchers;
import io.moorage.api.rest.RestFrontEnd.Route;
import io.moorage.api.s3.auth.PolicyRequest;
import io.moorage.api.s3.bucket.StandbyDenials;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.security.RoutePermission;
import io.moorage.api.users.Users;
import io.moorage.api.volumes.AuthorizedVolumes;
import io.moorage.api.volumes.RunningChecks;
import io.moorage.api.volumes.VolumeAccess;
import io.moorage.api.volumes.VolumeSettings;
import io.moorage.protocol.http.IpRange;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** The table of all routes of the JSON APIs. {@code openapi.yaml} declares what each of them understands. */
final class RestRoutes {
    private RestRoutes() {}

    static List<Route> of(
            ServerApi server,
            BusiestApi busiest,
            TrafficHistory traffic,
            TasksApi tasks,
            MountReports mountReports,
            HealthSurvey survey,
            ResourcesApi resources,
            ObjectFields objects,
            VolumeAccess access,
            VolumeSettings settings,
            Users users,
            SuspensionRecords suspensions,
            Policies policies,
            Watchers watchers,
            ApiConfig config) {
        AuthorizedVolumes volumes = new AuthorizedVolumes(access);
        RunningChecks checks = new RunningChecks(access, InstantSource.system());
        List<Route> routes = new ArrayList<>();
        // Javalin tries the routes of a method in this order, so the most frequent requests come first.
        routes.addAll(keys(volumes, watchers));
        routes.addAll(mounts(volumes, watchers, mountReports));
        routes.addAll(files(
                volumes, objects, new ChecksApi(volumes, checks), settings::isMountable, new StandbyDenials(settings)));
        routes.addAll(administration(
                survey,
                server,
                access.plane(),
                new HealthApi(access.plane(), policies, checks::describe),
                new VolumesApi(volumes, policies, settings),
                new UsersApi(users, policies, suspensions)));
        AccessApi questions = new AccessApi(users, policies, access, PolicyRequest::conditionsOfAnyRequest);
        routes.add(get("/storage/users/{user}/access", ADMIN, questions::show));
        routes.add(get("/storage/busiest", VIEWER, busiest::list));
        routes.add(get("/storage/traffic", VIEWER, exchange -> exchange.json(200, traffic.overview())));
        routes.add(get("/storage/tasks", ADMIN, tasks::list));
        routes.addAll(resources(resources));
        routes.addAll(history(volumes));
        routes.addAll(raft(new RaftApi(volumes, watchers, config.keys().defaultVolume())));
        routes.addAll(feeds(volumes, watchers, config.webhooks().allow()));
        return routes;
    }

    private static List<Route> administration(
            HealthSurvey survey,
            ServerApi server,
            ControlPlane plane,
            HealthApi health,
            VolumesApi volumes,
            UsersApi users) {
        NodesApi nodes = new NodesApi(plane);
        GroupsApi groups = new GroupsApi(plane);
        return List.of(
                get("/", SIGNED_IN, server::home),
                get("/openapi", SIGNED_IN, server::openApi),
                get("/version", SIGNED_IN, server::version),
                get("/storage/metrics", METRICS, server::metrics),
                get("/storage/config", VIEWER, server::config),
                patch("/storage/config", OPERATOR, server::changeConfig),
                put("/storage/config", OPERATOR, server::replaceConfig),
                get("/storage/health", VIEWER, exchange -> health.report(exchange, survey)),
                get("/storage/health/live", PROBE, health::live),
                get("/storage/health/ready", PROBE, health::ready),
                get("/storage/volumes", SIGNED_IN, volumes::list),
                post("/storage/volumes", MANAGES_VOLUMES, volumes::create),
                get("/storage/volumes/{volume}", SIGNED_IN, exchange -> volumes.show(exchange, survey)),
                patch("/storage/volumes/{volume}", MANAGES_VOLUMES, volumes::update),
                put("/storage/volumes/{volume}", MANAGES_VOLUMES, volumes::replace),
                delete("/storage/volumes/{volume}", MANAGES_VOLUMES, volumes::delete),
                get("/storage/nodes", VIEWER, nodes::list),
                post("/storage/nodes", OPERATOR, nodes::scale),
                get("/storage/nodes/{node}", VIEWER, nodes::show),
                patch("/storage/nodes/{node}", OPERATOR, nodes::update),
                put("/storage/nodes/{node}", OPERATOR, nodes::replace),
                delete("/storage/nodes/{node}", OPERATOR, nodes::remove),
                post("/storage/nodes/{node}/cordon", OPERATOR, nodes::cordon),
                post("/storage/nodes/{node}/uncordon", OPERATOR, nodes::uncordon),
                post("/storage/nodes/{node}/drain", OPERATOR, nodes::drain),
                get("/storage/groups", VIEWER, groups::list),
                get("/storage/groups/{group}", VIEWER, groups::show),
                post("/storage/groups/{group}/members", OPERATOR, groups::add),
                delete("/storage/groups/{group}/members/{node}", OPERATOR, groups::remove),
                post("/storage/groups/{group}/leader", OPERATOR, groups::transfer),
                post("/storage/groups/{group}/recovery", ADMIN, groups::recover),
                get("/storage/jobs", VIEWER, new JobsApi(plane)::list),
                get("/storage/users", ADMIN, users::list),
                post("/storage/users", ADMIN, users::create),
                patch("/storage/users/{user}", ADMIN, users::update),
                delete("/storage/users/{user}", ADMIN, users::delete),
                post("/storage/users/{user}/key", ADMIN, users::rotateKey),
                get("/storage/whoami", SIGNED_IN, users::whoami));
    }

    private static List<Route> resources(ResourcesApi resources) {
        return List.of(
                get("/storage/cluster", VIEWER, resources::cluster),
                get("/storage/volumes/{volume}/resource", ADMIN, resources::show),
                put("/storage/volumes/{volume}/resource", ADMIN, resources::replace),
                delete("/storage/volumes/{volume}/resource", MANAGES_VOLUMES, resources::delete),
                get("/storage/volumes/{volume}/protection", MANAGES_VOLUMES, resources::protection));
    }

    private static List<Route> files(
            AuthorizedVolumes volumes,
            ObjectFields objects,
            ChecksApi checks,
            Predicate<String> storesOwners,
            StandbyDenials denials) {
        FileReads reads = new FileReads(volumes, objects);
        FileWrites writes = new FileWrites(volumes, objects, storesOwners);
        RequestPipeline.Handler deletion = MergedSlashes.guard(volumes.volumes(), EntryPath::ofFile, writes::delete);
        return List.of(
                get("/storage/volumes/{volume}/files", READS_ENTRIES, reads::get)
                        .prompt(),
                get("/storage/volumes/{volume}/files/*", READS_ENTRIES, reads::get)
                        .prompt(),
                head("/storage/volumes/{volume}/files/*", READS_ENTRIES, reads::head)
                        .prompt(),
                put("/storage/volumes/{volume}/files/*", WRITES_ENTRIES, writes::put)
                        .prompt(),
                post("/storage/volumes/{volume}/files/*", WRITES_ENTRIES, writes::post)
                        .prompt(),
                delete("/storage/volumes/{volume}/files", WRITES_ENTRIES, deletion)
                        .prompt(),
                delete("/storage/volumes/{volume}/files/*", WRITES_ENTRIES, deletion)
                        .prompt(),
                post("/storage/volumes/{volume}/batch", WRITES_ENTRIES, new BatchWrites(volumes, storesOwners)::post),
                post(
                        "/storage/volumes/{volume}/replication",
                        WRITES_ENTRIES,
                        exchange -> writes.replicate(exchange, denials)),
                get("/storage/volumes/{volume}/unreadable", READS_ENTRIES, reads::unreadable),
                get("/storage/volumes/{volume}/unlocked", MANAGES_VOLUMES, new UnlockedVersionsApi(volumes)::list),
                post("/storage/volumes/{volume}/check", MANAGES_VOLUMES, checks::check),
                post("/storage/volumes/{volume}/check-contents", MANAGES_VOLUMES, checks::checkContents));
    }

    private static List<Route> mounts(AuthorizedVolumes volumes, Watchers watchers, MountReports reports) {
        ExclusiveMountsApi exclusive = new ExclusiveMountsApi(volumes);
        return List.of(
                post("/mounts/{volume}", RoutePermission.MOUNTS, new MountsApi(volumes, watchers, reports::add)::serve),
                get("/storage/volumes/{volume}/mounts", MANAGES_VOLUMES, exclusive::list),
                delete("/storage/volumes/{volume}/mounts/{lease}", MANAGES_VOLUMES, exclusive::end));
    }

    private static List<Route> history(AuthorizedVolumes volumes) {
        SnapshotsApi snapshots = new SnapshotsApi(volumes);
        HistoryApi history = new HistoryApi(volumes);
        return List.of(
                post("/storage/snapshot", OPERATOR, snapshots::createOfAll),
                get("/storage/volumes/{volume}/snapshots", READS_ENTRIES, snapshots::list),
                post("/storage/volumes/{volume}/snapshots", MANAGES_VOLUMES, snapshots::create),
                get("/storage/volumes/{volume}/snapshots/{name}", READS_ENTRIES, snapshots::show),
                delete("/storage/volumes/{volume}/snapshots/{name}", MANAGES_VOLUMES, snapshots::delete),
                get("/storage/volumes/{volume}/difference", READS_ENTRIES, history::difference),
                post("/storage/volumes/{volume}/restore", MANAGES_VOLUMES, history::restore));
    }

    private static List<Route> keys(AuthorizedVolumes volumes, Watchers watchers) {
        KeysApi keys = new KeysApi(volumes);
        LeasesApi leases = new LeasesApi(volumes);
        LogApi log = new LogApi(volumes, watchers);
        return List.of(
                get("/kv/{volume}", READS_ENTRIES, keys::get).prompt(),
                post("/kv/{volume}", WRITES_ENTRIES, keys::post).prompt(),
                get("/kv/{volume}/*", READS_ENTRIES, keys::get).prompt(),
                put("/kv/{volume}/*", WRITES_ENTRIES, keys::put).prompt(),
                post("/kv/{volume}/*", WRITES_ENTRIES, keys::post).prompt(),
                delete(
                                "/kv/{volume}/*",
                                WRITES_ENTRIES,
                                MergedSlashes.guard(volumes.volumes(), EntryPath::ofKey, keys::delete))
                        .prompt(),
                post("/leases/{volume}", WRITES_ENTRIES, leases::grant),
                get("/leases/{volume}/{lease}", READS_ENTRIES, leases::get),
                post("/leases/{volume}/{lease}", WRITES_ENTRIES, leases::keepAlive),
                delete("/leases/{volume}/{lease}", WRITES_ENTRIES, leases::revoke),
                get("/log/{volume}", READS_ENTRIES, log::members),
                get("/log/{volume}/commands", READS_ENTRIES, log::commands),
                post("/log/{volume}/commands", WRITES_ENTRIES, log::submit),
                get("/log/{volume}/commands/{index}", READS_ENTRIES, log::command),
                get("/log/{volume}/commands/{index}/commit", READS_ENTRIES, log::commit));
    }

    private static List<Route> raft(RaftApi raft) {
        return List.of(
                get("/is_leader", READS_ENTRIES, raft::isLeader),
                post("/submit", WRITES_ENTRIES, raft::submit),
                post("/wait_commit", READS_ENTRIES, raft::waitCommit),
                get("/get_commit", READS_ENTRIES, raft::getCommit),
                get("/get_commits_since", READS_ENTRIES, raft::getCommitsSince));
    }

    private static List<Route> feeds(AuthorizedVolumes volumes, Watchers watchers, List<IpRange> webhookNetworks) {
        CursorsApi cursors = new CursorsApi(volumes, watchers);
        WebhooksApi webhooks = new WebhooksApi(volumes, webhookNetworks);
        NotificationTargetsApi targets = new NotificationTargetsApi(volumes.volumes(), webhookNetworks);
        return List.of(
                get("/storage/notification-targets", ADMIN, targets::list),
                put("/storage/notification-targets/{name}", ADMIN, targets::put),
                delete("/storage/notification-targets/{name}", ADMIN, targets::delete),
                get("/changes/{volume}", READS_ENTRIES, new ChangesApi(volumes, watchers)::get),
                get("/changes/{volume}/cursors", READS_ENTRIES, cursors::list),
                put("/changes/{volume}/cursors/{name}", READS_ENTRIES, cursors::put),
                get("/changes/{volume}/cursors/{name}", READS_ENTRIES, cursors::get),
                post("/changes/{volume}/cursors/{name}", READS_ENTRIES, cursors::move),
                delete("/changes/{volume}/cursors/{name}", READS_ENTRIES, cursors::delete),
                get("/changes/{volume}/cursors/{name}/next", READS_ENTRIES, cursors::next),
                get("/changes/{volume}/webhooks", READS_ENTRIES, webhooks::list),
                put("/changes/{volume}/webhooks/{name}", READS_ENTRIES, webhooks::put),
                get("/changes/{volume}/webhooks/{name}", READS_ENTRIES, webhooks::get),
                delete("/changes/{volume}/webhooks/{name}", READS_ENTRIES, webhooks::delete));
    }
}
