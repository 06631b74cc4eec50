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
import dev.flotilla.bench.testbed.Turns;
import dev.flotilla.bench.testbed.Turns.Entrant;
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
 * The benchmark parts that use millions of keys: how the data size affects throughput, and how fast
 * bulk loading is compared with single writes (HTTP form posts).
 */
record DataParts(Testbed testbed, Turns turns, Scale scale) {
  private static final int SMALL_KEYS = 300_000;
  private static final int LARGE_KEYS = 3_000_000;
  private static final int TURN_KEYS = 200_000;
  private static final BulkKeys KEYS = new BulkKeys(256);
  private static final Duration IMPORT_LIMIT = Duration.ofMinutes(2);

  void size() throws IOException, InterruptedException {
    Deployment large = loaded(Kind.LARGE_DATA, LARGE_KEYS);
    Deployment small = loaded(Kind.FLOTILLA, SMALL_KEYS);
    Wrk toLarge = forms(large, LARGE_KEYS);
    Wrk toSmall = forms(small, SMALL_KEYS);
    turns.warmUp(large, EtcdParts.HTTP_WRITES, 45, toLarge::writes);
    turns.warmUp(small, EtcdParts.HTTP_WRITES, 50, toSmall::writes);
    // RocksDB compacts level 0 about every 700,000 writes, and a trial should include several
    // compactions. The large data set gets longer trials, because it is slower and its compactions
    // cost more.
    turns.measure(
        Experiment.SIZE_WRITES,
        40,
        List.of(
            new Entrant(Subject.SMALL_DATA, small, toSmall::writes),
            new Entrant(Subject.LARGE_DATA, large, seconds -> toLarge.writes(3 * seconds))));
    turns.warmUp(small, EtcdParts.HTTP_READS, 15, toSmall::checkedReads);
    turns.warmUp(large, EtcdParts.HTTP_READS, 15, toLarge::checkedReads);
    turns.measure(
        Experiment.SIZE_READS,
        4,
        List.of(
            new Entrant(Subject.SMALL_DATA, small, toSmall::reads),
            new Entrant(Subject.LARGE_DATA, large, toLarge::reads)));
  }

  void batches() throws IOException, InterruptedException {
    Deployment large = loaded(Kind.LARGE_DATA, LARGE_KEYS);
    Deployment small = loaded(Kind.FLOTILLA, SMALL_KEYS);
    Wrk singles = forms(small, Scale.KEYS);
    turns.warmUp(small, EtcdParts.HTTP_WRITES, 50, singles::writes);
    AtomicInteger next = new AtomicInteger(scale.count(LARGE_KEYS));
    int keys = scale.count(TURN_KEYS);
    try (FlotillaClient client = FlotillaClient.connect(large.servers.addresses().get(1))) {
      BulkLoader overHttp = BulkLoader.overHttp(large.address(), KEYS);
      BulkLoader overClient = BulkLoader.overClient(client, KEYS);
      Reading.Generator executeAll = _ -> load(overClient, next.getAndAdd(keys), keys);
      turns.warmUp(large, "executeAll", 0, executeAll);
      turns.measure(
          Experiment.LOADING,
          4,
          List.of(
              new Entrant(Subject.SINGLE_WRITES, small, singles::writes),
              new Entrant(
                  Subject.HTTP_BATCHES, large, _ -> load(overHttp, next.getAndAdd(keys), keys)),
              new Entrant(Subject.EXECUTE_ALL, large, executeAll),
              new Entrant(
                  Subject.IMPORT, large, _ -> importFile(large, next.getAndAdd(keys), keys))));
    }
  }

  private Deployment loaded(Kind kind, int keys) throws IOException, InterruptedException {
    Deployment cluster = testbed.get(kind);
    turns.warmUp(
        cluster,
        "loading",
        0,
        _ -> load(BulkLoader.overHttp(cluster.address(), KEYS), 0, scale.count(keys)));
    return cluster;
  }

  private Wrk forms(Deployment cluster, int keys) {
    return new Wrk(
        cluster.processes, cluster.address(), Wrk.FORM, scale.count(keys), KEYS.valueBytes());
  }

  private static Reading load(BulkLoader loader, int first, int keys)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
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
            "import", "--partial", file.toString(), "--cluster=" + cluster.data());
    long startNanos = System.nanoTime();
    cluster.processes.run("import", command, Map.of(), IMPORT_LIMIT);
    return Reading.of(keys, startNanos, 0);
  }
}
