package io.moorage.node.kv;

import com.google.common.io.MoreFiles;
import com.google.common.io.Resources;
import java.io.IOException;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.util.Environment;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** RocksDB's native library. By default each start unpacks it into a temporary file of 15 MB, which a killed process leaves behind. */
public final class RocksLibrary {
    private static final Logger LOG = LoggerFactory.getLogger(RocksLibrary.class);

    private RocksLibrary() {}

    /**
     * Puts the library into a directory for {@code java.library.path}, unless it is there, and returns its file. Processes that have mapped
     * another copy keep that.
     */
    public static Path unpack(Path directory) throws IOException {
        String name = Environment.getJniLibraryFileName("rocksdb");
        Path file = Files.createDirectories(directory).resolve(name);
        URL packed = NativeLibraryLoader.class.getClassLoader().getResource(name);
        if (packed == null) {
            throw new NoSuchFileException(name);
        }
        if (!Files.exists(file) || !Resources.asByteSource(packed).contentEquals(MoreFiles.asByteSource(file))) {
            Path next = directory.resolve(name + ".new");
            try {
                Resources.asByteSource(packed).copyTo(MoreFiles.asByteSink(next));
                Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
            } finally {
                Files.deleteIfExists(next);
            }
        }
        return file;
    }

    /** Unpacks the library into a directory, where the next start replaces it. To be called before RocksDB is used. */
    public static void load(Path directory) throws IOException {
        Files.createDirectories(directory);
        try {
            NativeLibraryLoader.getInstance().loadLibrary(directory.toString());
        } catch (UnsatisfiedLinkError e) {
            LOG.info("Programs in {} cannot be executed; RocksDB's library is unpacked elsewhere", directory);
        }
    }
}
