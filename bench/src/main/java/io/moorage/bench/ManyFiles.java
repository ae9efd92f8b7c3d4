package io.moorage.bench;

import com.google.protobuf.ByteString;
import io.moorage.client.CallOptions;
import io.moorage.client.PutOptions;
import io.moorage.client.VolumeRef;
import io.moorage.client.kv.Kv;
import io.moorage.client.kv.Kv.KvPutOptions;
import io.moorage.client.kv.KvOperations;
import io.moorage.client.volume.MoorageClient;
import io.moorage.client.volume.VolumeStore;
import io.moorage.protocol.config.ConfigException;
import io.moorage.protocol.tls.TlsIdentity;
import io.moorage.protocol.v1.Digest;
import io.moorage.protocol.v1.MetadataItem;
import io.moorage.protocol.v1.ObjectLock;
import io.moorage.protocol.v1.Precondition;
import io.moorage.protocol.v1.Transact;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Fills a volume with small files or keys through the client library, with many concurrent clients. */
@Command(name = "many-files", mixinStandardHelpOptions = true, sortOptions = false)
public final class ManyFiles implements Callable<Integer> {
    private static final int FILES_PER_DIRECTORY = 1000;

    @Option(names = "--nodes", required = true, split = ",", description = "host:port of storage nodes")
    private List<String> nodes;

    @Option(names = "--tls", required = true, description = "directory with a certificate for the nodes")
    private Path tls;

    @Option(names = "--volume", required = true)
    private String volume;

    @Option(names = "--count", defaultValue = "1000000")
    private int count;

    @Option(names = "--size", defaultValue = "100", description = "bytes of each file")
    private int size;

    @Option(names = "--clients", defaultValue = "256")
    private int clients;

    @Option(
            names = "--at-once",
            defaultValue = "1",
            description = "number of keys to put by one transaction, up to 128; 1 puts files")
    private int atOnce;

    @Option(
            names = "--realistic",
            description = "files with random content, a UUID in their name, and the digests of both REST and S3")
    private boolean realistic;

    private final AtomicInteger next = new AtomicInteger();

    public static void main(String[] arguments) {
        System.exit(new CommandLine(new ManyFiles()).execute(arguments));
    }

    @Override
    public Integer call() throws ConfigException, InterruptedException, ExecutionException {
        ExecutorService executor = Executors.newFixedThreadPool(clients);
        try (TlsIdentity identity = TlsIdentity.open(tls);
                MoorageClient client = new MoorageClient(nodes, 1, identity)) {
            VolumeRef found = MoorageKv.findVolume(client, volume);
            VolumeStore store = client.store(found);
            Kv kv = client.kv(found);
            long start = System.nanoTime();
            List<Future<?>> workers = new ArrayList<>();
            for (int i = 0; i < clients; i++) {
                workers.add(executor.submit(() -> atOnce > 1 ? fill(kv) : fill(store)));
            }
            for (Future<?> worker : workers) {
                worker.get();
            }
            double seconds = (System.nanoTime() - start) / 1e9;
            System.out.printf("%d files stored in %.0f s (%.0f/s)%n", count, seconds, count / seconds);
        } finally {
            executor.shutdownNow();
        }
        return 0;
    }

    private Void fill(VolumeStore store) throws IOException {
        byte[] body = new byte[size];
        CallOptions call = CallOptions.DEFAULT.withDeadline(Duration.ofMinutes(2));
        for (int i = next.getAndIncrement(); i < count; i = next.getAndIncrement()) {
            if (realistic) {
                store.put(realisticFile(i), randomBytes(size).newInput(), size, call);
            } else {
                store.put(PutOptions.of(key(i)), new ByteArrayInputStream(body), size, call);
            }
        }
        return null;
    }

    /** Has the SHA-256 of an upload by REST, and the MD5 and CRC of one by an AWS SDK. Only their sizes are true. */
    private PutOptions realisticFile(int i) {
        String crc = Base64.getEncoder().encodeToString(randomBytes(8).toByteArray());
        return new PutOptions(
                "thumbnails/customer-" + i % FILES_PER_DIRECTORY + "/" + UUID.randomUUID() + ".jpg",
                "image/jpeg",
                List.of(),
                Precondition.getDefaultInstance(),
                () -> List.of(digest("md5", 16), digest("sha-256", 32)),
                () -> List.of(MetadataItem.newBuilder()
                        .setName("digest.s3")
                        .setValue("size=" + size + ";checksum=CRC64NVME:FULL_OBJECT:" + crc)
                        .build()),
                ObjectLock.getDefaultInstance());
    }

    private static Digest digest(String algorithm, int bytes) {
        return Digest.newBuilder()
                .setAlgorithm(algorithm)
                .setValue(randomBytes(bytes))
                .build();
    }

    private static ByteString randomBytes(int count) {
        byte[] bytes = new byte[count];
        ThreadLocalRandom.current().nextBytes(bytes);
        return ByteString.copyFrom(bytes);
    }

    private Void fill(Kv kv) {
        ByteString value = ByteString.copyFrom(new byte[size]);
        CallOptions call = CallOptions.DEFAULT.withDeadline(Duration.ofMinutes(2));
        for (int i = next.getAndAdd(atOnce); i < count; i = next.getAndAdd(atOnce)) {
            Transact.Builder puts = Transact.newBuilder();
            for (int key = i; key < Math.min(count, i + atOnce); key++) {
                puts.addSuccess(KvOperations.put(key(key), value, KvPutOptions.DEFAULT));
            }
            kv.transact(puts.build(), call);
        }
        return null;
    }

    private static String key(int i) {
        return String.format(Locale.ROOT, "d%05d/%06d", i / FILES_PER_DIRECTORY, i % FILES_PER_DIRECTORY);
    }
}
