package io.moorage.node;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.moorage.node.disk.DiskSpace;
import io.moorage.node.raft.RaftHost;
import io.moorage.node.replica.Replica;
import io.moorage.node.rpc.CallException;
import io.moorage.node.scrub.Scrubber;
import io.moorage.protocol.tls.MetricsServer;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.protocol.v1.ReplicaState;
import io.moorage.protocol.v1.ScrubInfo;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import java.util.function.ToDoubleFunction;

/** The metrics of a storage node. */
final class NodeMetrics implements MeterBinder {
    private final RaftHost raft;
    private final DiskSpace space;
    private final Scrubber scrubber;
    private final IoMetrics io;

    NodeMetrics(RaftHost raft, DiskSpace space, Scrubber scrubber, Path data) {
        this.io = new IoMetrics(Path.of("/"), data);
        this.raft = raft;
        this.space = space;
        this.scrubber = scrubber;
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        io.bindTo(registry);
        Gauge.builder("moorage.disk.free.bytes", space, DiskSpace::freeBytes)
                .description("free space of the disk")
                .register(registry);
        Gauge.builder("moorage.disk.capacity.bytes", space, DiskSpace::capacityBytes)
                .description("size of the disk")
                .register(registry);
        Gauge.builder("moorage.disk.full", space, s -> s.isFull() ? 1 : 0)
                .description("1 if less than the reserve is free, 0 if not")
                .register(registry);
        sum(registry, "moorage.replicas", "replicas on this node", replica -> 1);
        Gauge.builder(
                        "moorage.replicas.locked",
                        raft,
                        host -> host.stopped().status().values().stream()
                                .filter(status -> status.state() == ReplicaState.REPLICA_STATE_LOCKED)
                                .count())
                .description("encrypted replicas that wait for their key")
                .register(registry);
        sum(
                registry,
                "moorage.replicas.key.problems",
                "running replicas whose wrapping key the operator cannot use",
                replica -> replica.keys()
                                .filter(keys -> !keys.getNotes().getProblem().isEmpty())
                                .isPresent()
                        ? 1
                        : 0);
        sum(registry, "moorage.extents.missing", "extents to download from other members", Replica::missingExtents);
        sum(
                registry,
                "moorage.extents.live.bytes",
                "bytes of extents in use",
                r -> r.extents().stats().liveBytes());
        sum(
                registry,
                "moorage.extents.garbage.bytes",
                "bytes of freed extents that still take space",
                r -> r.extents().stats().garbageBytes());
        FunctionCounter.builder(
                        "moorage.extents.corrupt",
                        this,
                        m -> m.total(r -> r.extents().stats().corruptions()))
                .description("reads that found a corrupt extent")
                .register(registry);
        FunctionCounter.builder("moorage.extents.repaired", this, m -> m.total(Replica::repairedExtents))
                .description("extents repaired from other members")
                .register(registry);
        Gauge.builder("moorage.scrub.last.finished.seconds", scrubber, s -> seconds(s.info()))
                .description("Unix time at which the last scrub finished; 0 if none has, or one is running")
                .register(registry);
        Gauge.builder(
                        "moorage.scrub.unverified.age.seconds",
                        scrubber,
                        s -> (raft.clock().millis() - s.verifiedMs()) / 1000.0)
                .description("time for which the oldest data of the node may not have been verified")
                .register(registry);
        Gauge.builder(
                        "moorage.scrub.interval.seconds",
                        scrubber,
                        s -> s.interval().toSeconds())
                .description("scrub.interval; 0 if the node starts no scrubs by itself")
                .register(registry);
        Gauge.builder("moorage.clock.seconds", raft, host -> host.clock().millis() / 1000.0)
                .description("Unix time by the node's clock")
                .register(registry);
        FunctionCounter.builder("moorage.scrub.bytes", scrubber, Scrubber::bytes)
                .description("bytes read by scrubs")
                .register(registry);
        FunctionCounter.builder("moorage.scrub.bad", scrubber, Scrubber::bad)
                .description("corrupt copies found by scrubs")
                .register(registry);
    }

    /**
     * Serves these metrics and those of the JVM at /metrics: over HTTPS, to clients with a certificate of the role METRICS or OPERATOR.
     *
     * @param identity certificate of this node; null: serves over HTTP, to everyone
     */
    AutoCloseable serve(InetSocketAddress address, TlsIdentity identity) throws IOException {
        PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        bindTo(registry);
        if (identity != null) {
            Gauge.builder(
                            "moorage.tls.certificate.expires.seconds",
                            identity,
                            i -> i.expires().getEpochSecond())
                    .description("Unix time at which the node's TLS certificate ends")
                    .register(registry);
        }
        MetricsServer server = new MetricsServer(address, identity, registry::scrape);
        JvmGcMetrics gc = new JvmGcMetrics();
        gc.bindTo(registry);
        return () -> {
            server.close();
            gc.close();
            registry.close();
        };
    }

    private static double seconds(Optional<ScrubInfo> scrub) {
        return scrub.map(info -> info.getFinishedMs() / 1000.0).orElse(0.0);
    }

    private void sum(MeterRegistry registry, String name, String description, ToDoubleFunction<Replica> value) {
        Gauge.builder(name, this, m -> m.total(value)).description(description).register(registry);
    }

    private double total(ToDoubleFunction<Replica> value) {
        double total = 0;
        for (UUID group : raft.groups()) {
            try {
                total += value.applyAsDouble(raft.replica(group));
            } catch (CallException e) {
                // The replica was closed after the groups were listed.
            }
        }
        return total;
    }
}
