package dev.flotilla.bench.growth;

import dev.flotilla.bench.bulk.BulkKeys;
import dev.flotilla.bench.bulk.BulkLoader;
import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.Sample;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.targets.Wrk;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import java.io.IOException;

/**
 * The benchmark part that measures plain writes and reads, sent as HTTP form posts to a warmed-up
 * cluster, for comparing two builds.
 *
 * @param run the context that all parts share, whose {@code turns()} schedules the trials (measured
 *     runs), and isolates them by pausing all other clusters
 */
record RequestsPart(GrowthRun run) {

  void measure() throws IOException, InterruptedException {
    Deployment cluster = run.warmCluster();
    BulkLoader.overHttp(cluster.address(), new BulkKeys(Scale.VALUE_BYTES))
        .load(0, run.smallKeyCount());
    Wrk forms = run.formLoad(cluster);
    int seconds = Math.max(1, (int) run.shortWarmUpSeconds());
    // Warm up the reads, checking that the keys exist. Then warm up the writes again, because the
    // reads make the JVMs recompile shared code.
    forms.checkedReads(seconds);
    forms.writes(seconds);
    run.turns()
        .runRounds(
            run.timing().rounds,
            round ->
                run.turns()
                    .runIsolated(
                        cluster.pids(),
                        () -> {
                          runTrial(Experiment.SET_COST, round, cluster, forms::writes);
                          return runTrial(Experiment.GET_COST, round, cluster, forms::reads);
                        }));
  }

  private Sample runTrial(
      Experiment experiment, int round, Deployment cluster, Reading.Generator load)
      throws IOException, InterruptedException {
    int seconds = run.timing().wholeSeconds();
    return run.runTrial(experiment, round, seconds, Subject.FLOTILLA, "", cluster, load);
  }
}
