package io.moorage.mover.backup;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.volume.MoorageClient;
import io.moorage.protocol.tasks.Timers;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.ReleasePin;
import io.moorage.protocol.v1.RenewPin;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the state of a volume readable while it is copied. A thread renews the pin, because one step may take hours. Without renewals it
 * stays for an hour, in which another attempt or another mover continues with the same state. Not thread-safe.
 */
@NullMarked
final class BackupPinLease {
    private static final Logger LOG = LoggerFactory.getLogger(BackupPinLease.class);
    private static final Duration TTL = Duration.ofHours(1);
    private static final Duration RENEWAL = Duration.ofMinutes(5);

    private final MoorageClient client;
    private final VolumeRef volume;
    private final String name;
    private final ScheduledExecutorService renewals = Timers.named("backup-pin");

    /** @param uid of the resource that asks for the backup */
    BackupPinLease(MoorageClient client, VolumeRef volume, String uid) {
        this.client = client;
        this.volume = volume;
        this.name = "backup/" + uid;
    }

    /** Pins the present state, or takes over the pin of an earlier attempt. Call it at most once. */
    Pin acquire() {
        Pin pin = create();
        var _ = renewals.scheduleWithFixedDelay(
                () -> {
                    try {
                        renew();
                    } catch (MoorageException e) {
                        LOG.debug(
                                "cannot renew the pin of a backup of volume {} now: {}", volume.name(), e.getMessage());
                    }
                },
                RENEWAL.toSeconds(),
                RENEWAL.toSeconds(),
                TimeUnit.SECONDS);
        return pin;
    }

    private Pin create() {
        try {
            return submit(Command.newBuilder()
                    .setCreatePin(CreatePin.newBuilder()
                            .setName(name)
                            .setKind(PinKind.PIN_KIND_BACKUP)
                            .setTtlMs(TTL.toMillis())));
        } catch (MoorageException e) {
            if (e.code() != ErrorCode.ERROR_CODE_ALREADY_EXISTS) {
                throw e;
            }
            return renew();
        }
    }

    private Pin renew() {
        return submit(Command.newBuilder()
                .setRenewPin(RenewPin.newBuilder().setName(name).setTtlMs(TTL.toMillis())));
    }

    private Pin submit(Command.Builder command) {
        return client.submit(volume.group(), command.setVolumeId(volume.id()).build(), CallOptions.DEFAULT)
                .getPin()
                .getPin();
    }

    /** Leaves the pin to the next attempt. */
    void stopRenewing() {
        renewals.shutdownNow();
    }

    /** Releases the pin, also one that an earlier attempt has created. */
    void release() {
        stopRenewing();
        try {
            submit(Command.newBuilder().setReleasePin(ReleasePin.newBuilder().setName(name)));
        } catch (MoorageException e) {
            LOG.debug(
                    "cannot release the pin of a backup of volume {}; it will expire: {}",
                    volume.name(),
                    e.getMessage());
        }
    }
}
