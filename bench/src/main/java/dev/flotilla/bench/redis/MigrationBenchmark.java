package dev.flotilla.bench.redis;

import dev.flotilla.bench.testbed.BenchWorkspace;
import dev.flotilla.bench.testbed.Benchmark;
import dev.flotilla.bench.testbed.Builds;
import dev.flotilla.bench.testbed.Scale;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The {@code bench/run migration} command, which times the migration of a Redis data set into
 * Flotilla and back. Each result is a ratio of two times from the same run, so there are no
 * repeated rounds.
 */
@Command(
    name = "migration",
    description = {
      "Migrates data from Redis into three groups on three nodes and back, by files and by live copies.",
      "It needs redis-server and redis-cli."
    })
public final class MigrationBenchmark extends Benchmark {
  private static final int FEW_KEYS = 10_000;

  /**
   * The migration methods: RDB file import and export, bootstrapping a new cluster from an RDB file
   * ({@code FOUNDING}), and live copying. A live copy follows the source's writes, prompts the
   * operator to stop the writers, and then finishes.
   */
  private enum Part {
    FILES,
    FOUNDING,
    LIVE
  }

  @Option(names = "--keys", description = "Number of keys, at least 10,000.")
  private int keys = 1_000_000;

  @Option(
      names = "--only",
      split = ",",
      paramLabel = "PART",
      description =
          "The parts to run: files, founding (bootstrapping a cluster from an RDB file) and live.")
  private List<Part> parts = List.of(Part.values());

  public MigrationBenchmark(BenchWorkspace workspace) {
    // The number is the default base port.
    super(workspace, 26_080);
  }

  @Override
  protected Scale validateOptions() {
    require(keys >= FEW_KEYS, "--keys: at least 10,000");
    // One round, at full size.
    return new Scale(1, /* quick= */ false);
  }

  /**
   * Prints a table for each Flotilla build under comparison. A testbed manages one build's
   * processes.
   */
  @Override
  protected int measure(Builds builds) throws IOException, InterruptedException {
    return run(builds, (testbed, _) -> print(table(new MigrationSteps(testbed))));
  }

  private String table(MigrationSteps steps) throws IOException, InterruptedException {
    StringBuilder table =
        new StringBuilder(
            "| step | seconds | against | seconds | ratio |\n| --- | ---: | --- | ---: | ---: |\n");
    steps.fillRedis(keys);
    double save = steps.timeRedis("save");
    double load = steps.timeRedis("debug", "reload", "nosave");
    if (parts.contains(Part.FILES)) {
      steps.startCluster();
      table.append(row("import of the file", steps.importFile(), "Redis's loading", load));
      table.append(row("export as a file", steps.exportFile(), "Redis's SAVE", save));
    }
    if (parts.contains(Part.FOUNDING)) {
      table.append(
          row(
              "founding from the file, until Ready",
              steps.bootstrapFromDump(),
              "Redis's loading",
              load));
    }
    if (parts.contains(Part.LIVE)) {
      List<MigrationSteps.LiveTimes> many = steps.copyInAndOut(keys);
      steps.fillRedis(FEW_KEYS);
      List<MigrationSteps.LiveTimes> few = steps.copyInAndOut(FEW_KEYS);
      for (int i = 0; i < many.size(); i++) {
        String name = "live " + many.get(i).command();
        table.append(
            row(name + ", until the stop", many.get(i).untilPrompt(), "Redis's loading", load));
        table.append(
            row(
                name + ", from the stop to Equal",
                many.get(i).afterStop(),
                "10,000 keys",
                few.get(i).afterStop()));
      }
    }
    return table.toString();
  }

  private static String row(String step, double seconds, String baseline, double baselineSeconds) {
    return "| %s | %.2f | %s | %.2f | %.1f |%n"
        .formatted(step, seconds, baseline, baselineSeconds, seconds / baselineSeconds);
  }
}
