package io.moorage.crds;

import io.fabric8.kubernetes.api.model.Quantity;
import io.moorage.crds.StorageClusterStatus.NodeStatus;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.function.LongFunction;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The arithmetic of thin provisioning, which the operator and the API servers share. A Volume is promised its size on each
 * of its replicas. Sums are doubles, whose conversion saturates, because a size can be as large as a long.
 */
public final class PromisedSpace {
    private static final BigDecimal MAX_BYTES = BigDecimal.valueOf(Long.MAX_VALUE);

    private static final Pattern CODE = Pattern.compile("([1-9])\\+([1-9])");

    private PromisedSpace() {}

    /** Bytes of a quantity, rounded up, from 0 to the largest long; 0 for null. */
    public static long bytes(Quantity size) {
        return size == null
                ? 0
                : Quantity.getAmountInBytes(size)
                        .min(MAX_BYTES)
                        .max(BigDecimal.ZERO)
                        .setScale(0, RoundingMode.CEILING)
                        .longValueExact();
    }

    /** The size that the operator granted. Unless its status says otherwise, a Volume that has a group has its spec.size. */
    public static long grantedBytes(Volume volume) {
        VolumeStatus status = volume.getStatus();
        if (status == null || status.group() == null) {
            return 0;
        }
        return status.sizeBytes() != null
                ? status.sizeBytes()
                : bytes(volume.getSpec().size());
    }

    /** The sum of size times {@link #diskFactor}. */
    public static long totalBytes(Stream<Volume> volumes, ToLongFunction<Volume> sizeBytes) {
        return (long) volumes.mapToDouble(volume -> (double) sizeBytes.applyAsLong(volume) * diskFactor(volume))
                .sum();
    }

    /** How many bytes of disk a byte of a volume takes: its replicas, or (k+m)/k once its erasure code k+m is in effect. */
    public static double diskFactor(Volume volume) {
        VolumeStatus status = volume.getStatus();
        Matcher code = CODE.matcher(
                status == null || status.erasureCoding() == null
                        ? ""
                        : String.valueOf(status.erasureCoding().code()));
        return code.matches()
                ? 1 + Double.parseDouble(code.group(2)) / Double.parseDouble(code.group(1))
                : volume.getSpec().replicas();
    }

    /**
     * How much may be promised. Nodes that do not answer count with the average disk, so that a restart changes nothing.
     *
     * @return empty if there is no limit, or no node answers
     */
    public static OptionalLong limitBytes(StorageCluster cluster, List<NodeStatus> nodes) {
        Integer percent = cluster.getSpec().storage().overcommitPercent();
        OptionalDouble disk = nodes.stream()
                .map(NodeStatus::capacityBytes)
                .filter(Objects::nonNull)
                .mapToLong(Long::longValue)
                .average();
        return percent == null || disk.isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of((long) (disk.getAsDouble() * DesiredNodes.of(cluster) * percent / 100));
    }

    /**
     * Returns why a volume cannot have a size; empty if it can, or if there is no {@link #limitBytes}.
     *
     * @param othersBytes {@link #totalBytes} of the cluster's other Volumes
     * @param format writes a number of bytes for the message
     */
    public static Optional<String> refusal(
            StorageCluster cluster,
            long othersBytes,
            long sizeBytes,
            double diskFactor,
            LongFunction<String> format,
            Remedies remedies) {
        OptionalLong limit = limitBytes(
                cluster,
                cluster.getStatus() == null ? List.of() : cluster.getStatus().nodes());
        long possible =
                limit.isEmpty() ? Long.MAX_VALUE : (long) (Math.max(0, limit.getAsLong() - othersBytes) / diskFactor);
        if (sizeBytes <= possible) {
            return Optional.empty();
        }
        return Optional.of("a size of " + format.apply(sizeBytes) + " is more than the " + format.apply(possible)
                + " that StorageCluster " + cluster.getMetadata().getName()
                + " can promise to each replica: its spec.storage.overcommitPercent of "
                + cluster.getSpec().storage().overcommitPercent() + " allows " + format.apply(limit.getAsLong())
                + " in all, and other volumes have " + format.apply(othersBytes)
                + "; " + remedies.moreToPromise());
    }
}
