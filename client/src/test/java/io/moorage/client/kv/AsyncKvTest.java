package io.moorage.client.kv;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.moorage.client.CallOptions;
import io.moorage.protocol.v1.KvResult;
import java.lang.reflect.Proxy;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class AsyncKvTest {
    @Test
    void callsBeyondTheLimitRunInTheCallersThreadAndNoneAfterClosing() {
        CompletableFuture<KvResult> answer = new CompletableFuture<>();
        Kv kv = (Kv) Proxy.newProxyInstance(
                Kv.class.getClassLoader(),
                new Class<?>[] {Kv.class},
                (proxy, method, arguments) -> method.getName().equals("delete") ? answer.join() : Optional.empty());
        AsyncKv async = new AsyncKv(kv, 1);
        CompletableFuture<KvResult> slow = async.delete("a", CallOptions.DEFAULT);
        assertThat(async.get("b", CallOptions.DEFAULT)).isCompletedWithValue(Optional.empty());
        assertThat(slow).isNotDone();

        async.close();
        assertThatThrownBy(() -> async.get("b", CallOptions.DEFAULT).join())
                .isInstanceOf(RejectedExecutionException.class);
        answer.complete(KvResult.getDefaultInstance());
        assertThat(slow.join()).isEqualTo(KvResult.getDefaultInstance());
    }
}
