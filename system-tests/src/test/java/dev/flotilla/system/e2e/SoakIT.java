package dev.flotilla.system.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.SuiteAdmin;
import dev.flotilla.system.cluster.TestCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * An accelerated soak test that runs rounds of {@link SoakLoad} and kills a node in every fourth
 * round. At the end, reads must cost at most twice their initial cost, and a node's disk must hold
 * at most twice the live data, excluding its log.
 *
 * <p>{@code -Dflotilla.soak.minutes=60} extends the run to an hour.
 */
@Timeout(value = 25, unit = TimeUnit.HOURS)
class SoakIT {
  private static final int MIN_ROUNDS = 10;
  private static final Duration LENGTH =
      Duration.ofMinutes(Integer.getInteger("flotilla.soak.minutes", 0));
  private static final int READS = 30;

  @TempDir private Path temp;

  /**
   * The measurements after a round. Memory and file descriptors are summed over all processes.
   *
   * @param steps the records and tombstones that {@link SoakLoad#read} iterates over
   * @param nativeBytes resident memory beyond the committed heap
   */
  private record Sample(
      long steps,
      long readMicros,
      long roundMillis,
      long diskBytes,
      long heapBytes,
      long nativeBytes,
      long descriptors) {}

  @Test
  void readsAndDisksDoNotAge(TestReporter figures) throws Exception {
    try (TestCluster cluster =
            ClusterBuilder.in(temp.resolve("data")).up("--processes", "--groups", "1");
        SuiteAdmin admin = new SuiteAdmin();
        SoakLoad load = new SoakLoad(cluster.file())) {
      load.writeStableKeys();
      List<Sample> samples = new ArrayList<>();
      long endNanos = System.nanoTime() + LENGTH.toNanos();
      for (int round = 0; round < MIN_ROUNDS || System.nanoTime() - endNanos < 0; round++) {
        if (round % 4 == 3) {
          String leader = cluster.awaitLeaderOf(round % 8 == 3 ? "etcd" : "g1");
          cluster.kill(leader);
          cluster.startNode(leader);
          cluster.awaitCaughtUp();
        }
        long beginNanos = System.nanoTime();
        load.round(round);
        samples.add(
            sample(
                cluster,
                admin,
                load,
                TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beginNanos)));
      }
      List<Sample> first = samples.subList(0, samples.size() / 10);
      List<Sample> last = samples.subList(samples.size() - first.size(), samples.size());
      figures.publishEntry(
          samples.size()
              + " rounds\nfirst tenth: "
              + describe(first)
              + "\nlast tenth:  "
              + describe(last));

      assertThat(mean(last, Sample::steps))
          .isPositive()
          .isLessThanOrEqualTo(2 * mean(first, Sample::steps));
      for (ProcessFile.NodeEntry node : cluster.file().nodes()) {
        Path folder = cluster.directory().resolve(node.name());
        Awaitility.await("the disk of " + node.name())
            .atMost(Duration.ofMinutes(3))
            .ignoreExceptionsInstanceOf(UncheckedIOException.class)
            .untilAsserted(() ->
                assertThat(size(folder.resolve("groups")))
                    .isLessThanOrEqualTo(2 * SoakLoad.LIVE_BYTES));
      }
    }
  }

  private static Sample sample(
      TestCluster cluster, SuiteAdmin admin, SoakLoad load, long roundMillis) throws IOException {
    cluster.awaitCaughtUp();
    ProcessFile file = cluster.file();
    List<String> addresses = new ArrayList<>(List.of(file.balancer().http()));
    List<Long> pids = new ArrayList<>(List.of(file.balancer().pid()));
    for (ProcessFile.NodeEntry node : file.nodes()) {
      addresses.add(node.http());
      pids.add(node.pid());
    }
    List<String> before = metrics(admin, addresses);
    long beginNanos = System.nanoTime();
    for (int i = 0; i < READS; i++) {
      load.read();
    }
    long micros = TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - beginNanos);
    List<String> after = metrics(admin, addresses);
    long resident = 0;
    long descriptors = 0;
    for (long pid : pids) {
      Path process = Path.of("/proc", Long.toString(pid));
      resident +=
          Files.readAllLines(process.resolve("status")).stream()
              .filter(line -> line.startsWith("VmRSS"))
              .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10)
              .sum();
      descriptors += process.resolve("fd").toFile().list().length;
    }
    String steps = "flotilla_state_read_steps_total.*group=\"(g1|etcd)\"";
    return new Sample(
        (sum(after, steps) - sum(before, steps)) / READS,
        micros / READS,
        roundMillis,
        Awaitility.await()
            .pollDelay(Duration.ZERO)
            .ignoreExceptionsInstanceOf(UncheckedIOException.class)
            .until(() -> size(cluster.directory().resolve("n1")), _ -> true),
        sum(after, "jvm_memory_used_bytes.*area=\"heap\""),
        resident - sum(after, "jvm_memory_committed_bytes.*area=\"heap\""),
        descriptors);
  }

  private static List<String> metrics(SuiteAdmin admin, List<String> addresses) {
    return addresses.stream()
        .map(address ->
            Awaitility.await("metrics of " + address)
                .atMost(Duration.ofMinutes(1))
                .pollDelay(Duration.ZERO)
                .until(() -> admin.page(address, "/metrics"), Optional::isPresent)
                .orElseThrow())
        .flatMap(String::lines)
        .toList();
  }

  private static long sum(List<String> metrics, String pattern) {
    return (long)
        metrics.stream()
            .filter(Pattern.compile("^" + pattern).asPredicate())
            .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
            .sum();
  }

  /** Throws {@link UncheckedIOException} if a file is deleted meanwhile. */
  private static long size(Path folder) throws IOException {
    try (Stream<Path> files = Files.walk(folder)) {
      return files.filter(Files::isRegularFile).mapToLong(file -> file.toFile().length()).sum();
    }
  }

  private static long mean(List<Sample> samples, ToLongFunction<Sample> figure) {
    return samples.stream().mapToLong(figure).sum() / samples.size();
  }

  private static String describe(List<Sample> samples) {
    return "reads take %d steps and %d ms, a round %d ms; disk of n1 %d MiB, heap %d MiB, native memory %d MiB, %d descriptors"
        .formatted(
            mean(samples, Sample::steps),
            mean(samples, Sample::readMicros) / 1_000,
            mean(samples, Sample::roundMillis),
            mean(samples, Sample::diskBytes) >> 20,
            mean(samples, Sample::heapBytes) >> 20,
            mean(samples, Sample::nativeBytes) >> 20,
            mean(samples, Sample::descriptors));
  }
}
