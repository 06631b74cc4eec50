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
 * The benchmark part that measures single-key writes and reads, for comparing two builds. The
 * {@code wrk} tool sends them as HTTP form posts to a warmed-up cluster. Each trial (measured run)
 * is isolated by pausing all other clusters, and is stored as a {@link Sample}.
 *
 * @param run the context that all parts share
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
    run.runner()
        .runRounds(
            run.timing().rounds,
            round ->
                run.runner()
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
    // The empty label would distinguish configurations of Flotilla in the report, but only one is
    // measured.
    return run.runTrial(experiment, round, seconds, Subject.FLOTILLA, "", cluster, load);
  }
}
