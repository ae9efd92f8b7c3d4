package io.moorage.operator.cluster.outside;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterSpec;
import io.moorage.operator.cluster.SnapshotBuilder;
import io.moorage.operator.cluster.outside.OutsideAccess.Outcome;
import io.moorage.operator.cluster.outside.OutsideObjects.Piece;
import io.moorage.operator.cluster.resources.ClusterResources.HashedObject;
import io.moorage.operator.cluster.resources.TestContext;
import io.moorage.operator.common.ClusterMemories;
import io.moorage.protocol.errors.Reason;
import io.moorage.testkit.MockKubernetes;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** deploy/e2e/outside.sh sends requests through a real proxy. This test has the answers that the proxy rarely gives. */
@NullMarked
class OutsideAccessTest {
    private static final String GATEWAY = "gateway: {name: edge, host: files.example.org, s3Host: s3.example.org}";
    private static final String TRAEFIK = "service: {annotations: {" + ApiExposure.TRAEFIK_SCHEME + ": https}}";

    private final MockKubernetes mock = new MockKubernetes();
    private final KubernetesClient client = mock.client();
    private OutsideAccess access = new OutsideAccess(new ClusterMemories());
    private Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private Service service = service("spec: {}");
    private String authorities = "a CA";

    @AfterEach
    void stop() {
        client.close();
        mock.close();
    }

    @Test
    void addressesAppearOnlyWhileRoutesAndPolicyAreAccepted() {
        assertProblem(round(GATEWAY), Reason.GATEWAY_API_MISSING, "install the definitions");
        defineTypes();
        assertProblem(round(GATEWAY), Reason.ROUTE_NOT_ACCEPTED, "Gateway ns/edge does not exist");
        createGateway("{name: web, protocol: HTTP}, {name: tls, protocol: HTTPS, hostname: '*.example.org'}");

        assertThat(round(GATEWAY).pending()).hasSize(2);
        assertThat(stored(Piece.S3_ROUTE).at("/spec/parentRefs").findValuesAsText("sectionName"))
                .containsExactly("tls");
        assertThat(Stream.of(Piece.REST_ROUTE, Piece.S3_ROUTE, Piece.POLICY))
                .allSatisfy(piece ->
                        assertThat(GatewayDocuments.services(stored(piece))).containsExactly("main-routes"));
        now = now.plus(OutsideAccess.PATIENCE);
        assertProblem(round(GATEWAY), Reason.ROUTE_NOT_ACCEPTED, "has not answered HTTPRoute");

        answer(Piece.REST_ROUTE, "parents", "True");
        answer(Piece.S3_ROUTE, "parents", "True");
        assertProblem(round(GATEWAY), Reason.ROUTE_NOT_ACCEPTED, "has not answered BackendTLSPolicy");
        answer(Piece.POLICY, "ancestors", "False");
        assertProblem(round(GATEWAY), Reason.ROUTE_NOT_ACCEPTED, "refuses BackendTLSPolicy main-api (Why)");
        answer(Piece.POLICY, "ancestors", "True");
        Outcome served = round(GATEWAY);
        assertThat(served.problems()).isEmpty();
        assertThat(served.restUrl()).contains("https://files.example.org");
        assertThat(served.s3Url()).contains("https://s3.example.org");

        String renamed = GATEWAY.replace("files.", "new.");
        round(renamed);
        assertThat(round(renamed).restUrl())
                .as("the answer is to the former host")
                .isEmpty();
    }

    @Test
    void needlessObjectsGoAlsoAfterARestartAndAreSoughtOnce() {
        defineTypes();
        createGateway("{name: tls, protocol: HTTPS}");
        round(GATEWAY + ", " + TRAEFIK);
        assertThat(existing()).containsExactly(Piece.values());
        round("gateway: {name: edge, host: files.example.org}");
        assertThat(existing()).containsExactly(Piece.REST_ROUTE, Piece.POLICY, Piece.SERVICE);

        access = new OutsideAccess(new ClusterMemories());
        round("");
        assertThat(existing()).isEmpty();
        int requests = mock.server().getRequestCount();
        assertThat(round("").problems()).isEmpty();
        assertThat(mock.server().getRequestCount()).isEqualTo(requests);
    }

