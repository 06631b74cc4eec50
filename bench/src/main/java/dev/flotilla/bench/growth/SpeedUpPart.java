package dev.flotilla.bench.growth;

import dev.flotilla.bench.report.GrowthTurn;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Testbed.Kind;
import java.io.IOException;
import java.util.Set;

/**
 * How long a new cluster needs to come close to a warm one. The machine's speed drifts, so the warm
 * one is measured in each round. Its own warm-up is the first round.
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
              // Twice as long as other turns, because the result is sensitive to this rate.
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
