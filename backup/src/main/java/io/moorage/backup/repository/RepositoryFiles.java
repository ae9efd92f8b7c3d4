package io.moorage.backup.repository;

import static io.moorage.protocol.text.Mappers.LENIENT_JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdInputStream;
import com.google.common.primitives.Bytes;
import com.google.common.util.concurrent.Striped;
import io.moorage.objectstore.RepositoryException;
import io.moorage.objectstore.Target;
import io.moorage.protocol.BulkCrypto;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.Lock;

/**
 * Finds or creates the master key of a repository, and reads and writes its encrypted JSON files. Thread-safe.
 *
 * @param isVersion1 whether the repository has restic's first format, which knows no compression
 */
record RepositoryFiles(Target target, RepositoryKey key, boolean isVersion1) {
    static final String CONFIG = Target.CONFIG;

    private static final int VERSION = 2;
    /** Restic requires a valid chunker polynomial, which Moorage does not use. This one is from restic's documentation. */
    private static final String POLYNOMIAL = "3da3358b4dc173";
    /** First byte of compressed content. Uncompressed JSON begins with a bracket. */
    private static final byte COMPRESSED = 2;
    /** By URL. The first run of a schedule starts several backups at once, of which only one may create the master key. */
    private static final Striped<Lock> CREATIONS = Striped.lazyWeakLock(1024);

    /** Looking up a digest takes as long as hashing a small file. */
    private static final ThreadLocal<MessageDigest> DIGESTS = ThreadLocal.withInitial(BulkCrypto::sha256);

    RepositoryFiles(Target target, RepositoryKey key) {
        this(target, key, false);
    }

    /** Whether a target has a key, or files that only an earlier key decrypts. */
    static boolean exists(Target target) throws IOException {
        return target.read(CONFIG).isPresent()
                || !target.list("keys").isEmpty()
                || !target.list("snapshots").isEmpty()
                || !target.list("index").isEmpty();
    }

    /** @throws RepositoryException if there is no repository, or it has another password or an unknown version */
    static RepositoryFiles open(Target target, String password) throws IOException {
        List<String> names = target.list("keys");
        if (names.isEmpty()) {
            throw new RepositoryException(
                    !exists(target)
                            ? "there is no repository in " + target + "; check the URL"
                            : "the repository in " + target
                                    + " has lost its directory 'keys'; put it back, or use another URL");
        }
        // A key that could not be withdrawn (see createKey) has the same password, but does not decrypt the config.
        Optional<byte[]> config = target.read(CONFIG);
        Optional<RepositoryKey> fallback = Optional.empty();
        RepositoryException damage = null;
        for (String name : names) {
            Optional<byte[]> file = target.read("keys/" + name);
            Optional<RepositoryKey> key;
            try {
                key = file.isEmpty() ? Optional.empty() : RepositoryKey.fromFile(file.get(), password);
            } catch (IOException e) {
                // Another key may open the repository.
                damage = new RepositoryException(
                        "keys/" + name + " in " + target + " is damaged; put it back from a copy: " + e.getMessage(),
                        e);
                continue;
            }
            if (key.isPresent()
                    && (config.isEmpty()
                            || key.get().decrypt(config.get(), 0, -1).isPresent())) {
                return new RepositoryFiles(target, key.get()).withVersionOf(config);
            }
            fallback = fallback.isPresent() ? fallback : key;
        }
        if (fallback.isEmpty() && damage != null) {
            throw damage;
        }
        // The config is damaged, or the password is wrong.
        return new RepositoryFiles(
                target,
                fallback.orElseThrow(
                        () -> new SavedPassword.WrongPasswordException("the key does not open the repository in "
                                + target + ": use the one with which it was created")));
    }

