package io.moorage.api.volumes;

import io.moorage.admin.audit.ContentCheck;
import io.moorage.admin.audit.VolumeCheck;
import io.moorage.admin.control.ControlPlane;
import io.moorage.api.errors.Problem;
import io.moorage.client.MoorageException;
import io.moorage.client.VolumeRef;
import io.moorage.client.kv.Kv;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.v1.ErrorCode;
import java.util.Optional;
import java.util.function.Function;

/**
 * Opens volumes by name, as files ({@link VolumeStore}) or as keys ({@link Kv}). Clients may name every volume but {@code system},
 * where the API servers keep their own records (cursors, webhooks). Thread-safe.
 *
 * @param stores opens a volume as files
 * @param keyspaces opens a volume as keys
 */
public record VolumeAccess(
        ControlPlane plane, Function<VolumeRef, VolumeStore> stores, Function<VolumeRef, Kv> keyspaces) {

    /** @throws Problem 404 if there is no such volume */
    public VolumeRef find(String name) {
        if (name.equals(VolumeRef.SYSTEM)) {
            throw new Problem(
                    404, "volume-not-found", "the volume '" + name + "' holds the cluster's own records; name another");
        }
        return plane.resolve(name)
                .orElseThrow(() -> new Problem(
                        404,
                        "volume-not-found",
                        "there is no volume '" + name + "'; create it first" + adviceOnId(name)));
    }

    /** Whether a name has the form of a volume's id. */
    public static boolean mayBeId(String name) {
        return name.matches("[1-9][0-9]*");
    }

    /** Returns the end of the message for a volume that was not found; "" unless the name may be an id. */
    public static String adviceOnId(String name) {
        return mayBeId(name) ? ". If that number is an id, use the volume's name here" : "";
    }

    /** @throws Problem 404 if there is no such volume */
    public VolumeStore store(String name) {
        return stores.apply(find(name));
    }

    /** @throws Problem 404 if there is no such volume */
    public Kv keys(String name) {
        return keyspaces.apply(find(name));
    }

    /** @throws MoorageException UNAVAILABLE while the group of the system volume is not known */
    public VolumeStore system() {
        return stores.apply(findSystem());
    }

    /** @throws MoorageException UNAVAILABLE while the group of the system volume is not known */
    public Kv systemKeys() {
        return keyspaces.apply(findSystem());
    }

    private VolumeRef findSystem() {
        Optional<VolumeRef> system = plane.resolve(VolumeRef.SYSTEM);
        return system.orElseThrow(() -> new MoorageException(
                ErrorCode.ERROR_CODE_UNAVAILABLE,
                "no storage node reports where the volume 'system' is, which holds cursors and webhooks:"
                        + " the cluster is starting, or too many nodes are down; retry"));
    }

    /** @throws MoorageException VOLUME_NOT_FOUND */
    public VolumeCheck.Part check(String volume, VolumeCheck.Request request) {
        return plane.check(store(volume).volume(), request);
    }

    /** @throws MoorageException VOLUME_NOT_FOUND */
    public ContentCheck checkContents(String volume, String startAfter) {
        return plane.checkContents(store(volume).volume(), startAfter);
    }
}
