package io.moorage.api.cluster;

import com.fasterxml.jackson.annotation.JsonCreator;
import io.moorage.admin.control.ControlPlane;
import io.moorage.admin.control.ControlPlane.CloneOrigin;
import io.moorage.admin.control.ControlPlane.Reduction;
import io.moorage.admin.control.ControlPlane.VolumeChange;
import io.moorage.admin.control.ControlPlane.VolumeRequest;
import io.moorage.admin.control.ControlPlane.VolumeUpdate;
import io.moorage.admin.control.ManagedVolume;
import io.moorage.admin.placement.CodedSpace;
import io.moorage.api.errors.Problem;
import io.moorage.api.history.StateSelector;
import io.moorage.api.http.HttpExchange;
import io.moorage.api.security.Authorizer.Permission;
import io.moorage.api.security.Authorizer.Policies;
import io.moorage.api.security.Authorizer.Scope;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.volumes.AuthorizedVolumes;
import io.moorage.client.MoorageException;
import io.moorage.protocol.ColdPlaces;
import io.moorage.protocol.NumberText;
import io.moorage.protocol.config.WholeNumbers;
import io.moorage.protocol.stripe.CodeChoice;
import io.moorage.protocol.v1.ChangeRetention;
import io.moorage.protocol.v1.Codec;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.FormPolicy;
import io.moorage.protocol.v1.LoanTotal;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.VersioningState;
import io.moorage.protocol.v1.Volume;
import io.moorage.protocol.v1.VolumeUsage;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Volumes, at /storage/volumes. */
public final class VolumesApi {
    private final ControlPlane plane;
    private final AuthorizedVolumes sources;
    private final Policies policies;

    public VolumesApi(AuthorizedVolumes sources, Policies policies) {
        this.policies = policies;
        this.plane = sources.volumes().plane();
        this.sources = sources;
    }

    private static final long MAX_CHANGES = 100_000_000;

    private static final long MIN_CHANGE_BYTES = 1024;
    private static final Duration MAX_HISTORY_WINDOW = Duration.ofDays(365);

    record QuotaBody(Long bytes, Long entries) {
        @JsonCreator(mode = JsonCreator.Mode.PROPERTIES)
        QuotaBody {}

        /** A size alone is the quota of bytes. */
        @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
        static QuotaBody ofSize(String size) {
            return new QuotaBody(WholeNumbers.parse("bytes", size, 0, Long.MAX_VALUE), null);
        }

        @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
        static QuotaBody ofBytes(long bytes) {
            return new QuotaBody(bytes, null);
        }

        @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
        static QuotaBody ofBytes(double bytes) {
            return ofBytes(NumberText.whole(BigDecimal.valueOf(bytes), Double.toString(bytes), 0, Long.MAX_VALUE));
        }
    }

    record CreateBody(
            String name,
            Integer replicas,
            QuotaBody quota,
            String consistency,
            Map<String, String> labels,
            CloneBody cloneFrom,
            ChangesBody changes,
            Long historyWindowSeconds,
            String compression,
            Boolean deduplication,
            String erasureCoding,
            ControlPlane.KeyChoice encryption,
            RateLimitsBody rateLimits,
            Boolean mountable) {
        UpdateBody settings() {
            return new UpdateBody(
                    quota,
                    consistency,
                    labels,
                    changes,
                    historyWindowSeconds,
                    compression,
                    deduplication,
                    erasureCoding,
                    encryption,
                    rateLimits,
                    mountable);
        }
    }

    record CloneBody(String volume, String snapshot, String at) {}

    /**
     * How much of a change feed is retained.
     *
     * @param maxCount number of changes; 0 = none; null = the default, 100,000
     * @param maxValueBytes values that were overwritten since; null = the default, 64 MiB
     */
    record ChangesBody(Long maxCount, Long maxValueBytes) {}

    record UpdateBody(
            QuotaBody quota,
            String consistency,
            Map<String, String> labels,
            ChangesBody changes,
            Long historyWindowSeconds,
            String compression,
            Boolean deduplication,
            String erasureCoding,
            ControlPlane.KeyChoice encryption,
            RateLimitsBody rateLimits,
            Boolean mountable) {
        /** Sets the missing fields to what a new volume has. Keeps history window, compression, deduplication and erasure coding: changing them discards or rewrites data. */
        UpdateBody withDefaults() {
            return new UpdateBody(
                    new QuotaBody(
                            quota == null || quota.bytes() == null ? Long.valueOf(0) : quota.bytes(),
                            quota == null || quota.entries() == null ? Long.valueOf(0) : quota.entries()),
                    consistency == null ? name(Consistency.CONSISTENCY_QUORUM) : consistency,
                    labels == null ? Map.of() : labels,
                    changes == null ? new ChangesBody(null, null) : changes,
                    historyWindowSeconds,
                    compression,
                    deduplication,
                    erasureCoding,
                    encryption,
                    RateLimitsBody.withDefaults(rateLimits),
                    mountable);
        }
    }

