package io.moorage.node.disk;

import com.sun.jna.NativeLibrary;
import com.sun.jna.Platform;
import com.sun.jna.Pointer;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognizes the errors ENOSPC and EDQUOT in messages. The JDK, and therefore Ratis, reports them only as the C library's text, which
 * is in the language of the process's locale; RocksDB quotes the same text. So this class asks the system for both texts. Thread-safe.
 */
@NullMarked
public final class NoSpaceErrors {
    private static final Logger LOG = LoggerFactory.getLogger(NoSpaceErrors.class);

    /** As glibc, macOS and musl have them. Only glibc translates. */
    private static final List<String> ENGLISH =
            List.of("No space left", "Disk quota exceeded", "Disc quota exceeded", "Quota exceeded");

    /** Constants of Linux's errno.h, the same on x86-64 and ARM64. */
    private static final int ENOSPC = 28;

    private static final int EDQUOT = 122;

    private static final Set<String> TEXTS = findTexts();

    private NoSpaceErrors() {}

    /** Asks the system now. That may unpack a native library, which fails once the disk is full. */
    static void load() {
        LOG.debug("a full disk is recognized by the texts {}", TEXTS);
    }

    /** Whether a message says that the disk or the quota is full. */
    public static boolean isIn(String message) {
        return TEXTS.stream().anyMatch(message::contains);
    }

    private static Set<String> findTexts() {
        Set<String> texts = new HashSet<>(ENGLISH);
        Optional<String> provoked = provokeNoSpace();
        provoked.ifPresent(texts::add);
        boolean isEnglish =
                provoked.filter(text -> text.startsWith(ENGLISH.get(0))).isPresent();
        if (!isEnglish && Platform.isLinux()) {
            try {
                texts.add(strerror(ENOSPC));
                texts.add(strerror(EDQUOT));
            } catch (LinkageError e) {
                LOG.warn("cannot call strerror(3), so a full quota may count as a broken disk; set LC_ALL=C.UTF-8", e);
            }
        }
        texts.removeIf(String::isBlank);
        return Set.copyOf(texts);
    }

    /** Writes to the device that is always full, which needs no library. Empty if the system lacks it. */
    private static Optional<String> provokeNoSpace() {
        try (OutputStream full = Files.newOutputStream(Path.of("/dev/full"), StandardOpenOption.WRITE)) {
            full.write(0);
            return Optional.empty();
        } catch (FileSystemException cannotOpen) {
            return Optional.empty();
        } catch (IOException e) {
            return Optional.ofNullable(e.getMessage());
        }
    }

    private static String strerror(int number) {
        Pointer text = NativeLibrary.getInstance(Platform.C_LIBRARY_NAME)
                .getFunction("strerror")
                .invokePointer(new Object[] {number});
        return text.getString(0, System.getProperty("native.encoding"));
    }
}
