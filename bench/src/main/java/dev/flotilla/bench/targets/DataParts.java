package dev.flotilla.bench.targets;

import dev.flotilla.bench.bulk.BulkKeys;
import dev.flotilla.bench.bulk.BulkLoader;
import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Testbed.Kind;
import dev.flotilla.bench.testbed.TrialRunner;
import dev.flotilla.bench.testbed.TrialRunner.Candidate;
import dev.flotilla.client.FlotillaClient;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The parts of the benchmark suite that use millions of keys: how the data size affects throughput,
 * and how fast bulk loading is compared with single writes (HTTP form posts). The numbers passed to
 * the runner are the lengths of warm-ups and trials in seconds, or 0 for a fixed amount of work. A
 * {@link Reading} is the result of one trial, and a quick run is a smoke test. Each named warm-up
 * runs once per cluster. The small data set is on the default cluster, {@code Kind.FLOTILLA}.
 * Checked reads verify their responses.
 */
record DataParts(Testbed testbed, TrialRunner runner, Scale scale) {
  private static final int SMALL_KEYS = 300_000;
  private static final int LARGE_KEYS = 3_000_000;
  private static final int KEYS_PER_TRIAL = 200_000;
  // Numbered keys with values of 256 bytes.
  private static final BulkKeys KEYS = new BulkKeys(256);
  private static final Duration IMPORT_TIMEOUT = Duration.ofMinutes(2);

  void measureDataSize() throws IOException, InterruptedException {
    Deployment large = preloadedCluster(Kind.LARGE_DATA, LARGE_KEYS);
    Deployment small = preloadedCluster(Kind.FLOTILLA, SMALL_KEYS);
    Wrk toLarge = formLoad(large, LARGE_KEYS);
    Wrk toSmall = formLoad(small, SMALL_KEYS);
    runner.warmUp(large, EtcdParts.HTTP_WRITES_WARM_UP, 45, toLarge::writes);
    runner.warmUp(small, EtcdParts.HTTP_WRITES_WARM_UP, 50, toSmall::writes);
    // RocksDB compacts level 0 about every 700,000 writes, and a trial should include several
    // compactions. The large data set gets longer trials, because it is slower and its compactions
    // cost more.
    runner.measure(
        Experiment.SIZE_WRITES,
        40,
        List.of(
            new Candidate(Subject.SMALL_DATA, small, toSmall::writes),
            new Candidate(Subject.LARGE_DATA, large, seconds -> toLarge.writes(3 * seconds))));
    runner.warmUp(small, EtcdParts.HTTP_READS_WARM_UP, 15, toSmall::checkedReads);
    runner.warmUp(large, EtcdParts.HTTP_READS_WARM_UP, 15, toLarge::checkedReads);
    runner.measure(
        Experiment.SIZE_READS,
        4,
        List.of(
            new Candidate(Subject.SMALL_DATA, small, toSmall::reads),
            new Candidate(Subject.LARGE_DATA, large, toLarge::reads)));
  }

  void measureBulkLoading() throws IOException, InterruptedException {
    Deployment large = preloadedCluster(Kind.LARGE_DATA, LARGE_KEYS);
    Deployment small = preloadedCluster(Kind.FLOTILLA, SMALL_KEYS);
    Wrk singles = formLoad(small, Scale.KEYS);
    runner.warmUp(small, EtcdParts.HTTP_WRITES_WARM_UP, 50, singles::writes);
    AtomicInteger next = new AtomicInteger(scale.reduceIfQuick(LARGE_KEYS));
    int keys = scale.reduceIfQuick(KEYS_PER_TRIAL);
    try (FlotillaClient client = FlotillaClient.connect(large.servers.addresses().get(1))) {
      BulkLoader overHttp = BulkLoader.overHttp(large.address(), KEYS);
      BulkLoader overClient = BulkLoader.overClient(client, KEYS);
      Reading.Generator executeAll = _ -> load(overClient, next.getAndAdd(keys), keys);
      runner.warmUp(large, "executeAll", 0, executeAll);
      runner.measure(
          Experiment.LOADING,
          4,
          List.of(
              new Candidate(Subject.SINGLE_WRITES, small, singles::writes),
              new Candidate(
                  Subject.HTTP_BATCHES, large, _ -> load(overHttp, next.getAndAdd(keys), keys)),
              new Candidate(Subject.EXECUTE_ALL, large, executeAll),
              new Candidate(
                  Subject.IMPORT, large, _ -> importFile(large, next.getAndAdd(keys), keys))));
    }
  }

  private Deployment preloadedCluster(Kind kind, int keys)
      throws IOException, InterruptedException {
    Deployment cluster = testbed.get(kind);
    runner.warmUp(
        cluster,
        "loading",
        0,
        _ -> load(BulkLoader.overHttp(cluster.address(), KEYS), 0, scale.reduceIfQuick(keys)));
    return cluster;
  }

  private Wrk formLoad(Deployment cluster, int keys) {
    return new Wrk(
        cluster.processes,
        cluster.address(),
        Wrk.FORM,
        scale.reduceIfQuick(keys),
        KEYS.valueBytes());
  }

  private static Reading load(BulkLoader loader, int first, int keys)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    // The loader returns how many batches it had to retry, which are reported as failures.
    return Reading.of(keys, startNanos, loader.load(first, first + keys));
  }

  private Reading importFile(Deployment cluster, int first, int keys)
      throws IOException, InterruptedException {
    Path file = cluster.processes.directory().resolve("keys.jsonl");
    try (Writer lines = Files.newBufferedWriter(file)) {
      for (int number = first; number < first + keys; number++) {
        lines.write(KEYS.importLine(KEYS.key(number), number));
      }
    }
    List<String> command =
        testbed.environment.flotilla(
            "import", "--partial", file.toString(), "--cluster=" + cluster.dataDirectory());
    long startNanos = System.nanoTime();
    cluster.processes.run("import", command, Map.of(), IMPORT_TIMEOUT);
    return Reading.of(keys, startNanos, 0);
  }
}
