package io.moorage.operator.backup;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageClient;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.CreatePin;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.PinKind;
import io.moorage.protocol.v1.ReleasePin;
import io.moorage.protocol.v1.RenewPin;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the state of a volume readable while it is copied. If this process ends, the pin stays for an hour, so that the next one
 * continues with the same state.
 */
final class BackupPin implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BackupPin.class);
    private static final Duration TTL = Duration.ofHours(1);
    private static final Duration RENEWAL = Duration.ofMinutes(5);

    private final MoorageClient client;
    private final VolumeRef volume;
    private final String name;
    private final Pin pin;
    private final AutoCloseable renewal;

    BackupPin(MoorageClient client, VolumeRef volume, String uid, CopyTasks tasks) {
        this.client = client;
        this.volume = volume;
        this.name = "backup/" + uid;
        this.pin = create();
        this.renewal = tasks.repeat(RENEWAL, () -> {
            try {
                submit(renew());
            } catch (MoorageException e) {
                LOG.debug("cannot renew the pin of a backup of volume {} now: {}", volume.name(), e.getMessage());
            }
        });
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
            return submit(renew());
        }
    }

    private Command.Builder renew() {
        return Command.newBuilder()
                .setRenewPin(RenewPin.newBuilder().setName(name).setTtlMs(TTL.toMillis()));
    }

    private Pin submit(Command.Builder command) {
        return client.submit(volume.group(), command.setVolumeId(volume.id()).build(), CallOptions.DEFAULT)
                .getPin()
                .getPin();
    }

    /** The pinned state, and when it was. */
    Pin pin() {
        return pin;
    }

    @Override
    public void close() throws Exception {
        renewal.close();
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
