package dev.flotilla.bench.targets;

import dev.flotilla.bench.bulk.BulkKeys;
import dev.flotilla.bench.bulk.BulkLoader;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Testbed.Kind;
import dev.flotilla.bench.testbed.TrialRunner;
import dev.flotilla.bench.testbed.TrialRunner.Candidate;
import java.io.IOException;
import java.util.List;

/**
 * The benchmark that measures the CPU time per SET and per GET, sent by the load generator wrk as
 * HTTP form posts through a balancer to three nodes. It is meant for comparing two builds, so it
 * uses many short trials. A {@link Candidate} is a system together with the load to measure on it.
 *
 * @param testbed supplies the running servers
 * @param scale the number of rounds (repetitions), and whether the run is only a quick smoke test
 */
record CostPart(Testbed testbed, TrialRunner runner, Scale scale) {
  private static final int TRIAL_SECONDS = 4;

  void measureCpuCost() throws IOException, InterruptedException {
    Deployment cluster = testbed.get(Kind.FLOTILLA);
    int keys = scale.reduceIfQuick(Scale.KEYS);
    BulkLoader.overHttp(cluster.address(), new BulkKeys(Scale.VALUE_BYTES)).load(0, keys);
    Wrk forms = new Wrk(cluster.processes, cluster.address(), Wrk.FORM, keys, Scale.VALUE_BYTES);
    // The first reads make the JVMs recompile code that writes use too, so the writes are warmed up
    // again afterwards. Each warm-up has a name, under which it runs once per cluster, and a length
    // in seconds. Checked reads verify their responses.
    runner.warmUp(cluster, "the first writes", 8, forms::writes);
    runner.warmUp(cluster, EtcdParts.HTTP_READS_WARM_UP, 12, forms::checkedReads);
    runner.warmUp(cluster, EtcdParts.HTTP_WRITES_WARM_UP, 36, forms::writes);
    runner.warmUp(cluster, "checked reads", 4, forms::checkedReads);
    measure(Experiment.GET_COST, new Candidate(Subject.FLOTILLA, cluster, forms::reads));
    measure(Experiment.SET_COST, new Candidate(Subject.FLOTILLA, cluster, forms::writes));
  }

  private void measure(Experiment experiment, Candidate flotilla)
      throws IOException, InterruptedException {
    runner.runRounds(
        2 * scale.rounds(),
        round -> runner.add(List.of(runner.runTrial(experiment, round, TRIAL_SECONDS, flotilla))));
  }
}
