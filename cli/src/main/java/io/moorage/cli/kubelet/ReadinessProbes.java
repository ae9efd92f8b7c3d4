package io.moorage.cli.kubelet;

import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.ClientCalls;
import io.moorage.protocol.DaemonThreads;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * Probes whether pods are ready, on their health ports: storage nodes by the gRPC health service, API servers by HTTP. Probes run on threads
 * of their own; callers get the last result at once. Thread-safe.
 */
final class ReadinessProbes implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** While the probes of a pod succeed: in each of the kubelet's rounds. It notices the end of a process without one. */
    private static final long HEALTHY_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(8);

    /** While a pod is not ready. */
    private static final long UNREADY_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    /** Consecutive failures after which a ready pod becomes unready. */
    private static final int FAILURE_THRESHOLD = 3;

    private static final int HTTP_OK = 200;

    private record Probe(PodProgram program, int port) {}

    private static final class State {
        private boolean ready;
        private int failures;
        private boolean probing;
        private long last = System.nanoTime() - HEALTHY_INTERVAL_NANOS;

        State(boolean ready) {
            this.ready = ready;
        }
    }

    private final ExecutorService threads = Executors.newFixedThreadPool(4, DaemonThreads.named("probe"));
    private final HttpClient http =
            PlainHttp.clientBuilder().connectTimeout(TIMEOUT).build();
    private final Map<Integer, ManagedChannel> channels = new ConcurrentHashMap<>();
    private final Map<Probe, State> states = new ConcurrentHashMap<>();
    private final Runnable changed;

    /** @param changed called when a pod becomes ready or unready */
    ReadinessProbes(Runnable changed) {
        this.changed = changed;
    }

    /**
     * Returns the last result, and starts the next probe if it is due.
     *
     * @param initially the result until the first probe has ended
     */
    boolean isReady(PodProgram program, int port, boolean initially) {
        Probe probe = new Probe(program, port);
        State state = states.computeIfAbsent(probe, key -> new State(initially));
        synchronized (state) {
            long interval = !state.ready
                    ? UNREADY_INTERVAL_NANOS
                    : state.failures > 0 ? INTERVAL_NANOS : HEALTHY_INTERVAL_NANOS;
            if (!state.probing && System.nanoTime() - state.last >= interval) {
                state.probing = true;
                threads.execute(() -> run(probe, state));
            }
            return state.ready;
        }
    }

    /** Whether the last probe of any pod has failed. */
    boolean isAnyFailing() {
        for (State state : states.values()) {
            synchronized (state) {
                if (state.failures > 0) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Discards the results of a process that ended. */
    void forget(PodProgram program, int port) {
        states.remove(new Probe(program, port));
        ManagedChannel channel = channels.remove(port);
        if (channel != null) {
            channel.shutdownNow();
        }
    }

    void forgetAllBut(Set<Integer> ports) {
        states.keySet().stream()
                .filter(probe -> !ports.contains(probe.port()))
                .forEach(probe -> forget(probe.program(), probe.port()));
    }

    private void run(Probe probe, State state) {
        boolean success =
                probe.program() == PodProgram.STORAGE_NODE ? probeGrpc(probe.port()) : probeHttp(probe.port());
        boolean different;
        synchronized (state) {
            state.failures = success ? 0 : state.failures + 1;
            boolean now = success || state.ready && state.failures < FAILURE_THRESHOLD;
            different = now != state.ready;
            state.ready = now;
            state.probing = false;
            state.last = System.nanoTime();
        }
        if (different) {
            changed.run();
        }
    }

    private boolean probeGrpc(int port) {
        ManagedChannel channel = channels.computeIfAbsent(
                port,
                key -> ManagedChannelBuilder.forAddress("127.0.0.1", port)
                        .usePlaintext()
                        .build());
        try {
            channel.resetConnectBackoff();
            return ClientCalls.blockingUnaryCall(
                                    channel,
                                    HealthGrpc.getCheckMethod(),
                                    CallOptions.DEFAULT.withDeadlineAfter(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS),
                                    HealthCheckRequest.getDefaultInstance())
                            .getStatus()
                    == ServingStatus.SERVING;
        } catch (StatusRuntimeException e) {
            return false;
        }
    }

    private boolean probeHttp(int port) {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/storage/health/ready"))
                .timeout(TIMEOUT)
                .build();
        try {
            return http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode() == HTTP_OK;
        } catch (IOException e) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
        channels.values().forEach(ManagedChannel::shutdownNow);
    }
}
