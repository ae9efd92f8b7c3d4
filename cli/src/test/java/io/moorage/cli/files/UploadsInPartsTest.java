package io.moorage.cli.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.sdk.http.ApiException;
import io.moorage.sdk.internal.ApiErrors;
import java.io.InterruptedIOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

class UploadsInPartsTest {
    private final UploadsInParts uploads = new UploadsInParts();

    @Test
    void cancellingWaitsUntilEachUploadHasAborted() throws InterruptedException {
        CountDownLatch begun = new CountDownLatch(2);
        CountDownLatch aborted = new CountDownLatch(2);
        for (int i = 0; i < 2; i++) {
            Thread.startVirtualThread(new FutureTask<>(() -> uploads.run(() -> {
                begun.countDown();
                try {
                    new CountDownLatch(1).await();
                } catch (InterruptedException e) {
                    aborted.countDown();
                }
                throw new InterruptedIOException();
            })));
        }
        begun.await();

        assertThat(uploads.cancel()).isEmpty();
        assertThat(aborted.getCount()).isZero();
    }

    @Test
    void aFailedAbortIsReported() {
        ApiException failure = ApiErrors.failed("broken", null);
        failure.addSuppressed(ApiErrors.failed("not aborted", null));

        assertThatThrownBy(() -> uploads.run(() -> {
                    throw failure;
                }))
                .isSameAs(failure);
        assertThat(uploads.awaitNoParts()).isFalse();
        assertThat(uploads.cancel()).contains("the parts that were sent");
    }
}
