package io.moorage.backup;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import io.moorage.protocol.v1.Entry;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * Remembers in a {@link ProgressLog} which files of a volume have their saved content, so that the next attempt of a restore in place need
 * not read them. A note covers a whole file, or a <i>section</i> of eight pieces of a file whose comparison is unfinished.
 */
@NullMarked
final class EqualContents {
    private static final int SECTION_PIECES = 8;

    private final ProgressLog log;
    private final boolean isDryRun;

    /** A dry run uses the notes, and adds none. */
    EqualContents(ProgressLog log, boolean isDryRun) {
        this.log = log;
        this.isDryRun = isDryRun;
    }

    /** Returns how many bytes at the start of an entry are known to equal the saved file. For one thread, which asks in key order. */
    long knownBytes(TreeNode saved, Entry entry) throws IOException {
        if (saved.content() == null || saved.size() != entry.getSize()) {
            return 0;
        }
        if (isNoted(entry, 0, entry.getSize(), saved.content())) {
            return entry.getSize();
        }
        long pieceBytes = VolumeBackup.pieceBytes(saved.size());
        int known = 0;
        while (known + SECTION_PIECES < saved.content().size()
                && isNoted(
                        entry,
                        known * pieceBytes,
                        SECTION_PIECES * pieceBytes,
                        saved.content().subList(known, known + SECTION_PIECES))) {
            known += SECTION_PIECES;
        }
        return known * pieceBytes;
    }

    private boolean isNoted(Entry entry, long offset, long length, List<String> blobs) throws IOException {
        return log.find(entry, offset, length)
                .filter(noted -> noted.equals(hash(blobs)))
                .isPresent();
    }

    /** Notes that an entry has the whole content of the saved file. For any thread. */
    void noteFile(TreeNode saved, Entry entry) throws IOException {
        if (!isDryRun && saved.content() != null && saved.size() > 0) {
            log.add(entry, 0, entry.getSize(), hash(saved.content()));
        }
    }

    /** Takes the number of pieces that a comparison has found equal so far, and notes the section that ends there. For any thread. */
    void notePieces(TreeNode saved, Entry entry, int pieces) throws IOException {
        if (!isDryRun
                && pieces % SECTION_PIECES == 0
                && pieces < saved.content().size()) {
            long pieceBytes = VolumeBackup.pieceBytes(saved.size());
            int first = pieces - SECTION_PIECES;
            log.add(
                    entry,
                    first * pieceBytes,
                    SECTION_PIECES * pieceBytes,
                    hash(saved.content().subList(first, pieces)));
        }
    }

    private static String hash(List<String> blobs) {
        Hasher hasher = Hashing.sha256().newHasher();
        blobs.forEach(hasher::putUnencodedChars);
        return hasher.hash().toString();
    }
}
