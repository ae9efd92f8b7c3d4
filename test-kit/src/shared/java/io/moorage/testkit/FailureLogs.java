package io.moorage.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.util.Optional;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestSource;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Names the log of each failed test in Maven's output, and adds the stack trace to that log. The root POM compiles this class into the
 * tests of every module, because the lower modules cannot depend on the test kit.
 */
public final class FailureLogs implements TestExecutionListener {
    /** Maven redirects System.err to the log, but prints what reaches the descriptor. */
    private static final PrintStream CONSOLE = new PrintStream(new FileOutputStream(FileDescriptor.err), true, UTF_8);

    private Optional<String> logPattern = Optional.empty();

    @Override
    public void testPlanExecutionStarted(TestPlan plan) {
        var parameters = plan.getConfigurationParameters();
        if (parameters.getBoolean("moorage.test.redirected").orElse(false)) {
            logPattern = parameters.get("moorage.test.log");
        }
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (result.getStatus() == TestExecutionResult.Status.FAILED && logPattern.isPresent()) {
            String className = test.getSource().map(FailureLogs::classOf).orElse("*");
            String log = logPattern.get().replace("{class}", className);
            result.getThrowable().ifPresent(failure -> failure.printStackTrace(System.err));
            CONSOLE.println("[ERROR] " + test.getLegacyReportingName() + " failed; its log is " + log);
        }
    }

    private static String classOf(TestSource source) {
        if (source instanceof MethodSource method) {
            return method.getClassName();
        }
        return source instanceof ClassSource type ? type.getClassName() : "*";
    }
}
