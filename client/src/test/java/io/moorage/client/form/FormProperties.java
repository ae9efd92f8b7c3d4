package io.moorage.client.form;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import io.moorage.client.MoorageException;
import io.moorage.protocol.Crc32c;
import io.moorage.protocol.ExtentForms;
import io.moorage.protocol.StoreLimits;
import io.moorage.protocol.v1.Codec;
import io.moorage.protocol.v1.ErrorCode;
import io.moorage.protocol.v1.Extent;
import io.moorage.protocol.v1.FormPolicy;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

class FormProperties {
    private static final int FRAME = FrameCipher.FRAME_BYTES;

    /** Runs of text and of noise. Lengths at the borders of frames and pieces are frequent. */
    private static byte[] content(Random random) {
        int length = Math.max(
                1,
                random.nextBoolean() ? random.nextInt(20) * FRAME + random.nextInt(3) - 1 : random.nextInt(20 * FRAME));
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        for (int i = random.nextInt(4); i > 0; i--) {
            int from = random.nextInt(length);
            Arrays.fill(bytes, from, from + random.nextInt(length - from), (byte) 'a');
        }
        return bytes;
    }

    private record Encoded(Extent extent, byte[] stored) {
        byte[] read(int offset, int length, long[] fetched) throws IOException {
            ByteArrayOutputStream plain = new ByteArrayOutputStream();
            new ExtentDecoder((ranges, out) -> {
                        for (Extent range : ranges) {
                            assertThat(range.hasForm())
                                    .as("a key is sent to a storage node")
                                    .isFalse();
                            fetched[0] += range.getLength();
                            for (int done = 0; done < range.getLength(); done += 1021) {
                                out.write(stored, range.getOffset() + done, Math.min(1021, range.getLength() - done));
                            }
                        }
                    })
                    .read(
                            List.of(extent.toBuilder()
                                    .setOffset(offset)
                                    .setLength(length)
                                    .build()),
                            plain);
            return plain.toByteArray();
        }
    }

