package dev.flotilla.bench.targets;

import static dev.flotilla.bench.client.FlotillaDrivers.NATIVE_GRPC;

import dev.flotilla.bench.client.EtcdDrivers;
import dev.flotilla.bench.client.FlotillaDrivers;
import dev.flotilla.bench.client.LocalLoadClient.LoadCase;
import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.load.Mix;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.Sample;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Testbed.Kind;
import dev.flotilla.bench.testbed.TrialRunner;
import dev.flotilla.bench.testbed.TrialRunner.Candidate;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The parts (individual benchmarks) of the benchmark suite that use the Java client's native gRPC
 * stream. They compare many groups with one, this build with a baseline commit, and Flotilla with
 * etcd and RheaKV. The numbers passed to the runner are the durations of warm-ups and trials
 * (measured runs), in seconds.
 *
 * <p>A {@link Kind} identifies a set of servers, which the testbed starts. A {@link Candidate}
 * combines them with a load and a {@link Subject}, which labels the results. Each trial of a
 * candidate yields a {@link Sample} for an {@link Experiment}, which is one table of the report.
 *
 * @param scale the size of the run; a quick run is a shortened smoke test
 */
record StreamParts(Testbed testbed, TrialRunner runner, JavaClients clients, Scale scale) {

  /**
   * A compared system.
   *
   * @param shared the name of the client type that multiplexes all requests over a shared
   *     connection
   * @param separate the name of the client type that uses one connection per client
   */
  private record Competitor(Subject subject, Kind kind, String shared, String separate) {}

  private static final List<Competitor> COMPETITORS =
      List.of(
          new Competitor(
              Subject.FLOTILLA, Kind.FLOTILLA, NATIVE_GRPC, FlotillaDrivers.NATIVE_GRPC_SEPARATE),
          new Competitor(
              Subject.ETCD,
              Kind.ETCD,
              EtcdDrivers.GRPC_SHARED_CHANNEL,
              EtcdDrivers.GRPC_SEPARATE_CHANNELS),
          new Competitor(Subject.RHEAKV, Kind.RHEAKV, "batched", "separate"));

  void measureManyGroups() throws IOException, InterruptedException {
    warmUpFlotilla(Mix.SET);
    warmUp(Kind.MANY_GROUPS, NATIVE_GRPC, Mix.SET, 50);
    Deployment cluster = testbed.get(Kind.MANY_GROUPS);
    Candidate one = candidate(Subject.ONE_GROUP, Kind.FLOTILLA, NATIVE_GRPC, Mix.SET);
    Candidate many = candidate(Subject.MANY_GROUPS, Kind.MANY_GROUPS, NATIVE_GRPC, Mix.SET);
    List<Sample> samples = new ArrayList<>();
    // Pause the cluster between its trials, because the heartbeats of so many groups would slow the
    // other clusters down.
    cluster.pause();
    runner.runRoundRobin(
        List.of(many, one),
        (round, candidate) -> {
          boolean isMany = candidate.subject() == Subject.MANY_GROUPS;
          if (isMany) {
            cluster.resume();
            many.generator()
                .run(scale.shortenIfQuick(2)); // Let the client discover the new leaders.
          }
          samples.add(runner.runTrial(Experiment.GROUP_WRITES, round, 4, candidate));
          if (isMany) {
            cluster.pause();
          }
        });
    runner.store(Experiment.GROUP_WRITES, samples);
  }

