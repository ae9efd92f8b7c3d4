import io.moorage.sdk.FilesClient;
import io.moorage.sdk.MoorageApi;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;

/**
 * Runs turns through the Java client. It is launched as source, so that it uses the jars of the installation that is
 * measured. The arguments are the URL, the file of the CA and the volume. client_load.py describes input and output.
 */
@NullMarked
final class ClientLoad {
    private static final int BUFFER_BYTES = 128 * 1024;

    private record Order(boolean writes, String folder, int first, int count, int size, int clients, double seconds) {
        static Order parse(String line) {
            String[] words = line.split(" ");
            return new Order(
                    words[0].equals("put"),
                    words[1],
                    Integer.parseInt(words[2]),
                    Integer.parseInt(words[3]),
                    Integer.parseInt(words[4]),
                    Integer.parseInt(words[5]),
                    Double.parseDouble(words[6]));
        }
    }

    static void main(String[] arguments) throws InterruptedException {
        MoorageApi.Builder builder = MoorageApi.builder()
                .url(arguments[0])
                .accessKey(System.getenv("AWS_ACCESS_KEY_ID"), System.getenv("AWS_SECRET_ACCESS_KEY"))
                // A second attempt would hide a failure.
                .retryFor(Duration.ZERO);
        if (!arguments[1].isEmpty()) {
            builder.trust(Path.of(arguments[1]));
        }
        try (MoorageApi moorage = builder.build();
                ExecutorService threads = Executors.newCachedThreadPool()) {
            FilesClient files = moorage.files(arguments[2]);
            IO.println();
            for (String line = IO.readln(); line != null; line = IO.readln()) {
                try {
                    IO.println(run(files, threads, Order.parse(line)));
                } catch (ExecutionException e) {
                    IO.println("0\t0\t0\t" + e.getMessage().replaceAll("\\s+", " "));
                }
            }
        }
    }

    private static String run(FilesClient files, ExecutorService threads, Order order)
            throws InterruptedException, ExecutionException {
        byte[] content = new byte[order.size()];
        ThreadLocalRandom.current().nextBytes(content);
        AtomicInteger taken = new AtomicInteger();
        long began = System.nanoTime();
        Callable<List<Long>> client = () -> {
            List<Long> latencies = new ArrayList<>();
            byte[] buffer = new byte[BUFFER_BYTES];
            for (long start = System.nanoTime(); start - began < order.seconds() * 1e9; start = System.nanoTime()) {
                int index = taken.getAndIncrement();
                if (order.writes() && index >= order.count()) {
                    break;
                }
                String key = "%s/%08d".formatted(order.folder(), order.first() + index % order.count());
                long length = order.writes() ? files.put(key, content).size() : read(files, key, buffer);
                if (length != order.size()) {
                    throw new IOException(key + " has " + length + " bytes instead of " + order.size());
                }
                latencies.add(System.nanoTime() - start);
            }
            return latencies;
        };
        List<Long> latencies = new ArrayList<>();
        for (Future<List<Long>> ended : threads.invokeAll(Collections.nCopies(order.clients(), client))) {
            latencies.addAll(ended.get());
        }
        double seconds = (System.nanoTime() - began) / 1e9;
        Collections.sort(latencies);
        return latencies.size() + "\t" + seconds + "\t" + latencies.get(latencies.size() * 99 / 100) / 1e6 + "\t";
    }

    private static long read(FilesClient files, String key, byte[] buffer) throws IOException {
        long length = 0;
        try (InputStream in = files.open(key)) {
            for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                length += read;
            }
        }
        return length;
    }
}
