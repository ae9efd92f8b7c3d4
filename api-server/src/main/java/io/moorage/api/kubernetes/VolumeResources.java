package io.moorage.api.kubernetes;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Quantity;
import io.moorage.admin.control.ControlPlane;
import io.moorage.admin.control.ControlPlane.CloneOrigin;
import io.moorage.admin.control.ControlPlane.VolumeRequest;
import io.moorage.admin.control.ControlPlane.VolumeUpdate;
import io.moorage.admin.control.ManagedVolume;
import io.moorage.admin.control.NotificationHandover;
import io.moorage.admin.control.RateLimits;
import io.moorage.api.kubernetes.ResourcePatcher.JsonPatch;
import io.moorage.api.volumes.VolumeSettings.DescribedVolume;
import io.moorage.api.volumes.VolumeSettings.ImportedRules;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.crds.AddedDenials;
import io.moorage.crds.BucketAccessTypes.BucketAcls;
import io.moorage.crds.BucketTypes.S3Settings;
import io.moorage.crds.CommonTypes.Reference;
import io.moorage.crds.FormerUsers;
import io.moorage.crds.Moorage;
import io.moorage.crds.PromisedSpace;
import io.moorage.crds.S3SettingsBuilder;
import io.moorage.crds.ValidationRules;
import io.moorage.crds.Volume;
import io.moorage.crds.VolumeMarks;
import io.moorage.crds.VolumeSpec;
import io.moorage.crds.VolumeSpec.ChangeFeed;
import io.moorage.crds.VolumeSpec.CloneSource;
import io.moorage.crds.VolumeSpec.Compression;
import io.moorage.crds.VolumeSpecBuilder;
import io.moorage.crds.VolumeStatus;
import io.moorage.protocol.GroupId;
import io.moorage.protocol.errors.Reason;
import io.moorage.protocol.stripe.CodeChoice;
import io.moorage.protocol.v1.ChangeRetention;
import io.moorage.protocol.v1.Codec;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.ErrorCode;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Turns requests of the REST API into Volume resources and patches, and reads the fields of these resources. */
final class VolumeResources {
    private static final Pattern NAME = Pattern.compile(ValidationRules.DNS_SUBDOMAIN);

    static final int MAX_NAME_LENGTH = 63;

    /** Every request describes its volume, and parsing a time costs as much as checking a signature. */
    private static final Cache<String, Long> CREATION_TIMES =
            Caffeine.newBuilder().maximumSize(10_000).build();

    /** By the identity of a watched resource's metadata, so that a policy is not rewritten for every request. */
    private static final Cache<ObjectMeta, VolumeSpec> SPECS_IN_EFFECT =
            Caffeine.newBuilder().weakKeys().maximumSize(10_000).build();

    private VolumeResources() {}

    /** Creates the resource. @param replicas default for requests without a number */
    static Volume of(VolumeRequest request, String namespace, String cluster, int replicas) {
        checkName(request.name());
        Volume volume = new Volume();
        volume.setMetadata(new ObjectMetaBuilder()
                .withName(request.name())
                .withNamespace(namespace)
                .withLabels(request.labels().isEmpty() ? null : request.labels())
                .withAnnotations(chosenSettings(request))
                .build());
        volume.setSpec(VolumeSpecBuilder.builder()
                .clusterRef(new Reference(cluster))
                .size(size(request.quotaBytes()))
                .maxEntries(request.quotaEntries() == 0 ? null : request.quotaEntries())
                .rateLimits(RateLimitSpecs.spec(request.settings().rateLimits().applyTo(RateLimits.NONE)))
                .replicas(request.replicas() == 0 ? replicas : request.replicas())
                .consistency(consistency(request.consistency()))
                .encryption(request.encryption()
                        .map(choice -> encryption(null, choice))
                        .orElse(null))
                .compression(request.reduction()
                        .compression()
                        .map(VolumeResources::compression)
                        .orElse(null))
                .deduplication(request.reduction().deduplication().orElse(null))
                .erasureCoding(request.reduction().erasureCoding().orElse(null))
                .mountable(request.settings().mountable().orElse(null))
                .changes(request.settings().changes().map(VolumeResources::feed).orElse(null))
                .historyWindow(request.settings()
                        .historyWindow()
                        .map(VolumeResources::window)
                        .orElse(null))
                .cloneFrom(request.cloneFrom().map(VolumeResources::cloneSource).orElse(null))
                .s3(
                        request.owner().isEmpty()
                                ? null
                                : S3SettingsBuilder.builder()
                                        .owner(request.owner())
                                        .build())
                .build());
        return volume;
    }

