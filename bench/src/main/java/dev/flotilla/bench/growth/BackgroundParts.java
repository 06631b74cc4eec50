package dev.flotilla.bench.growth;

import dev.flotilla.bench.bulk.BulkKeys;
import dev.flotilla.bench.bulk.BulkLoader;
import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.client.SystemDrivers;
import dev.flotilla.bench.load.Dataset;
import dev.flotilla.bench.protocol.FormProtocol;
import dev.flotilla.bench.report.GrowthTrial;
import dev.flotilla.bench.server.GroupsApi;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.testbed.ArchiveProcess;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Measures moves (slot migrations), backups, continuous log archiving and exports on a preloaded
 * cluster: how fast they are, and how much they slow concurrent writes (HTTP form posts). Each
 * {@code measure} method without parameters is one part of the benchmark. {@code run.runner()}
 * schedules the trials (measured runs), each of which yields a {@code Reading}, and {@code
 * awaitQuiet} lets earlier trials' compactions finish. A {@code BACKUP_BESIDE_} trial is the backup
 * whose speed is the baseline for a move or an export.
 */
final class BackgroundParts {
  private static final BulkKeys KEYS_WITH_256_BYTE_VALUES = new BulkKeys(256);
  private static final double LEAD_IN_SECONDS = 2;
  private static final Duration COMMAND_TIMEOUT = Duration.ofHours(1);
  private static final String MIB_PER_SECOND_COLUMN = "keys and values, MiB a second";

  private final GrowthRun run;
  private final Deployment cluster;
  private final GroupsApi groups;
  private final WriteLoad writes;

  BackgroundParts(GrowthRun run) throws IOException, InterruptedException {
    this.run = run;
    this.cluster = run.warmCluster();
    String balancer = cluster.address();
    this.groups = new GroupsApi(balancer);
    // The drivers are the load generator's HTTP clients.
    this.writes =
        new WriteLoad(
            new FormProtocol(balancer)
                .drivers(SystemDrivers.address(balancer), SystemDrivers.TIMEOUT),
            new Dataset("bench-", run.keys(), KEYS_WITH_256_BYTE_VALUES.valueBytes()),
            Scale.CLIENTS,
            LEAD_IN_SECONDS);
  }

  private void preload() throws IOException, InterruptedException {
    // The parts share the cluster, so only the first one fills it.
    if (cluster.completedWarmUps.add("filling")) {
      BulkLoader.overHttp(cluster.address(), KEYS_WITH_256_BYTE_VALUES).load(0, run.keys());
      double rate = writes.run(run.shortWarmUpSeconds()).perSecond();
      run.testbed().log.print("filled with %,d keys, %,.0f writes a second", run.keys(), rate);
    }
  }

  /**
   * Measures slot migration. Each round adds a group under load, and removes it again without load.
   */
  void measureMove() throws IOException, InterruptedException {
    // Warm up the migration code while the cluster has few keys, which is quick.
    groups.add("first");
    groups.await("the first group is added", GroupsApi.Progress::done);
    groups.remove("first");
    groups.await("the first group is removed", GroupsApi.Progress::done);
    preload();
    run.runner()
        .runRounds(
            run.timing().rounds,
            round -> {
              String group = "added" + round;
              measureWrites(GrowthTrial.BEFORE_MOVE, round);
              run.runToCompletion(
                  GrowthTrial.DURING_MOVE, round, cluster, _ -> addUnderLoad(group));
              measureWrites(GrowthTrial.AFTER_MOVE, round);
              run.awaitQuiet(cluster);
              run.runToCompletion(GrowthTrial.IDLE_MOVE, round, cluster, _ -> remove(group));
              groups.await("the empty group is removed", GroupsApi.Progress::done);
              measureCopy(GrowthTrial.BACKUP_BESIDE_MOVE, round);
            });
  }

