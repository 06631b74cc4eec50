package dev.flotilla.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.system.cluster.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;

/** Checks that the keys which {@link SoakLoad} has deleted neither slow reads nor fill disks. */
final class Ageing {
  private static final int READS = 30;
  private static final Pattern READ_STEPS =
      Pattern.compile("^flotilla_state_read_steps_total.*group=\"(g1|g2|etcd)\"");

  /**
   * The measurements after a round.
   *
   * @param steps the records and tombstones that {@link SoakLoad#read} iterates over
   */
  private record Sample(long steps, long readMicros, long roundMillis) {}

  private final TestCluster cluster;
  private final SoakLoad load;
  private final List<Sample> samples = new ArrayList<>();

  Ageing(TestCluster cluster, SoakLoad load) {
    this.cluster = cluster;
    this.load = load;
  }

  /** Measures the reads after a round. The nodes count the steps of all clients together. */
  void sample(Duration round) {
    cluster.awaitCaughtUp();
    long stepsBefore = readSteps();
    long beginNanos = System.nanoTime();
    for (int i = 0; i < READS; i++) {
      load.read();
    }
    long micros = TimeUnit.NANOSECONDS.toMicros(System.nanoTime() - beginNanos);
    samples.add(new Sample((readSteps() - stepsBefore) / READS, micros / READS, round.toMillis()));
  }

  private long readSteps() {
    return (long)
        cluster.file().nodes().stream()
            .flatMap(node -> metrics(node.http()).lines())
            .filter(READ_STEPS.asPredicate())
            .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
            .sum();
  }

  private String metrics(String address) {
    return Awaitility.await("metrics of " + address)
        .atMost(Duration.ofMinutes(1))
        .pollDelay(Duration.ZERO)
        .until(() -> cluster.admin().page(address, "/metrics"), Optional::isPresent)
        .orElseThrow();
  }

  void assertReadsCostAtMostTwiceAsMuch() {
    assertThat(mean(lastTenth(), Sample::steps))
        .isPositive()
        .isLessThanOrEqualTo(2 * mean(firstTenth(), Sample::steps));
  }

  /** A node's log is not counted. */
  void assertDisksHoldAtMostTwiceTheLiveData() {
    for (ProcessFile.NodeEntry node : cluster.file().nodes()) {
      Path groups = cluster.directory().resolve(node.name()).resolve("groups");
      Awaitility.await("the disk of " + node.name())
          .atMost(Duration.ofMinutes(3))
          .untilAsserted(() ->
              assertThat(SoakProcesses.size(groups, _ -> true))
                  .isLessThanOrEqualTo(2 * SoakLoad.LIVE_BYTES));
    }
  }

  String figures() {
    return "first tenth: %s%nlast tenth:  %s"
        .formatted(describe(firstTenth()), describe(lastTenth()));
  }

  private List<Sample> firstTenth() {
    return samples.subList(0, samples.size() / 10);
  }

  private List<Sample> lastTenth() {
    return samples.subList(samples.size() - firstTenth().size(), samples.size());
  }

  private static long mean(List<Sample> samples, ToLongFunction<Sample> figure) {
    return samples.stream().mapToLong(figure).sum() / samples.size();
  }

  private static String describe(List<Sample> samples) {
    return "reads take %d steps and %d ms, a round %d ms"
        .formatted(
            mean(samples, Sample::steps),
            mean(samples, Sample::readMicros) / 1_000,
            mean(samples, Sample::roundMillis));
  }
}
