package io.moorage.testkit;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.dsl.base.CustomResourceDefinitionContext;
import io.fabric8.kubernetes.client.server.mock.KubernetesCrudDispatcher;
import io.fabric8.kubernetes.client.server.mock.KubernetesMockServer;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.fabric8.mockwebserver.Context;
import io.fabric8.mockwebserver.MockWebServer;
import io.fabric8.mockwebserver.ServerRequest;
import io.fabric8.mockwebserver.ServerResponse;
import io.fabric8.mockwebserver.dsl.HttpMethod;
import io.fabric8.mockwebserver.http.Buffer;
import io.fabric8.mockwebserver.http.Headers;
import io.fabric8.mockwebserver.http.MockResponse;
import io.fabric8.mockwebserver.http.RecordedRequest;
import io.fabric8.mockwebserver.internal.MockDispatcher;
import io.fabric8.mockwebserver.internal.SimpleRequest;
import io.moorage.crds.Moorage;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Fabric8's mock of the Kubernetes API, with what our tests need beyond it: Moorage's custom resources, server-side
 * apply, a restart on the same port with the same objects, and a count of writes.
 *
 * <p>The mock validates no schema, checks no permission, keeps no managed fields, and runs no controllers. A test that
 * needs a refusal scripts it with {@code server().expect()}; scripted answers go first.
 */
public final class MockKubernetes implements AutoCloseable {
    /** A strong reference, because java.util.logging forgets the level of a logger that is garbage-collected. */
    private static final Logger REQUESTS = Logger.getLogger("io.fabric8.mockwebserver");

    private static final ObjectMapper JSON = new ObjectMapper();

    static {
        REQUESTS.setLevel(Level.WARNING);
        // This constructor configures the mapper for the types of Kubernetes.
        KubernetesSerialization unused = new KubernetesSerialization(JSON, true);
    }

    private final Map<ServerRequest, Queue<ServerResponse>> scripted = new ConcurrentHashMap<>();
    private final Dispatcher dispatcher = new Dispatcher(scripted);
    private final int port = FreePorts.one();
    private KubernetesMockServer server;

    public MockKubernetes() {
        start();
    }

    /** Starts the API again after {@link #stop}, with the objects it had. */
    public void start() {
        server = new KubernetesMockServer(new Context(JSON), new MockWebServer(), scripted, dispatcher, false);
        server.init(InetAddress.getLoopbackAddress(), port);
    }

    public void stop() {
        server.destroy();
    }

    public KubernetesMockServer server() {
        return server;
    }

    public String url() {
        return "http://127.0.0.1:" + port;
    }

    /** Returns a new client, which the caller closes. It retries once. */
    public KubernetesClient client() {
        Config config = new ConfigBuilder(Config.empty())
                .withMasterUrl(url())
                .withRequestRetryBackoffLimit(1)
                .build();
        return new KubernetesClientBuilder().withConfig(config).build();
    }

    /** Returns the number of POST, PUT and PATCH requests so far. */
    public int writes() {
        return dispatcher.writes();
    }

    /** Returns a number that grows after each request that may have changed an object. */
    public long revision() {
        return dispatcher.revision.get();
    }

    /** Returns method, path and body of the last 40 writes, for failure messages. */
    public List<String> lastWrites() {
        return dispatcher.lastWrites();
    }

    @Override
    public void close() {
        stop();
    }

    /**
     * Adds server-side apply, which the mock server answers with 415. It behaves as for one field manager that owns
     * every top-level field it ever applied: metadata is merged, every other field is replaced.
     */
    private static final class Dispatcher extends KubernetesCrudDispatcher {
        private static final String STATUS = "/status";
        private static final int REMEMBERED_WRITES = 40;

        private final Map<ServerRequest, Queue<ServerResponse>> scripted;
        private final MockDispatcher script;
        private final Deque<String> lastWrites = new ArrayDeque<>();
        private final AtomicLong revision = new AtomicLong();
        private int writes;

        Dispatcher(Map<ServerRequest, Queue<ServerResponse>> scripted) {
            super(Moorage.resources().stream()
                    .map(CustomResourceDefinitionContext::fromCustomResourceType)
                    .toList());
            this.scripted = scripted;
            this.script = new MockDispatcher(scripted);
        }