  private Reading addUnderLoad(String group) throws IOException, InterruptedException {
    // Compares the cluster's estimate of the remaining time with the actual time.
    MoveForecast forecast = new MoveForecast();
    Reading reading =
        writes.measureDuring(() -> {
          long startNanos = System.nanoTime();
          groups.add(group);
          groups.await(
              "the group has its slots",
              progress -> {
                forecast.recordProgress(
                    (System.nanoTime() - startNanos) / 1e9, progress.secondsLeft());
                return progress.done();
              });
        });
    return forecast.addTo(reading);
  }

  private Reading remove(String group) throws IOException, InterruptedException {
    long keys = groups.keyCount(group);
    long startNanos = System.nanoTime();
    groups.remove(group);
    // Unlike done, hasMoved does not wait for the empty group to be removed.
    groups.await("the group has no slots", GroupsApi.Progress::hasMoved);
    return copyRate(keys, startNanos);
  }

  void measureBackup() throws IOException, InterruptedException {
    preload();
    run.runner()
        .runRoundRobin(
            List.of(GrowthTrial.WITHOUT_BACKUP, GrowthTrial.DURING_BACKUP),
            (round, kind) -> {
              if (kind == GrowthTrial.WITHOUT_BACKUP) {
                measureWrites(kind, round);
                return;
              }
              Processes commands = run.testbed().newProcesses("backup");
              run.awaitQuiet(cluster);
              run.runToCompletion(
                  kind, round, cluster, _ -> writes.measureDuring(() -> backUp(commands)));
              run.testbed().discard(commands);
            });
  }

  void measureArchiving() throws IOException, InterruptedException {
    preload();
    run.runner()
        .runRoundRobin(
            List.of(GrowthTrial.WITHOUT_ARCHIVE, GrowthTrial.DURING_ARCHIVE),
            (round, kind) -> {
              if (kind == GrowthTrial.WITHOUT_ARCHIVE) {
                measureWrites(kind, round);
                return;
              }
              ArchiveProcess service = ArchiveProcess.start(run.testbed(), cluster);
              measureWrites(kind, round);
              service.requireAlive();
              service.stop();
            });
  }

  void measureExport() throws IOException, InterruptedException {
    preload();
    run.runner()
        .runRoundRobin(
            List.of(GrowthTrial.BACKUP_BESIDE_EXPORT, GrowthTrial.EXPORT),
            (round, kind) -> measureCopy(kind, round));
  }

  private void measureWrites(GrowthTrial kind, int round) throws IOException, InterruptedException {
    run.awaitQuiet(cluster);
    run.runTrial(kind, round, cluster, writes::run);
  }

  /** Times an export or a backup, including the command's JVM startup. */
  private void measureCopy(GrowthTrial kind, int round) throws IOException, InterruptedException {
    Processes commands = run.testbed().newProcesses("copy");
    run.awaitQuiet(cluster);
    run.runToCompletion(
        kind,
        round,
        cluster,
        _ -> {
          long startNanos = System.nanoTime();
          if (kind == GrowthTrial.EXPORT) {
            command(commands, "export");
          } else {
            backUp(commands);
          }
          return copyRate(run.keys(), startNanos);
        });
    run.testbed().discard(commands);
  }

  private void backUp(Processes commands) throws IOException, InterruptedException {
    command(commands, "backup", "create", commands.directory().resolve("target").toString());
  }

  private void command(Processes commands, String... arguments)
      throws IOException, InterruptedException {
    Process process =
        commands.startWithOutputFile(
            commands.directory().resolve("output"),
            arguments[0],
            run.testbed().command(cluster, arguments));
    if (!process.waitFor(COMMAND_TIMEOUT) || process.exitValue() != 0) {
      throw new IOException("flotilla " + String.join(" ", arguments) + " has failed");
    }
  }

  /**
   * Returns the rate at which keys were copied. All keys have the same size, so the key rate is
   * proportional to the byte rate.
   */
  private static Reading copyRate(long keys, long startNanos) {
    Reading reading = Reading.of(keys, startNanos, 0);
    return reading.withDetail(
        MIB_PER_SECOND_COLUMN,
        reading.perSecond() * KEYS_WITH_256_BYTE_VALUES.bytes(1) / (1 << 20));
  }
}