    public void list(HttpExchange exchange) throws IOException {
        List<ManagedVolume> volumes = exchange.flag("deleted") ? plane.deletedVolumes() : plane.volumes();
        exchange.json(
                200,
                Map.of(
                        "items",
                        volumes.stream()
                                .filter(volume -> exchange.authorizer()
                                        .sees(volume.volume().getSpec().getName()))
                                .map(this::jsonWithAccess)
                                .toList()));
    }

    public void create(HttpExchange exchange) throws IOException {
        CreateBody body = exchange.body(CreateBody.class);
        if (body.name() == null || body.name().isEmpty()) {
            throw Problem.invalid("field 'name' is missing");
        }
        String owner = exchange.authorizer().checkCreates(body.name());
        if (body.historyWindowSeconds() != null) {
            // The volume may adopt the data of a deleted one, and a shorter window discards history.
            exchange.authorizer().check(Permission.MANAGE, Scope.below(body.name(), ""));
        }
        int replicas = body.replicas() == null ? 0 : body.replicas();
        if (replicas < 0 || replicas > 0 && replicas % 2 == 0) {
            throw Problem.invalid("replicas is " + replicas + "; it must be odd: 1, 3, 5");
        }
        VolumeChange change = plane.createVolume(
                new VolumeRequest(
                        body.name(),
                        replicas,
                        owner,
                        Optional.ofNullable(body.cloneFrom()).map(from -> cloneOrigin(exchange, from)),
                        settings(exchange, body.settings())),
                waitTime(exchange));
        exchange.context().header("Location", "/storage/volumes/" + body.name());
        if (change.complete()) {
            exchange.json(change.existed() ? 200 : 201, json(change.volume()));
        } else {
            accepted(exchange, body.name(), change.volume());
        }
    }

    /** A grant is not enough to name a Secret: it may be the key of another user. */
    private static Optional<ControlPlane.KeyChoice> keyChoice(HttpExchange exchange, ControlPlane.KeyChoice choice) {
        if (choice != null && choice.keySecret() != null) {
            exchange.authorizer().check(ClusterRole.ADMIN);
        }
        return Optional.ofNullable(choice);
    }

    private CloneOrigin cloneOrigin(HttpExchange exchange, CloneBody from) {
        if (from.volume() == null || from.volume().isEmpty()) {
            throw Problem.invalid("field 'cloneFrom.volume' is missing; name the volume to clone");
        }
        return new StateSelector(sources, exchange, from.volume()).cloneOrigin(from.snapshot(), from.at());
    }

    public void show(HttpExchange exchange) throws IOException {
        String name = exchange.pathParam("volume");
        if (!exchange.authorizer().sees(name)) {
            throw missing(name);
        }
        Optional<ManagedVolume> status =
                exchange.waitTime().map(wait -> plane.volume(name, wait)).orElseGet(() -> plane.volume(name));
        exchange.json(200, jsonWithAccess(status.orElseThrow(() -> missing(name))));
    }

    private Map<String, Object> jsonWithAccess(ManagedVolume volume) {
        Map<String, Object> json = json(volume);
        json.put("publicAccess", publicAccess(policies, volume));
        return json;
    }

    /** Returns what opens a volume to everybody; "" if nothing does. */
    static String publicAccess(Policies policies, ManagedVolume volume) {
        try {
            return policies.publicAccess(volume.volume().getSpec().getName());
        } catch (MoorageException e) {
            // A volume whose settings cannot be read refuses every request.
            return "";
        }
    }

    /** Changes the fields that the body has. */
    public void update(HttpExchange exchange) throws IOException {
        update(exchange, exchange.body(UpdateBody.class));
    }

    /** Sets all fields that can change. */
    public void replace(HttpExchange exchange) throws IOException {
        update(exchange, exchange.body(UpdateBody.class).withDefaults());
    }

    private void update(HttpExchange exchange, UpdateBody body) throws IOException {
        String name = exchange.pathParam("volume");
        exchange.authorizer().checkManages(name);
        if (body.historyWindowSeconds() != null || body.encryption() != null) {
            // The cluster role Operator is not enough, because these can discard data.
            exchange.authorizer().check(Permission.MANAGE, Scope.below(name, ""));
        }
        VolumeChange change = plane.updateVolume(name, settings(exchange, body), waitTime(exchange));
        if (change.complete()) {
            exchange.json(200, json(change.volume()));
        } else {
            accepted(exchange, name, change.volume());
        }
    }

