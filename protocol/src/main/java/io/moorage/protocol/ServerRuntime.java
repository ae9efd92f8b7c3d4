package io.moorage.protocol;

import java.security.Security;
import org.jspecify.annotations.NullMarked;

/** Settings of the JVM and of libraries that all server programs share. */
@NullMarked
public final class ServerRuntime {
    private ServerRuntime() {}

    /** Must be called before the first look-up of a host name, and before Netty is loaded. */
    public static void configure() {
        // The name of a pod that restarts has no address for a moment. Java would remember that for 10 s.
        Security.setProperty("networkaddress.cache.negative.ttl", "1");
        // Netty would load the JDK's Flight Recorder for events that are not recorded.
        System.getProperties().putIfAbsent("io.netty.jfr.enabled", "false");
        // The leak detector takes a stack trace for one buffer in a hundred, and wraps that buffer.
        System.getProperties().putIfAbsent("io.netty.leakDetection.level", "disabled");
    }
}
