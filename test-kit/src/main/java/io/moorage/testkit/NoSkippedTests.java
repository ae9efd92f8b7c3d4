package io.moorage.testkit;

import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.LifecycleMethodExecutionExceptionHandler;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.opentest4j.TestAbortedException;

/**
 * Fails a test that would skip itself because a tool is missing, if {@code moorage.test.requireTools} is true. CI sets it,
 * because it installs every tool. JUnit loads this class in every module that depends on the test kit. {@code .ci/skipped-tests}
 * finds the tests that were skipped in any other way.
 */
@NullMarked
public final class NoSkippedTests implements TestExecutionExceptionHandler, LifecycleMethodExecutionExceptionHandler {
    static final String PARAMETER = "moorage.test.requireTools";

    /** For conditions such as {@code @EnabledIf}, whose results no extension sees. */
    public static void failIfToolsAreRequired(String reason) {
        if (Boolean.getBoolean(PARAMETER)) {
            throw new IllegalStateException(reason + "; provide that, or run without -D" + PARAMETER);
        }
    }

    @Override
    public void handleTestExecutionException(ExtensionContext context, Throwable thrown) throws Throwable {
        throw judge(context, thrown);
    }

    @Override
    public void handleBeforeAllMethodExecutionException(ExtensionContext context, Throwable thrown) throws Throwable {
        throw judge(context, thrown);
    }

    @Override
    public void handleBeforeEachMethodExecutionException(ExtensionContext context, Throwable thrown) throws Throwable {
        throw judge(context, thrown);
    }

    private static Throwable judge(ExtensionContext context, Throwable thrown) {
        if (thrown instanceof TestAbortedException
                && context.getConfigurationParameter(PARAMETER, Boolean::parseBoolean)
                        .orElse(false)) {
            return new AssertionError(
                    thrown.getMessage() + "; install it in .ci/tools, or run without -D" + PARAMETER, thrown);
        }
        return thrown;
    }
}
