package io.moorage.node.store.state;

import io.moorage.node.store.command.Refusal;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.HistoryHorizon;
import io.moorage.protocol.v1.Pin;
import io.moorage.protocol.v1.PinKind;
import java.util.Collection;

/**
 * The earlier states of a volume that can be read: the versions of its live pins, and all versions of its history window.
 *
 * @param pins may include expired ones
 * @param horizon null if the volume has no history window
 * @param leaseMs the present lease time
 */
public record RetainedStates(Collection<Pin> pins, HistoryHorizon horizon, long leaseMs) {

    /** @throws Refusal COMPACTED if the state of this version is not retained, or is half restored */
    public void require(long version) {
        if (!includesAny(version, version + 1)) {
            throw Refusal.of(
                    ErrorCode.ERROR_CODE_COMPACTED,
                    "no snapshot or pin keeps version " + version
                            + " of this volume; read a kept one, or the present state");
        }
        for (Pin pin : pins) {
            if (pin.getVersion() < version && version < pin.getIncompleteUntil()) {
                throw Refusal.of(
                        ErrorCode.ERROR_CODE_COMPACTED,
                        "version " + version + " of this volume is in the middle of a restore; read version "
                                + pin.getVersion() + ", or one after the restore");
            }
        }
    }

    /** Whether a state is retained whose version is at least {@code from} and below {@code to}. */
    public boolean includesAny(long from, long to) {
        return includesAny(from, to, false);
    }

    /** Like {@link #includesAny(long, long)}, for states after which added keys are recorded. */
    public boolean tracksAdditionsOfAny(long from, long to) {
        return includesAny(from, to, true);
    }

    private boolean includesAny(long from, long to, boolean mustTrackAdditions) {
        if (horizon != null && Math.max(from, horizon.getVersion()) < to) {
            return true;
        }
        for (Pin pin : pins) {
            if (VolumeState.isLive(pin, leaseMs)
                    && from <= pin.getVersion()
                    && pin.getVersion() < to
                    && (pin.getTracksAdditions() || !mustTrackAdditions)) {
                return true;
            }
        }
        return false;
    }

    public RetainedStates withoutReaders() {
        return new RetainedStates(
                pins.stream()
                        .filter(pin -> pin.getKind() != PinKind.PIN_KIND_READER)
                        .toList(),
                horizon,
                leaseMs);
    }

    /** Returns the states that remain if a pin is released. */
    public RetainedStates without(Pin released) {
        return new RetainedStates(
                pins.stream().filter(pin -> !pin.equals(released)).toList(), horizon, leaseMs);
    }
}