    private static Encoded encode(ExtentEncoder encoder, byte[] plain) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        int capacity = encoder.begin(plain.length);
        for (int done = 0; done < plain.length; done += ExtentEncoder.PIECE_BYTES) {
            int piece = Math.min(ExtentEncoder.PIECE_BYTES, plain.length - done);
            encoder.write(plain, done, piece, done + piece == plain.length, (bytes, offset, length, isLast) -> {
                assertThat(isLast || length % StoreLimits.BLOCK_BYTES == 0).isTrue();
                out.write(bytes, offset, length);
            });
        }
        byte[] stored = out.toByteArray();
        assertThat(stored.length).isLessThanOrEqualTo(capacity);
        Extent extent = Extent.newBuilder()
                .setLength(stored.length)
                .setStoredLength(stored.length)
                .setCrc32C(Crc32c.of(stored))
                .build();
        return new Encoded(encoder.describe(extent).build(), stored);
    }

    private static ExtentEncoder encoder(int codec, boolean isEncrypted) {
        return new ExtentEncoder(FormPolicy.newBuilder()
                .setCodecValue(codec)
                .setLevel(1)
                .setKeyGeneration(isEncrypted ? 1 : 0)
                .build());
    }

    @Property(tries = 60, seed = "1")
    void rangesEqualThePlainBytesAndFetchLittleMore(
            @ForAll long seed, @ForAll @IntRange(max = 2) int codec, @ForAll boolean isEncrypted) throws IOException {
        Random random = new Random(seed);
        ExtentEncoder encoder = encoder(codec, isEncrypted);
        for (int extent = 0; extent < 2; extent++) {
            byte[] plain = content(random);
            Encoded encoded = encode(encoder, plain);
            assertThat(encoded.stored.length)
                    .isLessThanOrEqualTo(plain.length + (isEncrypted ? 16 * ExtentEncoder.frames(plain.length) : 0));
            assertThat(encoded.read(0, plain.length, new long[1])).isEqualTo(plain);
            int from = random.nextInt(plain.length);
            int length = 1 + random.nextInt(plain.length - from);
            long[] fetched = {0};
            assertThat(encoded.read(from, length, fetched)).isEqualTo(Arrays.copyOfRange(plain, from, from + length));
            assertThat(fetched[0]).isLessThan(length + 2 * FRAME + 1000);
        }
    }

    @Property(tries = 60, seed = "1")
    void changedBytesAreNeverDecodedToOtherContent(
            @ForAll long seed, @ForAll @IntRange(max = 2) int codec, @ForAll boolean isEncrypted) throws IOException {
        Random random = new Random(seed);
        byte[] plain = content(random);
        Encoded encoded = encode(encoder(codec, isEncrypted || codec == 0), plain);
        if (ExtentForms.isEncoded(encoded.extent)) {
            encoded.stored[random.nextInt(random.nextBoolean() ? 8 : encoded.stored.length)] ^= 1;
            try {
                assertThat(encoded.read(0, plain.length, new long[1])).isEqualTo(plain);
            } catch (MoorageException e) {
                assertThat(e.code()).isEqualTo(ErrorCode.ERROR_CODE_CORRUPT);
            }
        }
    }

    @Property(tries = 30, seed = "1")
    void anExtentThatIsReadInWindowsIsStillComparedWithItsChecksum(@ForAll long seed, @ForAll boolean isDamaged) {
        Random random = new Random(seed);
        byte[] plain = content(random);
        Encoded encoded = encode(encoder(1, true), plain);
        Extent extent = encoded.extent.toBuilder()
                .setCrc32C(encoded.extent.getCrc32C() + (isDamaged ? 1 : 0))
                .build();
        ExtentDecoder decoder = new ExtentDecoder((ranges, out) -> {
            for (Extent range : ranges) {
                out.write(encoded.stored, range.getOffset(), range.getLength());
            }
        });
        ByteArrayOutputStream read = new ByteArrayOutputStream();
        Throwable failure = catchThrowable(() -> {
            while (read.size() < plain.length) {
                int length = Math.min(plain.length - read.size(), 1 + random.nextInt(3 * FRAME));
                decoder.read(
                        List.of(extent.toBuilder()
                                .setOffset(read.size())
                                .setLength(length)
                                .build()),
                        read);
            }
        });
        if (isDamaged) {
            assertThat(failure).hasMessageContaining("decodes to other bytes");
        } else {
            assertThat(failure).isNull();
            assertThat(read.toByteArray()).isEqualTo(plain);
        }
    }

    @Example
    void typesAndSizesCanBeExcluded() {
        FormPolicy policy = FormPolicy.newBuilder()
                .setCodec(Codec.CODEC_LZ4)
                .setMinBytes(100)
                .addExcludedMediaTypes("video/*")
                .addExcludedMediaTypes("text/csv")
                .build();
        assertThat(Stream.of(
                        ExtentEncoder.policyFor(policy, "", 99),
                        ExtentEncoder.policyFor(policy, "Video/mp4", -1),
                        ExtentEncoder.policyFor(policy, "text/csv; charset=utf-8", 100)))
                .allMatch(each -> each.getCodec() == Codec.CODEC_NONE);
        assertThat(ExtentEncoder.policyFor(policy, "text/plain", -1)).isEqualTo(policy);
    }

    @Example
    void chunksSurviveAShiftAndDependOnTheKey() throws IOException {
        byte[] bytes = new byte[20 << 20];
        new Random(1).nextBytes(bytes);
        List<Chunker.Chunk> chunks = chunks("a", bytes, 0);
        assertThat(chunks).hasSizeBetween(25, 45);
        assertThat(chunks("a", bytes, 1000)).containsAll(chunks.subList(2, chunks.size()));
        assertThat(chunks("b", bytes, 0)).doesNotContainAnyElementsOf(chunks);
    }

    private static List<Chunker.Chunk> chunks(String key, byte[] bytes, int from) throws IOException {
        Chunker chunker = new Chunker(ByteString.copyFromUtf8(key));
        BodyBuffer body = new BodyBuffer(new ByteArrayInputStream(bytes, from, bytes.length), -1);
        List<Chunker.Chunk> all = new ArrayList<>();
        while (!body.endsAfter(0)) {
            for (Chunker.Chunk chunk : chunker.next(body, 0)) {
                all.add(chunk);
                body.consume(chunk.length());
            }
        }
        return all;
    }

    @Example
    void estimateCountsEqualFilesOnce() throws IOException {
        byte[] half = new byte[100_000];
        new Random(1).nextBytes(half);
        Arrays.fill(half, 0, 50_000, (byte) 0);
        SavingsEstimate estimate = new SavingsEstimate();
        estimate.add(InputStream.nullInputStream(), 0);
        estimate.add(new ByteArrayInputStream(half), half.length);
        estimate.add(new ByteArrayInputStream(half), half.length);
        assertThat(estimate.rows().get(0)).isEqualTo(new SavingsEstimate.Row("none", 200_000, 100_000));
        assertThat(estimate.rows().get(2).deduplicatedBytes()).isBetween(50_000L, 51_000L);
    }
}
