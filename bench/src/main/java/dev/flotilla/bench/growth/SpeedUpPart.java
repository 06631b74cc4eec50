package dev.flotilla.bench.growth;

import dev.flotilla.bench.report.GrowthTurn;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Testbed.Kind;
import java.io.IOException;
import java.util.Set;

/**
 * The benchmark part that measures how long a new cluster takes to approach the throughput of a
 * warm cluster. Because the machine's speed drifts, the warm cluster is measured again in each
 * round. The first round uses the warm cluster's own warm-up instead of starting a new cluster.
 */
record SpeedUpPart(GrowthRun run) {
  private static final double NEARLY = 0.9;

  void measure() throws IOException, InterruptedException {
    Deployment warm = run.testbed().get(Kind.FLOTILLA);
    SpeedCurve first = run.warmUp(warm);
    run.turns()
        .repeat(
            run.timing().rounds,
            round -> {
              // Measure for twice the usual time, because the result is sensitive to this rate.
              double full =
                  run.take(GrowthTurn.WARM, round, warm, each -> run.forms(warm).writes(2 * each))
                      .perSecond();
              SpeedCurve curve = round == 1 ? first : ofNewCluster(NEARLY * full);
              run.add(GrowthTurn.NEW, round, curve.until(NEARLY * full));
            });
  }

  private SpeedCurve ofNewCluster(double goal) throws IOException, InterruptedException {
    Deployment cluster = run.testbed().up("--groups=1");
    SpeedCurve curve =
        run.turns()
            .alone(
                cluster.pids(),
                () -> SpeedCurve.measure(run.forms(cluster)::writes, run.timing().warmup, goal));
    run.testbed().log.print("a new cluster, a second: %s", curve.rates());
    run.testbed().keepOnly(Set.of(Kind.FLOTILLA));
    return curve;
  }
}
