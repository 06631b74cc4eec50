package dev.flotilla.launcher.cluster;

import dev.flotilla.common.task.Tasks;
import java.io.IOException;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;

/**
 * Recognizes a server's lack of memory where the JVM throws no {@link OutOfMemoryError}: when the
 * kernel kills the server, and when the JVM does little but collect garbage. The start script logs
 * an {@code OutOfMemoryError}.
 */
public final class OutOfMemory {
  /** The exit code of {@code -XX:+ExitOnOutOfMemoryError}. */
  static final int EXIT_CODE = 3;

  /** The exit status after SIGKILL. */
  static final int KILLED = 137;

  static final String REMEDY =
      "Give it more with FLOTILLA_MEMORY, or with -Xmx if FLOTILLA_JAVA_OPTS sets that";
  static final String KILLED_BY_KERNEL =
      "probably by the kernel for lack of memory. Give the machine or container more, or the"
          + " processes less with FLOTILLA_MEMORY";

  private static final Duration INTERVAL = Duration.ofSeconds(5);
  private static final int THRASHING_PERCENT = 90;

  /** More than one, so that a process that was suspended during a collection survives. */
  private static final int THRASHING_INTERVALS = 6;

  private long lastMillis;
  private long lastPausedMillis;
  private int intervals;

  OutOfMemory(long nowMillis) {
    lastMillis = nowMillis;
  }

  /** Returns how many processes Linux has killed for lack of memory, or 0 if that is unknown. */
  public static long kernelKills() {
    try {
      return Files.readAllLines(Path.of("/proc/vmstat")).stream()
          .filter(line -> line.startsWith("oom_kill "))
          .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(' ') + 1)))
          .sum();
    } catch (IOException _) {
      return 0;
    }
  }

  /** Makes this process exit when it thrashes, since the serial and G1 collectors never give up. */
  public static void exitWhenThrashing() {
    // The "cycles" of the concurrent collectors do not pause the process.
    List<GarbageCollectorMXBean> pauses =
        ManagementFactory.getGarbageCollectorMXBeans().stream()
            .filter(collector -> !collector.getName().endsWith("Cycles"))
            .toList();
    OutOfMemory detector = new OutOfMemory(TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
    Tasks.PROCESS
        .named("gc-overhead")
        .repeat(
            INTERVAL,
            () -> {
              if (detector.isThrashing(
                  TimeUnit.NANOSECONDS.toMillis(System.nanoTime()),
                  pauses.stream().mapToLong(GarbageCollectorMXBean::getCollectionTime).sum())) {
                exit();
              }
            });
  }

  /** Takes a sample of the total time of collections, and returns whether the process thrashes. */
  boolean isThrashing(long nowMillis, long pausedMillis) {
    boolean stalled =
        100 * (pausedMillis - lastPausedMillis) >= THRASHING_PERCENT * (nowMillis - lastMillis);
    intervals = stalled ? intervals + 1 : 0;
    lastMillis = nowMillis;
    lastPausedMillis = pausedMillis;
    return intervals >= THRASHING_INTERVALS;
  }

  private static void exit() {
    try {
      String reason = "the JVM does little but collect garbage, and exits";
      LoggerFactory.getLogger(OutOfMemory.class)
          .error("event=out-of-memory reason=\"{}\" remedy=\"{}.\"", reason, REMEDY);
      System.err.println("error: out of memory: " + reason + ". " + REMEDY + ".");
    } finally {
      Runtime.getRuntime().halt(EXIT_CODE);
    }
  }
}