    private static VolumeUpdate settings(HttpExchange exchange, UpdateBody body) {
        return new VolumeUpdate(
                quota(body.quota(), true),
                quota(body.quota(), false),
                consistency(body.consistency()),
                Optional.ofNullable(body.labels()),
                Optional.ofNullable(body.changes()).map(VolumesApi::retention),
                Optional.ofNullable(body.historyWindowSeconds()).map(VolumesApi::historyWindow),
                reduction(body.compression(), body.deduplication(), body.erasureCoding()),
                keyChoice(exchange, body.encryption()),
                RateLimitsBody.update(body.rateLimits()),
                Optional.ofNullable(body.mountable()));
    }

    public void delete(HttpExchange exchange) throws IOException {
        String name = exchange.pathParam("volume");
        // The cluster role Operator is not enough, because data may be lost.
        exchange.authorizer().check(Permission.MANAGE, Scope.below(name, ""));
        Optional<ManagedVolume> left = plane.deleteVolume(name, exchange.flag("force"), waitTime(exchange));
        if (left.isEmpty()) {
            exchange.context().status(204);
        } else {
            accepted(exchange, name, left.get());
        }
    }

    private static Duration waitTime(HttpExchange exchange) {
        return exchange.waitTime().orElse(ControlPlane.DEFAULT_WAIT);
    }

    /** Answers 202: the operator carries the change out. The link (relation "monitor", RFC 5989) shows its progress. */
    private static void accepted(HttpExchange exchange, String name, ManagedVolume status) throws IOException {
        exchange.context().header("Link", "</storage/volumes/" + name + "?wait=30s>; rel=\"monitor\"");
        exchange.json(202, json(status));
    }

    private static Problem missing(String name) {
        return new Problem(404, "volume-not-found", "there is no volume '" + name + "'");
    }

    private static Optional<Long> quota(QuotaBody quota, boolean bytes) {
        Long value = quota == null ? null : bytes ? quota.bytes() : quota.entries();
        if (value != null && value < 0) {
            throw Problem.invalid(
                    "quota." + (bytes ? "bytes" : "entries") + " is " + value + "; it must be 0 (unlimited) or more");
        }
        return Optional.ofNullable(value);
    }

    private static ChangeRetention retention(ChangesBody changes) {
        Long count = changes.maxCount();
        Long bytes = changes.maxValueBytes();
        if (count != null && (count < 0 || count > MAX_CHANGES)) {
            throw Problem.invalid("changes.maxCount is " + count + "; it must be 0 (no changes) to " + MAX_CHANGES);
        }
        if (bytes != null && bytes < MIN_CHANGE_BYTES) {
            throw Problem.invalid(
                    "changes.maxValueBytes is " + bytes + "; it must be " + MIN_CHANGE_BYTES + " or more");
        }
        return ChangeRetention.newBuilder()
                .setOff(count != null && count == 0)
                .setMaxCount(count == null ? 0 : count)
                .setMaxValueBytes(bytes == null ? 0 : bytes)
                .build();
    }

    private static Reduction reduction(String compression, Boolean deduplication, String erasureCoding) {
        Optional<Codec> codec = Optional.ofNullable(compression).map(name -> switch (name.toLowerCase(Locale.ROOT)) {
            case "none" -> Codec.CODEC_NONE;
            case "lz4" -> Codec.CODEC_LZ4;
            case "zstd" -> Codec.CODEC_ZSTD;
            default -> throw Problem.invalid("compression is '" + name + "'; it must be none, lz4 or zstd");
        });
        Optional<String> coding = Optional.ofNullable(erasureCoding)
                .map(text -> CodeChoice.normalize(text)
                        .orElseThrow(() ->
                                Problem.invalid("erasureCoding is '" + text + "'; it must be " + CodeChoice.SETTINGS)));
        return new Reduction(codec, Optional.ofNullable(deduplication), coding);
    }

    private static Duration historyWindow(long seconds) {
        if (seconds < 0 || seconds > MAX_HISTORY_WINDOW.toSeconds()) {
            throw Problem.invalid("historyWindowSeconds is " + seconds + "; it must be 0 (no window) to "
                    + MAX_HISTORY_WINDOW.toSeconds() + " (365 days)");
        }
        return Duration.ofSeconds(seconds);
    }

    private static Optional<Consistency> consistency(String value) {
        return Optional.ofNullable(value).map(v -> HttpExchange.consistency("consistency", v));
    }

