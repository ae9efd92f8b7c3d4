package io.moorage.operator.cluster.certificates;

import com.google.common.net.InetAddresses;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.micrometer.core.instrument.MeterRegistry;
import io.moorage.client.form.ClusterKeys;
import io.moorage.crds.ApiSpec.ApiTls;
import io.moorage.crds.Moorage;
import io.moorage.crds.StorageCluster;
import io.moorage.crds.StorageClusterStatus.CertificateStatus;
import io.moorage.crds.StorageClusterStatus.TlsStatus;
import io.moorage.operator.cluster.certificates.AuthorityState.Step;
import io.moorage.operator.cluster.certificates.CertificatePlan.Content;
import io.moorage.operator.cluster.certificates.CertificatePlan.Request;
import io.moorage.operator.cluster.resources.Applier;
import io.moorage.operator.cluster.resources.Applier.ApplyAction;
import io.moorage.operator.cluster.resources.ClusterResources;
import io.moorage.operator.cluster.resources.ClusterResources.HashedObject;
import io.moorage.operator.common.ApiEndpoints;
import io.moorage.operator.common.ClusterMemories;
import io.moorage.operator.common.CustomResources;
import io.moorage.operator.common.EventRecorder;
import io.moorage.operator.common.Explanation;
import io.moorage.operator.common.GoDuration;
import io.moorage.operator.common.Names;
import io.moorage.operator.common.OneProcess;
import io.moorage.operator.common.Origin;
import io.moorage.protocol.config.UserText;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.tls.CertificateChoice;
import io.moorage.protocol.tls.TlsIdentity;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.GeneralName;

/** Keeps the Secrets with a cluster's certificates as {@link CertificatePlan} says. Thread-safe. */
public final class ClusterCertificates {
    /** Annotation of our Secrets and ConfigMaps: when their entries last changed. */
    private static final String CHANGED = "moorage.io/changed-at";

    /** Stands for a lost annotation. The plan gives an object from the future the present time, and keeps its keys. */
    private static final Instant UNKNOWN_TIME = Instant.parse("9999-01-01T00:00:00Z");

    /** The kubelet watches Secrets. Annotating a pod before the kubelet has seen the new Secret would not refresh its files. */
    private static final Duration WATCH_DELAY = Duration.ofSeconds(2);

    private final Applier applier = new Applier(Set.of());
    private final EventRecorder events;
    private final CertificateMetrics metrics;
    private final OperatorIdentities identities;
    private final Optional<OneProcess> oneProcess;

    /**
     * The state of the certificates after a round.
     *
     * @param status null if there are none
     * @param problem with a certificate or CA of the user's
     * @param busy whether something is being changed
     */
    public record CertificateRound(TlsStatus status, Optional<Explanation> problem, boolean busy) {}

    /** Whether stored objects need a default key for SSE-S3 that the cluster had before. */
    public enum FormerKeyUse {
        /** Kubernetes has no trace of earlier disks or keys. */
        NEW_CLUSTER,
        POSSIBLE,
        /** A search of all volumes has found no such object. */
        NONE
    }

    public ClusterCertificates(
            ClusterMemories memories, EventRecorder events, MeterRegistry registry, InstantSource clock) {
        this(memories, events, registry, clock, Optional.empty());
    }

    /** @param oneProcess if present, only the API server gets a certificate, because no call inside the cluster uses TLS */
    public ClusterCertificates(
            ClusterMemories memories,
            EventRecorder events,
            MeterRegistry registry,
            InstantSource clock,
            Optional<OneProcess> oneProcess) {
        this.oneProcess = oneProcess;
        this.events = events;
        this.metrics = new CertificateMetrics(memories, registry, clock);
        this.identities = new OperatorIdentities(memories, clock);
    }

    /**
     * The certificate by which the operator calls the storage nodes of a cluster.
     *
     * @throws IllegalStateException the cluster has no CA yet; try again soon
     */
    public TlsIdentity identity(StorageCluster cluster, KubernetesClient kubernetes) {
        return identities.get(cluster, kubernetes);
    }

