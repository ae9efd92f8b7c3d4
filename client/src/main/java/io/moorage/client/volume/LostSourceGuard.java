package io.moorage.client.volume;

import io.moorage.client.CallOptions;
import io.moorage.client.MoorageException;
import io.moorage.client.VersionedStore;
import io.moorage.client.VersionedStore.ComposeOptions;
import io.moorage.client.cluster.ClusterSnapshot;
import io.moorage.client.rpc.CallFailure;
import io.moorage.protocol.tree.MountShare;
import io.moorage.protocol.v1.Consistency;
import io.moorage.protocol.v1.CopyOrBuilder;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.MountRequest;
import io.moorage.protocol.v1.MountResponse;
import io.moorage.protocol.v1.MountedFile;
import io.moorage.protocol.v1.Part;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.StatRequest;
import io.moorage.protocol.v1.VersionSelector;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;

/**
 * Guards the changes that give a name the extents of another file without reading them. Such a change would succeed for a lost file, and
 * free the bytes of a good one. Each check throws UNSAFE if the source is lost, and UNAVAILABLE if its bytes may
 * be on nodes that do not answer and the change would replace a file.
 *
 * <p>The guard knows the damage that reads, scrubs and checks have found, up to a few seconds ago. While all nodes answer and each group
 * has all its bytes, it looks only at the client's snapshot of the cluster. But no snapshot shows a missing key for SSE-S3, so a change
 * that may replace a file costs one stat of its source. A renamed or copied directory never replaces a file, and needs
 * no check. The leader of the home group checks the bytes of small files, which only its state shows. Thread-safe.
 */
@NullMarked
record LostSourceGuard(GroupVolumeStore store) {
    private static final Duration RETRY_AFTER = Duration.ofSeconds(5);

    /** The role words the source in a message. */
    private record Source(String key, VersionSelector version, String role) {
        boolean isDirectory() {
            return key.isEmpty() || key.endsWith("/");
        }

        static Source of(String key, VersionSelector version) {
            return new Source(key, version, "'" + key + "'");
        }
    }

    /** Also refuses a lost file under a new name, because the caller would take that for a copy, and may then delete a good one. */
    void checkCopy(CopyOrBuilder copy, CallOptions call) {
        // The good ranges of a damaged file may be copied. UploadPartCopy reads its range, and a standby follows its
        // primary.
        if (!copy.hasRange()) {
            Source source = Source.of(copy.getFrom(), copy.getSourceVersion());
            check(source, copy.getTo(), true, call);
            if (!copy.getTarget().getMustNotExist()) {
                checkKeys(source, copy.getTo(), call);
            }
        }
    }

    /** A lost file may be moved to a free name. */
    void checkRename(String from, String to, Precondition target, CallOptions call) {
        if (!target.getMustNotExist() && !from.equals(to)) {
            Source source = Source.of(from, VersionedStore.newest());
            check(source, to, false, call);
            checkKeys(source, to, call);
        }
    }

    /**
     * Checks a rename or a copy of a range through a shared mount. Programs rename all the time, so the check starts only if some group has
     * no reachable replica with all its bytes, and ignores SSE-S3. An exclusive mount confirms a rename before it sends it, so it
     * asks {@link #checkMountedFile} first.
     */
    void checkMount(MountRequest call, Function<MountRequest, MountResponse> reads) {
        if (MountShare.mayOccurIn(call) && someGroupLacksBytes()) {
            MountShare.find(call, reads)
                    .ifPresent(share -> check(
                            Source.of(share.source(), VersionedStore.newest()),
                            share.target(),
                            false,
                            CallOptions.DEFAULT));
        }
    }

