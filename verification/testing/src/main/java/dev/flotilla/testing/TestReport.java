package dev.flotilla.testing;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.reporting.ReportEntry;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Prints a module's test summary: counts, each class's time, skipped tests with reasons, and {@code
 * TestReporter} entries. Captures all other output and prints it only when a test fails. The times
 * also go to the file that {@code -Dtest.times} names. JUnit loads this listener through the
 * ServiceLoader.
 */
public final class TestReport implements TestExecutionListener {
  private static final int MAX_BYTES = 256 * 1024;

  private final Recent recent = new Recent();
  private final PrintStream out = System.out;
  private final PrintStream err = System.err;
  private final Counts total = new Counts();
  private final Map<String, Counts> runningClasses = new ConcurrentHashMap<>();
  private final ClassTimes times = new ClassTimes();
  private long startNanos;

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    startNanos = System.nanoTime();
    PrintStream kept = new PrintStream(recent, true, StandardCharsets.UTF_8);
    System.setOut(kept);
    System.setErr(kept);
  }

  @Override
  public void testPlanExecutionFinished(TestPlan plan) {
    System.setOut(out);
    System.setErr(err);
    out.printf(
        "%-14s %5d tests passed, %d failed, %d s%n%s%n",
        Path.of("").toAbsolutePath().getFileName(),
        total.passed.get(),
        total.failed.get(),
        (System.nanoTime() - startNanos) / 1_000_000_000,
        String.join(System.lineSeparator(), times.lines()));
    String file = System.getProperty("test.times");
    if (file != null) {
      times.appendTo(Path.of(file));
    }
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    if (isTopLevelClass(test)) {
      // A class that is still running may fail, and then needs its output.
      if (runningClasses.isEmpty()) {
        recent.take();
      }
      runningClasses.put(topLevelClass(test), new Counts());
    }
  }

  private static boolean isTopLevelClass(TestIdentifier test) {
    return test.getUniqueIdObject().getLastSegment().getType().equals("class");
  }

  /** Returns the top-level class, which follows the engine in a test's ID, or "" if none does. */
  private static String topLevelClass(TestIdentifier test) {
    var segments = test.getUniqueIdObject().getSegments();
    return segments.size() > 1 ? segments.get(1).getValue() : "";
  }

  private void count(TestIdentifier test, Consumer<Counts> change) {
    change.accept(total);
    Counts ofClass = runningClasses.get(topLevelClass(test));
    if (ofClass != null) {
      change.accept(ofClass);
    }
  }

  @Override
  public void executionSkipped(TestIdentifier test, String reason) {
    count(test, counts -> counts.skipped.incrementAndGet());
    out.println("skipped: " + test.getLegacyReportingName() + ": " + reason);
  }

  @Override
  public void reportingEntryPublished(TestIdentifier test, ReportEntry entry) {
    entry.getKeyValuePairs().values().forEach(out::println);
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    switch (result.getStatus()) {
      case SUCCESSFUL -> count(test, counts -> counts.passed.addAndGet(test.isTest() ? 1 : 0));
      case ABORTED ->
          executionSkipped(test, result.getThrowable().map(Throwable::getMessage).orElse(""));
      case FAILED -> {
        count(test, counts -> counts.failed.incrementAndGet());
        markFailure();
        out.println("--- output of " + test.getLegacyReportingName() + " and what ran before it");
        out.println(recent.take());
        out.println("--- end of the output of " + test.getLegacyReportingName());
      }
    }
    if (isTopLevelClass(test)) {
      Counts counts = runningClasses.remove(topLevelClass(test));
      times.add(
          new ClassTimes.Row(
              test.getLegacyReportingName().replaceFirst(".*\\.", ""),
              (System.nanoTime() - counts.startNanos) / 1e9,
              counts.passed.get(),
              counts.failed.get(),
              counts.skipped.get()));
    }
  }

  /** Tells {@code .ci/run} of a failure, even if it stops this JVM before the summary. */
  private void markFailure() {
    String file = System.getProperty("test.times");
    if (file != null) {
      try {
        Files.writeString(Path.of(file + ".failed"), "");
      } catch (IOException e) {
        err.println("cannot record the failure: " + e);
      }
    }
  }

  private static final class Counts {
    final long startNanos = System.nanoTime();
    final AtomicInteger passed = new AtomicInteger();
    final AtomicInteger failed = new AtomicInteger();
    final AtomicInteger skipped = new AtomicInteger();
  }

  /** Keeps the most recent output, at least {@code MAX_BYTES / 2} of it. */
  private static final class Recent extends OutputStream {
    private ByteArrayOutputStream older = new ByteArrayOutputStream();
    private ByteArrayOutputStream newer = new ByteArrayOutputStream();

    @Override
    public synchronized void write(int value) {
      write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public synchronized void write(byte[] bytes, int offset, int length) {
      newer.write(bytes, offset, length);
      if (newer.size() > MAX_BYTES / 2) {
        older = newer;
        newer = new ByteArrayOutputStream();
      }
    }

    synchronized String take() {
      String text = older.toString(StandardCharsets.UTF_8) + newer.toString(StandardCharsets.UTF_8);
      older.reset();
      newer.reset();
      return text;
    }
  }
}
