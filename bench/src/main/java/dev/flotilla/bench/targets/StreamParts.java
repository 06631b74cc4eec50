package dev.flotilla.bench.targets;

import static dev.flotilla.bench.client.FlotillaDrivers.STREAM;

import dev.flotilla.bench.client.EtcdDrivers;
import dev.flotilla.bench.client.FlotillaDrivers;
import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.client.Trial.Cell;
import dev.flotilla.bench.load.Mix;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.Sample;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Testbed.Kind;
import dev.flotilla.bench.testbed.Turns;
import dev.flotilla.bench.testbed.Turns.Entrant;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The benchmark parts that use the Java client's native gRPC stream. They compare many groups with
 * one, this build with a baseline commit, and Flotilla with etcd and RheaKV.
 */
record StreamParts(Testbed testbed, Turns turns, JavaClients clients, Scale scale) {

  /**
   * A compared system.
   *
   * @param shared the name of the client type that multiplexes all requests over a shared
   *     connection
   * @param separate the name of the client type that uses one connection per client
   */
  private record Rival(Subject subject, Kind kind, String shared, String separate) {}

  private static final List<Rival> RIVALS =
      List.of(
          new Rival(Subject.FLOTILLA, Kind.FLOTILLA, STREAM, FlotillaDrivers.STREAM_SEPARATE),
          new Rival(Subject.ETCD, Kind.ETCD, EtcdDrivers.SHARED, EtcdDrivers.SEPARATE),
          new Rival(Subject.RHEAKV, Kind.RHEAKV, "batched", "separate"));

  void groups() throws IOException, InterruptedException {
    warmUpFlotilla(Mix.SET);
    warmUp(Kind.MANY_GROUPS, STREAM, Mix.SET, 50);
    Deployment cluster = testbed.get(Kind.MANY_GROUPS);
    Entrant one = entrant(Subject.ONE_GROUP, Kind.FLOTILLA, STREAM, Mix.SET);
    Entrant many = entrant(Subject.MANY_GROUPS, Kind.MANY_GROUPS, STREAM, Mix.SET);
    List<Sample> samples = new ArrayList<>();
    // Pause the cluster between its trials, because the heartbeats of so many groups would slow the
    // other clusters down.
    cluster.pause();
    turns.rotate(
        List.of(many, one),
        (round, entrant) -> {
          boolean isMany = entrant.subject() == Subject.MANY_GROUPS;
          if (isMany) {
            cluster.resume();
            many.generator().run(scale.seconds(2)); // Let the client discover the new leaders.
          }
          samples.add(turns.take(Experiment.GROUP_WRITES, round, 4, entrant));
          if (isMany) {
            cluster.pause();
          }
        });
    turns.store(Experiment.GROUP_WRITES, samples);
  }

  void stream() throws IOException, InterruptedException {
    Deployment today = testbed.get(Kind.FLOTILLA);
    Deployment earlier = testbed.get(Kind.BASELINE);
    OwnBench ours = new OwnBench(testbed.environment, "--protocol", today, scale);
    OwnBench theirs = new OwnBench(testbed.sources(Kind.BASELINE), "--door", earlier, scale);
    for (Mix work : List.of(Mix.SET, Mix.GET)) {
      int seconds = work == Mix.SET ? 45 : 6;
      boolean isWarm = today.done.contains(EtcdParts.HTTP_WRITES);
      turns.warmUp(
          today, "flotilla bench " + work.label(), isWarm ? 2 : seconds, ours.warmUp(work));
      turns.warmUp(earlier, "flotilla bench " + work.label(), seconds, theirs.warmUp(work));
      turns.measure(
          work == Mix.SET ? Experiment.STREAM_WRITES : Experiment.STREAM_READS,
          3,
          List.of(
              new Entrant(Subject.FLOTILLA, today, ours.turn(work)),
              new Entrant(Subject.BASELINE, earlier, theirs.turn(work))));
    }
  }

  void rivals() throws IOException, InterruptedException {
    warmUpFlotilla(Mix.SET);
    warmUpFlotilla(Mix.GET);
    warmUp(Kind.RHEAKV, "batched", Mix.SET, 35);
    warmUp(Kind.RHEAKV, "separate", Mix.SET, 15);
    warmUp(Kind.RHEAKV, "batched", Mix.GET, 12);
    warmUp(Kind.RHEAKV, "separate", Mix.GET, 5);
    // The etcd servers need no warm-up, but their Java client does.
    warmUp(Kind.ETCD, EtcdDrivers.SHARED, Mix.SET, 4);
    warmUp(Kind.ETCD, EtcdDrivers.SEPARATE, Mix.GET, 4);
    warmUp(Kind.FLOTILLA, FlotillaDrivers.STREAM_SEPARATE, Mix.SET, 4);
    compare(Experiment.SHARED_WRITES, true, Mix.SET);
    compare(Experiment.SHARED_READS, true, Mix.GET);
    compare(Experiment.SEPARATE_WRITES, false, Mix.SET);
    compare(Experiment.SEPARATE_READS, false, Mix.GET);
    List<Entrant> alone = new ArrayList<>();
    for (Rival rival : RIVALS) {
      Reading.Generator load =
          clients.load(rival.kind(), new Cell(rival.shared(), Mix.SET, 1), 0, 0.1);
      alone.add(new Entrant(rival.subject(), testbed.get(rival.kind()), load));
    }
    turns.measure(Experiment.SINGLE_WRITE, 1, alone);
  }

  private void compare(Experiment experiment, boolean isShared, Mix work)
      throws IOException, InterruptedException {
    List<Entrant> entrants = new ArrayList<>();
    for (Rival rival : RIVALS) {
      entrants.add(
          entrant(
              rival.subject(), rival.kind(), isShared ? rival.shared() : rival.separate(), work));
    }
    turns.measure(experiment, 2, entrants);
  }

  /**
   * Warms up Flotilla. If the nodes have already served the HTTP benchmark, only the client is
   * cold, so a short warm-up suffices.
   */
  private void warmUpFlotilla(Mix work) throws IOException, InterruptedException {
    boolean isWarm = testbed.get(Kind.FLOTILLA).done.contains(EtcdParts.HTTP_WRITES);
    warmUp(Kind.FLOTILLA, STREAM, work, work == Mix.GET || isWarm ? 12 : 55);
  }

  private void warmUp(Kind kind, String clientType, Mix work, int seconds)
      throws IOException, InterruptedException {
    turns.warmUp(
        testbed.get(kind),
        clientType + " " + work.label(),
        seconds,
        clients.load(kind, clientType, work));
  }

  private Entrant entrant(Subject subject, Kind kind, String clientType, Mix work)
      throws IOException, InterruptedException {
    return new Entrant(subject, testbed.get(kind), clients.load(kind, clientType, work));
  }
}
