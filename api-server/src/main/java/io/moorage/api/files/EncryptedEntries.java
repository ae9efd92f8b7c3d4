package io.moorage.api.files;

import io.moorage.api.http.Problem;
import io.moorage.protocol.v1.Entry;

/** Entries that the S3 front end encrypted. Only S3 can decrypt them, so the other front ends refuse to send or append bytes. */
public final class EncryptedEntries {
    /** Attribute of encrypted entries. */
    public static final String ATTRIBUTE = "s3.encryption";

    private EncryptedEntries() {}

    public static boolean isEncrypted(Entry entry) {
        return entry.getAttributesList().stream()
                .anyMatch(item -> item.getName().equals(ATTRIBUTE));
    }

    /** @throws Problem 409 if the entry is encrypted */
    public static void refuse(Entry entry) {
        if (isEncrypted(entry)) {
            throw new Problem(
                    409,
                    "encrypted",
                    "'" + entry.getKey() + "' was encrypted by S3 (SSE-C, SSE-S3 or SSE-KMS); read and write it by S3");
        }
    }
}
