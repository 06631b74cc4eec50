package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Clients with small requests are served beside {@linkplain GreedyCallers callers that want too
 * much}, and no process needs more memory than documented.
 *
 * <p>Phases end by counts, and latencies are printed, not asserted: they depend on the machine. To
 * measure them, give the phases a length with {@code -Dflotilla.greedy.seconds=600}, which also
 * runs three groups, as processes and in one process.
 */
@EnabledOnOs(OS.LINUX)
@DisabledIfSystemProperty(named = SuiteSecurity.PROPERTY, matches = "true")
class GreedyCallersIT {
  private static final int SECONDS = Integer.getInteger("flotilla.greedy.seconds", 0);
  private static final int MAX_ALONE_SECONDS = 60;
  private static final int CLIENTS = 16;
  private static final String ALONE = "1 alone";
  private static final String BESIDE = "2 beside greedy callers";

  private static final int MIN_OPERATIONS = 2_000;

  /**
   * Exceeds the balancer's request memory, so reading this much proves that the memory is released.
   */
  private static final long MIN_READ_BYTES = 128L << 20;

  /** docs/operate/deploy.md: memory for a node or a balancer. */
  private static final long PROCESS_MIB = 1_024;

  /** docs/reference/configuration.md: memory for {@code up} in one process. */
  private static final long ONE_PROCESS_MIB = 2_048;

  @TempDir private Path directory;

  @Test
  void smallClientsAreServedBesideGreedyOnesByProcesses(TestReporter figures) throws IOException {
    smallClientsAreServed(
        figures, PROCESS_MIB, "--processes", "--groups", SECONDS == 0 ? "1" : "3");
  }

  @Test
  @EnabledIfSystemProperty(named = "flotilla.greedy.seconds", matches = "[0-9]+")
  void smallClientsAreServedBesideGreedyOnesByOneProcess(TestReporter figures) throws IOException {
    smallClientsAreServed(figures, ONE_PROCESS_MIB);
  }

  private void smallClientsAreServed(TestReporter figures, long maxMib, String... arguments)
      throws IOException {
    try (TestCluster cluster = ClusterBuilder.in(directory.resolve("data")).up(arguments)) {
      ProcessFile before = cluster.file();
      CheckedTraffic traffic = new CheckedTraffic(cluster.balancer());
      GreedyCallers greedy = new GreedyCallers(cluster.balancer()).writeValues();
      long readBytes;
      try (greedy;
          traffic) {
        traffic.start(CLIENTS);
        int aloneSeconds = Math.min(SECONDS, MAX_ALONE_SECONDS);
        lasts(aloneSeconds, () -> traffic.count() >= MIN_OPERATIONS);
        traffic.phase(ALONE);
        lasts(aloneSeconds, () -> traffic.countOf(ALONE) >= MIN_OPERATIONS);
        traffic.phase("2 beginning");
        greedy.start();
        lasts(0, () -> greedy.readBytes() > 0);
        traffic.phase(BESIDE);
        lasts(
            SECONDS,
            () ->
                traffic.countOf(BESIDE) >= MIN_OPERATIONS && greedy.readBytes() >= MIN_READ_BYTES);
        readBytes = greedy.readBytes();
        traffic.phase("3 end");
      }
      Map<String, Long> memory = peakMemoryMib(before);
      figures.publishEntry(traffic.table("all", _ -> true));
      figures.publishEntry(readBytes / 1_000_000 + " MB read by greedy callers");
      figures.publishEntry("peak of resident memory, MiB: " + memory);
      traffic.assertNothingFailed();
      traffic.assertNothingIsLost(cluster.balancer());
      assertThat(cluster.file()).as("processes").isEqualTo(before);
      assertThat(memory.values()).as("MiB: " + memory).allMatch(mib -> mib <= maxMib);
    }
  }

  /** Waits for both the time and the condition. */
  private static void lasts(int seconds, BooleanSupplier enough) {
    long until = System.nanoTime() + Duration.ofSeconds(seconds).toNanos();
    Awaitility.await()
        .atMost(Duration.ofSeconds(seconds + 180))
        .until(() -> System.nanoTime() - until >= 0 && enough.getAsBoolean());
  }

  private static Map<String, Long> peakMemoryMib(ProcessFile file) throws IOException {
    Map<String, Long> peaks = new TreeMap<>();
    for (ProcessFile.NodeEntry node : file.nodes()) {
      peaks.put(file.processes() ? node.name() : "all", peakMemoryMib(node.pid()));
    }
    peaks.put(file.processes() ? "balancer" : "all", peakMemoryMib(file.balancer().pid()));
    return peaks;
  }

  private static long peakMemoryMib(long pid) throws IOException {
    try (var lines = Files.lines(Path.of("/proc", Long.toString(pid), "status"))) {
      return lines
          .filter(line -> line.startsWith("VmHWM:"))
          .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) / 1_024)
          .findFirst()
          .orElseThrow();
    }
  }
}
