package io.moorage.backup.repository;

import static io.moorage.protocol.text.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import io.moorage.protocol.BulkCrypto;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Optional;
import javax.crypto.Cipher;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.crypto.generators.SCrypt;
import org.bouncycastle.crypto.macs.Poly1305;
import org.bouncycastle.crypto.params.KeyParameter;

/**
 * Encrypts and authenticates the content of a repository: AES-256 in counter mode, and Poly1305-AES (Bernstein, 2005). A repository has
 * one random master key, which is stored encrypted with keys derived from passwords. Thread-safe.
 */
final class RepositoryKey {
    /** Bytes that encryption adds: a random initialization vector before, and the authentication code behind. */
    static final int OVERHEAD = 32;

    private static final int HALF = 16;
    private static final int BYTES = 64;
    private static final int SCRYPT_N = 32_768;
    private static final int SCRYPT_R = 8;
    private static final int SCRYPT_P = 1;
    private static final SecureRandom RANDOM = new SecureRandom();

    /** Looking up a cipher takes longer than encrypting a small file. */
    private static final ThreadLocal<Cipher> KEY_STREAMS =
            ThreadLocal.withInitial(() -> BulkCrypto.cipher("AES/CTR/NoPadding"));

    /**
     * Keys that were just derived, by the digest of all that they depend on. A restore opens its repository twice in a row, and a schedule
     * once for each volume. Each derivation takes 32 MiB and a fifth of a second.
     */
    private static final Cache<ByteString, RepositoryKey> DERIVED = Caffeine.newBuilder()
            .executor(Runnable::run)
            .expireAfterWrite(Duration.ofSeconds(10))
            .maximumSize(16)
            .build();

    private final SecretKeySpec encryption;
    private final SecretKeySpec nonceKey;
    private final byte[] authentication;
    /** Threads synchronize on this object to use it. */
    private final Cipher nonces;

