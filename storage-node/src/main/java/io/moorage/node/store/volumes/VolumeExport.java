package io.moorage.node.store.volumes;

import com.google.protobuf.ByteString;
import io.moorage.node.kv.Family;
import io.moorage.node.kv.KeyValueReader;
import io.moorage.node.kv.KeyValueReader.Cursor;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.command.Versions;
import io.moorage.node.store.record.Invariant;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.GroupTime;
import io.moorage.protocol.v1.Activation;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.ExportRequest;
import io.moorage.protocol.v1.ExportResponse;
import io.moorage.protocol.v1.ImportProgress;
import io.moorage.protocol.v1.ImportRecords;
import io.moorage.protocol.v1.Migration;
import io.moorage.protocol.v1.RecordChange;
import io.moorage.protocol.v1.Volume;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Builds the next command for the target of an {@link Emigration} from one view of the source.
 *
 * <p>A command has the present values of the keys in the journal, and then the next records of a scan over all of the volume's records.
 * Every change after the scan has begun is in the journal. So the target equals the source when it has the whole scan and the whole journal,
 * however the two were interleaved.
 *
 * <p>After the seal the scan continues with the group's sessions, so that a request which is retried in the target takes effect once.
 */
public final class VolumeExport {
    /** Of one command. The last record may exceed it. */
    public static final int MAX_BYTES = 1 << 20;

    /** Counted for each record besides key and value: the work of an encrypted target depends on their number. */
    private static final int RECORD_OVERHEAD_BYTES = 128;

    static final Keys.Range SESSIONS = new Keys.Range(Family.SESSIONS, new byte[0], Keys.END);

    private final KeyValueReader source;
    private final ImportRecords.Builder command = ImportRecords.newBuilder();
    private final ImportProgress.Builder progress;
    private final int maxBytes;
    private int bytes;

    private VolumeExport(KeyValueReader source, Volume volume, ExportRequest request, int maxBytes) {
        this.source = source;
        this.maxBytes = maxBytes;
        ImportProgress present = request.getProgress();
        if (request.hasProgress()) {
            command.setExpected(present);
        }
        // A source that was recovered has another id, and may have another history.
        if (present.getSourceGroupId().equals(request.getGroupId()) && continues(volume.getMigration(), present)) {
            progress = present.toBuilder();
        } else {
            progress = ImportProgress.newBuilder()
                    .setSourceGroupId(request.getGroupId())
                    .setVolumeId(volume.getId())
                    .setMigrationId(volume.getMigration().getId())
                    .setJournalNext(volume.getMigration().getJournalNext());
        }
    }

    /** @throws Refusal CONFLICT if the volume does not migrate */
    public static ExportResponse next(
            KeyValueReader source,
            Versions.Position position,
            Optional<Volume> found,
            ExportRequest request,
            int maxBytes) {
        Volume volume = found.filter(Volume::hasMigration)
                .orElseThrow(() -> Refusal.of(
                        ErrorCode.ERROR_CODE_CONFLICT, "volume " + request.getVolumeId() + " is not migrating"));
        VolumeExport export = new VolumeExport(source, volume, request, maxBytes);
        Migration migration = volume.getMigration();
        List<Keys.Range> ranges = new ArrayList<>(Keys.rangesOf(volume.getId()));
        boolean isRestart = request.hasProgress() && !export.progress.build().equals(request.getProgress());
        if (isRestart) {
            // In a command of their own: the activation could still read what its own log entry deletes.
            ranges.forEach(range -> export.add(deletion(range.family(), range.from(), range.to())));
        }
        if (migration.getSealed()) {
            ranges.add(SESSIONS);
        }
        boolean isCaughtUp = !isRestart && export.addJournal(volume) && export.addScan(ranges);
        if (isCaughtUp && migration.getSealed()) {
            export.command.setActivation(Activation.newBuilder()
                    .setVolume(volume.toBuilder().clearMigration().setMigrations(volume.getMigrations() + 1))
                    .setTimeMs(Math.max(position.timeMs(), GroupTime.peakMs(source)))
                    .setLeaseMs(migration.getSealedLeaseMs())
                    .setStoreFormat(ByteBuffer.wrap(source.get(Family.META, Keys.FORMAT))
                            .getInt()));
        }
        return ExportResponse.newBuilder()
                .setCommand(export.command
                        .setNext(export.progress)
                        .setSourceVersion(position.version())
                        .setSealed(migration.getSealed()))
                .setCaughtUp(isCaughtUp)
                .build();
    }

    /** Whether the journal has every change that a target lacks. */
    static boolean continues(Migration migration, ImportProgress progress) {
        return progress.getMigrationId() == migration.getId()
                && progress.getJournalNext() >= migration.getJournalFirst()
                && progress.getJournalNext() <= migration.getJournalNext();
    }

    /** Returns whether the journal has ended. */
    private boolean addJournal(Volume volume) {
        long end = volume.getMigration().getJournalNext();
        for (;
                progress.getJournalNext() < end && bytes < maxBytes;
                progress.setJournalNext(progress.getJournalNext() + 1)) {
            byte[] record = source.get(Family.META, Keys.journal(volume.getId(), progress.getJournalNext()));
            Invariant.check(record != null, "the journal of a migration lacks record %d", progress.getJournalNext());
            RecordChange change = Invariant.parse("a journal record", RecordChange.parser(), record);
            Family family = Family.values()[change.getFamily()];
            byte[] key = change.getKey().toByteArray();
            add(change.hasDeleteTo() ? change : change(family, key, source.get(family, key)));
        }
        return progress.getJournalNext() == end;
    }

    /** Returns whether the scan has ended. */
    private boolean addScan(List<Keys.Range> ranges) {
        for (; progress.getRangesDone() < ranges.size(); progress.setRangesDone(progress.getRangesDone() + 1)) {
            Keys.Range range = ranges.get(progress.getRangesDone());
            byte[] from = progress.getNextKey().isEmpty()
                    ? range.from()
                    : progress.getNextKey().toByteArray();
            try (Cursor cursor = source.scan(range.family(), from, range.to())) {
                for (; cursor.valid(); cursor.next()) {
                    if (bytes >= maxBytes) {
                        progress.setNextKey(ByteString.copyFrom(cursor.key()));
                        return false;
                    }
                    add(change(range.family(), cursor.key(), cursor.value()));
                }
            }
            progress.clearNextKey();
        }
        return true;
    }

    private void add(RecordChange change) {
        command.addChanges(change);
        bytes += change.getSerializedSize() + RECORD_OVERHEAD_BYTES;
    }

    /** @param value null deletes the key */
    public static RecordChange change(Family family, byte[] key, byte[] value) {
        RecordChange.Builder change =
                RecordChange.newBuilder().setFamily(family.ordinal()).setKey(ByteString.copyFrom(key));
        return (value == null ? change : change.setValue(ByteString.copyFrom(value))).build();
    }

    static RecordChange deletion(Family family, byte[] from, byte[] to) {
        return change(family, from, null).toBuilder()
                .setDeleteTo(ByteString.copyFrom(to))
                .build();
    }
}