    /** Names the fields whose value a volume must not inherit from a deleted one, even if it is the default. */
    private static Map<String, String> chosenSettings(VolumeRequest request) {
        VolumeUpdate settings = request.settings();
        String fields = Stream.of(
                        Optional.of("replicas").filter(field -> request.replicas() != 0),
                        settings.quotaBytes().map(given -> "size"),
                        settings.quotaEntries().map(given -> "maxEntries"),
                        Optional.of("rateLimits")
                                .filter(field -> !settings.rateLimits().equals(RateLimits.Update.NOTHING)),
                        settings.consistency().map(given -> "consistency"),
                        settings.reduction().compression().map(given -> "compression"),
                        settings.reduction().deduplication().map(given -> "deduplication"))
                .flatMap(Optional::stream)
                .collect(Collectors.joining(","));
        return fields.isEmpty() ? null : Map.of(VolumeMarks.CHOSEN_SETTINGS, fields);
    }

    /** PT1H30M of ISO 8601 is 1h30m in a resource. */
    private static String window(Duration window) {
        return window.toString().substring("PT".length()).toLowerCase(Locale.ROOT);
    }

    private static CloneSource cloneSource(CloneOrigin origin) {
        return new CloneSource(
                origin.volume(),
                origin.snapshot().orElse(null),
                origin.at().map(Instant::toString).orElse(null));
    }

    /** Whether the resource is a clone of this state. */
    static boolean isCloneOf(Volume volume, CloneOrigin origin) {
        return cloneSource(origin).equals(volume.getSpec().cloneFrom());
    }

