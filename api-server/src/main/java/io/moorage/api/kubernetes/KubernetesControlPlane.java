package io.moorage.api.kubernetes;

import static io.moorage.protocol.text.DurationText.roundedUp;

import io.fabric8.kubernetes.api.model.Condition;
import io.moorage.admin.audit.ContentCheck;
import io.moorage.admin.audit.VolumeCheck;
import io.moorage.admin.control.ControlPlane;
import io.moorage.admin.control.ControlPlane.Maintenance;
import io.moorage.admin.control.ControlPlane.ManagedNode;
import io.moorage.admin.control.ControlPlane.VolumeChange;
import io.moorage.admin.control.ControlPlane.VolumeRequest;
import io.moorage.admin.control.ControlPlane.VolumeUpdate;
import io.moorage.admin.control.GroupControl;
import io.moorage.admin.control.ManagedVolume;
import io.moorage.api.cluster.ResourceAccess;
import io.moorage.api.config.ApiConfig;
import io.moorage.api.security.token.TokenVerifier;
import io.moorage.api.volumes.VolumeSettings;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.cluster.NodeReport;
import io.moorage.client.volume.MoorageClient;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus;
import io.moorage.crds.Volume;
import io.moorage.protocol.ByteSize;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.JobList;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Manages the cluster by custom resources of one namespace: requests change the resources, the operator carries the changes out, and
 * the status of a Volume names its home group. The package description tells what works while the Kubernetes API is unavailable.
 * Thread-safe.
 */
public final class KubernetesControlPlane implements ControlPlane {
    private static final Duration START_WAIT = Duration.ofSeconds(10);

    private final KubernetesConnection kubernetes;
    private final MoorageClient client;
    private final ClusterWatch watch;
    private final LiveCluster live;
    private final KubernetesVolumes volumes;
    private final KubernetesNodes nodes;
    private final GroupControl groups;
    private final KubernetesColdStores coldStores;
    private final KubernetesMover mover;
    private volatile Map<String, String> nameByAddress;

    /** For a cluster without TLS, which only runs on a loopback address. */
    public KubernetesControlPlane(KubernetesConnection kubernetes, MoorageClient client) {
        this(kubernetes, client, null);
    }

    /**
     * @param kubernetes is closed together with this object
     * @param client gets the addresses of the storage nodes; is not closed
     * @param identity certificate for calls to the mover, which the caller closes; null for a mover without TLS
     */
    public KubernetesControlPlane(KubernetesConnection kubernetes, MoorageClient client, TlsIdentity identity) {
        this.kubernetes = kubernetes;
        this.client = client;
        this.nameByAddress = ClusterWatch.firstNodesByAddress(kubernetes);
        this.live = new LiveCluster(client);
        this.watch = new ClusterWatch(kubernetes, this::updateAddresses);
        watch.onVolumeWithdrawn(name -> client.extentCache().ifPresent(cache -> cache.purge(name)));
        watch.onSpecApplied(client.contentWriter()::forgetSettings);
        KubernetesErrors errors = new KubernetesErrors();
        this.volumes = new KubernetesVolumes(kubernetes, watch, live, errors);
        this.nodes = new KubernetesNodes(
                kubernetes, watch, live, errors, address -> Optional.ofNullable(nameByAddress.get(address)));
        this.groups = new GroupControl(client.admin(), nodes::automation);
        this.coldStores = new KubernetesColdStores(kubernetes, watch::cluster, client);
        this.mover = new KubernetesMover(watch::cluster, identity);
    }

    /** Addresses (host:port) of the storage nodes to query until Kubernetes names them all. */
    public static List<String> seeds(KubernetesConnection kubernetes) {
        return List.copyOf(ClusterWatch.firstNodesByAddress(kubernetes).keySet());
    }

    /** Starts to watch Kubernetes. Waits up to 10 s for its first answer, and continues without one. */
    public void start() {
        watch.start(START_WAIT);
        updateAddresses();
    }

    /** Verifies tokens of the issuers that the watched StorageCluster names, and of Kubernetes itself. */
    public TokenVerifier tokenVerifier() {
        return new KubernetesIssuers(kubernetes, watch::cluster).verifier();
    }

