package dev.flotilla.testing;

import java.time.Duration;
import org.awaitility.Awaitility;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestPlan;

/**
 * Raises Awaitility's default timeout, because builds run on busy machines. JUnit loads this
 * listener through the ServiceLoader.
 */
public final class BusyMachine implements TestExecutionListener {
  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    Awaitility.setDefaultTimeout(Duration.ofMinutes(3));
  }
}
