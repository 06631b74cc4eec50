package dev.flotilla.bench.scenarios;

import dev.flotilla.bench.bulk.BulkKeys;
import dev.flotilla.bench.client.FlotillaDrivers;
import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.client.Trial.Cell;
import dev.flotilla.bench.client.TurnClient;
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
import dev.flotilla.bench.testbed.Turns;
import dev.flotilla.bench.testbed.Turns.Entrant;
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
 * @param turns runs the measurements and stores the results
 * @param commands runs the CLI commands. Its directory holds the data files and backups, and
 *     outlives the cluster
 */
record BackupRun(
    Testbed testbed,
    Turns turns,
    Processes commands,
    Timing timing,
    int keys,
    BulkKeys values,
    int groups,
    int clients) {
  /** One in this many keys is changed between the two backups. */
  static final int CHANGED_STEP = 100;

  // The variant labels of the samples.
  static final String UP = "up";
  static final String IMPORT = "import";
  static final String EXPORT = "export";
  static final String FIRST = "backup create";
  static final String SECOND = "backup create after 1 % changed";
  static final String RESTORE = "up --restore";
  static final String WITHOUT = "without backup run";
  static final String WITH = "with backup run";

  // The column headings of the samples' additional metrics.
  static final String PEAK = "command's peak memory, MiB";
  static final String SENT = "sent, MiB";
  static final String LAG = "greatest lag, s";

  private static final String TIME = "time, s";
  private static final double MIB = 1 << 20;
  private static final double LEAD_IN_SECONDS = 3;
  private static final Duration FAST_PERIOD = Duration.ofMillis(50);
  private static final Duration SLOW_PERIOD = Duration.ofMillis(250);
  private static final Duration COMMAND_LIMIT = Duration.ofHours(2);

  /**
   * Matches the name of an archived log segment, which ends with the timestamp of the segment's
   * newest consistent cut (a restorable point across all groups).
   */
  private static final Pattern SEGMENT = Pattern.compile(".*-.*-.*-(\\d+)");

  /** Runs the benchmark and returns the directory with the two backups. */
  Path run() throws IOException, InterruptedException {
    Path all = linesForImport("all.jsonl", 1, 0);
    Path changed = linesForImport("changed.jsonl", CHANGED_STEP, keys);
    Path backups = file("backups");
    Deployment cluster = start(Experiment.EMPTY_START, UP, 1, "--groups=" + groups);
    copy(cluster, IMPORT, _ -> importLines(cluster, all));
    copy(cluster, EXPORT, _ -> command(cluster, all, "export"));
    copy(cluster, FIRST, _ -> backUp(cluster, backups));
    importLines(cluster, changed);
    copy(cluster, SECOND, _ -> backUp(cluster, backups));
    compareWrites(cluster);
    testbed.keepOnly(Set.of());

    Deployment restored =
        start(Experiment.COPIES, RESTORE, keys, "--groups=" + groups, "--restore=" + backups);
    int last = keys - 1;
    command(restored, file("output"), "get", key(last));
    String expected = values.value(last % CHANGED_STEP == 0 ? last + keys : last);
    if (!Files.readString(file("output")).strip().equals(expected)) {
      throw new IOException("the restored cluster has another " + key(last));
    }
    testbed.keepOnly(Set.of());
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
  private Path linesForImport(String name, int step, int shift) throws IOException {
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
          try (Gauge peak = new Gauge(SLOW_PERIOD, BackupRun::peakOfRestore)) {
            testbed.up(options);
            return timed(operations, startNanos, peak);
          }
        };
    turns.single(experiment, new Entrant(Subject.FLOTILLA, variant, List.of(), up));
    return testbed.get(Kind.SERVERS);
  }

  private static long peakOfRestore() {
    return ProcessHandle.current()
        .descendants()
        .filter(process -> process.info().commandLine().orElse("").contains("Main restore "))
        .mapToLong(process -> ProcessUsage.of(process.pid()).peakBytes())
        .sum();
  }

  private Reading importLines(Deployment cluster, Path file)
      throws IOException, InterruptedException {
    return command(cluster, file("output"), "import", "--partial", file.toString());
  }

  private void copy(Deployment cluster, String variant, Reading.Generator command)
      throws IOException, InterruptedException {
    turns.single(Experiment.COPIES, new Entrant(variant, cluster, command));
  }

  private Reading backUp(Deployment cluster, Path target) throws IOException, InterruptedException {
    Reading reading =
        command(cluster, file("output"), "backup", "create", target.toString(), "--output=json");
    JsonNode sent =
        JsonMapper.shared().readTree(Files.readString(file("output"))).findPath("sentBytes");
    return reading.with(SENT, sent.asLong() / MIB);
  }

  /**
   * Runs a CLI command to completion, and measures its peak memory and its rate, assuming that it
   * processes all keys.
   */
  private Reading command(Deployment cluster, Path output, String... arguments)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    Process process = commands.startInto(output, arguments[0], testbed.command(cluster, arguments));
    try (Gauge peak = new Gauge(FAST_PERIOD, () -> ProcessUsage.of(process.pid()).peakBytes())) {
      if (!process.waitFor(COMMAND_LIMIT) || process.exitValue() != 0) {
        throw new IOException("flotilla " + String.join(" ", arguments) + " has failed");
      }
      return timed(keys, startNanos, peak);
    }
  }

  private static Reading timed(int operations, long startNanos, Gauge peakBytes) {
    Reading reading = Reading.of(operations, startNanos, 0);
    return reading.with(TIME, reading.seconds()).with(PEAK, peakBytes.highest() / MIB);
  }

  private void compareWrites(Deployment cluster) throws IOException, InterruptedException {
    TurnClient client = testbed.writer(cluster, values.valueBytes());
    Cell writes = new Cell(FlotillaDrivers.STREAM, Mix.SET, clients);
    client.run(writes, timing.warmup, 1);
    Reading.Generator load =
        _ -> client.run(writes, LEAD_IN_SECONDS, timing.seconds).requireNoFailures();
    turns.rotate(
        List.of(WITHOUT, WITH),
        (round, variant) -> {
          if (variant.equals(WITH)) {
            takeWhileArchiving(cluster, round, load);
          } else {
            take(round, new Entrant(WITHOUT, cluster, load));
          }
        });
  }

  private void take(int round, Entrant entrant) throws IOException, InterruptedException {
    turns.add(List.of(turns.take(Experiment.ARCHIVING, round, timing.wholeSeconds(), entrant)));
  }

  /**
   * Measures the load while the backup service archives the log, starting after the service's first
   * backup.
   */
  private void takeWhileArchiving(Deployment cluster, int round, Reading.Generator load)
      throws IOException, InterruptedException {
    ArchiveProcess service = ArchiveProcess.start(testbed, cluster);
    Path target = service.target();
    Reading.Generator watched =
        seconds -> {
          // Until the archive has a segment, its lag is counted from the start of the load.
          long startMillis = System.currentTimeMillis();
          try (Gauge lag =
              new Gauge(
                  SLOW_PERIOD,
                  () -> System.currentTimeMillis() - newestCut(target).orElse(startMillis))) {
            return load.run(seconds)
                .with(LAG, lag.highest() / 1e3)
                .with(PEAK, ProcessUsage.of(service.process().pid()).peakBytes() / MIB);
          }
        };
    take(round, new Entrant(WITH, cluster, watched));
    service.stop();
  }

  /** Returns the time, in epoch milliseconds, up to which all writes are archived. */
  private static OptionalLong newestCut(Path target) {
    return children(target.toFile())
        .flatMap(generation -> children(new File(generation, "log")))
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
  private static Stream<File> children(File folder) {
    return Stream.ofNullable(folder.listFiles()).flatMap(Arrays::stream);
  }

  /** Samples a value periodically and keeps the maximum. */
  private static final class Gauge implements AutoCloseable {
    private final AtomicLong highest = new AtomicLong();
    private final Repeated readings;

    Gauge(Duration period, LongSupplier figure) {
      readings =
          new Repeated(period, () -> highest.accumulateAndGet(figure.getAsLong(), Math::max));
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
