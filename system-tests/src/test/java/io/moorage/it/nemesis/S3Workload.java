package io.moorage.it.nemesis;

import io.moorage.client.MoorageException;
import io.moorage.it.nemesis.history.History;
import io.moorage.it.nemesis.history.History.Anomaly;
import io.moorage.it.nemesis.history.Linearizability;
import io.moorage.it.nemesis.history.RegisterModel;
import io.moorage.it.nemesis.history.RegisterModel.Delete;
import io.moorage.it.nemesis.history.RegisterModel.Input;
import io.moorage.it.nemesis.history.RegisterModel.Output;
import io.moorage.it.nemesis.history.RegisterModel.Read;
import io.moorage.it.nemesis.history.RegisterModel.Swap;
import io.moorage.it.nemesis.history.RegisterModel.Write;
import io.moorage.it.nemesis.history.Timeline;
import io.moorage.protocol.v1.ErrorCode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import software.amazon.awssdk.core.ResponseBytes;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.core.sync.ResponseTransformer;
import software.amazon.awssdk.retries.DefaultRetryStrategy;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Puts, replaces, copies, deletes and reads objects with the AWS SDK; some are uploaded in parts. Every object must be a
 * linearizable register, and all bytes of a read must come from one and the same write. An ETag stands for one content,
 * because contents differ and a copy keeps the ETag. The SDK does not retry: a request that it repeats could take
 * effect twice.
 */
final class S3Workload implements Workload {
    private static final String PREFIX = "s3/";
    /** S3 allows only the last part to be smaller. */
    private static final int MIN_PART_SIZE = 5 << 20;

    private static final Duration REQUEST_LIMIT = Duration.ofSeconds(12);
    private static final int PRECONDITION_FAILED = 412;
    private static final int CONFLICT = 409;
    private static final int NOT_FOUND = 404;
    private static final int SERVER_ERROR = 500;
    private static final Output NOT_SWAPPED = new Output(false, RegisterModel.NOT_TOLD, 0);
    private static final Output WRITTEN = saw(RegisterModel.NOT_TOLD);
    private static final Output ABSENT = new Output(true, null, 0);

    /** An object as a client read it. */
    private record Found(String content, String etag) {}

    /** One request to S3. */
    private interface Request {
        void send();
    }

    private final S3Client s3;
    private final String bucket;
    private final int maxSize;
    private final RotatingKeys keys = new RotatingKeys(PREFIX, 2, 40);
    private final AtomicLong contents = new AtomicLong();
    private final History<Input, Output> history = new History<>();
    private final List<Anomaly> torn = new CopyOnWriteArrayList<>();

    /** @param maxSize of an object that is not uploaded in parts, in bytes */
    S3Workload(S3ClientBuilder s3, String bucket, int maxSize) {
        this.s3 = s3.overrideConfiguration(s3.overrideConfiguration().toBuilder()
                        .retryStrategy(DefaultRetryStrategy.doNotRetry())
                        .apiCallTimeout(REQUEST_LIMIT)
                        .build())
                .build();
        this.bucket = bucket;
        this.maxSize = maxSize;
    }

    @Override
    public String name() {
        return "s3";
    }

    @Override
    public int clients() {
        return 3;
    }

    @Override
    public void step(int client, SplittableRandom random) throws IOException {
        String key = keys.next(random);
        switch (random.nextInt(16)) {
            case 0, 1, 2 -> put(key, client, Content.next(contents, random, maxSize));
            case 3, 4 -> create(key, client, Content.next(contents, random, maxSize));
            case 5, 6 -> replace(key, client, Content.next(contents, random, maxSize));
            case 7, 8 -> copy(keys.next(random), key, client);
            case 9 -> delete(key, client);
            case 10 ->
                uploadParts(
                        key,
                        client,
                        new Content(contents.incrementAndGet(), MIN_PART_SIZE + 64 + random.nextInt(maxSize)));
            default -> read(key, client);
        }
    }

    private void put(String key, int client, Content content) throws IOException {
        write(
                key,
                client,
                new Write(content.name()),
                () -> s3.putObject(b -> b.bucket(bucket).key(key), RequestBody.fromBytes(content.bytes())));
    }

    private void create(String key, int client, Content content) throws IOException {
        write(
                key,
                client,
                new Swap(null, content.name()),
                () -> s3.putObject(
                        b -> b.bucket(bucket).key(key).ifNoneMatch("*"), RequestBody.fromBytes(content.bytes())));
    }

    /** Reads an object and replaces it if it is still the same. */
    private void replace(String key, int client, Content content) throws IOException {
        Found found = read(key, client).orElse(null);
        if (found != null) {
            write(
                    key,
                    client,
                    new Swap(found.content(), content.name()),
                    () -> s3.putObject(
                            b -> b.bucket(bucket).key(key).ifMatch(found.etag()),
                            RequestBody.fromBytes(content.bytes())));
        }
    }