    /** Passes the addresses that Kubernetes names to the client. */
    private synchronized void updateAddresses() {
        watch.cluster().ifPresent(cluster -> {
            Map<String, String> names = watch.nodesByAddress(cluster);
            nameByAddress = names;
            List<String> addresses = List.copyOf(names.keySet());
            if (!addresses.isEmpty() && !addresses.equals(client.admin().addresses())) {
                client.admin().setAddresses(addresses);
                live.invalidate();
            }
        });
    }

    /** Until Kubernetes has answered, finds further nodes as members of the groups of the known ones. */
    private void discoverAddresses() {
        if (watch.cluster().isPresent()) {
            return;
        }
        List<String> unknown = live.unknownMembers();
        if (!unknown.isEmpty()) {
            addAddresses(unknown);
        }
    }

    private synchronized void addAddresses(List<String> unknown) {
        if (watch.cluster().isPresent()) {
            return;
        }
        Map<String, String> addresses = new LinkedHashMap<>();
        client.admin().addresses().forEach(address -> addresses.put(address, ""));
        unknown.forEach(address -> addresses.put(address, ""));
        client.admin().setAddresses(List.copyOf(addresses.keySet()));
        live.invalidate();
    }

    @Override
    public Optional<VolumeRef> resolve(String name) {
        discoverAddresses();
        if (name.equals(VolumeRef.SYSTEM)) {
            return live.system();
        }
        if (!watch.volumesKnown()) {
            return live.find(name);
        }
        Optional<Volume> volume = watch.volume(name);
        if (volume.flatMap(VolumeResources::home).isEmpty()) {
            volume = watch.query(name).or(() -> watch.volume(name));
        }
        if (volume.isEmpty() || VolumeResources.isBeingDeleted(volume.get())) {
            return Optional.empty();
        }
        Volume there = UnreadableResources.requireReadable(volume.get());
        return Optional.of(VolumeResources.home(there)
                .orElseThrow(() -> new MoorageException(
                        ErrorCode.ERROR_CODE_UNAVAILABLE,
                        "volume '" + name + "' is still being created: "
                                + ManagedVolumes.of(there, live, watch.cluster())
                                        .reason(),
                        0,
                        false,
                        Duration.ofSeconds(1),
                        null)));
    }

    @Override
    public List<ManagedVolume> volumes() {
        discoverAddresses();
        return volumes.all();
    }

    @Override
    public Optional<ManagedVolume> volume(String name) {
        discoverAddresses();
        return volumes.get(name);
    }

    @Override
    public Optional<ManagedVolume> volume(String name, Duration wait) {
        return volumes.get(name, wait);
    }

    @Override
    public Optional<io.moorage.protocol.v1.Volume> stored(ManagedVolume volume) {
        return Optional.ofNullable(volume.group())
                .filter(group -> volume.phase() != ManagedVolume.Phase.UNAVAILABLE)
                .map(group -> live.volumes(group).get(volume.volume().getId()));
    }

    @Override
    public VolumeChange createVolume(VolumeRequest request, Duration wait) {
        return volumes.create(request, wait);
    }

    @Override
    public VolumeChange updateVolume(
            String name, VolumeUpdate update, Duration wait, Optional<Consumer<ManagedVolume>> check) {
        return volumes.update(name, update, wait, check);
    }

    @Override
    public List<ManagedVolume> deletedVolumes() {
        return volumes.deleted();
    }

    @Override
    public Optional<ManagedVolume> deleteVolume(String name, boolean force, Duration wait) {
        return volumes.delete(name, force, wait);
    }

    /** Gives access to the resources. With a kubeconfig file or a URL, this server does not depend on the Role that the operator creates. */
    public ResourceAccess resources(ApiConfig.Kubernetes config) {
        return new KubernetesResources(
                kubernetes,
                watch,
                new KubernetesErrors(),
                config.kubeconfig() == null && config.server() == null && !kubernetes.isOneProcess());
    }

    /** Reads and writes the specs of Volume resources. */
    public VolumeSettings settings() {
        return volumes;
    }

