package dev.flotilla.bench.scenarios;

import dev.flotilla.bench.bulk.BulkKeys;
import dev.flotilla.bench.client.FlotillaDrivers;
import dev.flotilla.bench.client.LoadClient;
import dev.flotilla.bench.client.LocalLoadClient.LoadCase;
import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.load.Mix;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.server.ProcessUsage;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.testbed.ArchiveProcess;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Testbed.Kind;
import dev.flotilla.bench.testbed.Timing;
import dev.flotilla.bench.testbed.TrialRunner;
import dev.flotilla.bench.testbed.TrialRunner.Candidate;
import java.io.File;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * One run of the backup benchmark. The run times an import, an export and two backups of a cluster,
 * measures writes with and without continuous log archiving ({@code backup run}), and times a
 * restore.
 *
 * <p>A {@link Candidate} pairs a system with a load, and a {@link Reading} is the result of running
 * that load once. Commands that copy all keys are reported under {@link Experiment#COPIES}.
 *
 * @param testbed starts the clusters, and stops those that are discarded
 * @param runner runs the measurements and stores the results
 * @param commands runs the CLI commands. Its directory holds the data files and backups, and
 *     outlives the cluster
 * @param values generates each value from a number
 */
record BackupRun(
    Testbed testbed,
    TrialRunner runner,
    Processes commands,
    Timing timing,
    int keys,
    BulkKeys values,
    int groups,
    int clients) {
  /** One in this many keys is changed between the two backups. */
  static final int CHANGED_KEY_STRIDE = 100;

  // The labels (variants) under which the results are stored. "up" is the command that starts a
  // cluster.
  static final String EMPTY_START = "up";
  static final String IMPORT = "import";
  static final String EXPORT = "export";
  static final String FIRST_BACKUP = "backup create";
  static final String SECOND_BACKUP = "backup create after 1 % changed";
  static final String RESTORE = "up --restore";
  static final String WITHOUT_ARCHIVING = "without backup run";
  static final String WITH_ARCHIVING = "with backup run";

  // The column headings of the samples' additional metrics.
  static final String PEAK_MEMORY_MIB = "command's peak memory, MiB";
  static final String SENT_MIB = "sent, MiB";
  static final String ARCHIVE_LAG_SECONDS = "greatest lag, s";

  private static final String TIME = "time, s";
  private static final double MIB = 1 << 20;

  /** How long the load runs before each measurement begins. */
  private static final double LEAD_IN_SECONDS = 3;

  private static final Duration FAST_SAMPLING_PERIOD = Duration.ofMillis(50);
  private static final Duration SLOW_SAMPLING_PERIOD = Duration.ofMillis(250);
  private static final Duration COMMAND_TIMEOUT = Duration.ofHours(2);

  /**
   * Matches the name of an archived log segment, which ends with the timestamp of the segment's
   * newest consistent cut (a restorable point across all groups).
   */
  private static final Pattern SEGMENT = Pattern.compile(".*-.*-.*-(\\d+)");

  /** Runs the benchmark and returns the directory with the two backups. */
  Path run() throws IOException, InterruptedException {
    Path all = writeImportFile("all.jsonl", 1, 0);
    Path changed = writeImportFile("changed.jsonl", CHANGED_KEY_STRIDE, keys);
    Path backups = file("backups");
    Deployment cluster = start(Experiment.EMPTY_START, EMPTY_START, 1, "--groups=" + groups);
    measureCommand(cluster, IMPORT, _ -> importLines(cluster, all));
    measureCommand(cluster, EXPORT, _ -> command(cluster, all, "export"));
    measureCommand(cluster, FIRST_BACKUP, _ -> backUp(cluster, backups));
    importLines(cluster, changed);
    measureCommand(cluster, SECOND_BACKUP, _ -> backUp(cluster, backups));
    compareWrites(cluster);
    testbed.discardAllExcept(Set.of());

    Deployment restored =
        start(Experiment.COPIES, RESTORE, keys, "--groups=" + groups, "--restore=" + backups);
    int last = keys - 1;
    command(restored, file("output"), "get", key(last));
    String expected = values.value(last % CHANGED_KEY_STRIDE == 0 ? last + keys : last);
    if (!Files.readString(file("output")).strip().equals(expected)) {
      throw new IOException("the restored cluster has another " + key(last));
    }
    testbed.discardAllExcept(Set.of());
    return backups;
  }

  private Path file(String name) {
    return commands.directory().resolve(name);
  }

  private static String key(int number) {
    return "key-%08d".formatted(number);
  }

  /**
   * Writes an import file with every {@code step}-th key.
   *
   * @param shift the offset that is added to a key's number to generate its value
   */
  private Path writeImportFile(String name, int step, int shift) throws IOException {
    try (Writer lines = Files.newBufferedWriter(file(name))) {
      for (int number = 0; number < keys; number += step) {
        lines.write(values.importLine(key(number), number + shift));
      }
    }
    return file(name);
  }

  /**
   * Starts a cluster, and measures the startup time and the peak memory of any restore subprocess.
   */
  private Deployment start(Experiment experiment, String variant, int operations, String... options)
      throws IOException, InterruptedException {
    Reading.Generator up =
        _ -> {
          long startNanos = System.nanoTime();
          try (PeakGauge peak = new PeakGauge(SLOW_SAMPLING_PERIOD, BackupRun::restorePeakBytes)) {
            testbed.startFlotilla(options);
            return timed(operations, startNanos, peak);
          }
        };
    runner.measureOneOff(experiment, new Candidate(Subject.FLOTILLA, variant, List.of(), up));
    // The testbed registers a cluster that was started with custom options as SERVERS.
    return testbed.get(Kind.SERVERS);
  }

  private static long restorePeakBytes() {
    return ProcessHandle.current()
        .descendants()
        .filter(process -> process.info().commandLine().orElse("").contains("Main restore "))
        .mapToLong(process -> ProcessUsage.of(process.pid()).peakBytes())
        .sum();
  }

  private Reading importLines(Deployment cluster, Path file)
      throws IOException, InterruptedException {
    // With --partial, the import accepts a file that is not a complete export.
    return command(cluster, file("output"), "import", "--partial", file.toString());
  }

  private void measureCommand(Deployment cluster, String variant, Reading.Generator command)
      throws IOException, InterruptedException {
    runner.measureOneOff(Experiment.COPIES, new Candidate(variant, cluster, command));
  }

  private Reading backUp(Deployment cluster, Path backupDirectory)
      throws IOException, InterruptedException {
    Reading reading =
        command(
            cluster,
            file("output"),
            "backup",
            "create",
            backupDirectory.toString(),
            "--output=json");
    JsonNode sent =
        JsonMapper.shared().readTree(Files.readString(file("output"))).findPath("sentBytes");
    return reading.withDetail(SENT_MIB, sent.asLong() / MIB);
  }

  /**
   * Runs a CLI command to completion, and measures its peak memory and its rate, assuming that it
   * processes all keys.
   */
  private Reading command(Deployment cluster, Path output, String... arguments)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    Process process =
        commands.startWithOutputFile(output, arguments[0], testbed.command(cluster, arguments));
    try (PeakGauge peak =
        new PeakGauge(FAST_SAMPLING_PERIOD, () -> ProcessUsage.of(process.pid()).peakBytes())) {
      if (!process.waitFor(COMMAND_TIMEOUT) || process.exitValue() != 0) {
        throw new IOException("flotilla " + String.join(" ", arguments) + " has failed");
      }
      return timed(keys, startNanos, peak);
    }
  }

  private static Reading timed(int operations, long startNanos, PeakGauge peakBytes) {
    Reading reading = Reading.of(operations, startNanos, 0);
    return reading
        .withDetail(TIME, reading.seconds())
        .withDetail(PEAK_MEMORY_MIB, peakBytes.highest() / MIB);
  }

  private void compareWrites(Deployment cluster) throws IOException, InterruptedException {
    LoadClient client = testbed.startWriteClient(cluster, values.valueBytes());
    LoadCase writes = new LoadCase(FlotillaDrivers.NATIVE_GRPC, Mix.SET, clients);
    client.run(writes, timing.warmup, 1);
    Reading.Generator load =
        _ -> client.run(writes, LEAD_IN_SECONDS, timing.seconds).requireNoFailures();
    runner.runRoundRobin(
        List.of(WITHOUT_ARCHIVING, WITH_ARCHIVING),
        (round, variant) -> {
          if (variant.equals(WITH_ARCHIVING)) {
            runTrialWhileArchiving(cluster, round, load);
          } else {
            runTrial(round, new Candidate(WITHOUT_ARCHIVING, cluster, load));
          }
        });
  }

  private void runTrial(int round, Candidate candidate) throws IOException, InterruptedException {
    runner.add(
        List.of(runner.runTrial(Experiment.ARCHIVING, round, timing.wholeSeconds(), candidate)));
  }

  /**
   * Measures the load while the backup service ({@code backup run}) archives the log, starting
   * after the service's first backup.
   */
  private void runTrialWhileArchiving(Deployment cluster, int round, Reading.Generator load)
      throws IOException, InterruptedException {
    ArchiveProcess service = ArchiveProcess.start(testbed, cluster);
    Path backupDirectory = service.target();
    Reading.Generator instrumented =
        seconds -> {
          // Until the archive has a segment, its lag is counted from the start of the load.
          long startMillis = System.currentTimeMillis();
          try (PeakGauge lag =
              new PeakGauge(
                  SLOW_SAMPLING_PERIOD,
                  () ->
                      System.currentTimeMillis()
                          - archivedUntilMillis(backupDirectory).orElse(startMillis))) {
            return load.run(seconds)
                .withDetail(ARCHIVE_LAG_SECONDS, lag.highest() / 1e3)
                .withDetail(
                    PEAK_MEMORY_MIB, ProcessUsage.of(service.process().pid()).peakBytes() / MIB);
          }
        };
    runTrial(round, new Candidate(WITH_ARCHIVING, cluster, instrumented));
    service.stop();
  }

  /** Returns the time, in epoch milliseconds, up to which all writes are archived. */
  private static OptionalLong archivedUntilMillis(Path backupDirectory) {
    return children(backupDirectory.toFile())
        .flatMap(subdirectory -> children(new File(subdirectory, "log")))
        .flatMap(BackupRun::children)
        .map(segment -> SEGMENT.matcher(segment.getName()))
        .filter(Matcher::matches)
        .mapToLong(name -> Long.parseLong(name.group(1)))
        .max();
  }

  /**
   * Lists a directory. Unlike {@code Files.walk}, this tolerates concurrent renames by the backup
   * service.
   */
  private static Stream<File> children(File directory) {
    return Stream.ofNullable(directory.listFiles()).flatMap(Arrays::stream);
  }

  /** Samples a value periodically and keeps the maximum. */
  private static final class PeakGauge implements AutoCloseable {
    private final AtomicLong highest = new AtomicLong();
    private final BackgroundRepeater readings;

    PeakGauge(Duration period, LongSupplier metric) {
      readings =
          new BackgroundRepeater(
              period, () -> highest.accumulateAndGet(metric.getAsLong(), Math::max));
    }

    long highest() {
      return highest.get();
    }

    @Override
    public void close() throws IOException {
      readings.close();
    }
  }
}
