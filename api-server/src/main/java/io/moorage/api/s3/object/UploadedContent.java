package io.moorage.api.s3.object;

import com.google.protobuf.ByteString;
import io.moorage.admin.checksum.ContentFacts;
import io.moorage.api.s3.body.UploadBody;
import io.moorage.api.s3.encryption.ObjectEncryption.Encryptor;
import io.moorage.protocol.v1.Digest;
import io.moorage.protocol.v1.MetadataItem;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The body of an upload on its way into the volume, encrypted if wanted. Everything but {@link #stored} and {@link
 * #storedLength} is known only after the body was read to its end. The static methods do the same for bytes that are
 * copied.
 */
public record UploadedContent(UploadBody body, Optional<Encryptor> encryptor) {

    /** The bytes to store. */
    public InputStream stored() {
        return stored(encryptor, body);
    }

    /** Number of bytes to store; -1 if it is known only at the end. */
    public long storedLength() {
        return storedLength(encryptor, body.length());
    }

    public UploadBody.Digests bodyDigests() {
        try {
            return body.digests();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** ETag of an object or part with exactly these bytes, without quotes. */
    public String etag() {
        String md5 = bodyDigests().etag();
        return encryptor
                .filter(Encryptor::hidesMd5)
                .map(hiding -> hiding.key().hideEtag(md5))
                .orElse(md5);
    }

    /** Digests to store with the entry. */
    public List<Digest> digests() {
        return digests(encryptor, md5(bodyDigests().md5()));
    }

    public ContentFacts facts() {
        return facts(encryptor, bodyDigests().facts(), bodyDigests().etag());
    }

    /** Adds the attribute for the encryption, if there is one. */
    public List<MetadataItem> attributes(List<MetadataItem> others) {
        return attributes(encryptor, List.of(bodyDigests().size()), others);
    }

    public static InputStream stored(Optional<Encryptor> encryptor, InputStream plain) {
        return encryptor.map(present -> present.encrypt(plain)).orElse(plain);
    }

    /** @param plainLength in bytes; -1: unknown */
    public static long storedLength(Optional<Encryptor> encryptor, long plainLength) {
        return encryptor.map(present -> present.encryptedSize(plainLength)).orElse(plainLength);
    }

    /** Returns {@link io.moorage.client.PutOptions#keyName}. */
    public static String keyName(Optional<Encryptor> encryptor) {
        return encryptor.map(Encryptor::keyName).orElse("");
    }

    /** Drops digests of the plain bytes if the encryption must hide them. */
    public static List<Digest> digests(Optional<Encryptor> encryptor, List<Digest> plain) {
        return encryptor.filter(Encryptor::hidesMd5).isPresent() ? List.of() : plain;
    }

    /** Replaces the ETag if the encryption must hide it. @param etag of the plain bytes */
    public static ContentFacts facts(Optional<Encryptor> encryptor, ContentFacts facts, String etag) {
        return encryptor
                .filter(Encryptor::hidesMd5)
                .map(hiding -> facts.withEtag(hiding.key().hideEtag(etag)))
                .orElse(facts);
    }

    /** Adds the attribute for the encryption, if there is one. @param sizes plain sizes of the encrypted streams */
    public static List<MetadataItem> attributes(
            Optional<Encryptor> encryptor, List<Long> sizes, List<MetadataItem> others) {
        if (encryptor.isEmpty()) {
            return others;
        }
        List<MetadataItem> all = new ArrayList<>(others);
        all.add(encryptor.get().attribute(sizes));
        return all;
    }

    /** An MD5 as entries store it. */
    public static List<Digest> md5(byte[] md5) {
        return List.of(Digest.newBuilder()
                .setAlgorithm(StoredObject.MD5)
                .setValue(ByteString.copyFrom(md5))
                .build());
    }
}
