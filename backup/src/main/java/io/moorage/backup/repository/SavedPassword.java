package io.moorage.backup.repository;

import com.google.protobuf.ByteString;
import io.moorage.objectstore.RepositoryException;
import io.moorage.objectstore.TargetLocation;
import io.moorage.protocol.config.OldKeys;
import io.moorage.protocol.config.UserText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * The password of a repository as a user saved it in a file or a Secret.
 *
 * <p>A new repository gets the password that restic reads from the same file: without the byte order mark and the blanks around it. Earlier
 * releases took all bytes for UTF-8, so that the mark became part of the password. Their repositories must still open, and so each
 * reading is tried.
 */
@NullMarked
public final class SavedPassword {
    private static final String BYTE_ORDER_MARK = "\uFEFF";

    private final byte[] saved;
    private final List<String> readings;

    public SavedPassword(byte[] saved) {
        this.saved = saved.clone();
        String asUtf8 = new String(saved, StandardCharsets.UTF_8).strip();
        byte[] marked = OldKeys.withByteOrderMark(saved);
        String text = UserText.isText(marked) ? UserText.value(marked) : asUtf8;
        // restic keeps the line ends within a password as they are.
        String first = text.contains("\n") && ByteString.copyFrom(saved).isValidUtf8()
                ? asUtf8.replaceFirst("^" + BYTE_ORDER_MARK, "").strip()
                : text;
        this.readings = Stream.of(first, asUtf8, text, BYTE_ORDER_MARK + first)
                .distinct()
                .toList();
    }

    public boolean isEmpty() {
        return readings.get(0).isEmpty();
    }

    /** Whether both are one password, although an editor or a shell may have saved them differently. */
    public boolean isSameAs(SavedPassword other) {
        return !isEmpty() && readings.get(0).equals(other.readings.get(0));
    }

    /** Returns the value for a Secret, from which an operator gets the same readings. */
    public byte[] secretValue() {
        String first = readings.get(0);
        return first.equals(new String(saved, StandardCharsets.UTF_8).strip())
                ? first.getBytes(StandardCharsets.UTF_8)
                : saved.clone();
    }

    /** Opens a repository as {@link Repository#open} describes, with the first reading that fits. */
    public Repository open(TargetLocation location, Repository.Access access) throws IOException {
        return open(location, access, Optional.empty());
    }

    /** Opens a repository. If a source is given, {@link Repository#backups} may omit those with another tag {@link StoredBackup#SOURCE}. */
    public Repository open(TargetLocation location, Repository.Access access, Optional<String> source)
            throws IOException {
        for (int i = 0; ; i++) {
            try {
                return Repository.open(location.open(), readings.get(i), access, source);
            } catch (WrongPasswordException e) {
                if (i == readings.size() - 1) {
                    throw e;
                }
            }
        }
    }

    /** No key of a repository is encrypted with the password. */
    static final class WrongPasswordException extends RepositoryException {
        private static final long serialVersionUID = 1L;

        WrongPasswordException(String message) {
            super(message);
        }
    }
}
