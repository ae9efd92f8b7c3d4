package io.moorage.node.store.leases;

import io.moorage.node.store.command.KeyRules;
import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.record.Keys;
import io.moorage.node.store.state.VolumeState;
import io.moorage.protocol.format.CommandTraits;
import io.moorage.protocol.tree.MountErrors;
import io.moorage.protocol.tree.TreePaths;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Lease;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Refuses other writers below the directories that exclusive mounts hold (docs/development/design/mounts.md). A holder has promised the
 * outcome of its deferred changes to programs, so nothing that it may have cached can change under it.
 *
 * <p>Held directories never overlap. So in the order of keys, only the last one that is not after a key can contain it. Tags, hidden keys,
 * and the places and forms of extents may change: mounts do not show them.
 */
@NullMarked
public final class Exclusions {

    private static final long NO_SESSION = 0;

    private final LeaseContext context;

    public Exclusions(LeaseContext context) {
        this.context = context;
    }

    /**
     * Checks a command that names keys.
     *
     * @throws Refusal MOUNTED_EXCLUSIVELY
     */
    public void check(Command command) {
        long volume = command.getVolumeId();
        if (context.leases().exclusive(volume).isEmpty()
                && context.leases().dormant(volume).isEmpty()) {
            return;
        }
        CommandTraits traits = CommandTraits.of(command);
        for (String key : traits.changedKeys()) {
            checkKey(volume, key, NO_SESSION);
        }
        for (String key : traits.changedTrees()) {
            checkTree(volume, key, NO_SESSION);
        }
        if (traits.revokedLease() != 0) {
            ofLeasedKeys(volume, traits.revokedLease()).forEachOrdered(holder -> refuseUnless(holder, NO_SESSION));
        }
    }

    /** Refuses with MOUNTED_EXCLUSIVELY unless a session may change the entry of a key. */
    public void checkKey(VolumeState volume, String key, long session) {
        checkKey(volume.id, key, session);
    }

    private void checkKey(long volume, String key, long session) {
        refuseUnless(holderOf(volume, key), session);
        context.dormant().noteKey(volume, key, session);
    }

    /** As {@link #checkKey}, also for all keys below a directory. */
    public void checkTree(VolumeState volume, String key, long session) {
        checkTree(volume.id, key, session);
    }

    private void checkTree(long volume, String key, long session) {
        refuseUnless(holderOfTree(volume, key), session);
        context.dormant().noteTree(volume, key, session);
    }

    /** As {@link #checkKey}, for a name of a file with hard links, which may be one that a session keeps. */
    public void checkName(VolumeState volume, String key, long session) {
        refuseUnless(holderOfName(volume, key), session);
        noteName(volume, key, session);
    }

    /** Tells the {@link DormantSessions} that a file with hard links changes under this name too. */
    public void noteName(VolumeState volume, String key, long session) {
        context.dormant().noteKey(volume.id, key, session);
        context.dormant().note(volume.id, keeperOf(key), session);
    }

    /** Returns the exclusive session that holds or keeps a name of a file with hard links; null if there is none. */
    public @Nullable Lease holderOfName(VolumeState volume, String key) {
        long keeper = keeperOf(key);
        return keeper == NO_SESSION
                ? holderOf(volume.id, key)
                : context.leases().exclusive(volume.id).values().stream()
                        .filter(session -> session.getId() == keeper)
                        .findFirst()
                        .orElse(null);
    }

    /** Whether the end of a lease would delete a key in a held directory. */
    boolean holdsKeyOf(VolumeState volume, Lease lease) {
        return !context.leases().exclusive(volume.id).isEmpty()
                && ofLeasedKeys(volume.id, lease.getId()).findFirst().isPresent();
    }

    /** Returns a session that holds a file, or a directory with anything below it; null if there is none. */
    public @Nullable Lease holderOfTree(long volume, String key) {
        Lease above = holderOf(volume, key);
        if (above != null || !TreePaths.isDirectory(key)) {
            return above;
        }
        Map.Entry<String, Lease> below = context.leases().exclusive(volume).ceilingEntry(key);
        return below != null && below.getKey().startsWith(key) ? below.getValue() : null;
    }

    private @Nullable Lease holderOf(long volume, String key) {
        if (KeyRules.isHidden(key) && !key.equals(TreePaths.ROOT_ENTRY)) {
            return null;
        }
        Map.Entry<String, Lease> above = context.leases().exclusive(volume).floorEntry(key);
        return above != null && key.startsWith(above.getKey()) ? above.getValue() : null;
    }

    private Stream<Lease> ofLeasedKeys(long volume, long lease) {
        return Leases.keys(context.transaction(), volume, lease).stream()
                .flatMap(key -> Stream.ofNullable(holderOf(volume, Keys.text(key))));
    }

    private static void refuseUnless(@Nullable Lease holder, long session) {
        if (holder != null && holder.getId() != session) {
            throw Refusal.of(ErrorCode.ERROR_CODE_MOUNTED_EXCLUSIVELY, MountErrors.describeHolder(holder));
        }
    }

    /** Returns the hidden key under which a session keeps a file that has other keys. Several sessions may keep such a file. */
    public static String keptKey(long fileId, long session) {
        return TreePaths.UNLINKED + fileId + "-" + session;
    }

    /** Returns the session in a {@link #keptKey}; 0 for any other key. */
    public static long keeperOf(String key) {
        int dash = key.startsWith(TreePaths.UNLINKED) ? key.indexOf('-') : -1;
        return dash < 0 ? 0 : Long.parseLong(key.substring(dash + 1));
    }
}
