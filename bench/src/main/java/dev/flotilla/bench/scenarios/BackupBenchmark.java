package dev.flotilla.bench.scenarios;

import dev.flotilla.bench.bulk.BulkKeys;
import dev.flotilla.bench.report.MarkdownText;
import dev.flotilla.bench.report.Sample;
import dev.flotilla.bench.report.Spread;
import dev.flotilla.bench.report.StoredRun;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.testbed.BenchWorkspace;
import dev.flotilla.bench.testbed.Benchmark;
import dev.flotilla.bench.testbed.Builds;
import dev.flotilla.bench.testbed.Converters;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Timing;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code bench/run backup} command, which configures a {@link BackupRun} and compares the
 * results with their performance targets. In the report, {@code up} is the command that starts a
 * cluster, and {@code backup run} archives the log continuously.
 *
 * <p>Each result is a {@link Sample}, whose variant names the measured step. A {@link Scale} is the
 * size of a run, such as its number of rounds, and a testbed manages the processes of one Flotilla
 * build.
 */
@Command(
    name = "backup",
    description = {
      "Measures backups: their speed compared with export and import, their memory usage, incremental backups, and the effect of backup run on writes.",
      "The target is a directory on the nodes' disk, without encryption. The default size needs about 12 GB there. Times include the start of the command's JVM."
    })
public final class BackupBenchmark extends Benchmark {
  private static final int MAX_MEMORY_MIB = 512;

  // By default, 3 rounds of 20 seconds, after 45 seconds of warm-up.
  @Mixin private Timing timing = new Timing(/* rounds= */ 3, /* seconds= */ 20, /* warmup= */ 45);

  @Option(names = "--keys", description = "Number of keys, at least 100.")
  private int keys = 3_000_000;

  @Option(
      names = "--value-bytes",
      paramLabel = "SIZE",
      converter = Converters.Bytes.class,
      description = "Value size in bytes. Values are random letters and digits.")
  private int valueBytes = 256;

  @Option(
      names = "--groups",
      description = "Number of groups, each with three nodes in separate processes.")
  private int groups = 3;

  @Option(
      names = "--clients",
      description = "Number of clients, which write over the native stream as fast as they can.")
  private int clients = 64;

  @Option(
      names = "--save",
      paramLabel = "DIR",
      description = "A new directory in which to save the two backups at the end.")
  private @Nullable Path save;

  public BackupBenchmark(BenchWorkspace workspace) {
    // The number is the default base port.
    super(workspace, 24_080);
  }

  /**
   * Validates the options. One in {@code CHANGED_KEY_STRIDE} keys changes between the two backups,
   * so at least that many are needed.
   */
  @Override
  protected Scale validateOptions() {
    require(
        keys >= BackupRun.CHANGED_KEY_STRIDE, "--keys: at least " + BackupRun.CHANGED_KEY_STRIDE);
    require(
        valueBytes >= 1 && groups >= 1 && clients >= 1,
        "--value-bytes, --groups and --clients: at least 1");
    return timing.scale();
  }

  @Override
  protected int measure(Builds builds) throws IOException, InterruptedException {
    return run(
        builds,
        (testbed, runner) -> {
          Processes commands = testbed.newProcesses("commands");
          Path backups =
              new BackupRun(
                      testbed,
                      runner,
                      commands,
                      timing,
                      keys,
                      new BulkKeys(valueBytes),
                      groups,
                      clients)
                  .run();
          // If several builds are compared, save only the backups of this checkout.
          if (save != null && testbed.environment.checkout().equals(workspace.root())) {
            // Unlike Files.move, mv can move a directory to another file system.
            commands.run(
                "mv",
                List.of("mv", "-T", backups.toString(), save.toAbsolutePath().toString()),
                Map.of(),
                Duration.ofHours(1));
          }
        });
  }

  @Override
  protected String reportAppendix(StoredRun run) {
    Map<String, List<Sample>> byVariant =
        run.samples().stream().collect(Collectors.groupingBy(Sample::variant));
    if (!byVariant.containsKey(BackupRun.RESTORE)) {
      return ""; // The run ended early.
    }
    Function<String, List<Sample>> samplesOf =
        variant -> byVariant.getOrDefault(variant, List.of());
    Sample first = samplesOf.apply(BackupRun.FIRST_BACKUP).getFirst();
    Sample second = samplesOf.apply(BackupRun.SECOND_BACKUP).getFirst();
    Sample restore = samplesOf.apply(BackupRun.RESTORE).getFirst();
    double startSeconds = samplesOf.apply(BackupRun.EMPTY_START).getFirst().seconds();
    double importSeconds = samplesOf.apply(BackupRun.IMPORT).getFirst().seconds();
    double exportSeconds = samplesOf.apply(BackupRun.EXPORT).getFirst().seconds();
    List<Sample> withArchiving = samplesOf.apply(BackupRun.WITH_ARCHIVING);
    List<Sample> withoutArchiving = samplesOf.apply(BackupRun.WITHOUT_ARCHIVING);

    MarkdownText text = new MarkdownText();
    text.table(1, "what", "result", "target", "verdict");
    atLeast(text, "export / backup, in time", exportSeconds / first.seconds(), 5);
    atLeast(
        text,
        "(up + import) / up --restore, in time",
        (startSeconds + importSeconds) / restore.seconds(),
        5);
    if (restore.seconds() > startSeconds) {
      atLeast(
          text,
          "import / (up --restore - up), in time",
          importSeconds / (restore.seconds() - startSeconds),
          5);
    }
    atMost(
        text,
        "peak memory of backup create, MiB",
        first.detail(BackupRun.PEAK_MEMORY_MIB),
        MAX_MEMORY_MIB);
    atMost(
        text,
        "peak memory of backup run, MiB",
        highest(withArchiving, BackupRun.PEAK_MEMORY_MIB),
        MAX_MEMORY_MIB);
    atMost(
        text,
        "peak memory of restore, MiB",
        restore.detail(BackupRun.PEAK_MEMORY_MIB),
        MAX_MEMORY_MIB);
    atMost(
        text,
        "second backup / first, in bytes sent",
        second.detail(BackupRun.SENT_MIB) / first.detail(BackupRun.SENT_MIB),
        0.2);
    Spread.ofRatios(withArchiving, withoutArchiving, Sample::perSecond)
        .ifPresent(ratio ->
            atLeast(
                text, "writes per second with backup run / without, median", ratio.median(), 0.9));
    Spread.ofRatios(withArchiving, withoutArchiving, Sample::p99Millis)
        .ifPresent(
            ratio -> atMost(text, "p99 with backup run / without, median", ratio.median(), 1.5));
    atMost(
        text,
        "greatest lag of the archive, s",
        highest(withArchiving, BackupRun.ARCHIVE_LAG_SECONDS),
        10);
    return text.toString();
  }

  private static double highest(List<Sample> samples, String detail) {
    return Spread.of(samples, sample -> sample.detail(detail)).highest();
  }

  private static void atLeast(MarkdownText text, String title, double result, double limit) {
    text.row(
        title,
        MarkdownText.formatNumber(result),
        "≥ " + MarkdownText.formatNumber(limit),
        result >= limit ? "met" : "missed");
  }

  private static void atMost(MarkdownText text, String title, double result, double limit) {
    text.row(
        title,
        MarkdownText.formatNumber(result),
        "≤ " + MarkdownText.formatNumber(limit),
        result <= limit ? "met" : "missed");
  }
}
