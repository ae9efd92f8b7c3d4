package io.moorage.backup.repository;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.github.luben.zstd.Zstd;
import com.google.common.primitives.Bytes;
import io.moorage.objectstore.Target;
import io.moorage.testkit.MemoryObjectStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.bouncycastle.crypto.generators.SCrypt;
import org.jspecify.annotations.NullMarked;

/**
 * A small repository of restic in memory, in which the plain text of one file can be replaced. It is encrypted afterwards, so that it
 * passes the authentication and reaches its parser.
 */
@NullMarked
public final class FuzzedRepository {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String PASSWORD = "key";
    private static final String NAME = "a".repeat(64);
    private static final RepositoryKey MASTER = new RepositoryKey(new byte[64]);
    private static final RepositoryKey DERIVED =
            new RepositoryKey(SCrypt.generate(utf8(PASSWORD), new byte[3], 2, 1, 1, 64));

    /** Of N × r × p. A costlier key takes the time that it was made to take. */
    private static final long MAX_SCRYPT_COST = 4096;

    private final Map<String, byte[]> plain = new TreeMap<>();
    private final Map<String, byte[]> blobs = new TreeMap<>();

    /** Adds a blob, and returns its id. */
    public String add(byte[] blob) {
        String id = RepositoryFiles.sha256(blob, blob.length);
        blobs.put(id, blob);
        return id;
    }

    public void replace(String kind, byte[] content) {
        plain.put(kind, content);
    }

    /** Returns the plain text of each kind of file, for a backup with this top directory. */
    public Map<String, byte[]> files(String tree) {
        Map<String, byte[]> files = new TreeMap<>();
        byte[] master = plain.getOrDefault("master", utf8("""
                {"mac":{"k":"%s","r":"%1$s"},"encrypt":"%s"}""".formatted(base64(new byte[16]), base64(new byte[32]))));
        files.put("master", master);
        files.put("keys", utf8("""
                {"kdf":"scrypt","N":2,"r":1,"p":1,"salt":"AAAA","data":"%s"}""".formatted(base64(DERIVED.encrypt(master)))));
        files.put("config", utf8("""
                {"version":2,"id":"1","chunker_polynomial":"3da3358b4dc173"}"""));
        files.put("locks", utf8("""
                {"time":"2020-01-01T00:00:00+01:00","exclusive":true,"hostname":"h","username":"u","pid":1}"""));
        files.put("snapshots", utf8("""
                {"time":"2020-01-01T00:00:00.5+01:00","tree":"%s","paths":["/v"],"tags":["volume=v","version=3"]}""".formatted(tree)));
        StringBuilder index = new StringBuilder();
        int offset = 0;
        for (Map.Entry<String, byte[]> blob : blobs.entrySet()) {
            int length = Zstd.compress(blob.getValue()).length + RepositoryKey.OVERHEAD;
            index.append(offset == 0 ? "" : ",")
                    .append("""
                    {"id":"%s","type":"tree","offset":%d,"length":%d,"uncompressed_length":%d}""".formatted(blob.getKey(), offset, length, blob.getValue().length));
            offset += length;
        }
        files.put("index", utf8("{\"packs\":[{\"id\":\"" + NAME + "\",\"blobs\":[" + index + "]}]}"));
        files.putAll(plain);
        return files;
    }

    /** Opens the repository for reading, with a lock. */
    public Repository open(String tree) throws IOException {
        Map<String, byte[]> files = files(tree);
        refuseCostlyKey(files.get("keys"));
        MemoryTarget target = new MemoryTarget();
        target.write("keys/" + NAME, files.get("keys"));
        target.write("config", MASTER.encrypt(files.get("config")));
        for (String directory : List.of("locks", "snapshots", "index")) {
            target.write(directory + "/" + NAME, MASTER.encrypt(files.get(directory)));
        }
        // Backups are compared only if there are two.
        target.write("snapshots/" + "b".repeat(64), MASTER.encrypt(files.get("snapshots")));
        target.write(
                Pack.path(NAME),
                Bytes.concat(blobs.values().stream()
                        .map(blob -> MASTER.encrypt(Zstd.compress(blob)))
                        .toArray(byte[][]::new)));
        return Repository.open(target, PASSWORD, Repository.Access.READ);
    }

    private static void refuseCostlyKey(byte[] file) throws IOException {
        JsonNode key = JSON.readTree(file);
        int n = key.path("N").asInt();
        int r = key.path("r").asInt();
        int p = key.path("p").asInt();
        if (RepositoryKey.isAffordable(n, r, p) && (long) n * r * p > MAX_SCRYPT_COST) {
            throw new IOException("too slow for fuzzing");
        }
    }

    private static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static final class MemoryTarget extends MemoryObjectStore implements Target {
        @Override
        public Optional<byte[]> read(String name) throws IOException {
            return listPaths(name).contains(name) ? Optional.of(read(name, 0, Integer.MAX_VALUE)) : Optional.empty();
        }
    }
}
