package dev.flotilla.system.soak;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertAll;

import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.SuiteSecurity;
import dev.flotilla.system.cluster.TestCluster;
import dev.flotilla.system.core.CountingWriters;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs {@link MixedClients} on all protocols, and rounds of {@link SoakLoad} beside them. Early on,
 * a group is added, a Redis database is flushed, a backup and an export are taken, a bulk load
 * meets a slow disk, and a machine is killed. No acknowledged write may be lost, no other process
 * may end, and reads and disks must not {@linkplain Ageing age}.
 *
 * <p>{@code -Dflotilla.soak.minutes=60} extends the run to an hour. From 30 minutes on, each
 * process's use of each {@link Resource} must also level off.
 */
@Timeout(value = 25, unit = TimeUnit.HOURS)
final class SoakIT {
  private static final Duration LENGTH =
      Duration.ofMinutes(Integer.getInteger("flotilla.soak.minutes", 0));
  private static final Duration MIN_LENGTH_TO_LEVEL_OFF = Duration.ofMinutes(30);
  private static final Duration REPORT_INTERVAL = Duration.ofMinutes(5);
  private static final int ROUNDS = (int) Math.max(10, LENGTH.dividedBy(Duration.ofSeconds(45)));

  /** The events come early, so that the restarted processes are warm by the third quarter. */
  private static final int ROUNDS_PER_EVENT = Math.max(1, ROUNDS / 20);

  /** A forced collection stops its process, so the live heap is not measured in every round. */
  private static final int ROUNDS_PER_HEAP_SAMPLE = 4;

  /**
   * A log grows to its limit and then shrinks. With the default limit, one such cycle would take
   * longer than a quarter of an hour, and quarters could not be compared.
   */
  static final String SMALL_LOG = "limits.wal-bytes=64MiB";

  private interface Action {
    void run() throws IOException;
  }

  private record Event(String name, Action action) {}

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  private final PacedClients clients = new PacedClients();
  private final UsageHistory history = new UsageHistory();
  private TestCluster cluster;
  private SoakProcesses processes;
  private FlushedDatabase database;
  private SlowDiskLoad bulkLoad;

  @BeforeEach
  void start() throws IOException {
    bulkLoad = new SlowDiskLoad(temp);
    cluster =
        ClusterBuilder.in(temp.resolve("data"))
            .up(bulkLoad.variables(), "--processes", "--groups", "1", "--set", SMALL_LOG);
    processes = new SoakProcesses(cluster);
    database = new FlushedDatabase(redisAddress());
  }

  private String redisAddress() {
    return requireNonNull(cluster.file().balancer().redis());
  }

  @AfterEach
  void stop() throws IOException {
    clients.close();
    if (cluster != null) {
      cluster.close();
    }
  }

  @Test
  void nothingIsLostAndNothingKeepsGrowing(TestReporter figures) throws Exception {
    try (SoakLoad load = new SoakLoad(cluster.file());
        CountingWriters counters = startCounters()) {
      load.writeStableKeys();
      MixedClients.start(clients, cluster.file().balancer(), database);
      clients.awaitProgress();
      Ageing ageing = new Ageing(cluster, load);
      SoakEvents events = new SoakEvents(cluster, processes, clients, counters);
      runRounds(load, ageing, schedule(events), figures);
      figures.publishEntry(
          "means of the third and the last quarter\n" + history.quartersTable() + ageing.figures());

      // The checks are independent, so that one failure does not hide the results of a long run.
      assertAll(
          () -> figures.publishEntry("counters: " + counters.finish()),
          clients::finish,
          load::assertStableKeysAreIntact,
          ageing::assertReadsCostAtMostTwiceAsMuch,
          ageing::assertDisksHoldAtMostTwiceTheLiveData,
          processes::assertAllAlive,
          () -> {
            if (LENGTH.compareTo(MIN_LENGTH_TO_LEVEL_OFF) >= 0) {
              history.assertLevelsOff();
            }
          });
    }
  }

  private CountingWriters startCounters() {
    return new CountingWriters(
        SuiteSecurity.client(cluster.addresses().toArray(String[]::new))
            .timeout(Duration.ofSeconds(60))
            .connect(),
        "counters/",
        Duration.ofSeconds(1));
  }

  private void runRounds(SoakLoad load, Ageing ageing, Queue<Event> events, TestReporter figures)
      throws IOException, InterruptedException {
    long startNanos = System.nanoTime();
    Duration nextReport = REPORT_INTERVAL;
    for (int round = 0; round < ROUNDS; round++) {
      if (round > 0 && round % ROUNDS_PER_EVENT == 0 && !events.isEmpty()) {
        Event event = events.remove();
        Duration begin = since(startNanos);
        event.action().run();
        figures.publishEntry(
            "%s to %s: %s".formatted(clock(begin), clock(since(startNanos)), event.name()));
      }
      long beginNanos = System.nanoTime();
      load.round(round);
      measure(ageing, since(beginNanos), round % ROUNDS_PER_HEAP_SAMPLE == 1);

      Duration roundEnd = LENGTH.multipliedBy(round + 1).dividedBy(ROUNDS);
      TimeUnit.NANOSECONDS.sleep(roundEnd.minus(since(startNanos)).toNanos());
      processes.assertAllAlive();
      clients.assertHealthy();
      if (round == ROUNDS - 1 || roundEnd.compareTo(nextReport) >= 0) {
        nextReport = nextReport.plus(REPORT_INTERVAL);
        figures.publishEntry(report(round + 1, since(startNanos)));
      }
    }
  }

  /** The group comes first, so that the other events involve two groups. */
  private Queue<Event> schedule(SoakEvents events) {
    return new ArrayDeque<>(
        List.of(
            new Event("a group was added", events::addGroup),
            new Event("a database was flushed", database::flush),
            new Event("a backup was verified", () -> events.backUp(temp.resolve("backups"))),
            new Event("the keys were exported", events::export),
            new Event("a bulk load ran on a slow disk", () -> bulkLoad.run(redisAddress())),
            new Event("a machine was killed and restarted", events::killMachine)));
  }

  private void measure(Ageing ageing, Duration round, boolean withLiveHeap) {
    processes.assertAllAlive();
    clients.whilePaused(() -> ageing.sample(round));
    history.add(processes.usage(withLiveHeap));
  }

  private String report(int rounds, Duration elapsed) {
    return "%s, after %d rounds; %.2f cores since the last report%n%s%s"
        .formatted(
            clock(elapsed),
            rounds,
            processes.coresSinceLastCall(),
            history.latestTable(),
            clients.table());
  }

  private static String clock(Duration elapsed) {
    return "%d:%02d".formatted(elapsed.toMinutes(), elapsed.toSecondsPart());
  }

  private static Duration since(long nanos) {
    return Duration.ofNanos(System.nanoTime() - nanos);
  }
}