    /**
     * Issues and renews what is due.
     *
     * @param pods of the cluster
     * @throws io.moorage.operator.cluster.resources.UnappliableException a Secret of ours belongs to something else
     */
    public CertificateRound reconcile(
            StorageCluster cluster,
            Collection<Pod> pods,
            FormerKeyUse keyUse,
            Context<StorageCluster> context,
            Instant now) {
        KubernetesClient kubernetes = context.getClient();
        Optional<Explanation> awaited = awaitRestore(cluster, kubernetes, now);
        if (awaited.isPresent()) {
            return new CertificateRound(null, awaited, true);
        }
        List<Explanation> problems = new ArrayList<>();
        Optional<Map<String, String>> given = givenCertificate(cluster, kubernetes, problems);
        Request request = request(cluster, kubernetes, given, keyUse, problems);
        Map<TlsObject, Content> present =
                read(cluster, object -> cached(cluster, object, context).or(() -> stored(cluster, object, kubernetes)));
        Instant seconds = now.truncatedTo(ChronoUnit.SECONDS);
        CertificatePlan plan = CertificatePlan.decide(request, present, seconds);
        if (!plan.writes().isEmpty()) {
            // The cache may be older than our last write, and a second new certificate or CA would replace the first.
            present = read(cluster, object -> stored(cluster, object, kubernetes));
            plan = CertificatePlan.decide(request, present, seconds);
        }
        AuthorityState.findInvalid(request, plan.state(), seconds).ifPresent(problems::add);
        Map<String, X509Certificate> certificates = new TreeMap<>();
        plan.certificates().forEach((object, certificate) -> certificates.put(object.objectName(cluster), certificate));
        given.map(entries -> PemText.certificates(entries.get(CertificatePlan.CERTIFICATE)))
                .ifPresent(
                        chain -> certificates.put(cluster.getSpec().api().tls().secretName(), chain.get(0)));
        findOverdue(cluster, certificates, now).ifPresent(problems::add);
        // A replaced key waits for the user, and must not hide an urgent problem meanwhile.
        Optional<Explanation> problem =
                problems.stream().min(Comparator.comparing(each -> each.reason() == Reason.S3_KEY_REPLACED));
        if (plan.state().isEmpty()) {
            return new CertificateRound(null, problem, false);
        }
        Map<TlsObject, Content> writes = new LinkedHashMap<>(plan.writes());
        for (TlsObject object : TlsObject.values()) {
            if (cached(cluster, object, context)
                    .filter(ClusterCertificates::hasNoOwner)
                    .isPresent()) {
                // Adopts it as it is. The cache may be older than our last write.
                stored(cluster, object, kubernetes)
                        .filter(ClusterCertificates::hasNoOwner)
                        .ifPresent(found -> writes.putIfAbsent(object, content(found)));
            }
        }
        for (Map.Entry<TlsObject, Content> write : writes.entrySet()) {
            HasMetadata object = kubernetesObject(cluster, write.getKey(), write.getValue());
            if (applier.apply(HashedObject.of(object), context).action() == ApplyAction.WAITING) {
                return new CertificateRound(null, problem, true);
            }
        }
        Origin.record(cluster, kubernetes, events);
        plan.news().forEach(news -> events.normal(cluster, news.reason(), news.message()));
        if (plan.state().get().refusesRotation(request)) {
            events.stopped(
                    cluster,
                    Reason.CA_NOT_ROTATED,
                    "the annotation " + Moorage.ROTATE_CA_ANNOTATION
                            + " cannot replace the CA of spec.tls.caSecretName; put a new CA into Secret "
                            + request.ownAuthority().orElseThrow() + ", or remove the annotation");
        }
        if (oneProcess.isEmpty()) {
            identities.update(cluster, plan.state().get(), now);
        }
        metrics.update(cluster, certificates);
        boolean touching = touchPods(pods, present, kubernetes, now);
        return new CertificateRound(
                status(certificates, plan, present),
                problem,
                touching || !plan.writes().isEmpty());
    }

    /** A new CA would lock out all clients, and a new key for SSE-S3 could not read the stored objects. */
    private static Optional<Explanation> awaitRestore(
            StorageCluster cluster, KubernetesClient kubernetes, Instant now) {
        if (!Origin.isRestoredWithin(Origin.SECRET_PATIENCE, cluster, now)) {
            return Optional.empty();
        }
        return Stream.of(TlsObject.AUTHORITY, TlsObject.API_SERVERS)
                .filter(object -> stored(cluster, object, kubernetes).isEmpty())
                .findFirst()
                .map(object -> new Explanation(
                        Reason.AWAITING_RESTORE, Origin.awaiting("Secret " + object.objectName(cluster))));
    }

    private static boolean hasNoOwner(HasMetadata object) {
        return object.getMetadata().getOwnerReferences().isEmpty();
    }