    @Override
    public List<ManagedNode> nodes() {
        discoverAddresses();
        return nodes.all();
    }

    @Override
    public List<NodeReport> nodeTasks() {
        discoverAddresses();
        return client.admin().describeWithTasks(Duration.ofSeconds(2));
    }

    @Override
    public Optional<ManagedNode> node(String name) {
        discoverAddresses();
        return nodes.get(name);
    }

    @Override
    public ManagedNode cordon(String node) {
        return nodes.cordon(node);
    }

    @Override
    public ManagedNode maintain(String node, Maintenance maintenance) {
        return nodes.maintain(node, maintenance);
    }

    @Override
    public ManagedNode scale(OptionalInt count) {
        return nodes.scale(count);
    }

    @Override
    public ManagedNode remove(String node) {
        return nodes.remove(node);
    }

    @Override
    public GroupControl groups() {
        discoverAddresses();
        return groups;
    }

    @Override
    public JobList jobs(boolean withIdle) {
        return mover.jobs(withIdle);
    }

    @Override
    public VolumeCheck.Part check(VolumeRef volume, VolumeCheck.Request request) {
        return VolumeCheck.runPart(client, volume, request);
    }

    @Override
    public ContentCheck checkContents(VolumeRef volume, String startAfter) {
        return ContentCheck.step(client, volume, startAfter);
    }

    @Override
    public void probe(Duration timeout) {
        discoverAddresses();
        // Readiness probes come every few seconds, so this logs changes soon.
        watch.logTrouble();
        live.probe(timeout);
    }

    @Override
    public String rebalancing() {
        return progress(StorageClusterStatus::rebalancing);
    }

    @Override
    public String healing() {
        return progress(StorageClusterStatus::healing);
    }

    private String progress(Function<StorageClusterStatus, StorageClusterStatus.RebalancingStatus> field) {
        return watch.cluster()
                .map(StorageCluster::getStatus)
                .map(field)
                // Server-side apply leaves an empty object when the operator removes the field.
                .filter(moving -> moving.message() != null)
                .map(moving -> moving.message() + "; " + ByteSize.format(moving.movedBytes()) + " done, about "
                        + ByteSize.format(moving.remainingBytes()) + " left"
                        + (moving.remainingSeconds() > 0 ? ", " + roundedUp(moving.remainingSeconds()) : ""))
                .orElse("");
    }

    @Override
    public String spaceWarning() {
        return watch.cluster().map(StorageCluster::getStatus).stream()
                .flatMap(status -> status.conditions().stream())
                .filter(condition ->
                        Moorage.SPACE_LOW.equals(condition.getType()) && "True".equals(condition.getStatus()))
                .map(Condition::getMessage)
                .findFirst()
                .orElse("");
    }

    @Override
    public String trouble() {
        Stream<String> lostKey = watch.cluster().map(StorageCluster::getStatus).stream()
                .flatMap(status -> status.conditions().stream())
                .filter(condition ->
                        Moorage.DEGRADED.equals(condition.getType()) && Reason.S3_KEY_LOST.is(condition.getReason()))
                .map(Condition::getMessage);
        return Stream.concat(Stream.of(watch.trouble()), lostKey)
                .filter(text -> !text.isEmpty())
                .collect(Collectors.joining("; "));
    }

    @Override
    public boolean isUnreachable() {
        return !watch.trouble().isEmpty();
    }

    @Override
    public String missingReplicas() {
        ClusterSnapshot cluster = live.snapshot();
        return watch.cluster().map(StorageCluster::getStatus).stream()
                .flatMap(status -> status.groups().stream())
                .filter(group -> group.replicas() != null)
                .flatMap(group -> {
                    GroupId id = cluster.current(GroupId.parse(group.id()));
                    return cluster.missingMembers(id, group.replicas()).map(why -> "group " + id + ": " + why).stream();
                })
                .findFirst()
                .orElse("");
    }

    @Override
    public void close() {
        mover.close();
        coldStores.close();
        groups.close();
        watch.close();
        kubernetes.client().close();
    }
}
