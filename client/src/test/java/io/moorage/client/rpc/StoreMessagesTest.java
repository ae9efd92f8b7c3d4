package io.moorage.client.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import com.google.common.primitives.Longs;
import io.grpc.Status;
import io.moorage.protocol.errors.FormerTexts;
import io.moorage.protocol.v1.ErrorDetail;
import io.moorage.protocol.v1.Failure;
import io.moorage.protocol.v1.RefusalReason;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The stored texts are those of the store format, and never change. */
class StoreMessagesTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
            COMPLIANCE_RETENTION | 7 'a' 1798338962000 \
            | version 7 of 'a' is retained until 1798338962000 ms since the epoch, and nobody can change that \
            | version 7 of 'a' is retained until 2026-12-27T02:36:02Z, and nobody can change that
            GOVERNANCE_RETENTION | 7 'a' 1798338962000 \
            | version 7 of 'a' is retained until 1798338962000 ms since the epoch: wait, or bypass governance \
            | version 7 of 'a' is retained until 2026-12-27T02:36:02Z: wait, or bypass governance with the S3 header \
            x-amz-bypass-governance-retention
            WEAKER_RETENTION | 7 'a' 1000 \
            | version 7 of 'a' is retained until 1000 ms since the epoch, which can be made later, and neither earlier nor of another mode \
            | version 7 of 'a' is retained until 1970-01-01T00:00:01Z, which can be made later, and neither earlier nor of another mode
            VOLUME_RETAINED | v 1798338962000 \
            | volume 'v' holds versions that are retained until 1798338962000 ms since the epoch, and nobody can change that \
            | volume 'v' holds versions that are retained until 2026-12-27T02:36:02Z, and nobody can change that
            PAST_RETENTION | -1000 1798338962000 \
            | retain_until_ms is -1000, which is not after the group's time 1798338962000; give a time in the future \
            | the retention would end at 1969-12-31T23:59:59Z, and it is 2026-12-27T02:36:02Z already; give a time in the future
            BYTE_QUOTA | v 943718 1048576 3145728 \
            | volume 'v' holds 943718 of at most 1048576 bytes; 3145728 more do not fit: delete something or raise quota.bytes \
            | volume 'v' holds 921.6 KiB of at most 1.0 MiB; 3.0 MiB more do not fit: delete files or their noncurrent versions, \
            abort unfinished uploads (`aws s3api list-multipart-uploads`), \
            or raise quota.bytes (`moorage volume set v --quota SIZE`; on Kubernetes, the `size` of its claim, or else of the Volume)
            FILE_QUOTA | v 2 2 \
            | volume 'v' holds 2 of at most 2 entries: delete something or raise quota.entries \
            | volume 'v' holds 2 of at most 2 entries: delete something or raise quota.entries \
            (`moorage volume set v --quota-entries N`; on Kubernetes, the `size` of its BucketClaim, or else the `maxEntries` of the Volume)
            COMPOSED_TOO_LARGE | 'a' 2199023255552 9 1099511627776 8 \
            | 'a' would have 2199023255552 bytes in 9 extents; at most 1099511627776 bytes and 8 extents are allowed \
            | 'a' would have 2.0 TiB in 9 extents; at most 1.0 TiB and 8 extents are allowed: use fewer or smaller parts
            TOO_MUCH_INLINE | 'a' 2097152 1048576 \
            | 'a' has 2097152 bytes in small pieces, as many appends leave them; at most 1048576 can be moved: download the file and store it again \
            | 'a' has 2.0 MiB in small pieces, as many appends leave them; at most 1.0 MiB can be moved: download the file and store it again
            UPLOAD_TOO_OLD | 800 720 \
            | the upload was opened 800 minutes ago, and must be completed within 720: send it again, in smaller parts \
            | the upload was opened 800 minutes ago, and must be completed within 720 minutes: send it again, in smaller parts
            LEASE_TTL | 5 1000 86400000 \
            | the time to live of a lease is 5 ms; it must be 1000 to 86400000 \
            | the time to live of a lease is 5 ms; it must be 1000 to 86400000 ms
            """)
    void usersReadDatesUnitsAndSettings(String reason, String arguments, String stored, String shown) {
        Failure failure = FormerTexts.failure(
                RefusalReason.valueOf("REFUSAL_REASON_" + reason),
                Splitter.on(' ')
                        .splitToStream(arguments)
                        .map(word -> Objects.<Object>requireNonNullElse(Longs.tryParse(word), word))
                        .toArray());
        assertThat(failure.getMessage()).isEqualTo(stored);
        ErrorDetail detail = ErrorDetail.newBuilder()
                .setCode(failure.getCode())
                .setMessage(stored)
                .setRefusal(failure.getRefusal())
                .build();
        assertThat(GroupCalls.failure(detail, false, null)).hasMessage(shown);
    }

    @Test
    void reasonOfALaterReleaseKeepsTheWordsOfItsNode() {
        ErrorDetail.Builder sent = ErrorDetail.newBuilder().setMessage("new words");
        sent.getRefusalBuilder().setReasonValue(9999);
        assertThat(GroupCalls.failure(sent.build(), false, null)).hasMessage("new words");
    }

    @Test
    void failedConnectionsNameNoClass() {
        assertThat(message(Status.UNAVAILABLE.withDescription("io exception").withCause(new ClosedChannelException())))
                .isEqualTo("io exception: the connection or file was closed");
        assertThat(message(Status.INTERNAL.withDescription(new IOException("no room").toString())))
                .isEqualTo("no room");
        assertThat(message(Status.DEADLINE_EXCEEDED)).isEqualTo("deadline exceeded");
    }

    private static String message(Status status) {
        return CallFailure.detail(status.asRuntimeException()).getMessage();
    }
}
