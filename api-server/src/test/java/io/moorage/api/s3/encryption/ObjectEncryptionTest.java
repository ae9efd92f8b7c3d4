package io.moorage.api.s3.encryption;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.moorage.api.s3.encryption.ObjectEncryption.BucketDefault;
import io.moorage.api.s3.encryption.ObjectEncryption.Encryptor;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.S3ErrorCode;
import io.moorage.api.s3.http.S3Exception;
import io.moorage.client.form.ClusterKeys;
import io.moorage.crds.BucketTypes.DefaultEncryption;
import io.moorage.crds.BucketTypes.EncryptionAlgorithm;
import io.moorage.protocol.AesGcm;
import io.moorage.protocol.v1.Entry;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ObjectEncryptionTest {
    private static final String OWN = CustomerKey.OBJECT_PREFIX;
    private static final byte[] KEY = new byte[32];
    private static final BucketDefault NONE = new BucketDefault(null, false);
    private static final BucketDefault AES256 =
            new BucketDefault(new DefaultEncryption(EncryptionAlgorithm.AES256, null, false), false);
    private final ObjectEncryption without = new ObjectEncryption(ClusterKeys.NONE);
    private final ObjectEncryption with =
            new ObjectEncryption(keys("b " + base64(AesGcm.randomBytes(32)), "a " + base64(KEY)));

    @ParameterizedTest
    @CsvSource({
        "aws:kms:dsse,   NOT_IMPLEMENTED",
        "aws:fsx,   NOT_IMPLEMENTED",
        "AES128,    INVALID_ARGUMENT",
        "aes256,    INVALID_ARGUMENT"
    })
    void unknownAlgorithmsAreRefused(String algorithm, S3ErrorCode code) {
        assertThat(refusal(with, Headers.of("x-amz-server-side-encryption", algorithm)))
                .isEqualTo(code);
    }

    @Test
    void encryptedVolumeNeedsNoOtherKeyUnlessARequestNamesOne() {
        BucketDefault volume = new BucketDefault(null, true);
        String header = "x-amz-server-side-encryption";
        assertThat(without.forObject(Headers.of(header, "AES256"), volume)).isEmpty();
        assertThat(volume.responseHeaders(Headers.of())).containsEntry(header, "AES256");
        assertThat(with.forObject(Headers.of(header, "aws:kms", header + "-aws-kms-key-id", "alias/a"), volume)
                        .orElseThrow()
                        .info()
                        .keyId())
                .isEqualTo("a");
    }

    @Test
    void encryptionFailsWithoutAKey() {
        assertThat(refusal(without, Headers.of("x-amz-server-side-encryption", "AES256")))
                .isEqualTo(S3ErrorCode.NOT_IMPLEMENTED);
        assertThatThrownBy(() -> without.forObject(Headers.of(), AES256))
                .hasMessageContaining("s3.encryption-keys-file");
        assertThat(refusal(with, Headers.of("x-amz-server-side-encryption-aws-kms-key-id", "k")))
                .isEqualTo(S3ErrorCode.INVALID_ARGUMENT);
        assertThat(without.forObject(Headers.of(), NONE)).isEmpty();
    }

    @Test
    void customerKeysMustBeComplete() throws Exception {
        String key = base64(KEY);
        String md5 = md5(KEY);
        String short16 = base64(new byte[16]);
        assertThat(List.of(
                        refusal(with, Headers.of(OWN + "key", key, OWN + "key-MD5", md5)),
                        refusal(with, Headers.of(OWN + "algorithm", "AES256", OWN + "key-MD5", md5)),
                        refusal(with, Headers.of(OWN + "algorithm", "AES256", OWN + "key", key)),
                        refusal(with, customer(short16, md5(new byte[16]))),
                        refusal(with, customer("not base64!", md5)),
                        refusal(with, customer(key, md5(new byte[31]))),
                        refusal(with, customer(key, "?"))))
                .containsOnly(S3ErrorCode.INVALID_ARGUMENT);
        assertThat(refusal(with, Headers.of(OWN + "algorithm", "AES512", OWN + "key", key, OWN + "key-MD5", md5)))
                .isEqualTo(S3ErrorCode.INVALID_ENCRYPTION_ALGORITHM);
        assertThat(refusal(
                        with,
                        Headers.of(
                                OWN + "algorithm",
                                "AES256",
                                OWN + "key",
                                key,
                                OWN + "key-MD5",
                                md5,
                                "x-amz-server-side-encryption",
                                "AES256")))
                .isEqualTo(S3ErrorCode.INVALID_ARGUMENT);
        assertThat(with.forObject(customer(key, md5), AES256).orElseThrow().responseHeaders())
                .containsEntry(OWN + "key-MD5", md5)
                .doesNotContainValue(key);
    }

    @Test
    void errorsNeverContainTheKey() throws Exception {
        String secret = base64(new byte[] {1, 2, 3, 4, 5, 6, 7, 8, 9});
        S3Exception refused =
                catchThrowableOfType(S3Exception.class, () -> with.forObject(customer(secret, md5(KEY)), NONE));
        assertThat(refused.getMessage() + refused.elements()).doesNotContain(secret);
        assertThat(CustomerKey.ofObject(customer(base64(KEY), md5(KEY))).toString())
                .doesNotContain(base64(KEY));
        assertThatThrownBy(() -> ClusterKeys.parse(List.of("a " + secret), "file"))
                .hasMessageContaining("line 1")
                .message()
                .doesNotContain(secret);
    }

    @Test
    void readsNeedTheRightKey() throws Exception {
        Headers headers = customer(base64(KEY), md5(KEY));
        Optional<CustomerKey> right = CustomerKey.ofObject(headers);
        byte[] other = AesGcm.randomBytes(32);
        Entry entry = entry(with.forObject(headers, NONE).orElseThrow());
        assertThat(with.check(entry, right)).isPresent();
        assertThat(refusalOfRead(entry, Optional.empty())).isEqualTo(S3ErrorCode.INVALID_REQUEST);
        assertThat(refusalOfRead(entry, CustomerKey.ofObject(customer(base64(other), md5(other)))))
                .isEqualTo(S3ErrorCode.ACCESS_DENIED);
        assertThat(refusalOfRead(Entry.getDefaultInstance(), right)).isEqualTo(S3ErrorCode.INVALID_REQUEST);
        assertThat(refusalOfRead(entry.toBuilder().setSize(4711).build(), right))
                .isEqualTo(S3ErrorCode.INTERNAL_ERROR);
    }

    @Test
    void objectsOfOldClusterKeysCanBeRead() {
        // Groups before store format 8 had the API server seal such objects.
        ObjectKey key = ObjectKey.random();
        EncryptionInfo sealed = new EncryptionInfo(EncryptionInfo.Kind.CLUSTER, "a", key.wrap(KEY), List.of());
        Entry entry = entry(new Encryptor(sealed, key, Map.of()));
        assertThat(with.check(entry, Optional.empty()).orElseThrow().keyId()).isEqualTo("a");
        assertThat(with.forObject(Headers.of(), AES256).orElseThrow().info().keyId())
                .isEqualTo("b");
        assertThatThrownBy(() -> without.check(entry, Optional.empty())).hasMessageContaining("'a'");
        // A copy is encrypted with the new key.
        Optional<Encryptor> wanted = with.forObject(Headers.of(), AES256);
        assertThat(with.canShareBytes(with.check(entry, Optional.empty()), Headers.of(), wanted))
                .isFalse();
    }

    @Test
    void clusterKeysFile() {
        assertThat(keys("# comment", "", "new " + base64(KEY), "old " + base64(AesGcm.randomBytes(32)))
                        .current())
                .contains("new");
        for (String bad : List.of("a", "a b c", "a " + base64(new byte[16]), "a? " + base64(KEY), "")) {
            assertThatThrownBy(() -> keys(bad)).isInstanceOf(IllegalArgumentException.class);
        }
        assertThatThrownBy(() -> keys("a " + base64(KEY), "a " + base64(KEY))).hasMessageContaining("another key");
    }

    private static Entry entry(Encryptor encryptor) {
        return Entry.newBuilder()
                .setSize(encryptor.encryptedSize(100))
                .addAttributes(encryptor.attribute(List.of(100L)))
                .build();
    }

    private static ClusterKeys keys(String... lines) {
        return ClusterKeys.parse(List.of(lines), "file");
    }

    private static S3ErrorCode refusal(ObjectEncryption encryption, Headers headers) {
        return catchThrowableOfType(S3Exception.class, () -> encryption.forObject(headers, NONE))
                .code();
    }

    private S3ErrorCode refusalOfRead(Entry entry, Optional<CustomerKey> key) {
        return catchThrowableOfType(S3Exception.class, () -> with.check(entry, key))
                .code();
    }

    private static Headers customer(String key, String md5) {
        return Headers.of(OWN + "algorithm", "AES256", OWN + "key", key, OWN + "key-MD5", md5);
    }

    private static String md5(byte[] octets) throws NoSuchAlgorithmException {
        return base64(MessageDigest.getInstance("MD5").digest(octets));
    }

    private static String base64(byte[] octets) {
        return Base64.getEncoder().encodeToString(octets);
    }
}
