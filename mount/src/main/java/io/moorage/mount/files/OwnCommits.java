package io.moorage.mount.files;

import io.moorage.protocol.v1.MountResponse;
import java.util.HashSet;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Remembers the files that the answers to this mount's changes have described, until the change feed has reported those changes. The feed
 * tells nothing new about them. A commit that is forgotten, or that the feed reports before its answer arrives, costs a call. Thread-safe.
 */
@NullMarked
final class OwnCommits {
    private static final int MAX_COMMITS = 4096;

    /** File ids by the version of the commit. */
    private final NavigableMap<Long, Set<Long>> described = new TreeMap<>();

    synchronized void add(MountResponse response) {
        if (response.getCommitVersion() == 0) {
            return;
        }
        Set<Long> fileIds = new HashSet<>(4);
        response.getParentsList()
                .forEach(parent -> fileIds.add(parent.getPosix().getFileId()));
        if (response.hasFile()) {
            fileIds.add(response.getFile().getPosix().getFileId());
        }
        described.put(response.getCommitVersion(), fileIds);
        if (described.size() > MAX_COMMITS) {
            described.pollFirstEntry();
        }
    }

    synchronized boolean contains(long commitVersion) {
        return described.containsKey(commitVersion);
    }

    synchronized boolean hasDescribed(long commitVersion, long fileId) {
        return described.getOrDefault(commitVersion, Set.of()).contains(fileId);
    }

    synchronized void forgetBefore(long commitVersion) {
        described.headMap(commitVersion).clear();
    }
}
