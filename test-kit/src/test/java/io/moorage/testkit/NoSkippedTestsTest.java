package io.moorage.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

class NoSkippedTestsTest {
    static class SkipsInTest {
        @Test
        void needsTool() {
            abort("there is no hammer");
        }
    }

    static class SkipsInSetUp {
        @BeforeAll
        static void needsTool() {
            abort("there is no hammer");
        }

        @Test
        void neverRuns() {
            throw new IllegalStateException("the set-up skips this test");
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {SkipsInTest.class, SkipsInSetUp.class})
    void missingToolFailsOnlyWhereToolsAreRequired(Class<?> tests) {
        assertThat(run(tests, false).getFailures()).isEmpty();
        assertThat(run(tests, true).getFailures())
                .singleElement()
                .satisfies(failure -> assertThat(failure.getException()).hasMessageContaining("no hammer; install"));
    }

    private static TestExecutionSummary run(Class<?> tests, boolean requireTools) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(selectClass(tests))
                                .configurationParameter("junit.jupiter.extensions.autodetection.enabled", "true")
                                .configurationParameter(NoSkippedTests.PARAMETER, String.valueOf(requireTools))
                                .build(),
                        listener);
        return listener.getSummary();
    }
}