    @Test
    void aFailedRequestRemovesNoRoute() {
        defineTypes();
        createGateway("{name: tls, protocol: HTTPS}");
        round(GATEWAY);
        mock.server()
                .expect()
                .get()
                .withPath("/apis/gateway.networking.k8s.io/v1/namespaces/ns/gateways/edge")
                .andReturn(403, "{\"kind\": \"Status\", \"apiVersion\": \"v1\", \"message\": \"no right\"}")
                .once();
        assertProblem(round(GATEWAY), Reason.ROUTE_NOT_ACCEPTED, "no right");
        assertThat(existing()).containsExactly(Piece.REST_ROUTE, Piece.S3_ROUTE, Piece.POLICY, Piece.SERVICE);

        mock.server()
                .expect()
                .get()
                .withPath("/apis/gateway.networking.k8s.io/v1/namespaces/ns/gateways/edge")
                .andReturn(403, null)
                .once();
        round("gateway: {name: edge, host: files.example.org}");
        assertThat(existing())
                .as("but that of a removed host")
                .containsExactly(Piece.REST_ROUTE, Piece.POLICY, Piece.SERVICE);
    }

    @Test
    void thePolicyOfAnEarlierReleaseOutlastsAnAbsentGateway() {
        defineTypes();
        OutsideObjects former = new OutsideObjects(cluster(GATEWAY), false);
        client.resource(Piece.POLICY.object(cluster(GATEWAY), former.policySpec(List.of("main-api"))))
                .create();
        createGateway("{name: tls, protocol: HTTPS}");
        round(GATEWAY);
        assertProblem(round(GATEWAY.replace("edge", "absent")), Reason.ROUTE_NOT_ACCEPTED, "does not exist");
        assertThat(existing()).containsExactly(Piece.POLICY);
    }

    @Test
    void routesNeverLeadToAServiceThatAUserHasAddedToThePolicy() {
        defineTypes();
        OutsideObjects former = new OutsideObjects(cluster(GATEWAY), false);
        client.resource(Piece.POLICY.object(cluster(GATEWAY), former.policySpec(List.of("main-api", "other"))))
                .create();
        createGateway("{name: tls, protocol: HTTPS}");
        round(GATEWAY);
        assertThat(stored(Piece.REST_ROUTE)
                        .at("/spec/rules/0/backendRefs/0/name")
                        .asText())
                .isEqualTo("main-api");
    }

    @Test
    void aNamedListenerGivesNoAddressIfAnotherOneGetsItsRequests() {
        defineTypes();
        createGateway(
                "{name: all, protocol: HTTPS, hostname: '*.example.org'}, {name: own, protocol: HTTPS, hostname: files.example.org}");
        assertProblem(
                round("gateway: {name: edge, sectionName: all, host: files.example.org}"),
                Reason.ROUTE_NOT_ACCEPTED,
                "listener own");
    }

    @Test
    void aRouteThatCannotBeDeletedIsAProblemAndKeepsItsPolicy() {
        defineTypes();
        createGateway("{name: tls, protocol: HTTPS}");
        round(GATEWAY + ", " + TRAEFIK);
        String route = "/apis/gateway.networking.k8s.io/v1/namespaces/ns/httproutes/main-s3";
        String refusal = "{\"kind\": \"Status\", \"apiVersion\": \"v1\", \"message\": \"frozen\"}";
        for (int code : List.of(403, 422)) {
            mock.server()
                    .expect()
                    .delete()
                    .withPath(route)
                    .andReturn(code, refusal)
                    .once();
            assertProblem(round(""), Reason.REJECTED_BY_KUBERNETES, "delete HTTPRoute main-s3: frozen");
        }
        access = new OutsideAccess(new ClusterMemories());
        mock.server().expect().get().withPath(route).andReturn(403, refusal).once();
        assertProblem(round(""), Reason.REJECTED_BY_KUBERNETES, "removing HTTPRoute main-s3: frozen");
        assertThat(existing()).containsExactly(Piece.S3_ROUTE, Piece.POLICY, Piece.SERVICE);

        setFinalizers(List.of("example.org/hold"));
        assertThat(round("").pending()).singleElement().asString().contains("example.org/hold");
        now = now.plus(OutsideAccess.PATIENCE);
        assertProblem(round(""), Reason.REJECTED_BY_KUBERNETES, "example.org/hold");
        assertThat(existing()).contains(Piece.POLICY);
        setFinalizers(List.of());
        assertThat(round("").problems()).isEmpty();
        assertThat(existing()).isEmpty();

        // Roles of an earlier release lack the type.
        access = new OutsideAccess(new ClusterMemories());
        mock.server().expect().get().withPath(route).andReturn(403, refusal).once();
        assertThat(round("").problems()).isEmpty();
    }

