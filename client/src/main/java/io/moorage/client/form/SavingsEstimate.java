package io.moorage.client.form;

import com.google.protobuf.ByteString;
import io.moorage.protocol.AesGcm;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Codec;
import io.moorage.protocol.v1.FormPolicy;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Finds out how many bytes files would take with each compression, with and without deduplication, by encoding them as a volume would.
 * It remembers up to 250,000 chunks. Beyond that it follows only chunks whose hashes end in more and more zero bits, and extrapolates.
 * Not thread-safe.
 */
public final class SavingsEstimate {
    private static final int MAX_CHUNKS = 250_000;
    private static final int SMALL_FILES_CHOICE = 1;
    private static final List<FormPolicy> CHOICES = List.of(
            FormPolicy.getDefaultInstance(),
            FormPolicy.newBuilder().setCodec(Codec.CODEC_LZ4).build(),
            FormPolicy.newBuilder().setCodec(Codec.CODEC_ZSTD).setLevel(1).build());

    /** Bytes on each replica with one compression. */
    public record Row(String compression, long bytes, long deduplicatedBytes) {}

    private final Chunker chunker = new Chunker(ByteString.copyFrom(AesGcm.randomBytes(32)));
    private final List<ExtentEncoder> encoders =
            CHOICES.stream().map(ExtentEncoder::new).toList();
    private final long[] totals = new long[CHOICES.size()];
    private final long[] neverShared = new long[CHOICES.size()];
    private final Map<Long, int[]> distinct = new HashMap<>();
    private int sampleBits;

    public void add(InputStream file, long length) throws IOException {
        BodyBuffer body = new BodyBuffer(file, length);
        while (!body.endsAfter(0)) {
            for (Chunker.Chunk chunk : chunker.next(body, 0)) {
                int[] lengths = new int[CHOICES.size()];
                // Storage nodes compress small files by themselves, whatever the volume asks for.
                Arrays.setAll(
                        lengths,
                        choice -> encodedLength(
                                encoders.get(length <= StoreLimits.MAX_INLINE_BYTES ? SMALL_FILES_CHOICE : choice),
                                body,
                                chunk.length()));
                Arrays.setAll(totals, choice -> totals[choice] + lengths[choice]);
                if (length < StoreLimits.MIN_CHUNK_BYTES || body.consumed() >= Chunker.MAX_POSITION) {
                    Arrays.setAll(neverShared, choice -> neverShared[choice] + lengths[choice]);
                } else {
                    remember(chunk.hash().asReadOnlyByteBuffer().getLong(), lengths);
                }
                body.consume(chunk.length());
            }
        }
    }

    private static int encodedLength(ExtentEncoder encoder, BodyBuffer body, int length) {
        int[] stored = {0};
        encoder.begin(length);
        for (int done = 0; done < length; done += ExtentEncoder.PIECE_BYTES) {
            int piece = Math.min(ExtentEncoder.PIECE_BYTES, length - done);
            encoder.write(
                    body.bytes(),
                    body.offset() + done,
                    piece,
                    done + piece == length,
                    (bytes, offset, encoded, isLast) -> stored[0] += encoded);
        }
        return stored[0];
    }

    private void remember(long hash, int[] lengths) {
        if (Long.numberOfTrailingZeros(hash) >= sampleBits) {
            distinct.put(hash, lengths);
        }
        if (distinct.size() > MAX_CHUNKS) {
            sampleBits++;
            distinct.keySet().removeIf(each -> Long.numberOfTrailingZeros(each) < sampleBits);
        }
    }

    public List<Row> rows() {
        return IntStream.range(0, CHOICES.size())
                .mapToObj(choice -> {
                    long sampled = distinct.values().stream()
                            .mapToLong(lengths -> lengths[choice])
                            .sum();
                    return new Row(
                            CHOICES.get(choice)
                                    .getCodec()
                                    .name()
                                    .substring("CODEC_".length())
                                    .toLowerCase(Locale.ROOT),
                            totals[choice],
                            Math.min(totals[choice], neverShared[choice] + (sampled << sampleBits)));
                })
                .toList();
    }
}
