package io.moorage.crds;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import io.fabric8.generator.annotation.Default;
import io.fabric8.generator.annotation.Max;
import io.fabric8.generator.annotation.Min;
import io.fabric8.generator.annotation.Pattern;
import io.fabric8.generator.annotation.Required;
import io.fabric8.generator.annotation.Size;
import io.fabric8.generator.annotation.ValidationRule;
import io.fabric8.kubernetes.api.model.Quantity;
import io.moorage.crds.CommonTypes.Reference;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The fields of StorageClusters and Volumes for the cold tier. */
public final class TierTypes {
    private TierTypes() {}

    /** Returns the cold stores of a cluster's spec, then those that were removed from it and still have data. */
    public static List<ColdStore> storesOf(StorageCluster cluster) {
        List<ColdStore> declared = cluster.getSpec().coldStores();
        Stream<ColdStore> removed = statusOf(cluster).stream()
                .map(ColdStoreStatus::store)
                .filter(store -> declared.stream()
                        .noneMatch(each ->
                                each.name().equals(store.name()) && each.url().equals(store.url())));
        return Stream.concat(declared.stream(), removed).toList();
    }

    /** Returns the id that a store has kept from an earlier URL; empty if it has not moved. */
    public static Optional<String> keptId(StorageCluster cluster, ColdStore store) {
        return statusOf(cluster).stream()
                .filter(each -> each.store().name().equals(store.name())
                        && each.store().url().equals(store.url()))
                .findFirst()
                .map(ColdStoreStatus::id);
    }

    public static List<ColdStoreStatus> statusOf(StorageCluster cluster) {
        return cluster.getStatus() == null ? List.of() : cluster.getStatus().coldStores();
    }

    /** An object store for cold data. Only a StorageCluster names endpoints and Secrets, because API servers can edit Volumes. */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record ColdStore(
            @JsonPropertyDescription("Name by which Volumes refer to the store.")
            @Required
            @Size(min = 1, max = 63)
            @Pattern(ValidationRules.DNS_LABEL)
            String name,

            @JsonPropertyDescription(
                    "Where the objects are: s3://bucket/prefix, gs://bucket/prefix, azblob://container/prefix, or, in a cluster of moorage up, file:///directory. After a change the data moves there, unless a copy of it is there already.")
            @Required
            @Size(min = 1, max = 1024)
            @Pattern(ValidationRules.STORE_URL)
            String url,

            @JsonPropertyDescription(
                    "URL of the object store, if it is not Amazon's, Google's or Microsoft's. Changing it moves no data.")
            @Size(min = 1, max = 512)
            @Pattern("^https?://[!-~]+$")
            String endpoint,

            @JsonPropertyDescription("Region of the bucket. Required by some object stores.") @Size(min = 1, max = 64)
            String region,

            @JsonPropertyDescription(
                    "Secret with credentials for this bucket alone, in the entries that a Backup uses. API servers can read all of it, so do not share it with backups. Not needed for a directory, or with workload identity.")
            Reference credentialsSecretRef,

            @JsonPropertyDescription(CommonTypes.ADDRESSING_STYLE)
            CommonTypes.AddressingStyle addressingStyle) {
        /** With the default addressing style. */
        public ColdStore(String name, String url, String endpoint, String region, Reference credentialsSecretRef) {
            this(name, url, endpoint, region, credentialsSecretRef, null);
        }
    }

    /** Observed state of a cold store. */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    public record ColdStoreStatus(
            @JsonPropertyDescription("The latest entry of spec.coldStores for this store.")
            ColdStore store,

            @JsonPropertyDescription("Bytes of all volumes in the store.")
            Long bytes,

            @JsonPropertyDescription("Why data cannot be read, moved or deleted. Absent if the store works.")
            String problem,

            @JsonPropertyDescription("Why deleted data stays in the store. Absent if it does not.")
            String warning,

            @JsonPropertyDescription("Identity that was found in the bucket. Absent unless the store has moved.")
            String id,

            @JsonPropertyDescription(
                    "Only for the former URL of a moved store: the present URL. The problem then is no failure.")
            String movedTo) {
        /** For the present URL of a store. */
        public ColdStoreStatus(ColdStore store, Long bytes, String problem, String warning, String id) {
            this(store, bytes, problem, warning, id, null);
        }

        /** Whether data in the store may be unreadable. */
        public boolean fails() {
            return problem != null && movedTo == null;
        }

        /** For a store that has not moved, without a warning. */
        public ColdStoreStatus(ColdStore store, Long bytes, String problem) {
            this(store, bytes, problem, null, null);
        }
    }

    /** Which data of a volume moves to a cold store, and when. Earlier versions had a field store, and refused such Volumes. */
    @RecordBuilder
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    @JsonIgnoreProperties("store")
    @ValidationRule(
            value = "has(self.after) || !has(self.minSize) && !has(self.prefixes)",
            message = "is needed for minSize and prefixes",
            fieldPath = ".after")
    public record Tiering(
            @JsonPropertyDescription(
                    "Name of a store in spec.coldStores of the StorageCluster. After a change, data moves there through the storage nodes.")
            @Required
            @Size(min = 1, max = 63)
            @Pattern(ValidationRules.DNS_LABEL)
            String coldStore,

            @JsonPropertyDescription(
                    "Time since the last change or read after which data is offloaded. Objects with a cold S3 storage class are offloaded at any age, size and prefix. If omitted, only those are.")
            @Size(max = 32)
            @ValidationRule(
                    value = ValidationRules.IS_DURATION
                            + " && duration(self) >= duration('1m') && duration(self) <= duration('87600h')",
                    message = "must be a duration from 1m to 87600h, such as 720h")
            String after,

            @JsonPropertyDescription("Smaller files stay on the storage nodes. Those of up to 64Ki always do.")
            @ValidationRule(
                    value = "isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('64Ki')) >= 0",
                    message = "must be a quantity of at least 64Ki, such as 1Mi")
            Quantity minSize,

            @JsonPropertyDescription("Only files whose keys begin with one of these are offloaded. If omitted, all.")
            @Size(max = 100)
            List<@Size(max = 1024) String> prefixes,

            @JsonPropertyDescription(
                    "Offloads only while a disk with data of the volume has less free space than this. Reads recall nothing then. If omitted, at any free space.")
            @Min(1)
            @Max(100)
            Integer whenFreeBelowPercent,

            @JsonPropertyDescription(
                    "Offloads only in the minutes that this cron schedule matches: * 1-5 * * * is from 1:00 to 5:59. If omitted, at any time.")
            @Size(min = 1, max = 128)
            @ValidationRule(value = ValidationRules.IS_CRON, message = ValidationRules.CRON_MESSAGE)
            String schedule,

            @JsonPropertyDescription("Time zone of the schedule: a name of the IANA database, such as Europe/Berlin.")
            @Default("Etc/UTC")
            @Size(min = 1, max = 64)
            @Pattern("^[A-Za-z0-9_+/-]+$")
            String timeZone) {
        public Tiering {
            prefixes = prefixes == null ? List.of() : List.copyOf(prefixes);
            timeZone = timeZone == null ? "Etc/UTC" : timeZone;
        }
    }
}
