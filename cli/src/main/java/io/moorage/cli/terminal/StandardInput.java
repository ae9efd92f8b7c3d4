package io.moorage.cli.terminal;

import com.google.common.base.Suppliers;
import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Standard input that reports its end only if no signal has caused it. Not thread-safe.
 *
 * <p>Ctrl-C signals all programs of a pipeline. The writer dies, and its pipe ends as if the data were complete. The JVM passes a signal
 * through several threads, so on a busy machine it may act on that end long before it acts on the signal. Therefore a
 * <i>witness</i> runs in our process group: an idle {@code cat}, which the kernel kills without any delay. The end of the input counts
 * only if the witness is alive after it.
 */
@NullMarked
final class StandardInput extends InputStream {
    /** A service manager signals processes one after the other, and the writer may come first. */
    private static final long GRACE_MS = 50;

    /** In an image without {@code cat}, the JVM gets this long to notice a signal. */
    private static final long GRACE_WITHOUT_WITNESS_MS = 1000;

    private static final long MAX_WAIT_SECONDS = 30;

    private final InputStream in;
    private final Supplier<Optional<Process>> witness = Suppliers.memoize(StandardInput::startWitness);
    private boolean hasEnded;

    StandardInput(InputStream in) {
        this.in = in;
    }

    private static Optional<Process> startWitness() {
        try {
            return Optional.of(new ProcessBuilder("/bin/cat").start());
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        if (hasEnded) {
            return -1;
        }
        Optional<Process> started = witness.get();
        int count = in.read(bytes, offset, length);
        if (count < 0) {
            confirmEnd(started);
            hasEnded = true;
        }
        return count;
    }

    private static void confirmEnd(Optional<Process> witness) throws IOException {
        try {
            Thread.sleep(witness.isPresent() ? GRACE_MS : GRACE_WITHOUT_WITNESS_MS);
            if ((witness.isEmpty() || endsNormally(witness.get())) && !Interruption.hasBegun()) {
                return;
            }
            // Leaves the message and the exit code to the signal, if it has reached this process too.
            Thread.sleep(GRACE_WITHOUT_WITNESS_MS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw new IOException("a signal has interrupted the input");
    }

    private static boolean endsNormally(Process witness) throws IOException, InterruptedException {
        witness.getOutputStream().close();
        return witness.waitFor(MAX_WAIT_SECONDS, TimeUnit.SECONDS) && witness.exitValue() == 0;
    }
}