  /**
   * Measures each Git checkout with its own load generator, because the current client cannot talk
   * to the baseline's nodes.
   */
  void measureAgainstBaseline() throws IOException, InterruptedException {
    Deployment current = testbed.get(Kind.FLOTILLA);
    Deployment baseline = testbed.get(Kind.BASELINE);
    CheckoutLoadGenerator currentLoad =
        new CheckoutLoadGenerator(testbed.environment, "--protocol", current, scale);
    // In the baseline commit, the option --protocol is called --door.
    CheckoutLoadGenerator baselineLoad =
        new CheckoutLoadGenerator(testbed.environmentFor(Kind.BASELINE), "--door", baseline, scale);
    for (Mix mix : List.of(Mix.SET, Mix.GET)) {
      int seconds = mix == Mix.SET ? 45 : 6;
      boolean isWarm = current.completedWarmUps.contains(EtcdParts.HTTP_WRITES_WARM_UP);
      runner.warmUp(
          current, "flotilla bench " + mix.label(), isWarm ? 2 : seconds, currentLoad.warmUp(mix));
      runner.warmUp(baseline, "flotilla bench " + mix.label(), seconds, baselineLoad.warmUp(mix));
      runner.measure(
          mix == Mix.SET ? Experiment.STREAM_WRITES : Experiment.STREAM_READS,
          3,
          List.of(
              new Candidate(Subject.FLOTILLA, current, currentLoad.trial(mix)),
              new Candidate(Subject.BASELINE, baseline, baselineLoad.trial(mix))));
    }
  }

  void measureCompetitors() throws IOException, InterruptedException {
    warmUpFlotilla(Mix.SET);
    warmUpFlotilla(Mix.GET);
    warmUp(Kind.RHEAKV, "batched", Mix.SET, 35);
    warmUp(Kind.RHEAKV, "separate", Mix.SET, 15);
    warmUp(Kind.RHEAKV, "batched", Mix.GET, 12);
    warmUp(Kind.RHEAKV, "separate", Mix.GET, 5);
    // The etcd servers need no warm-up, but their Java client does.
    warmUp(Kind.ETCD, EtcdDrivers.GRPC_SHARED_CHANNEL, Mix.SET, 4);
    warmUp(Kind.ETCD, EtcdDrivers.GRPC_SEPARATE_CHANNELS, Mix.GET, 4);
    warmUp(Kind.FLOTILLA, FlotillaDrivers.NATIVE_GRPC_SEPARATE, Mix.SET, 4);
    compare(Experiment.SHARED_WRITES, /* isShared= */ true, Mix.SET);
    compare(Experiment.SHARED_READS, /* isShared= */ true, Mix.GET);
    compare(Experiment.SEPARATE_WRITES, /* isShared= */ false, Mix.SET);
    compare(Experiment.SEPARATE_READS, /* isShared= */ false, Mix.GET);
    List<Candidate> singleClient = new ArrayList<>();
    for (Competitor competitor : COMPETITORS) {
      // One request in flight, in a closed loop (rate 0), after an unmeasured 0.1 seconds.
      Reading.Generator load =
          clients.load(competitor.kind(), new LoadCase(competitor.shared(), Mix.SET, 1), 0, 0.1);
      singleClient.add(new Candidate(competitor.subject(), testbed.get(competitor.kind()), load));
    }
    runner.measure(Experiment.SINGLE_WRITE, 1, singleClient);
  }

  private void compare(Experiment experiment, boolean isShared, Mix mix)
      throws IOException, InterruptedException {
    List<Candidate> candidates = new ArrayList<>();
    for (Competitor competitor : COMPETITORS) {
      candidates.add(
          candidate(
              competitor.subject(),
              competitor.kind(),
              isShared ? competitor.shared() : competitor.separate(),
              mix));
    }
    runner.measure(experiment, 2, candidates);
  }

  /**
   * Warms up Flotilla. If the nodes have already served the HTTP benchmark, only the client is
   * cold, so a short warm-up suffices.
   */
  private void warmUpFlotilla(Mix mix) throws IOException, InterruptedException {
    boolean isWarm =
        testbed.get(Kind.FLOTILLA).completedWarmUps.contains(EtcdParts.HTTP_WRITES_WARM_UP);
    warmUp(Kind.FLOTILLA, NATIVE_GRPC, mix, mix == Mix.GET || isWarm ? 12 : 55);
  }

  private void warmUp(Kind kind, String clientType, Mix mix, int seconds)
      throws IOException, InterruptedException {
    runner.warmUp(
        testbed.get(kind),
        clientType + " " + mix.label(),
        seconds,
        clients.load(kind, clientType, mix));
  }

  private Candidate candidate(Subject subject, Kind kind, String clientType, Mix mix)
      throws IOException, InterruptedException {
    return new Candidate(subject, testbed.get(kind), clients.load(kind, clientType, mix));
  }
}
