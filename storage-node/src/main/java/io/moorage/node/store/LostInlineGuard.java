package io.moorage.node.store;

import io.moorage.node.store.command.Refusal;
import io.moorage.node.store.extents.LostContent;
import io.moorage.protocol.tree.MountShare;
import io.moorage.protocol.v1.Command;
import io.moorage.protocol.v1.Copy;
import io.moorage.protocol.v1.Entry;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ReadTreeRequest;
import io.moorage.protocol.v1.VersionSelector;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Refuses a command that would share {@link LostContent} without reading it, and so free the bytes of a good file. The leader checks
 * before it proposes, because damage differs between replicas, and because old logs must be applied as they were. Clients check extent
 * files by the same rules, since those may be in other groups.
 */
@NullMarked
public final class LostInlineGuard {
    private static final VersionSelector NEWEST = VersionSelector.getDefaultInstance();

    /** A file whose extents go to the target. Unless {@code guardsNewNames}, it may go to a free name. */
    private record Share(String key, VersionSelector version, long asOf, String target, boolean guardsNewNames) {}

    private LostInlineGuard() {}

    public static boolean concerns(Command command) {
        return MountShare.mayOccurIn(command.getMount().getCall())
                || !shares(command).isEmpty();
    }

    private static List<Share> ofMount(StoreView view, Command command) {
        ReadTreeRequest.Builder request = ReadTreeRequest.newBuilder()
                .setVolumeId(command.getVolumeId())
                .setHolder(command.getMount().getHolder());
        try {
            return MountShare.find(
                            command.getMount().getCall(),
                            query -> view.readTree(request.setCall(query).build())
                                    .getResponse())
                    .map(share -> List.of(new Share(share.source(), NEWEST, 0, share.target(), false)))
                    .orElse(List.of());
        } catch (Refusal e) {
            // The command itself gets the fitting refusal, or is redirected.
            return List.of();
        }
    }

    private static List<Share> shares(Command command) {
        return switch (command.getOperationCase()) {
            case COPY -> ofCopy(command.getCopy(), 0);
            case COPY_AS_OF ->
                ofCopy(command.getCopyAsOf().getCopy(), command.getCopyAsOf().getVersion());
            case RENAME ->
                command.getRename().getTarget().getMustNotExist()
                        ? List.of()
                        : List.of(new Share(
                                command.getRename().getFrom(),
                                NEWEST,
                                0,
                                command.getRename().getTo(),
                                false));
            case RESTORE_STATE -> {
                String path = command.getRestoreState().getPath();
                yield List.of(new Share(path, NEWEST, command.getRestoreState().getVersion(), path, false));
            }
            case COMPOSE ->
                command.getCompose().getPartsList().stream()
                        .map(part -> new Share(
                                command.getCompose().getDirectory() + part.getName(),
                                NEWEST,
                                0,
                                command.getCompose().getKey(),
                                false))
                        .toList();
            default -> List.of();
        };
    }

    private static List<Share> ofCopy(Copy copy, long asOf) {
        return copy.hasRange()
                ? List.of()
                : List.of(new Share(copy.getFrom(), copy.getSourceVersion(), asOf, copy.getTo(), true));
    }

    /** Throws a {@link Refusal} for lost bytes, and {@link LostContent} for damaged ones that another replica may have. */
    public static void check(StoreView view, Command command, boolean isOnlyReplica) {
        for (Share share : command.hasMount() ? ofMount(view, command) : shares(command)) {
            if (!share.key.isEmpty() && !share.key.endsWith("/") && isRefused(view, command, share, isOnlyReplica)) {
                throw Refusal.of(
                        ErrorCode.ERROR_CODE_UNSAFE,
                        (command.hasCompose() ? "a part of the upload" : "'" + share.key + "'")
                                + " has lost bytes, so nothing was written to '" + share.target
                                + "'; store it again, or restore it from a backup");
            }
        }
    }

    private static boolean isRefused(StoreView view, Command command, Share share, boolean isOnlyReplica) {
        long volume = command.getVolumeId();
        Optional<Entry> source;
        try {
            if (!share.guardsNewNames
                    && view.stat(volume, share.target, 0, command.getHidden()).isEmpty()) {
                return false;
            }
            source = share.asOf == 0 && !share.version.equals(NEWEST)
                    ? view.version(volume, share.key, share.version, command.getHidden())
                    : view.stat(volume, share.key, share.asOf, command.getHidden());
        } catch (Refusal e) {
            // The command itself gets the fitting refusal, or is redirected.
            return false;
        }
        try {
            for (Extent extent : source.map(Entry::getExtentsList).orElse(List.of())) {
                if (extent.getInline() && !extent.hasPage()) {
                    view.inline(volume, extent);
                }
            }
            return false;
        } catch (LostContent e) {
            if (e.getCause() != null && !isOnlyReplica) {
                throw e;
            }
            return true;
        }
    }
}
