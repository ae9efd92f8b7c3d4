package io.moorage.it.sweep;

import com.sun.jna.NativeLibrary;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/** Controls bench/filling-disks.c, which must be preloaded into this process. That file documents both calls. */
@NullMarked
final class FillingDisks {
    private FillingDisks() {}

    static void limit(int node, Path root, String counted, int writes) {
        NativeLibrary.getProcess().getFunction("limit_disk").invokeVoid(new Object[] {
            node, root.toString(), root.resolve(counted).toString(), writes
        });
    }

    static int free(int node) {
        return NativeLibrary.getProcess().getFunction("free_disk").invokeInt(new Object[] {node});
    }
}
