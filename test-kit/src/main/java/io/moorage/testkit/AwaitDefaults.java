package io.moorage.testkit;

import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.NoSuchElementException;
import org.awaitility.Awaitility;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.LauncherSessionListener;

/**
 * Makes a wait continue if its condition reads something that does not exist yet: a resource, a status, a replica, a file. The
 * condition counts as false then, so the wait still fails at its timeout. Other exceptions, such as failed requests, end the wait at
 * once. {@code ignoreException} of a single wait replaces this default.
 *
 * <p>JUnit loads this class in every module that depends on the test kit.
 */
public final class AwaitDefaults implements LauncherSessionListener {
    @Override
    public void launcherSessionOpened(LauncherSession session) {
        Awaitility.ignoreExceptionsByDefaultMatching((Throwable e) -> meansAbsent(e) && isFromTestCode(e));
    }

    /** Awaitility also asks about uncaught exceptions of all other threads. A bug of the product must still fail the test. */
    private static boolean isFromTestCode(Throwable e) {
        return Arrays.stream(e.getStackTrace())
                .map(StackTraceElement::getClassName)
                .filter(name -> name.startsWith("io.moorage."))
                .limit(1)
                .anyMatch(name -> name.startsWith("io.moorage.testkit.")
                        || String.valueOf(AwaitDefaults.class.getResource("/" + name.replace('.', '/') + ".class"))
                                .contains("/test-classes/"));
    }

    private static boolean meansAbsent(Throwable e) {
        return e instanceof NullPointerException
                || e instanceof NoSuchElementException
                || e instanceof IndexOutOfBoundsException
                || e instanceof NoSuchFileException;
    }
}
