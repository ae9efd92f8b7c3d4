package io.moorage.node.store.requests;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.moorage.protocol.v1.KeyValue;
import io.moorage.protocol.v1.KvResult;
import io.moorage.protocol.v1.Result;
import io.moorage.protocol.v1.TransactResult;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class EntryResultsTest {
    private static Result read(int version, int bytes) {
        KeyValue.Builder value = KeyValue.newBuilder().setValue(ByteString.copyFrom(new byte[bytes]));
        return Result.newBuilder()
                .setVersion(version)
                .setTransact(TransactResult.newBuilder()
                        .addResults(KvResult.newBuilder().setEntry(value)))
                .build();
    }

    @Test
    void valuesBeyondAnEighthOfTheHeapAreLeftOutAndReportedAsLost() {
        EntryResults results = new EntryResults(1_050_000);
        List<Result> whole = IntStream.range(0, 40)
                .mapToObj(version -> read(version, version % 2 == 0 ? 100_000 : 3000))
                .toList();

        whole.forEach(results::add);

        assertThat(results.all().subList(0, 20)).isEqualTo(whole.subList(0, 20));
        for (int version = 20; version < 40; version += 2) {
            Result lost = results.all().get(version);
            assertThat(lost.getVersion()).isEqualTo(version);
            assertThat(lost.getSerializedSize()).isLessThan(100);
            assertThat(lost.getReplayed() && !lost.getWhole()).isTrue();
            assertThat(lost.getTransact().getResults(0).getEntry().getValueOmitted())
                    .isTrue();
            assertThat(results.all().get(version + 1)).as("a short answer").isEqualTo(whole.get(version + 1));
        }
    }
}