        synchronized int writes() {
            return writes;
        }

        synchronized List<String> lastWrites() {
            return List.copyOf(lastWrites);
        }

        private synchronized void count(RecordedRequest request) {
            writes++;
            if (lastWrites.size() == REMEMBERED_WRITES) {
                lastWrites.removeFirst();
            }
            // Not getUtf8Body(), which consumes the body.
            String body = request.getBody() == null
                    ? ""
                    : new String(request.getBody().getBytes(), StandardCharsets.UTF_8);
            lastWrites.add(request.getMethod() + " " + request.getPath() + " " + body);
        }

        @Override
        public MockResponse dispatch(RecordedRequest request) {
            Queue<ServerResponse> answers = scripted.get(new SimpleRequest(request.method(), request.getPath()));
            MockResponse response =
                    answers == null || answers.isEmpty() ? super.dispatch(request) : script.dispatch(request);
            if (request.method() != HttpMethod.GET) {
                revision.incrementAndGet();
            }
            return response;
        }

        @Override
        public MockResponse handleWatch(String path) {
            MockResponse response = super.handleWatch(path);
            return response.withWebSocketUpgrade(new PromptlyClosingWatch(response.getWebSocketListener()));
        }

        @Override
        public MockResponse handleCreate(RecordedRequest request) {
            count(request);
            return super.handleCreate(request);
        }

        @Override
        public MockResponse handleUpdate(RecordedRequest request) {
            count(request);
            return super.handleUpdate(request);
        }

        @Override
        public MockResponse handlePatch(RecordedRequest request) {
            count(request);
            String type = request.getHeader("Content-Type");
            if (type == null || !type.startsWith("application/apply-patch")) {
                return super.handlePatch(request);
            }
            String path = request.getPath().replaceFirst("[?].*", "");
            boolean isStatus = path.endsWith(STATUS);
            Map.Entry<?, String> present =
                    findResource(getKey(isStatus ? path.substring(0, path.length() - STATUS.length()) : path));
            try {
                ObjectNode applied = (ObjectNode) JSON.readTree(request.getUtf8Body());
                if (present != null) {
                    JsonNode patch = patch(JSON.readTree(present.getValue()), applied, isStatus);
                    return super.handlePatch(request(request, HttpMethod.PATCH, path, patch, "json-patch+json"));
                }
                if (isStatus) {
                    return new MockResponse().setResponseCode(404);
                }
                String collection = path.substring(0, path.lastIndexOf('/'));
                return super.handleCreate(request(request, HttpMethod.POST, collection, applied, "json"));
            } catch (JsonProcessingException e) {
                throw new IllegalArgumentException(e);
            }
        }

        /**
         * Returns a JSON patch, not a merge patch, for which the mock server appends to arrays instead of replacing
         * them.
         */
        private static ArrayNode patch(JsonNode before, ObjectNode applied, boolean isStatus) {
            ArrayNode patch = JSON.createArrayNode();
            applied.properties().forEach(field -> {
                String name = field.getKey();
                if (isStatus == name.equals("status")) {
                    JsonNode value =
                            name.equals("metadata") ? merged(before.get(name), field.getValue()) : field.getValue();
                    patch.addObject().put("op", "add").put("path", "/" + name).set("value", value);
                }
            });
            return patch;
        }

        private static JsonNode merged(JsonNode before, JsonNode applied) {
            if (before == null || !before.isObject() || !applied.isObject()) {
                return applied;
            }
            ObjectNode merged = before.deepCopy();
            applied.properties()
                    .forEach(field -> merged.set(field.getKey(), merged(before.get(field.getKey()), field.getValue())));
            return merged;
        }

        private static RecordedRequest request(
                RecordedRequest request, HttpMethod method, String path, JsonNode body, String type) {
            return new RecordedRequest(
                    request.getHttpVersion(),
                    method,
                    path,
                    Headers.builder().set("Content-Type", "application/" + type).build(),
                    new Buffer().writeUtf8(body.toString()));
        }
    }
}
