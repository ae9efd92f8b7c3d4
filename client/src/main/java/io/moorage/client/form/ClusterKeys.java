package io.moorage.client.form;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.moorage.client.MoorageException;
import io.moorage.protocol.DataKey;
import io.moorage.protocol.config.UserText;
import io.moorage.protocol.errors.Reasons;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.ExtentForm;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Secret keys that all API servers of a cluster share, from a file: those for SSE-S3, which wrap the keys of extents and of sealed objects, and those for
 * session tokens. The first key encrypts, all keys decrypt. To rotate, put a new key in front of the old ones. Immutable.
 */
public final class ClusterKeys {
    public static final ClusterKeys NONE = new ClusterKeys(new LinkedHashMap<>());

    /** Name of the key that the operator creates. It is the same in every cluster, so that a restore or a second site finds one. */
    public static final String DEFAULT_NAME = "moorage-default";

    /** Begins the name of each key that was the default key before. Extents that it has wrapped still name {@link #DEFAULT_NAME}. */
    private static final String FORMER_DEFAULT = DEFAULT_NAME + ".former-";

    /** File with that key, beside the certificate of an API server. */
    public static final String DEFAULT_FILE = "s3-key";

    private static final byte[] CONTEXT = "extent key".getBytes(StandardCharsets.US_ASCII);
    private static final long MAX_FILE_BYTES = 64 * 1024;

    private final Map<String, byte[]> byId;
    private final Optional<String> current;
    private final Map<String, DataKey> wrappingKeys = new HashMap<>();

    private ClusterKeys(Map<String, byte[]> byId) {
        this.byId = byId;
        byId.forEach((name, key) -> wrappingKeys.put(name, new DataKey(ByteString.copyFrom(key))));
        this.current = byId.keySet().stream().findFirst();
    }

    /**
     * Reads a file with one key per line: a name, a blank and 32 bytes in base64. Skips empty lines and lines that
     * begin with '#'.
     *
     * @param setting that names the file, for error messages
     * @param file may be null or missing (an optional Secret): there are no keys
     * @throws IllegalArgumentException if the file is malformed; the message never contains a key
     */
    public static ClusterKeys read(String setting, Path file) {
        if (file == null || Files.notExists(file)) {
            return NONE;
        }
        String name = setting + " '" + file + "'";
        try {
            if (Files.size(file) > MAX_FILE_BYTES) {
                throw new IllegalArgumentException(name + " is longer than " + MAX_FILE_BYTES + " bytes");
            }
            return parse(UserText.readLeniently(file).lines().toList(), name);
        } catch (IOException e) {
            throw new IllegalArgumentException(name + " cannot be read: " + Reasons.of(e), e);
        }
    }

    /** @param file name of the file, for error messages */
    public static ClusterKeys parse(List<String> lines, String file) {
        Map<String, byte[]> keys = new LinkedHashMap<>();
        int number = 0;
        for (String line : lines) {
            number++;
            if (line.isBlank() || line.strip().startsWith("#")) {
                continue;
            }
            String[] fields = line.trim().split("\\s+");
            boolean good = fields.length == 2 && fields[0].matches("[A-Za-z0-9._-]{1,64}");
            byte[] key = good ? decode(fields[1]) : new byte[0];
            if (key.length != DataKey.BYTES) {
                throw new IllegalArgumentException(file + ", line " + number
                        + ": expected a name of letters, digits, '.', '_' and '-', a blank, and 32 bytes in base64"
                        + " (openssl rand -base64 32)");
            }
            if (keys.put(fields[0], key) != null) {
                throw new IllegalArgumentException(
                        file + ", line " + number + ": another key has the name '" + fields[0] + "'");
            }
        }
        if (keys.isEmpty()) {
            throw new IllegalArgumentException(file + " holds no key");
        }
        return new ClusterKeys(keys);
    }

    private static byte[] decode(String base64) {
        try {
            return Base64.getDecoder().decode(base64);
        } catch (IllegalArgumentException e) {
            return new byte[0];
        }
    }

    /** Returns these keys, followed by those of the others that have other names. */
    public ClusterKeys followedBy(ClusterKeys others) {
        Map<String, byte[]> all = new LinkedHashMap<>(byId);
        others.byId.forEach(all::putIfAbsent);
        return new ClusterKeys(all);
    }