    private void setFinalizers(List<String> finalizers) {
        GenericKubernetesResource route = resource(Piece.S3_ROUTE).get();
        route.getMetadata().setFinalizers(finalizers);
        client.resource(route).update();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            name: edge, sectionName: own     | name: edge                   | true
            name: edge, namespace: ns        | name: edge, sectionName: own | true
            name: edge, sectionName: buckets | name: edge                   | false
            name: edge, sectionName: all     | name: edge                   | false
            name: other                      | name: edge                   | false
            name: edge                       | name: edge, namespace: other | false
            name: edge                       | name: edge, kind: Service    | false
            """)
    void onlyTheListenerThatGetsTheRequestsCanAcceptAnAddress(String parent, String ancestor, boolean isShown) {
        defineTypes();
        createGateway("{name: all, protocol: HTTPS, hostname: '*.example.org'},"
                + " {name: own, protocol: HTTPS, hostname: s3.example.org},"
                + " {name: buckets, protocol: HTTPS, hostname: '*.s3.example.org'}");
        round(GATEWAY);
        answer(Piece.S3_ROUTE, "parents", "True", parent);
        answer(Piece.POLICY, "ancestors", "True", ancestor);
        assertThat(round(GATEWAY).s3Url().isPresent()).isEqualTo(isShown);
    }

    @ParameterizedTest
    @CsvSource({"traefik.io/gateway-controller, true", "example.org/other, false"})
    void traefikNamesItsGatewayWithTheNamespaceOfThePolicy(String controller, boolean counts) {
        JsonNode policy = Serialization.unmarshal("""
                metadata: {namespace: ns}
                status:
                  ancestors:
                    - {ancestorRef: {name: edge, namespace: ns}, controllerName: %s, conditions: [{type: Accepted, status: "True"}]}
                """.formatted(controller), JsonNode.class);
        JsonNode gateway = Serialization.unmarshal("metadata: {name: edge, namespace: proxy}", JsonNode.class);
        assertThat(GatewayDocuments.answer(policy, gateway, any -> true).isAccepted())
                .isEqualTo(counts);
    }

    @Test
    void routesStayOnTheServiceOfTheClientsUntilTheyAreRemoved() {
        defineTypes();
        createGateway("{name: tls, protocol: HTTPS}");
        String api = "gateway: {name: edge, s3Host: s3.example.org}";
        OutsideObjects former = new OutsideObjects(cluster(api), false);
        client.resource(Piece.POLICY.object(cluster(api), former.policySpec(List.of("main-api"))))
                .create();
        round(api);
        answer(Piece.POLICY, "ancestors", "True");
        assertServices(api, "main-api", "main-api");
        assertThat(existing()).doesNotContain(Piece.SERVICE);

        round("");
        assertServices(api, "main-routes", "main-routes");
    }

    private void assertServices(String api, String ofRoute, String... ofPolicy) {
        round(api);
        assertThat(GatewayDocuments.services(stored(Piece.S3_ROUTE))).containsExactly(ofRoute);
        assertThat(GatewayDocuments.services(stored(Piece.POLICY))).containsExactly(ofPolicy);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            {name: a, protocol: HTTP}                               |   |
            {name: a, protocol: HTTP}                               | a | a
            {name: a, protocol: HTTPS}                              | b |
            {name: a, protocol: HTTPS, hostname: example.org}       |   |
            {name: a, protocol: HTTPS, hostname: '*.org'}           |   | a
            {name: a, protocol: HTTPS, hostname: '*.3.example.org'} |   |
            {name: a, protocol: HTTPS, hostname: b.s3.example.org}  |   | a
            """)
    void routesUseOnlyListenersForHttpsUnlessOneIsNamed(String listener, String sectionName, String expected) {
        JsonNode gateway = Serialization.unmarshal("spec: {listeners: [" + listener + "]}", JsonNode.class);
        assertThat(GatewayDocuments.listeners(gateway, sectionName, List.of("s3.example.org", "*.s3.example.org")))
                .isEqualTo(Stream.ofNullable(expected).toList());
    }

