package io.moorage.mover.backup;

import com.google.common.primitives.Longs;
import io.moorage.backup.BackupServers;
import io.moorage.backup.VolumeBackup;
import io.moorage.backup.repository.StoredBackup;
import io.moorage.protocol.v1.BackupResult;
import io.moorage.protocol.v1.BackupWork;
import io.moorage.protocol.v1.JobOwner;
import io.moorage.protocol.v1.JobSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** The tags that jobs give to a backup in its repository, beside those of {@link VolumeBackup}. */
@NullMarked
final class BackupTags {
    /** Name of the schedule that made the backup. */
    static final String SCHEDULE = "schedule";

    /**
     * UID of the Volume. Retention goes by UID, not by name. Otherwise the backups of an empty Volume in a rebuilt cluster would displace
     * those of the lost one, and clusters that share a repository would delete each other's.
     */
    static final String VOLUME_UID = BackupServers.VOLUME_UID;

    /** UID of the Backup. With it and the numbers, a restarted mover finds the result instead of storing a duplicate. */
    private static final String OWNER = "backup";

    private static final String COPIED = "copied";

    private BackupTags() {}

    /** Names the schedule of a cluster that may be a copy, so that its backups do not count in the original's retention. */
    static String scheduleOfCopy(String schedule, String residence) {
        return schedule + "@" + residence;
    }

    static List<String> of(JobSpec spec, String server, String schedule, BackupResult result) {
        BackupWork work = spec.getBackup();
        List<String> tags = new ArrayList<>(List.of(
                StoredBackup.VERSION + "=" + result.getVersion(),
                VOLUME_UID + "=" + work.getVolumeUid(),
                BackupServers.SERVER + "=" + server,
                VolumeBackup.NODES + "=" + work.getNodes(),
                OWNER + "=" + spec.getOwner().getUid(),
                VolumeBackup.ENTRIES + "=" + result.getEntries(),
                VolumeBackup.BYTES + "=" + result.getLogicalBytes(),
                COPIED + "=" + result.getCopiedBytes()));

        if (!schedule.isEmpty()) {
            tags.add(SCHEDULE + "=" + schedule);
        }
        if (!work.getSucceeds().isEmpty()) {
            tags.add(BackupServers.SUCCEEDS + "=" + work.getSucceeds());
        }
        if (work.getEncrypted()) {
            tags.add(VolumeBackup.ENCRYPTED + "=true");
        }
        return tags;
    }

    /** Returns the result of an earlier attempt. A backup that lacks files does not count, because they may be readable by now. */
    static Optional<BackupResult> findResult(List<StoredBackup> backups, JobOwner owner) {
        return tagged(backups, OWNER, owner.getUid()).stream()
                .filter(backup -> backup.tag(VolumeBackup.MISSING).isEmpty())
                .findFirst()
                .map(backup -> BackupResult.newBuilder()
                        .setId(backup.id())
                        .setVersion(number(backup, StoredBackup.VERSION))
                        .setEntries(number(backup, VolumeBackup.ENTRIES))
                        .setLogicalBytes(number(backup, VolumeBackup.BYTES))
                        .setCopiedBytes(number(backup, COPIED))
                        .setNoncurrentVersions(number(backup, VolumeBackup.VERSIONS))
                        .build());
    }

    static List<StoredBackup> tagged(List<StoredBackup> backups, String name, String value) {
        String tag = name + "=" + value;
        return backups.stream().filter(backup -> backup.tags().contains(tag)).toList();
    }

    /** Returns the value of a tag; 0 if it is absent or no number. */
    static long number(StoredBackup backup, String name) {
        return backup.tag(name).map(Longs::tryParse).orElse(0L);
    }
}