    /** Returns lines for those of the former default keys that these keys lack, under names that {@link #unwrap} tries too; "" if none. */
    public String linesToKeep(ClusterKeys former) {
        StringBuilder lines = new StringBuilder();
        Set<String> known = fingerprints();
        former.byId.forEach((name, key) -> {
            if (isDefault(name) && known.add(former.fingerprint(name))) {
                lines.append(FORMER_DEFAULT + former.fingerprint(name) + " "
                        + Base64.getEncoder().encodeToString(key) + "\n");
            }
        });
        return lines.toString();
    }

    /** Returns a short hash of each key and of the name by which extents refer to it. They are no secrets. */
    public SortedSet<String> fingerprints() {
        return byId.keySet().stream().map(this::fingerprint).collect(Collectors.toCollection(TreeSet::new));
    }

    private String fingerprint(String name) {
        return Hashing.hmacSha256(byId.get(name))
                .hashString("fingerprint of " + (isDefault(name) ? DEFAULT_NAME : name), StandardCharsets.UTF_8)
                .toString()
                .substring(0, 8);
    }

    private static boolean isDefault(String name) {
        return name.equals(DEFAULT_NAME) || name.startsWith(FORMER_DEFAULT);
    }

    private static String secretOf(String name) {
        return "whose name ends with " + (name.equals(DEFAULT_NAME) ? "-s3-default-key" : "-s3-encryption");
    }

    public List<String> names() {
        return List.copyOf(byId.keySet());
    }

    /** Name of the key that encrypts; empty: there is no key. */
    public Optional<String> current() {
        return current;
    }

    public Optional<byte[]> find(String id) {
        return Optional.ofNullable(byId.get(id)).map(key -> Arrays.copyOf(key, key.length));
    }

    /** @throws MoorageException KEY_UNAVAILABLE unless there is a key of this name */
    public void require(String name) {
        if (!byId.containsKey(name)) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_KEY_UNAVAILABLE,
                    "the data needs the cluster's key '" + name
                            + "' for SSE-S3, which is missing; add it to the Secret " + secretOf(name)
                            + (name.equals(DEFAULT_NAME)
                                    ? ". If it is lost, delete all objects that need it, and the operator draws a new key"
                                    : ", and restart the API servers"));
        }
    }

    /** Wraps the key in the form of a new extent. @throws MoorageException as {@link #require} */
    public void wrap(ExtentForm.Builder form, String name) {
        require(name);
        form.setKeyName(name)
                .setKey(ByteString.copyFrom(
                        wrappingKeys.get(name).seal(form.getKey().toByteArray(), CONTEXT)));
    }

    /** Returns an extent with its key unwrapped. @throws MoorageException KEY_UNAVAILABLE if the wrapping key is missing or another one */
    public Extent unwrap(Extent extent) {
        ExtentForm form = extent.getForm();
        require(form.getKeyName());
        try {
            byte[] key = open(form.getKeyName(), form.getKey().toByteArray());
            return extent.toBuilder()
                    .setForm(form.toBuilder().clearKeyName().setKey(ByteString.copyFrom(key)))
                    .build();
        } catch (GeneralSecurityException e) {
            throw new MoorageException(
                    ErrorCode.ERROR_CODE_KEY_UNAVAILABLE,
                    "the cluster's key '" + form.getKeyName()
                            + "' for SSE-S3 is not the one that encrypted the data; bring back"
                            + " its former value in the Secret " + secretOf(form.getKeyName())
                            + ", and restart the API servers");
        }
    }

    private byte[] open(String name, byte[] wrapped) throws GeneralSecurityException {
        try {
            return wrappingKeys.get(name).open(wrapped, CONTEXT);
        } catch (GeneralSecurityException e) {
            for (String former : byId.keySet()) {
                if (name.equals(DEFAULT_NAME) && former.startsWith(FORMER_DEFAULT)) {
                    try {
                        return wrappingKeys.get(former).open(wrapped, CONTEXT);
                    } catch (GeneralSecurityException other) {
                        e.addSuppressed(other);
                    }
                }
            }
            throw e;
        }
    }
}