    /** Reads an object and copies it if it is still the same. The answer also tells what the source was. */
    private void copy(String from, String to, int client) throws IOException {
        Found found = from.equals(to) ? null : read(from, client).orElse(null);
        if (found == null) {
            return;
        }
        long callNanos = System.nanoTime();
        write(to, client, new Write(found.content()), () -> {
            try {
                s3.copyObject(b -> b.sourceBucket(bucket)
                        .sourceKey(from)
                        .copySourceIfMatch(found.etag())
                        .destinationBucket(bucket)
                        .destinationKey(to));
                history.answered(from, client, new Read(), saw(found.content()), callNanos);
            } catch (S3Exception e) {
                if (e.statusCode() == NOT_FOUND) {
                    history.answered(from, client, new Read(), ABSENT, callNanos);
                }
                throw e;
            }
        });
    }

    private void delete(String key, int client) throws IOException {
        write(
                key,
                client,
                new Delete(),
                () -> s3.deleteObject(b -> b.bucket(bucket).key(key)));
    }

    /** Uploads two parts and completes the upload. Upload and parts stay behind if a request fails, as after a crash. */
    private void uploadParts(String key, int client, Content content) throws IOException {
        byte[] bytes = content.bytes();
        List<CompletedPart> parts = new ArrayList<>();
        String upload;
        try {
            upload = s3.createMultipartUpload(b -> b.bucket(bucket).key(key)).uploadId();
            for (byte[] part : List.of(
                    Arrays.copyOf(bytes, MIN_PART_SIZE), Arrays.copyOfRange(bytes, MIN_PART_SIZE, bytes.length))) {
                int number = parts.size() + 1;
                String etag = s3.uploadPart(
                                b -> b.bucket(bucket).key(key).uploadId(upload).partNumber(number),
                                RequestBody.fromBytes(part))
                        .eTag();
                parts.add(CompletedPart.builder().partNumber(number).eTag(etag).build());
            }
        } catch (SdkException e) {
            if (!mayPass(e)) {
                throw e;
            }
            history.refused();
            return;
        }
        write(
                key,
                client,
                new Write(content.name()),
                () -> s3.completeMultipartUpload(
                        b -> b.bucket(bucket).key(key).uploadId(upload).multipartUpload(m -> m.parts(parts))));
    }

    private void write(String key, int client, Input input, Request request) throws IOException {
        history.run(key, client, input, input instanceof Swap ? NOT_SWAPPED : null, () -> {
            try {
                request.send();
                return WRITTEN;
            } catch (SdkException e) {
                throw translate(e, true);
            }
        });
    }

    /** Returns the object; empty if it does not exist or cannot be read. */
    private Optional<Found> read(String key, int client) throws IOException {
        Found[] found = new Found[1];
        history.run(key, client, new Read(), () -> {
            try {
                ResponseBytes<GetObjectResponse> object =
                        s3.getObject(b -> b.bucket(bucket).key(key), ResponseTransformer.toBytes());
                // The JDK's URL connection reports no error if the server closes the connection inside of a body.
                if (object.asByteArrayUnsafe().length < object.response().contentLength()) {
                    throw SdkClientException.create("the answer was cut short");
                }
                String etag = object.response().eTag();
                String content = Content.identify(
                        object.asByteArrayUnsafe(),
                        name -> torn.add(new Anomaly(
                                name(), "'" + key + "' with ETag " + etag + " differs from content " + name, "")));
                found[0] = new Found(content, etag);
                return saw(content);
            } catch (S3Exception e) {
                if (e.statusCode() == NOT_FOUND) {
                    return ABSENT;
                }
                throw translate(e, false);
            } catch (SdkException e) {
                throw translate(e, false);
            }
        });
        return Optional.ofNullable(found[0]);
    }

    private static Output saw(String content) {
        return new Output(true, content, RegisterModel.UNKNOWN_VERSION);
    }

    /** Whether a fault explains the error; others are anomalies. */
    private static boolean mayPass(SdkException e) {
        return e instanceof SdkClientException
                || e instanceof S3Exception answer && (answer.statusCode() >= SERVER_ERROR);
    }

    private static RuntimeException translate(SdkException e, boolean writes) {
        if (mayPass(e)) {
            return new MoorageException(ErrorCode.ERROR_CODE_UNAVAILABLE, e.getMessage(), 0, writes, Duration.ZERO, e);
        }
        int status = e instanceof S3Exception answer ? answer.statusCode() : 0;
        return switch (status) {
            // An object that If-Match names may be gone.
            case PRECONDITION_FAILED, NOT_FOUND ->
                new MoorageException(ErrorCode.ERROR_CODE_PRECONDITION_FAILED, e.getMessage());
            case CONFLICT -> new MoorageException(ErrorCode.ERROR_CODE_CONFLICT, e.getMessage());
            default -> e;
        };
    }

    /** Reads every object. */
    @Override
    public void finish() throws IOException {
        s3.listObjectsV2Paginator(b -> b.bucket(bucket).prefix(PREFIX))
                .contents()
                .forEach(object -> {
                    try {
                        if (read(object.key(), 0).isEmpty()) {
                            torn.add(new Anomaly(
                                    name(), "'" + object.key() + "' cannot be read from a healthy cluster", ""));
                        }
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                });
    }

    @Override
    public List<Anomaly> check(Timeline timeline) {
        List<Anomaly> anomalies = new ArrayList<>(torn);
        anomalies.addAll(Linearizability.check(name(), new RegisterModel(), history, timeline));
        return anomalies;
    }

    @Override
    public History.Counts counts() {
        return history.counts();
    }
}