    /** Checks what Kubernetes would check as well, for a shorter message. The Kubernetes of {@code moorage up} does not check it. */
    private static void checkName(String name) {
        if (!isName(name)) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_INVALID_ARGUMENT,
                    "volume name '" + name
                            + "' must have 1 to 63 lower case letters, digits, hyphens and dots, with a letter or digit at"
                            + " both ends and beside each dot");
        }
        if (name.equals(VolumeRef.SYSTEM)) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_INVALID_ARGUMENT, "volume name 'system' is reserved; choose another one");
        }
    }

    static boolean isName(String name) {
        return name.length() <= MAX_NAME_LENGTH && NAME.matcher(name).matches();
    }

    /** Whether the resource equals what the request asks for. */
    static boolean matches(Volume volume, VolumeRequest request) {
        VolumeSpec spec = volume.getSpec();
        if (!patch(volume, request.settings()).isEmpty()
                || request.replicas() != 0 && spec.replicas() != request.replicas()) {
            return false;
        }
        // What the request omits must be the default, unless the volume has inherited settings.
        Map<String, String> annotations = volume.getMetadata().getAnnotations();
        return annotations != null && annotations.containsKey(VolumeMarks.INHERITED_SETTINGS)
                || quotaBytes(spec) == request.quotaBytes()
                        && quotaEntries(spec) == request.quotaEntries()
                        && spec.consistency() == consistency(request.consistency())
                        && labels(volume).equals(withToolLabels(volume, request.labels()));
    }

    /** Computes the patch for an update; empty if the resource has the values already. */
    static JsonPatch patch(Volume volume, VolumeUpdate update) {
        JsonPatch patch = new JsonPatch(volume);
        VolumeSpec spec = volume.getSpec();
        update.quotaBytes().filter(bytes -> bytes != quotaBytes(spec)).ifPresent(bytes -> {
            if (bytes == 0) {
                patch.remove("/spec/size");
            } else {
                patch.set("/spec/size", size(bytes));
            }
        });
        update.quotaEntries().filter(entries -> entries != quotaEntries(spec)).ifPresent(entries -> {
            if (entries == 0) {
                patch.remove("/spec/maxEntries");
            } else {
                patch.set("/spec/maxEntries", entries);
            }
        });
        update.consistency()
                .map(VolumeResources::consistency)
                .filter(consistency -> consistency != spec.consistency())
                .ifPresent(consistency -> patch.set("/spec/consistency", consistency));
        update.reduction()
                .compression()
                .map(VolumeResources::compression)
                .filter(compression -> compression != spec.compression())
                .ifPresent(compression -> patch.set("/spec/compression", compression));
        update.reduction()
                .deduplication()
                .filter(wanted -> !wanted.equals(spec.deduplication()))
                .ifPresent(wanted -> patch.set("/spec/deduplication", wanted));
        update.reduction()
                .erasureCoding()
                .filter(wanted -> !wanted.equals(erasureCoding(spec)))
                .ifPresent(wanted -> patch.set("/spec/erasureCoding", wanted));
        update.mountable()
                .filter(wanted -> wanted != Boolean.TRUE.equals(spec.mountable()))
                .ifPresent(wanted -> patch.set("/spec/mountable", wanted));
        update.changes()
                .filter(changes -> !changes.equals(retention(spec.changes())))
                .ifPresent(changes -> patch.set("/spec/changes", feed(changes)));
        update.historyWindow()
                .map(VolumeResources::window)
                .filter(window -> !window.equals(spec.historyWindow()))
                .ifPresent(window -> patch.set("/spec/historyWindow", window));
        update.encryption().ifPresent(choice -> checkHasNoKeyOfSource(volume));
        update.encryption()
                .map(choice -> encryption(spec.encryption(), choice))
                .filter(encryption -> !encryption.equals(spec.encryption()))
                .ifPresent(encryption -> patch.set("/spec/encryption", encryption));
        update.labels()
                .map(labels -> withToolLabels(volume, labels))
                .filter(labels -> !labels.equals(labels(volume)))
                .ifPresent(labels -> patch.set("/metadata/labels", labels));
        return RateLimitSpecs.patch(patch, spec.rateLimits(), update.rateLimits());
    }

    /** A key of its own would have no effect, because the clone is in the encrypted group of its source. */
    private static void checkHasNoKeyOfSource(Volume volume) {
        VolumeSpec spec = volume.getSpec();
        if (spec.cloneFrom() != null
                && spec.encryption() == null
                && encryption(volume).isPresent()) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_INVALID_ARGUMENT,
                    "field 'encryption' cannot be set: the volume is a clone, and is encrypted with the key of its source "
                            + spec.cloneFrom().volume()
                            + "; change the key of the source, or copy the files into a new encrypted volume");
        }
    }

    /** @param present null if the spec has none */
    private static VolumeSpec.Encryption encryption(VolumeSpec.Encryption present, ControlPlane.KeyChoice choice) {
        Integer generation =
                choice.keyGeneration() != null || present == null ? choice.keyGeneration() : present.keyGeneration();
        if (choice.keySecret() != null) {
            return new VolumeSpec.Encryption(new Reference(choice.keySecret()), null, generation);
        }
        if (present == null) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_INVALID_ARGUMENT,
                    "field 'encryption.keySecret' is missing, and the volume has no key of its own; for a clone, change its source");
        }
        return new VolumeSpec.Encryption(present.keySecretRef(), present.vault(), generation);
    }

    /** Empty if the volume is not encrypted, and is not to be. */
    static Optional<ManagedVolume.EncryptionState> encryption(Volume volume) {
        Optional<VolumeSpec.Encryption> spec =
                Optional.ofNullable(volume.getSpec().encryption());
        Optional<Integer> active = Optional.ofNullable(volume.getStatus()).map(VolumeStatus::keyGeneration);
        if (spec.isEmpty() && active.isEmpty()) {
            return Optional.empty();
        }
        Optional<Condition> ready = condition(volume, Moorage.ENCRYPTION_READY)
                .filter(condition -> Objects.equals(
                        condition.getObservedGeneration(), volume.getMetadata().getGeneration()));
        return Optional.of(new ManagedVolume.EncryptionState(
                spec.map(VolumeSpec.Encryption::keySecretRef)
                        .map(Reference::name)
                        .orElse(null),
                Math.max(spec.map(VolumeSpec.Encryption::keyGeneration).orElse(1), active.orElse(1)),
                ready.filter(condition -> "True".equals(condition.getStatus())).isPresent(),
                ready.map(Condition::getReason).orElse(""),
                ready.map(Condition::getMessage).orElse("the operator has not reported yet")));
    }

    static String erasureCoding(VolumeSpec spec) {
        return spec.erasureCoding() == null ? CodeChoice.OFF : spec.erasureCoding();
    }

    private static Compression compression(Codec codec) {
        return Compression.valueOf(codec.name().substring("CODEC_".length()));
    }

    /** Converts the retention of the change feed. */
    static ChangeRetention retention(ChangeFeed feed) {
        if (feed == null) {
            return ChangeRetention.getDefaultInstance();
        }
        return ChangeRetention.newBuilder()
                .setOff(feed.maxCount() != null && feed.maxCount() == 0)
                .setMaxCount(feed.maxCount() == null ? 0 : feed.maxCount())
                .setMaxValueBytes(PromisedSpace.bytes(feed.maxValueSize()))
                .build();
    }

    private static ChangeFeed feed(ChangeRetention changes) {
        return new ChangeFeed(
                changes.getOff() ? Long.valueOf(0) : changes.getMaxCount() == 0 ? null : changes.getMaxCount(),
                size(changes.getMaxValueBytes()));
    }

    /**
     * Combines a user's labels with the resource's labels that have a prefix ("example.org/name"), which by Kubernetes' convention
     * belong to tools.
     */
    private static Map<String, String> withToolLabels(Volume volume, Map<String, String> labels) {
        Map<String, String> all = new TreeMap<>(labels(volume));
        all.keySet().removeIf(key -> !key.contains("/"));
        all.putAll(labels);
        return all;
    }

    static Map<String, String> labels(Volume volume) {
        Map<String, String> labels = volume.getMetadata().getLabels();
        return labels == null ? Map.of() : labels;
    }

    /** Names the settings of a deleted Volume that this one did not get with its data. */
    static List<String> leftOut(Volume volume) {
        return annotation(volume, VolumeMarks.LEFT_OUT_SETTINGS)
                .map(VolumeMarks::describeLeftOut)
                .orElse(List.of());
    }

    private static Optional<String> annotation(Volume volume, String name) {
        return Optional.ofNullable(volume.getMetadata().getAnnotations()).map(annotations -> annotations.get(name));
    }

    /** Returns empty if the Volume has no such rules, or has only a copy of the annotations of another one. */
    static Optional<ImportedRules> importedRules(Volume volume) {
        ObjectMeta metadata = volume.getMetadata();
        return annotation(volume, NotificationHandover.RULES)
                .filter(_ -> !isBeingDeleted(volume))
                .flatMap(document -> home(volume)
                        .flatMap(home -> NotificationHandover.start(metadata.getAnnotations(), metadata.getUid(), home)
                                .map(start -> new ImportedRules(home, document, start))));
    }

    /** Computes the patch that removes these rules; empty if the Volume no longer has them. */
    static JsonPatch patchWithout(ImportedRules rules, Volume volume) {
        JsonPatch patch = new JsonPatch(volume);
        return importedRules(volume).equals(Optional.of(rules))
                ? patch.remove(annotationPath(NotificationHandover.RULES))
                        .remove(annotationPath(NotificationHandover.START))
                : patch;
    }

    static boolean isBeingDeleted(Volume volume) {
        return volume.getMetadata().getDeletionTimestamp() != null;
    }

    /** Home group and id of the volume; empty until the operator has created it. */
    static Optional<VolumeRef> home(Volume volume) {
        if (volume.getStatus() == null
                || volume.getStatus().group() == null
                || volume.getStatus().volumeId() == null) {
            return Optional.empty();
        }
        try {
            return Optional.of(new VolumeRef(
                    volume.getMetadata().getName(),
                    GroupId.parse(volume.getStatus().group()),
                    volume.getStatus().volumeId(),
                    consistency(volume.getSpec().consistency())));
        } catch (IllegalArgumentException e) {
            // Only the operator writes the status, so an invalid id is as good as none.
            return Optional.empty();
        }
    }

    /** Whether the storage nodes lack the volume's data key. */
    static boolean isLocked(Volume volume) {
        return ready(volume)
                .filter(condition -> Reason.KEY_UNAVAILABLE.is(condition.getReason()))
                .isPresent();
    }

    /** Whether the operator has created the volume and reports it as Ready. */
    static boolean isUsable(Volume volume) {
        return home(volume).isPresent()
                && ready(volume)
                        .filter(condition -> "True".equals(condition.getStatus()))
                        .isPresent();
    }

    static Optional<Condition> ready(Volume volume) {
        return condition(volume, Moorage.READY);
    }

    static Optional<Condition> condition(Volume volume, String type) {
        return volume.getStatus() == null
                ? Optional.empty()
                : volume.getStatus().conditions().stream()
                        .filter(condition -> type.equals(condition.getType()))
                        .findFirst();
    }

    static DescribedVolume describe(Volume volume) {
        return new DescribedVolume(
                volume.getMetadata().getName(),
                Instant.ofEpochMilli(createdAt(volume)),
                volume.getMetadata().getResourceVersion(),
                specInEffect(volume),
                volume.getStatus() != null && volume.getStatus().keyGeneration() != null,
                volume.getMetadata().getUid(),
                VolumeMarks.time(volume, VolumeMarks.ACLS_SINCE).orElse(Instant.EPOCH));
    }

    private static VolumeSpec specInEffect(Volume volume) {
        List<String> former = FormerUsers.of(volume);
        if (volume.unreadable().isPresent()) {
            return FormerUsers.withoutRights(former, UnreadableResources.listedSpec(volume));
        }
        return former.isEmpty() && annotation(volume, AddedDenials.ANNOTATION).isEmpty()
                ? volume.getSpec()
                : SPECS_IN_EFFECT.get(volume.getMetadata(), any -> FormerUsers.spec(volume));
    }

    /**
     * Computes the patch for a change of the spec. Clients see the spec in effect, so a right that they write for the name of a deleted
     * user means the present user, and a policy that they write has each Deny that they want. The annotations stay for everything else,
     * because the Volume's manifest may be applied again.
     */
    static JsonPatch patch(Volume volume, UnaryOperator<VolumeSpec> change) {
        JsonPatch patch = new JsonPatch(volume);
        VolumeSpec written = volume.getSpec();
        VolumeSpec shown = FormerUsers.spec(volume);
        VolumeSpec changed = change.apply(shown);
        Map<Boolean, List<String>> byRenewal = FormerUsers.of(volume).stream()
                .collect(Collectors.partitioningBy(item -> FormerUsers.hasRights(FormerUsers.nameIn(item), changed)));
        List<String> renewed = byRenewal.get(true);
        List<String> kept = byRenewal.get(false);
        // The parts that the client leaves alone must give nothing to a user whose mark is removed.
        VolumeSpec untouched = FormerUsers.withoutRights(renewed, written);
        VolumeSpecBuilder result = VolumeSpecBuilder.builder(changed);
        if (!Objects.equals(changed.policy(), shown.policy())) {
            String added = AddedDenials.afterReplacement(volume, changed.policy());
            if (added != null
                    && Objects.requireNonNullElse(volume.getMetadata().getAnnotations(), Map.of())
                            .isEmpty()) {
                patch.set("/metadata/annotations", Map.of(AddedDenials.ANNOTATION, added));
            } else if (added != null) {
                patch.set(annotationPath(AddedDenials.ANNOTATION), added);
            } else if (annotation(volume, AddedDenials.ANNOTATION).isPresent()) {
                patch.remove(annotationPath(AddedDenials.ANNOTATION));
            }
        } else if (Objects.equals(untouched.policy(), written.policy())) {
            result.policy(written.policy());
        }
        if (changed.s3() != null && shown.s3() != null) {
            result.s3(withUntouchedRights(changed.s3(), shown.s3(), untouched.s3()));
        }
        if (!renewed.isEmpty() && kept.isEmpty()) {
            patch.remove(annotationPath(FormerUsers.ANNOTATION));
        } else if (!renewed.isEmpty()) {
            patch.set(annotationPath(FormerUsers.ANNOTATION), String.join(",", kept));
        }
        return patch.change("/spec", written, result.build());
    }

    /** Returns changed settings in which the owner and the bucket's ACL are as written, unless the client has changed them. */
    private static S3Settings withUntouchedRights(S3Settings changed, S3Settings shown, S3Settings written) {
        S3SettingsBuilder result = S3SettingsBuilder.builder(changed);
        if (Objects.equals(changed.owner(), shown.owner())) {
            result.owner(written.owner());
        }
        BucketAcls acls = changed.acls();
        if (acls != null
                && shown.acls() != null
                && Objects.equals(acls.grants(), shown.acls().grants())) {
            result.acls(new BucketAcls(acls.objectOwnership(), written.acls().grants(), acls.publicObjects()));
        }
        return result.build();
    }

    private static String annotationPath(String name) {
        return "/metadata/annotations/" + name.replace("/", "~1");
    }

    static boolean sameObject(HasMetadata one, HasMetadata other) {
        return Objects.equals(one.getMetadata().getUid(), other.getMetadata().getUid());
    }

    /** 0 = unlimited. */
    static long quotaBytes(VolumeSpec spec) {
        if (spec.size() == null) {
            return 0;
        }
        BigDecimal bytes = spec.size().getNumericalAmount();
        return bytes.min(BigDecimal.valueOf(Long.MAX_VALUE)).longValue();
    }

    /** 0 = unlimited. */
    static long quotaEntries(VolumeSpec spec) {
        return spec.maxEntries() == null ? 0 : spec.maxEntries();
    }

    private static Quantity size(long bytes) {
        return bytes == 0 ? null : new Quantity(Long.toString(bytes));
    }

    private static io.moorage.crds.VolumeSpec.Consistency consistency(Consistency consistency) {
        return switch (consistency) {
            case CONSISTENCY_STRONG -> io.moorage.crds.VolumeSpec.Consistency.STRONG;
            case CONSISTENCY_EVENTUAL -> io.moorage.crds.VolumeSpec.Consistency.EVENTUAL;
            default -> io.moorage.crds.VolumeSpec.Consistency.QUORUM;
        };
    }

    static Consistency consistency(io.moorage.crds.VolumeSpec.Consistency consistency) {
        return switch (consistency) {
            case STRONG -> Consistency.CONSISTENCY_STRONG;
            case QUORUM -> Consistency.CONSISTENCY_QUORUM;
            case EVENTUAL -> Consistency.CONSISTENCY_EVENTUAL;
        };
    }

    static long createdAt(Volume resource) {
        try {
            return CREATION_TIMES.get(
                    resource.getMetadata().getCreationTimestamp(),
                    text -> Instant.parse(text).toEpochMilli());
        } catch (DateTimeParseException | NullPointerException e) {
            return 0;
        }
    }

    static MoorageException notFound(String name) {
        return new MoorageException(ErrorCode.ERROR_CODE_VOLUME_NOT_FOUND, "there is no volume '" + name + "'");
    }

    static MoorageException conflict(String name, String why) {
        return new MoorageException(ErrorCode.ERROR_CODE_ALREADY_EXISTS, "volume '" + name + "' " + why);
    }
}
