package io.moorage.admin.audit;

import io.moorage.client.VolumeRef;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.v1.CheckReferencesResponse;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.OptionalDouble;
import java.util.stream.Stream;

/**
 * Proves that a volume is consistent while it is in use: entries and reference counts in its home group, reference counts and extents
 * in all groups.
 *
 * @param references the counts of one replica's state, and the faults of all that answer
 * @param extents differences between the home group and the data groups
 * @param coldFaults objects that cold stores lack, and stores that do not answer; one sentence each
 * @param unreadableKeys the first 100 current files with bytes that no node can provide now
 * @param unreadableElsewhere the same of earlier states, noncurrent versions and uploads; one sentence each, which begins with the key
 * @param unchecked what could not be checked, and why; one sentence each
 * @param unasked nodes with data of the volume that could not be asked; one sentence each
 */
public record VolumeCheck(
        CheckReferencesResponse references,
        ExtentAudit.Findings extents,
        long coldExtents,
        List<String> coldFaults,
        List<String> unreadableKeys,
        List<String> unreadableElsewhere,
        List<String> unchecked,
        List<String> unasked) {
    static final VolumeCheck NOTHING = new VolumeCheck(
            CheckReferencesResponse.getDefaultInstance(),
            ExtentAudit.Findings.NONE,
            0,
            List.of(),
            List.of(),
            List.of(),
            List.of(),
            List.of());

    /**
     * A part of a check.
     *
     * @param found in this part alone
     * @param next where the next part starts; "" after the last one
     * @param stage what the next part does, in words
     * @param done how much of that stage is done, from 0 to 1; empty if that is not known
     * @param isNewStage whether the stage has begun in this part
     */
    public record Part(VolumeCheck found, String next, String stage, OptionalDouble done, boolean isNewStage) {}

    /**
     * Asks for a part of a check.
     *
     * @param startAfter "" or the {@link Part#next} of the part before, from any process
     * @param time after which the part begins no further step
     * @param mayShowKeys whether {@link Part#next} may contain a key. Otherwise the search for unreadable files is one part
     */
    public record Request(boolean repair, String startAfter, Duration time, boolean mayShowKeys) {
        public static Request whole(boolean repair) {
            return new Request(repair, "", ChronoUnit.FOREVER.getDuration(), false);
        }

        public Request hidingKeys() {
            return new Request(repair, startAfter, time, false);
        }
    }

    VolumeCheck withFaults(List<String> more) {
        return new VolumeCheck(
                references,
                extents,
                coldExtents,
                coldFaults,
                unreadableKeys,
                unreadableElsewhere,
                Stream.concat(unchecked.stream(), more.stream()).toList(),
                unasked);
    }

    /** Returns all findings but the {@link #unreadableKeys} and the differences in {@link #extents}. */
    public List<String> faults() {
        return Stream.of(references.getFaultsList(), coldFaults, unreadableElsewhere, unchecked, unasked)
                .<String>flatMap(List::stream)
                .toList();
    }

    /**
     * Compares entries, reference counts and extents in all groups. Reads the whole namespace, but not the data: see {@link ContentCheck}.
     *
     * @param repair whether to repair differences between groups
     */
    public static VolumeCheck run(MoorageClient client, VolumeRef volume, boolean repair) {
        return runPart(client, volume, Request.whole(repair)).found();
    }

    /** Like {@link #run}, for a part. A part that has failed can be repeated. */
    public static Part runPart(MoorageClient client, VolumeRef volume, Request request) {
        return BucketCheck.after(
                () -> new CheckSteps(client, volume, request).run(),
                client.store(volume).replication(),
                request);
    }
}