    public static Map<String, Object> json(ManagedVolume status) {
        Volume volume = status.volume();
        VolumeUsage usage = volume.getUsage();
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("name", volume.getSpec().getName());
        json.put("id", Long.toString(volume.getId()));
        json.put("group", status.group() == null ? null : status.group().toString());
        json.put("replicas", status.replicas());
        json.put("consistency", name(volume.getSpec().getConsistency()));
        json.put("versioning", name(volume.getSpec().getVersioning()));
        json.put(
                "quota",
                ordered(
                        "bytes", volume.getSpec().getQuotaBytes(),
                        "entries", volume.getSpec().getQuotaEntries()));
        json.put("rateLimits", status.rateLimits());
        FormPolicy form = volume.getSpec().getForm();
        json.put(
                "compression",
                form.getCodec().name().substring("CODEC_".length()).toLowerCase(Locale.ROOT));
        json.put("deduplication", form.getDeduplicate());
        json.put("erasureCoding", status.coding().setting().toLowerCase(Locale.ROOT));
        CodedSpace coded = CodedSpace.of(volume, status.replicas());
        json.put(
                "redundancy",
                ordered(
                        "code",
                                volume.getSpec().getErasureCode().isEmpty()
                                        ? null
                                        : volume.getSpec().getErasureCode(),
                        "codedBytes", coded.codedBytes(),
                        "savedBytes", coded.savedBytes(),
                        "bytes", status.coding().bytes(),
                        "names", status.coding().names()));
        json.put("mountable", volume.getSpec().getMountable());
        if (volume.getSpec().getMountable()) {
            json.put(
                    "tree",
                    ordered(
                            "ready",
                            volume.hasTree() && !volume.getTree().getBuilding(),
                            "misfits",
                            volume.getTree().getMisfits()));
        }
        ChangeRetention changes = volume.getSpec().getChanges();
        json.put(
                "changes",
                ordered(
                        "maxCount", changes.getOff() ? 0 : changes.getMaxCount() == 0 ? 100_000 : changes.getMaxCount(),
                        "maxValueBytes", changes.getMaxValueBytes() == 0 ? 64 << 20 : changes.getMaxValueBytes()));
        json.put("historyWindowSeconds", volume.getSpec().getHistoryWindowMs() / 1000);
        json.put(
                "historySince",
                volume.hasHistoryHorizon()
                        ? Instant.ofEpochMilli(volume.getHistoryHorizon().getTimeMs())
                                .toString()
                        : null);
        Map<String, String> labels = new LinkedHashMap<>();
        for (MetadataItem label : volume.getSpec().getLabelsList()) {
            labels.put(label.getName(), label.getValue());
        }
        json.put("labels", labels);
        status.encryption().ifPresent(encryption -> json.put("encryption", encryption));
        json.put(
                "createdAt",
                volume.getCreatedAtMs() == 0
                        ? null
                        : Instant.ofEpochMilli(volume.getCreatedAtMs()).toString());
        json.put("version", Long.toString(volume.getVersion()));
        json.put(
                "usage",
                ordered(
                        "entries",
                        usage.getEntries(),
                        "bytes",
                        usage.getLogicalBytes(),
                        "storedBytes",
                        usage.getStoredBytes() - ColdPlaces.coldBytes(volume),
                        "coldBytes",
                        ColdPlaces.coldBytes(volume),
                        "borrowedBytes",
                        volume.getLoansList().stream()
                                .mapToLong(LoanTotal::getStoredBytes)
                                .sum(),
                        "extents",
                        usage.getExtents(),
                        "outdatedExtents",
                        volume.getOutdatedExtents(),
                        "historyEntries",
                        usage.getHistoryEntries()));
        json.put("status", status(status));
        return json;
    }

    private static Map<String, Object> status(ManagedVolume status) {
        List<Map<String, Object>> replicas = status.members().stream()
                .map(replica -> ordered(
                        "node", replica.node(),
                        "nodeId", replica.nodeId(),
                        "role", replica.role(),
                        "lag", replica.lag(),
                        "missingExtents", replica.missingExtents(),
                        "state", replica.state()))
                .toList();
        String phase = status.phase().name();
        return ordered(
                "phase",
                phase.charAt(0) + phase.substring(1).toLowerCase(Locale.ROOT),
                "reason",
                status.reason(),
                "replicas",
                replicas);
    }

    private static String name(Consistency consistency) {
        return switch (consistency) {
            case CONSISTENCY_STRONG -> "strong";
            case CONSISTENCY_EVENTUAL -> "eventual";
            default -> "quorum";
        };
    }

    private static String name(VersioningState versioning) {
        return switch (versioning) {
            case VERSIONING_STATE_ENABLED -> "enabled";
            case VERSIONING_STATE_SUSPENDED -> "suspended";
            default -> "disabled";
        };
    }

    private static Map<String, Object> ordered(Object... keysAndValues) {
        Map<String, Object> map = new LinkedHashMap<>();
        for (int i = 0; i < keysAndValues.length; i += 2) {
            map.put((String) keysAndValues[i], keysAndValues[i + 1]);
        }
        return map;
    }
}
