package io.moorage.api.s3.http;

import static io.moorage.api.s3.GoldenDocuments.assertGolden;
import static org.assertj.core.api.Assertions.assertThat;

import io.moorage.client.BodyLengthException;
import io.moorage.client.MoorageException;
import io.moorage.protocol.v1.ErrorCode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class S3ExceptionTest {

    @ParameterizedTest
    @CsvSource({
        "ERROR_CODE_NOT_FOUND,           NO_SUCH_KEY",
        "ERROR_CODE_VOLUME_NOT_FOUND,    NO_SUCH_BUCKET",
        "ERROR_CODE_PRECONDITION_FAILED, PRECONDITION_FAILED",
        "ERROR_CODE_MOUNTED_EXCLUSIVELY, INVALID_BUCKET_STATE",
        "ERROR_CODE_LOCKED,              ACCESS_DENIED",
        "ERROR_CODE_QUOTA_EXCEEDED,      INSUFFICIENT_STORAGE",
        "ERROR_CODE_DISK_FULL,           INSUFFICIENT_STORAGE",
        "ERROR_CODE_TOO_LARGE,           ENTITY_TOO_LARGE",
        "ERROR_CODE_CONFLICT,            OPERATION_ABORTED",
        "ERROR_CODE_UPLOAD_EXPIRED,      REQUEST_TIMEOUT",
        "ERROR_CODE_SLOW_DOWN,           SLOW_DOWN",
        "ERROR_CODE_INTERNAL,            INTERNAL_ERROR",
        "ERROR_CODE_UNAVAILABLE,         SERVICE_UNAVAILABLE",
        "ERROR_CODE_INVALID_ARGUMENT,    INVALID_ARGUMENT"
    })
    void errorsOfTheCluster(ErrorCode code, S3ErrorCode expected) {
        assertThat(S3Exception.of(new MoorageException(code, "why")).code()).isEqualTo(expected);
    }

    @ParameterizedTest
    @EnumSource(ErrorCode.class)
    void everyErrorOfTheClusterIsTranslated(ErrorCode code) {
        assertThat(S3Exception.of(new MoorageException(code, "why")).status()).isGreaterThanOrEqualTo(400);
    }

    @Test
    void bodiesOfTheWrongLength() {
        assertThat(S3Exception.of(new BodyLengthException("why")).code()).isEqualTo(S3ErrorCode.INCOMPLETE_BODY);
    }

    @Test
    void document() {
        S3Exception error = new S3Exception(S3ErrorCode.NO_SUCH_KEY).with("Key", "a<b\u0001\r\t\n\uFFFF&\"😀");
        assertGolden("Error", error.document("/b/a%20b", "req", "host"));
    }
}
