package io.moorage.api.s3.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.api.http.ClientConnection;
import io.moorage.api.s3.http.Headers;
import io.moorage.api.s3.http.RequestHead;
import io.moorage.api.s3.http.S3Address;
import io.moorage.api.security.FailedLogins;
import io.moorage.api.users.Users.AccessKey;
import io.moorage.api.users.Users.ClusterRole;
import io.moorage.api.users.Users.User;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The examples of Version 2 are those of the Amazon S3 user guide, "Signing and authenticating REST requests". */
class S3SignaturesTest {
    private static final String ID = "AKIAIOSFODNN7EXAMPLE";
    private static final ClientConnection CLIENT = new ClientConnection("192.0.2.1", true);
    private static final RequestHead GET = RequestHead.of(
            "GET",
            "/photos/puppy.jpg",
            null,
            Headers.of(
                    "Date",
                    "Tue, 27 Mar 2007 19:36:42 +0000",
                    "Authorization",
                    "AWS " + ID + ":bWq2s1WEIj+Ydj0vQ697zp+IXMU="),
            Instant.parse("2007-03-27T19:36:42Z"));

    private final AccessKey key = new AccessKey(
            ID,
            "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY",
            new User("john", ID, false, ClusterRole.NONE, List.of(), List.of(), Instant.EPOCH));
    private final SignatureV4Verifier version4 =
            new SignatureV4Verifier(id -> Optional.of(key), new FailedLogins(), null);

    @Test
    void exampleOfAwsIsAcceptedForItsBucketOnly() {
        S3Signatures signatures = new S3Signatures(version4, TestKeys.NO_MOUNTS, true);
        assertThat(signatures
                        .verify(GET, S3Address.parse(GET.rawPath(), "", "johnsmith"), CLIENT)
                        .principal()
                        .name())
                .isEqualTo("john");
        assertThatThrownBy(() -> signatures.verify(GET, S3Address.parse(GET.rawPath(), "", "other"), CLIENT))
                .hasMessageContaining("does not match");
    }

    @Test
    void settingAndOtherApisRefuseVersion2() {
        assertThatThrownBy(() -> new S3Signatures(version4, TestKeys.NO_MOUNTS, false)
                        .verify(GET, S3Address.parse(GET.rawPath(), "", "johnsmith"), CLIENT))
                .hasMessageContaining("AWS4-HMAC-SHA256");
        assertThatThrownBy(() -> version4.verify(GET, CLIENT)).hasMessageContaining("AWS4-HMAC-SHA256");
    }
}