    /** @param bytes 32 for encryption, 16 for the nonce of the authentication, 16 for the authentication */
    RepositoryKey(byte[] bytes) {
        this.encryption = new SecretKeySpec(bytes, 0, 32, "AES");
        this.nonceKey = new SecretKeySpec(bytes, 32, HALF, "AES");
        this.authentication = Arrays.copyOfRange(bytes, 48, BYTES);
        try {
            this.nonces = Cipher.getInstance("AES/ECB/NoPadding");
            nonces.init(Cipher.ENCRYPT_MODE, nonceKey);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    static RepositoryKey random() {
        return new RepositoryKey(randomBytes(BYTES));
    }

    static byte[] randomBytes(int length) {
        byte[] bytes = new byte[length];
        RANDOM.nextBytes(bytes);
        return bytes;
    }

    /** Returns the key file: this master key, encrypted with a key that is derived from the password. */
    byte[] toFile(String password) {
        byte[] salt = randomBytes(BYTES);
        ObjectNode master = JSON.createObjectNode();
        master.putObject("mac").put("k", nonceKey.getEncoded()).put("r", authentication);
        master.put("encrypt", encryption.getEncoded());
        ObjectNode file = JSON.createObjectNode()
                .put("created", Instant.now().toString())
                .put("username", "moorage")
                .put("hostname", "moorage")
                .put("kdf", "scrypt")
                .put("N", SCRYPT_N)
                .put("r", SCRYPT_R)
                .put("p", SCRYPT_P)
                .put("salt", salt)
                .put(
                        "data",
                        derive(password, salt, SCRYPT_N, SCRYPT_R, SCRYPT_P)
                                .encrypt(master.toString().getBytes(StandardCharsets.UTF_8)));
        return file.toString().getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Reads the master key from its file; empty if that was stored with another password.
     *
     * @throws IOException if the file is no key file
     */
    static Optional<RepositoryKey> fromFile(byte[] file, String password) throws IOException {
        JsonNode json = JSON.readTree(file);
        int n = json.path("N").asInt();
        int r = json.path("r").asInt();
        int p = json.path("p").asInt();
        if (!isAffordable(n, r, p)) {
            throw new IOException(
                    "scrypt's parameters N=" + n + ", r=" + r + ", p=" + p + " are invalid or too costly");
        }
        RepositoryKey derived = derive(password, binary(json, "/salt"), n, r, p);
        Optional<byte[]> master = derived.decrypt(binary(json, "/data"), 0, -1);
        if (master.isEmpty()) {
            return Optional.empty();
        }
        JsonNode key = JSON.readTree(master.get());
        byte[] bytes = Bytes.concat(binary(key, "/encrypt"), binary(key, "/mac/k"), binary(key, "/mac/r"));
        if (bytes.length != BYTES) {
            throw new IOException("the master key has " + bytes.length + " bytes instead of " + BYTES);
        }
        return Optional.of(new RepositoryKey(bytes));
    }

    private static byte[] binary(JsonNode json, String pointer) throws IOException {
        if (!json.at(pointer).isTextual()) {
            throw new IOException("the field " + pointer + " is missing");
        }
        return json.at(pointer).binaryValue();
    }

    /** Whether scrypt is defined for these parameters, and takes at most 256 MiB and about a minute. Restic chooses 60 MB and half a second. */
    static boolean isAffordable(int n, int r, int p) {
        return n > 1
                && Integer.bitCount(n) == 1
                && r > 0
                && r <= 64
                && p > 0
                && p <= 1024
                && (r > 1 || n < 1 << 16)
                && 128L * n * r <= 256 << 20
                && (long) n * r * p <= 1 << 26;
    }

    private static RepositoryKey derive(String password, byte[] salt, int n, int r, int p) {
        byte[] secret = password.getBytes(StandardCharsets.UTF_8);
        MessageDigest digest = BulkCrypto.sha256();
        digest.update(ByteBuffer.allocate(4 * Integer.BYTES)
                .putInt(n)
                .putInt(r)
                .putInt(p)
                .putInt(salt.length)
                .array());
        digest.update(salt);
        ByteString inputs = ByteString.copyFrom(digest.digest(secret));
        RepositoryKey key = DERIVED.getIfPresent(inputs);
        if (key == null) {
            key = new RepositoryKey(SCrypt.generate(secret, salt, n, r, p, BYTES));
            DERIVED.put(inputs, key);
        }
        return key;
    }

    byte[] encrypt(byte[] plain) {
        return encrypt(plain, 0, plain.length);
    }

    byte[] encrypt(byte[] plain, int offset, int length) {
        byte[] sealed = new byte[length + OVERHEAD];
        byte[] vector = randomBytes(HALF);
        System.arraycopy(vector, 0, sealed, 0, HALF);
        applyKeyStream(vector, plain, offset, length, sealed, HALF);
        System.arraycopy(authenticate(sealed, 0, length), 0, sealed, HALF + length, HALF);
        return sealed;
    }

    /**
     * Decrypts part of an array; empty if it was changed, or encrypted with another key.
     *
     * @param length -1: up to the end
     */
    Optional<byte[]> decrypt(byte[] data, int offset, int length) {
        int plain = (length < 0 ? data.length - offset : length) - OVERHEAD;
        if (plain < 0
                || offset + plain + OVERHEAD > data.length
                || !MessageDigest.isEqual(
                        authenticate(data, offset, plain),
                        Arrays.copyOfRange(data, offset + HALF + plain, offset + OVERHEAD + plain))) {
            return Optional.empty();
        }
        byte[] content = new byte[plain];
        applyKeyStream(Arrays.copyOfRange(data, offset, offset + HALF), data, offset + HALF, plain, content, 0);
        return Optional.of(content);
    }

    /** Encrypts or decrypts, which is the same operation in counter mode. */
    private void applyKeyStream(byte[] vector, byte[] input, int offset, int length, byte[] output, int outputOffset) {
        try {
            Cipher cipher = KEY_STREAMS.get();
            cipher.init(Cipher.ENCRYPT_MODE, encryption, new IvParameterSpec(vector));
            cipher.doFinal(input, offset, length, output, outputOffset);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the authentication code of encrypted bytes, which follow their initialization vector at the offset. */
    private byte[] authenticate(byte[] data, int offset, int length) {
        byte[] key = Arrays.copyOf(authentication, 2 * HALF);
        try {
            synchronized (nonces) {
                nonces.doFinal(data, offset, HALF, key, HALF);
            }
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
        Poly1305 code = new Poly1305();
        code.init(new KeyParameter(key));
        code.update(data, offset + HALF, length);
        byte[] result = new byte[HALF];
        code.doFinal(result, 0);
        return result;
    }
}
