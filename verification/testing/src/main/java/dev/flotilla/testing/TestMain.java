package dev.flotilla.testing;

import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/**
 * Runs the test classes that the arguments name, for the scripts in {@code .ci}. With {@code
 * -Dflotilla.skips=fail}, a test that is skipped for lack of a tool or permission fails the run.
 */
public final class TestMain {
  private static final int STACK_LINES = 40;

  private TestMain() {}

  public static void main(String[] classes) {
    SummaryGeneratingListener listener = new SummaryGeneratingListener();
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(Arrays.stream(classes).map(DiscoverySelectors::selectClass).toList())
                .build(),
            listener);
    TestExecutionSummary summary = listener.getSummary();
    PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
    summary.printFailuresTo(out, STACK_LINES);
    boolean incomplete =
        "fail".equals(System.getProperty("flotilla.skips"))
            && (summary.getTestsAbortedCount() + summary.getContainersAbortedCount() > 0
                || summary.getTestsSucceededCount() == 0);
    boolean failed = summary.getTotalFailureCount() > 0;
    if (incomplete && !failed) {
      out.println("error: tests were skipped, so the suite has not passed.");
    }
    out.flush();
    System.exit(failed || incomplete ? 1 : 0); // tests may leave threads behind
  }
}
