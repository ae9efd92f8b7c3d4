package io.moorage.node.encryption;

import io.moorage.protocol.DataKey;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Encrypts the data of one replica's log entries, and tracks which keys its log needs. Encrypted data is a zero byte, the id of the key (8
 * bytes), and the sealed commands. No protobuf message begins with a zero byte, so a log can have entries of both kinds. Thread-safe.
 */
public final class LogCipher {
    private static final byte[] CONTEXT = "log".getBytes(StandardCharsets.US_ASCII);
    private static final int HEADER_BYTES = 1 + Long.BYTES;

    private final NodeKeys keys;
    private final UUID group;
    private final Set<Long> usedIds = ConcurrentHashMap.newKeySet();

    public LogCipher(NodeKeys keys, UUID group) {
        this.keys = keys;
        this.group = group;
    }

    /** Encrypts with the active key, if there is one. */
    public byte[] encrypt(byte[] plain) {
        return keys.active(group)
                .map(key -> {
                    byte[] sealed = key.seal(plain, CONTEXT);
                    return ByteBuffer.allocate(HEADER_BYTES + sealed.length)
                            .put((byte) 0)
                            .putLong(key.id())
                            .put(sealed)
                            .array();
                })
                .orElse(plain);
    }

    /** @throws IOException if the data is damaged */
    public ByteBuffer decrypt(ByteBuffer data) throws IOException {
        Optional<DataKey> key = keys.key(keyId(data));
        if (key.isEmpty()) {
            return data;
        }
        byte[] sealed = new byte[data.remaining() - HEADER_BYTES];
        data.get(data.position() + HEADER_BYTES, sealed);
        try {
            return ByteBuffer.wrap(key.get().open(sealed, CONTEXT));
        } catch (GeneralSecurityException e) {
            throw new IOException("an encrypted log entry is damaged", e);
        }
    }

    private static long keyId(ByteBuffer data) {
        boolean isEncrypted = data.remaining() > HEADER_BYTES && data.get(data.position()) == 0;
        return isEncrypted ? data.getLong(data.position() + 1) : DataKey.PLAIN;
    }

    /** Whether the log may have encrypted entries. */
    public boolean hasKeys() {
        return keys.of(group).getRing().getKeysCount() > 0;
    }

    /** Records that the log has an entry with this data. */
    public void track(ByteBuffer data) {
        usedIds.add(keyId(data));
    }

    /** Records that the log may have entries that are not encrypted. */
    public void trackPlain() {
        usedIds.add(DataKey.PLAIN);
    }

    public Set<Long> usedIds() {
        return Set.copyOf(usedIds);
    }
}