    /** Checks a file as {@link #checkMount} checks a source, but throws CORRUPT if it is lost or its key for SSE-S3 is missing. */
    void checkMountedFile(MountedFile file) {
        Source source = Source.of(file.getKey(), VersionedStore.newest());
        if (file.getHasKey()) {
            findMissingKey(source, CallOptions.DEFAULT).ifPresent(why -> {
                throw new MoorageException(
                        ErrorCode.ERROR_CODE_CORRUPT,
                        source.role + " cannot be read, so it replaces no other file: " + why);
            });
        }
        if (!someGroupLacksBytes()) {
            return;
        }
        Optional<List<String>> silent = findUnreadable(source, store.directory().timelySnapshot(), CallOptions.DEFAULT);
        if (silent.isPresent() && silent.get().isEmpty()) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_CORRUPT,
                    source.role
                            + " has lost bytes, so it replaces no other file; store it again, or restore it from a backup");
        }
        if (silent.isPresent()) {
            throw MoorageException.retryable(
                    ErrorCode.ERROR_CODE_UNAVAILABLE,
                    "a file cannot be read while " + String.join(", ", silent.get())
                            + " cannot be reached, so it replaces no other file until the nodes are back",
                    RETRY_AFTER);
        }
    }

    /** The kernel holds the directory's lock, so this does not wait for a node that is known to be silent. */
    private boolean someGroupLacksBytes() {
        ClusterSnapshot recent = store.directory().recentSnapshot();
        return !(recent.isComplete() ? store.directory().timelySnapshot() : recent).hasAllBytes();
    }

    /** Checks the restore of a single file. Directories are restored as they were, and their undo snapshot keeps the good files. */
    void checkRestore(String key, long version, CallOptions call) {
        Source source = Source.of(key, VersionedStore.newest());
        check(source, key, false, call.withAsOfVersion(version));
        checkKeys(source, key, call.withAsOfVersion(version));
    }

    /** An upload may have 10,000 parts, so a node that is merely away does not start this check. */
    void checkCompose(ComposeOptions options, CallOptions call) {
        if (store.directory().timelySnapshot().hasAllBytes() || !exists(options.key(), call)) {
            return;
        }
        for (Part part : options.parts()) {
            Source source = new Source(
                    options.directory() + part.getName(),
                    VersionedStore.version(part.getVersion()),
                    "part " + part.getName() + " of the upload");
            check(source, options.key(), false, call);
        }
    }

    private void check(Source source, String target, boolean guardsNewNames, CallOptions call) {
        if (source.isDirectory()) {
            return;
        }
        ClusterSnapshot cluster = store.directory().timelySnapshot();
        if (cluster.isComplete() && cluster.hasAllBytes()) {
            return;
        }
        Optional<List<String>> silent = findUnreadable(source, cluster, call);
        if (silent.isEmpty()) {
            return;
        }
        boolean isLost = silent.get().isEmpty();
        if (!(isLost && guardsNewNames) && !exists(target, call)) {
            return;
        }
        if (isLost) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_UNSAFE,
                    source.role + " has lost bytes, so nothing was written to '" + target
                            + "'; store it again, or restore it from a backup. `moorage volume unreadable "
                            + store.volume().name() + "` lists the lost files");
        }
        throw MoorageException.retryable(
                ErrorCode.ERROR_CODE_UNAVAILABLE,
                source.role + " cannot be read while " + String.join(", ", silent.get()) + " cannot be reached, so '"
                        + target + "' was not replaced; try again when the nodes are back",
                RETRY_AFTER);
    }

    /** Refuses to replace a file by one whose key for SSE-S3 is missing. */
    private void checkKeys(Source source, String target, CallOptions call) {
        Optional<String> why = findMissingKey(source, call);
        if (why.isPresent() && exists(target, call)) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_UNSAFE,
                    source.role + " cannot be read, so '" + target + "' was not replaced: " + why.get());
        }
    }

    /** Returns a message that names the key and the remedy; empty if the source lacks no key for SSE-S3. */
    private Optional<String> findMissingKey(Source source, CallOptions call) {
        if (source.isDirectory() || !store.channels().knowsClusterKeys()) {
            return Optional.empty();
        }
        try {
            for (Extent extent : extentsOf(source, call)) {
                if (!extent.getForm().getKeyName().isEmpty()) {
                    store.channels().clusterKeys().unwrap(extent);
                }
            }
        } catch (MoorageException e) {
            if (e.code() == ErrorCode.ERROR_CODE_KEY_UNAVAILABLE) {
                return Optional.ofNullable(e.getMessage());
            }
            if (CallFailure.isTransient(e.code())) {
                throw e;
            }
            // The change itself reports any other fault of its source.
        }
        return Optional.empty();
    }

    private List<Extent> extentsOf(Source source, CallOptions call) {
        StatRequest.Builder request = StatRequest.newBuilder()
                .setVolumeId(store.volume().id())
                .setKey(source.key)
                .setVersion(source.version)
                .setHidden(store.showsHidden());
        return store.calls()
                .stat(store.volume().group(), request, reading(call))
                .getEntry()
                .getExtentsList();
    }

    /** Returns empty if the source can be read or does not exist. Otherwise returns the silent nodes that may have its bytes. */
    private Optional<List<String>> findUnreadable(Source source, ClusterSnapshot cluster, CallOptions call) {
        List<Extent> extents;
        try {
            extents = extentsOf(source, call);
        } catch (MoorageException e) {
            if (e.code() == ErrorCode.ERROR_CODE_CORRUPT) {
                return Optional.of(List.of());
            }
            throw e;
        }
        return judge(extents, cluster);
    }

    /** Whether some of these extents are known to have no good copy, also on the nodes that do not answer. */
    boolean areLost(List<Extent> extents) {
        return judge(extents, store.directory().timelySnapshot())
                .filter(List::isEmpty)
                .isPresent();
    }

    private Optional<List<String>> judge(List<Extent> extents, ClusterSnapshot cluster) {
        // The second opinion keeps a node that has just returned from counting as silent.
        return search(cluster)
                .judge(extents)
                .flatMap(first -> search(store.directory().presentSnapshot()).judge(extents));
    }

    private UnreadableSearch search(ClusterSnapshot cluster) {
        return new UnreadableSearch(
                store.volume(), store.calls(), store.extents(), cluster, store.channels()::clusterKeys);
    }

    private boolean exists(String key, CallOptions call) {
        return store.stat(key, reading(call).withAsOfVersion(0)).isPresent();
    }

    private static CallOptions reading(CallOptions call) {
        return call.withoutRequest().withConsistency(Consistency.CONSISTENCY_QUORUM);
    }
}