    private static Map<TlsObject, Content> read(
            StorageCluster cluster, Function<TlsObject, Optional<HasMetadata>> reader) {
        Map<TlsObject, Content> contents = new EnumMap<>(TlsObject.class);
        for (TlsObject object : TlsObject.values()) {
            reader.apply(object)
                    // Objects of a deleted cluster of the same name are about to be garbage collected.
                    .filter(found -> hasNoOwner(found) || found.hasOwnerReferenceFor(cluster))
                    .ifPresent(found -> contents.put(object, content(found)));
        }
        return contents;
    }

    private static Optional<HasMetadata> cached(StorageCluster cluster, TlsObject object, Context<?> context) {
        Class<? extends HasMetadata> type = object.isSecret() ? Secret.class : ConfigMap.class;
        return context.getSecondaryResources(type).stream()
                .filter(one -> one.getMetadata().getName().equals(object.objectName(cluster)))
                .map(HasMetadata.class::cast)
                .findFirst();
    }

    private static Optional<HasMetadata> stored(StorageCluster cluster, TlsObject object, KubernetesClient kubernetes) {
        return Optional.ofNullable(kubernetes.resource(empty(cluster, object)).get());
    }

    private static HasMetadata empty(StorageCluster cluster, TlsObject object) {
        ObjectMeta metadata = ClusterResources.metadata(cluster, Names.CERTIFICATES, object.objectName(cluster));
        return object.isSecret()
                ? new SecretBuilder().withMetadata(metadata).build()
                : new ConfigMapBuilder().withMetadata(metadata).build();
    }

    private static HasMetadata kubernetesObject(StorageCluster cluster, TlsObject object, Content content) {
        HasMetadata empty = empty(cluster, object);
        empty.setMetadata(new ObjectMetaBuilder(empty.getMetadata())
                .addToAnnotations(CHANGED, content.changed().toString())
                .build());
        if (empty instanceof ConfigMap map) {
            map.setData(content.entries());
            return map;
        }
        Map<String, String> data = new TreeMap<>();
        content.entries().forEach((name, text) -> data.put(name, encode(text)));
        return new SecretBuilder((Secret) empty)
                .withType(object == TlsObject.AUTHORITY ? "Opaque" : "kubernetes.io/tls")
                .withData(data)
                .build();
    }

    private static Content content(HasMetadata object) {
        Map<String, String> entries = object instanceof Secret secret ? decode(secret) : ((ConfigMap) object).getData();
        String changed = CustomResources.annotations(object).getOrDefault(CHANGED, "");
        try {
            return new Content(entries == null ? Map.of() : entries, Instant.parse(changed));
        } catch (DateTimeParseException e) {
            boolean isOurs = entries != null && Names.isOf(object, Names.CERTIFICATES);
            return isOurs ? new Content(entries, UNKNOWN_TIME) : new Content(Map.of(), Instant.EPOCH);
        }
    }

    static Map<String, String> decode(Secret secret) {
        Map<String, String> entries = new TreeMap<>();
        if (secret.getData() != null) {
            secret.getData().forEach((name, data) -> {
                try {
                    entries.put(
                            name, UserText.decodeLeniently(Base64.getDecoder().decode(data)));
                } catch (IllegalArgumentException e) {
                    entries.put(name, "");
                }
            });
        }
        return entries;
    }