    @Test
    void proxiesTrustTheCaOfClientsOrElseTheirSystem() {
        assertProblem(round(TRAEFIK), Reason.TRANSPORT_MISSING, "lacks that type");
        assertThat(round(TRAEFIK).hasTransport()).isFalse();
        defineTypes();
        createGateway("{name: tls, protocol: HTTPS}");
        assertThat(round(GATEWAY + ", " + TRAEFIK).hasTransport()).isTrue();
        assertThat(stored(Piece.TRANSPORT).path("spec").toString()).contains("main-ca", "main-api.ns.svc");
        assertThat(stored(Piece.POLICY).path("spec").toString()).contains("main-ca", "main-api.ns.svc");

        authorities = "";
        round(GATEWAY + ", " + TRAEFIK);
        assertThat(stored(Piece.TRANSPORT).path("spec").toString()).doesNotContain("main-ca");
        assertThat(stored(Piece.POLICY).path("spec").toString())
                .contains("System")
                .doesNotContain("main-ca");

        String own = TRAEFIK.replace("https", "https, " + ApiExposure.TRAEFIK_TRANSPORT + ": mine@file");
        assertThat(round(own).hasTransport()).isFalse();
    }

    @Test
    void onlyAServiceThatIsNewBehindTraefikGetsATransport() {
        service = service("spec: {}");
        service.getMetadata().setAnnotations(Map.of(ApiExposure.TRAEFIK_SCHEME, "https"));
        assertThat(round(TRAEFIK).problems())
                .as("as an earlier release left it")
                .isEmpty();

        // The Service gets the annotation now, while Kubernetes still lacks the type.
        ApiExposure exposure = new ApiExposure(cluster(TRAEFIK), List.of(service("spec: {}")));
        service = (Service) exposure.complete(HashedObject.of(service), false).object();
        assertProblem(round(TRAEFIK), Reason.TRANSPORT_MISSING, "lacks that type");
        defineTypes();
        assertThat(round(TRAEFIK).hasTransport()).isTrue();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            type: ClusterIP                                | Cluster |
            type: NodePort                                 |         | Local
            type: LoadBalancer                             | Cluster | Cluster
            type: NodePort, externalTrafficPolicy: Local   | Cluster | Local
            type: NodePort, externalTrafficPolicy: Cluster | Local   | Cluster
            """)
    void aNewlyExposedServiceKeepsAddressesAndAnOldOneItsPolicy(String spec, String present, String expected) {
        ApiExposure exposure = new ApiExposure(
                cluster("service: {" + spec + "}"), List.of(service("spec: {externalTrafficPolicy: " + present + "}")));
        Service applied =
                (Service) exposure.complete(HashedObject.of(service), false).object();
        assertThat(applied.getSpec().getExternalTrafficPolicy()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            replicas: 1                      | Local   | ip: 192.0.2.1                |
            trustedProxies: [10.0.0.1]       | Cluster | ip: 192.0.2.1                | externalTrafficPolicy
            gateway: {name: edge, host: a.b} | Local   | ip: 192.0.2.1                | Gateway
            replicas: 1                      | Local   | hostname: lb.example.org     | PROXY protocol
            replicas: 1                      | Local   | ip: 192.0.2.1, ipMode: Proxy | PROXY protocol
            trustedProxies: [10.0.0.1]       | Local   | hostname: lb.example.org     |
            """)
    void theStatusSaysWhatHidesClients(String api, String policy, String balancer, String cause) {
        Service present = service("spec: {externalTrafficPolicy: " + policy + "}\nstatus: {loadBalancer: {ingress: [{"
                + balancer + "}]}}");
        assertThat(new ApiExposure(cluster(api), List.of(present)).findHiddenClients())
                .matches(found ->
                        cause == null ? found.isEmpty() : found.orElse("").contains(cause));
    }

