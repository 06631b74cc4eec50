package dev.flotilla.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongFunction;
import java.util.function.ToDoubleFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.slf4j.LoggerFactory;

/**
 * Prints a table of what a bystander feels of each kind of long work, to compare two versions of
 * the scheduler. {@code -Dflotilla.maintenance.seeds=5} prints the medians of several runs. The
 * simulator has no garbage collector, no JIT and no shortage of cores.
 */
@Tag("slow")
final class LongWorkSimulationTest {
  private static final long SEEDS = Long.getLong("flotilla.maintenance.seeds", 1);

  @Test
  void theBystandersP99StaysBelow50MillisecondsBesideEachWork(TestReporter reporter) {
    ((Logger) LoggerFactory.getLogger("dev.flotilla")).setLevel(Level.OFF);
    Map<String, LongFunction<SimulatedBystander>> rows = new LinkedHashMap<>();
    rows.put("nothing", LongWorkRuns::nothing);
    rows.put("KEYS", LongWorkRuns::keys);
    rows.put("ZUNIONSTORE", LongWorkRuns::largeCommand);
    rows.put("an export", LongWorkRuns::export);
    rows.put("a mass expiry", LongWorkRuns::expiry);
    rows.put("FLUSHDB", LongWorkRuns::flush);
    rows.put("a move", LongWorkRuns::move);
    rows.put("a prefix is deleted", LongWorkRuns::prefixDelete);
    rows.put("a node returns", CatchUpRuns::returnBesideBystander);
    rows.put("files are sent, as for a backup", AdminWorkRuns::sendSnapshot);

    Map<String, Double> p99s = new LinkedHashMap<>();
    StringBuilder table = new StringBuilder("| meanwhile | took, s | mean, ms | p99, ms |\n");
    table.append("| --- | ---: | ---: | ---: |\n");
    rows.forEach((name, run) -> {
      List<SimulatedBystander> runs = LongStream.rangeClosed(1, SEEDS).mapToObj(run).toList();
      p99s.put(name, median(runs, each -> each.percentileNanos(99) / 1e6));
      table.append(
          String.format(
              Locale.ROOT,
              "| %s | %.2f | %.1f | %.1f |\n",
              name,
              median(runs, each -> each.measuredNanos() / 1e9),
              median(runs, each -> each.meanNanos() / 1e6),
              p99s.get(name)));
    });
    reporter.publishEntry("\n" + table);

    assertThat(p99s).allSatisfy((name, millis) -> assertThat(millis).as(name).isLessThan(50));
  }

  private static double median(
      List<SimulatedBystander> runs, ToDoubleFunction<SimulatedBystander> value) {
    return runs.stream().mapToDouble(value).sorted().toArray()[runs.size() / 2];
  }
}