    private static String encode(String text) {
        return Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    /** The Secret that spec.api.tls names. Empty if there is none, or if it is not usable. */
    private static Optional<Map<String, String>> givenCertificate(
            StorageCluster cluster, KubernetesClient kubernetes, List<Explanation> problems) {
        ApiTls tls = cluster.getSpec().api().tls();
        if (tls == null) {
            return Optional.empty();
        }
        Optional<Map<String, String>> entries = read(cluster, tls.secretName(), kubernetes)
                .filter(found -> PemText.certificates(found.get(CertificatePlan.CERTIFICATE)).stream()
                        .limit(1)
                        .anyMatch(certificate -> PemText.key(found.get(CertificatePlan.KEY), certificate)
                                .isPresent()));
        if (entries.isEmpty()) {
            problems.add(
                    new Explanation(
                            Reason.CERTIFICATE_NOT_USABLE,
                            "spec.api.tls.secretName: Secret " + tls.secretName()
                                    + " does not hold a certificate (tls.crt) and its key (tls.key); create it or remove the field"));
        }
        return entries;
    }

    /**
     * Finds a certificate in a Secret of the user's whose renewal is overdue. cert-manager, like this operator, renews after two
     * thirds of the lifetime.
     */
    private static Optional<Explanation> findOverdue(
            StorageCluster cluster, Map<String, X509Certificate> certificates, Instant now) {
        Map<String, String> fields = new TreeMap<>();
        if (cluster.getSpec().tls().caSecretName() != null) {
            fields.put(Names.authority(cluster), "spec.tls.caSecretName");
        }
        if (cluster.getSpec().api().tls() != null) {
            fields.put(cluster.getSpec().api().tls().secretName(), "spec.api.tls.secretName");
        }
        return fields.entrySet().stream()
                .filter(field -> certificates.containsKey(field.getKey()))
                .filter(field -> isOverdue(certificates.get(field.getKey()), now))
                .map(field -> new Explanation(
                        Reason.CERTIFICATE_EXPIRES,
                        field.getValue() + ": the certificate expires at "
                                + certificates.get(field.getKey()).getNotAfter().toInstant()
                                + " and has not been renewed; put a new one into the Secret"))
                .findFirst();
    }

    /** Whether less than a sixth of the lifetime remains. */
    private static boolean isOverdue(X509Certificate certificate, Instant now) {
        Duration remaining = Duration.between(now, certificate.getNotAfter().toInstant());
        return remaining.compareTo(CertificateAuthority.lifetime(certificate).dividedBy(6)) < 0;
    }

    /** If the user's certificate is served inside Kubernetes too, and names no CA, a ca.crt would hide the CAs of a client's system. */
    private static Optional<String> clientTrust(StorageCluster cluster, Map<String, String> given) {
        String authorities = given.getOrDefault(CertificatePlan.TRUSTED, "").strip();
        boolean isServedInside = CertificateChoice.covers(
                PemText.certificates(given.get(CertificatePlan.CERTIFICATE)).get(0),
                URI.create(ApiEndpoints.rest(cluster)).getHost());
        return isServedInside || !authorities.isEmpty() ? Optional.of(authorities) : Optional.empty();
    }

    private Request request(
            StorageCluster cluster,
            KubernetesClient kubernetes,
            Optional<Map<String, String>> given,
            FormerKeyUse keyUse,
            List<Explanation> problems) {
        Optional<String> ownAuthority =
                Optional.ofNullable(cluster.getSpec().tls().caSecretName());
        Optional<CertificateAuthority> own = ownAuthority
                .flatMap(name -> read(cluster, name, kubernetes))
                .flatMap(entries -> CertificateAuthority.read(
                        entries.get(CertificatePlan.CERTIFICATE), entries.get(CertificatePlan.KEY)))
                .filter(authority -> authority.key().isPresent());
        if (ownAuthority.isPresent() && own.isEmpty()) {
            problems.add(
                    new Explanation(
                            Reason.CA_NOT_USABLE,
                            "spec.tls.caSecretName: Secret " + ownAuthority.get()
                                    + " does not hold the certificate (tls.crt) and key (tls.key) of a CA; create it or remove the field"));
        }
        Optional<String> clientTrust = given.flatMap(entries -> clientTrust(cluster, entries));
        String name = cluster.getMetadata().getName();
        String namespace = cluster.getMetadata().getNamespace();
        Map<TlsObject, List<GeneralName>> names = new EnumMap<>(TlsObject.class);
        Stream.of(TlsObject.values())
                .filter(object -> object.role().isPresent())
                .forEach(object -> names.put(object, names(object, cluster)));
        oneProcess.ifPresent(process -> {
            names.keySet().retainAll(Set.of(TlsObject.API_SERVERS));
            names.computeIfPresent(
                    TlsObject.API_SERVERS,
                    (object, usual) -> Stream.concat(
                                    usual.stream(),
                                    process.hosts().stream()
                                            .map(host -> new GeneralName(
                                                    InetAddresses.isInetAddress(host)
                                                            ? GeneralName.iPAddress
                                                            : GeneralName.dNSName,
                                                    host)))
                            .distinct()
                            .toList());
        });
        return new Request(
                new X500Principal("CN=Moorage CA of " + name + "." + namespace),
                names,
                GoDuration.parse(cluster.getSpec().tls().certificateLifetime()),
                CustomResources.annotations(cluster).getOrDefault(Moorage.ROTATE_CA_ANNOTATION, ""),
                ownAuthority,
                own,
                clientTrust,
                DefaultS3Key.keep(
                        cluster,
                        kubernetes,
                        () -> read(cluster, Names.apiCertificate(cluster), kubernetes)
                                .map(entries -> entries.get(ClusterKeys.DEFAULT_FILE)),
                        keyUse,
                        problems));
    }

    private static Optional<Map<String, String>> read(
            StorageCluster cluster, String secret, KubernetesClient kubernetes) {
        return Optional.ofNullable(kubernetes
                        .secrets()
                        .inNamespace(cluster.getMetadata().getNamespace())
                        .withName(secret)
                        .get())
                .map(ClusterCertificates::decode);
    }

    /** Subject alternative names: the role, the DNS names of Services and pods, this machine, and the domains of S3. */
    static List<GeneralName> names(TlsObject object, StorageCluster cluster) {
        String namespace = cluster.getMetadata().getNamespace();
        List<String> services = switch (object) {
            case NODES ->
                List.of("*." + Names.nodesService(cluster), Names.nodesService(cluster), Names.metrics(cluster));
            case API_SERVERS -> List.of(Names.apiService(cluster), Names.admin(cluster), Names.metrics(cluster));
            case MOVER -> List.of(Names.moverService(cluster), Names.metrics(cluster));
            default -> List.of();
        };
        List<GeneralName> names = new ArrayList<>();
        names.add(new GeneralName(
                GeneralName.uniformResourceIdentifier,
                object.role().orElseThrow().uri(cluster.getMetadata().getName(), namespace)));
        for (String service : services) {
            for (String domain :
                    List.of("", "." + namespace, "." + namespace + ".svc", "." + namespace + ".svc.cluster.local")) {
                names.add(new GeneralName(GeneralName.dNSName, service + domain));
            }
        }
        names.add(new GeneralName(GeneralName.dNSName, "localhost"));
        names.add(new GeneralName(GeneralName.iPAddress, "127.0.0.1"));
        names.add(new GeneralName(GeneralName.iPAddress, "::1"));
        if (object == TlsObject.API_SERVERS && cluster.getSpec().api().s3() != null) {
            for (String domain : cluster.getSpec().api().s3().domains()) {
                names.add(new GeneralName(GeneralName.dNSName, domain));
                names.add(new GeneralName(GeneralName.dNSName, "*." + domain));
            }
        }
        return names.stream().distinct().toList();
    }

    /**
     * Changes an annotation of each pod, which makes its kubelet refresh the mounted Secrets at once.
     *
     * @return whether pods remain to be touched
     */
    private static boolean touchPods(
            Collection<Pod> pods, Map<TlsObject, Content> present, KubernetesClient kubernetes, Instant now) {
        boolean remain = false;
        for (Pod pod : pods) {
            TlsObject object = TlsObject.mountedBy(pod);
            if (!present.containsKey(object) || !Names.isEncrypted(pod.getSpec())) {
                continue;
            }
            Instant changed = present.get(object).changed();
            String created = pod.getMetadata().getCreationTimestamp();
            boolean mountedLater = created != null && Instant.parse(created).isAfter(changed);
            if (mountedLater
                    || changed.toString()
                            .equals(CustomResources.annotations(pod).get(CHANGED))) {
                continue;
            }
            if (now.isBefore(changed.plus(WATCH_DELAY))) {
                remain = true;
                continue;
            }
            kubernetes
                    .resource(pod)
                    .patch(
                            PatchContext.of(PatchType.JSON_MERGE),
                            "{\"metadata\":{\"annotations\":{\"" + CHANGED + "\":\"" + changed + "\"}}}");
        }
        return remain;
    }

    private static TlsStatus status(
            Map<String, X509Certificate> certificates, CertificatePlan plan, Map<TlsObject, Content> present) {
        Step step = plan.state().orElseThrow().step();
        Content authority = plan.writes().getOrDefault(TlsObject.AUTHORITY, present.get(TlsObject.AUTHORITY));
        return new TlsStatus(
                certificates.entrySet().stream()
                        .map(entry -> new CertificateStatus(
                                entry.getKey(),
                                entry.getValue().getNotAfter().toInstant().toString()))
                        .toList(),
                switch (step) {
                    case SETTLED -> null;
                    case TRUSTING_NEW -> "TrustingNew";
                    case TRUSTING_BOTH -> "TrustingBoth";
                },
                step == Step.SETTLED ? null : authority.changed().toString());
    }
}