    private static void assertProblem(Outcome outcome, Reason reason, String text) {
        assertThat(outcome.problems()).isNotEmpty().allSatisfy(problem -> {
            assertThat(problem.reason()).isEqualTo(reason);
            assertThat(problem.message()).contains(text);
        });
        assertThat(outcome.restUrl()).isEmpty();
        assertThat(outcome.s3Url()).isEmpty();
    }

    private Outcome round(String api) {
        StorageCluster cluster = cluster(api);
        ConfigMap trust = new ConfigMapBuilder()
                .withNewMetadata()
                .withName("main-ca")
                .endMetadata()
                .withData(Map.of("ca.crt", authorities))
                .build();
        return access.reconcile(
                cluster, new ApiExposure(cluster, List.of(service)), List.of(trust), TestContext.of(client), now);
    }

    private static StorageCluster cluster(String api) {
        return SnapshotBuilder.cluster(Serialization.unmarshal("api: {" + api + "}", StorageClusterSpec.class));
    }

    private static Service service(String yaml) {
        return Serialization.unmarshal(
                "apiVersion: v1\nkind: Service\nmetadata: {name: main-api}\n" + yaml, Service.class);
    }

    private void defineTypes() {
        define(
                Piece.POLICY.apiVersion,
                Map.of("Gateway", "gateways", "HTTPRoute", "httproutes", "BackendTLSPolicy", "backendtlspolicies"));
        define(Piece.TRANSPORT.apiVersion, Map.of("ServersTransport", "serverstransports"));
    }

    private void define(String apiVersion, Map<String, String> plurals) {
        List<?> types = plurals.entrySet().stream()
                .map(type -> Map.of("kind", type.getKey(), "name", type.getValue(), "namespaced", true))
                .toList();
        mock.server()
                .expect()
                .get()
                .withPath("/apis/" + apiVersion)
                .andReturn(200, Map.of("groupVersion", apiVersion, "resources", types))
                .always();
    }

    private void createGateway(String listeners) {
        client.resource("apiVersion: " + Piece.POLICY.apiVersion
                        + "\nkind: Gateway\nmetadata: {name: edge, namespace: ns}\nspec: {listeners: [" + listeners
                        + "]}")
                .create();
    }

    private Resource<GenericKubernetesResource> resource(Piece piece) {
        return client.genericKubernetesResources(piece.apiVersion, piece.kind)
                .inNamespace("ns")
                .withName(piece.objectName(cluster("")));
    }

    private JsonNode stored(Piece piece) {
        return new KubernetesSerialization().convertValue(resource(piece).get(), JsonNode.class);
    }

    private List<Piece> existing() {
        return Stream.of(Piece.values())
                .filter(piece ->
                        client.resource(piece.object(cluster(""), Map.of())).get() != null)
                .toList();
    }

    private void answer(Piece piece, String list, String status) {
        answer(piece, list, status, "name: edge");
    }

    private void answer(Piece piece, String list, String status, String reference) {
        GenericKubernetesResource object = resource(piece).get();
        Map<String, Object> accepted = Map.of(
                "type",
                "Accepted",
                "status",
                status,
                "reason",
                "Why",
                "observedGeneration",
                object.getMetadata().getGeneration());
        object.setAdditionalProperty(
                "status",
                Map.of(
                        list,
                        List.of(Map.of(
                                list.replaceFirst("s$", "Ref"),
                                Serialization.unmarshal("of: {" + reference + "}", JsonNode.class)
                                        .path("of"),
                                "conditions",
                                List.of(accepted)))));
        client.resource(object).update();
    }
}