    private RepositoryFiles withVersionOf(Optional<byte[]> config) throws IOException {
        Optional<JsonNode> settings = decode(CONFIG, config, JsonNode.class);
        if (settings.isEmpty()) {
            return this;
        }
        JsonNode version = settings.get().path("version");
        if (!version.isInt() || (version.intValue() != 1 && version.intValue() != VERSION)) {
            throw new RepositoryException("the repository in " + target + " has version " + version.asText("unknown")
                    + " of restic's format, but Moorage knows only 1 and 2; upgrade Moorage, or use another URL");
        }
        return new RepositoryFiles(target, key, version.intValue() == 1);
    }

    /** @throws RepositoryException if restic could no longer read the repository after Moorage has added packs or an index */
    void checkWritable() throws RepositoryException {
        if (isVersion1) {
            throw new RepositoryException(
                    "the repository in " + target + " has version 1 of restic's format, which Moorage"
                            + " only reads; run `restic migrate upgrade_repo_v2` with restic 0.14 or later, or use another URL");
        }
    }

    /** Opens a repository, creates it, or completes a creation that was interrupted. */
    static RepositoryFiles openOrCreate(Target target, String password) throws IOException {
        Lock creation = CREATIONS.get(target.toString());
        creation.lock();
        try {
            if (target.read(CONFIG).isEmpty()) {
                RepositoryFiles files = exists(target) ? open(target, password) : createKey(target, password);
                String id = HexFormat.of().formatHex(RepositoryKey.randomBytes(32));
                Map<String, Object> config = Map.of("version", VERSION, "id", id, "chunker_polynomial", POLYNOMIAL);
                target.write(CONFIG, files.key.encrypt(LENIENT_JSON.writeValueAsBytes(config)));
                return files;
            }
        } finally {
            creation.unlock();
        }
        return open(target, password);
    }

    /** Of two processes that do this at once, at least one sees the other's key and withdraws its own. */
    private static RepositoryFiles createKey(Target target, String password) throws IOException {
        RepositoryKey key = RepositoryKey.random();
        byte[] file = key.toFile(password);
        String name = "keys/" + sha256(file, file.length);
        target.write(name, file);
        if (target.list("keys").size() > 1) {
            target.delete(name);
            throw new LockedException("another process is creating the repository in " + target + "; try again");
        }
        return new RepositoryFiles(target, key);
    }

    /** Returns the name of a file or blob with this content. */
    static String sha256(byte[] content, int length) {
        MessageDigest digest = DIGESTS.get();
        digest.update(content, 0, length);
        return HexFormat.of().formatHex(digest.digest());
    }

    /** Reads a JSON file; empty if it is missing or damaged. */
    <T> Optional<T> read(String name, Class<T> type) throws IOException {
        return decode(name, target.read(name), type);
    }

    <T> Optional<T> decode(String name, Optional<byte[]> stored, Class<T> type) throws IOException {
        Optional<byte[]> decrypted = stored.flatMap(file -> key.decrypt(file, 0, -1));
        if (decrypted.isEmpty()) {
            return Optional.empty();
        }
        byte[] content = decrypted.get();
        try (InputStream json = content.length > 0 && content[0] == COMPRESSED
                ? new ZstdInputStream(new ByteArrayInputStream(content, 1, content.length - 1))
                : new ByteArrayInputStream(content)) {
            return Optional.ofNullable(LENIENT_JSON.readValue(json, type));
        } catch (IOException e) {
            throw new RepositoryException(
                    name + " in " + target + " is not in restic's format; run `restic check`: " + e.getMessage(), e);
        }
    }

    /** Writes a JSON file, compressed if the version allows it, and returns its name within the directory. */
    String write(String directory, Object content) throws IOException {
        byte[] encrypted = encode(content);
        String name = sha256(encrypted, encrypted.length);
        target.write(directory + "/" + name, encrypted);
        return name;
    }

    byte[] encode(Object content) throws IOException {
        byte[] json = LENIENT_JSON.writeValueAsBytes(content);
        return key.encrypt(isVersion1 ? json : Bytes.concat(new byte[] {COMPRESSED}, Zstd.compress(json)));
    }
}
