package dev.flotilla.bench.targets;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.Sample;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.server.Await;
import dev.flotilla.bench.server.LocalHttp;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Scale;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Testbed.Kind;
import dev.flotilla.bench.testbed.TrialRunner;
import dev.flotilla.bench.testbed.TrialRunner.Candidate;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/**
 * The parts (separate measurements) of a benchmark that kill or start processes: the failover time,
 * and the throughput right after a cold start.
 *
 * @param testbed starts each system on first use, and stops it when it is discarded
 * @param runner runs the measurements, one system at a time, and stores the result of each as a
 *     {@link Sample}
 * @param scale gives the number of rounds, each of which measures every system once
 */
public record StartParts(Testbed testbed, TrialRunner runner, Scale scale) {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /**
   * Repeatedly kills the leader, measures the time until a write succeeds, and restarts the killed
   * node.
   */
  public void measureFailover() throws IOException, InterruptedException {
    Deployment cluster = testbed.get(Kind.FLOTILLA);
    List<Sample> samples = new ArrayList<>();
    runner.runRounds(
        scale.rounds() + 2,
        round -> {
          awaitWrite(cluster);
          JsonNode leader = leader(cluster);
          samples.add(
              // The measurement has no fixed duration (0 seconds). The candidate is what is
              // measured: a system, an optional label for the report, the processes whose resource
              // usage is recorded (none), and the load.
              runner.runTrial(
                  Experiment.FAILOVER,
                  round,
                  0,
                  new Candidate(
                      Subject.FLOTILLA, "", List.of(), _ -> killAndAwaitWrite(cluster, leader))));
          String name = leader.path("name").asString();
          cluster.processes.start(
              name,
              testbed.environment.flotilla("node", name, "--cluster=" + cluster.dataDirectory()),
              testbed.serverVariables());
          Await.until(
              name + " is ready", TIMEOUT, () -> LocalHttp.isReady(leader.path("http").asString()));
        });
    runner.store(Experiment.FAILOVER, samples);
  }

  /**
   * Returns the leader of the cluster's only data group, as an entry of the cluster's process list.
   */
  private static JsonNode leader(Deployment cluster) throws IOException, InterruptedException {
    for (JsonNode node : cluster.processList().path("nodes")) {
      JsonNode replica = LocalHttp.replicaStatus(node.path("http").asString());
      if (replica.path("state").asString("").equalsIgnoreCase("leader")) {
        return node;
      }
    }
    throw new IOException("no node leads g1");
  }

  private static Reading killAndAwaitWrite(Deployment cluster, JsonNode node)
      throws IOException, InterruptedException {
    ProcessHandle process =
        ProcessHandle.current()
            .descendants()
            .filter(descendant -> descendant.pid() == node.path("pid").asLong())
            .findFirst()
            .orElseThrow(() -> new IOException("the leader is no process of this run: " + node));
    long startNanos = System.nanoTime();
    process.destroyForcibly();
    awaitWrite(cluster);
    // The result is one operation, without failures, that took the whole failover time.
    return Reading.of(1, startNanos, 0);
  }

  private static void awaitWrite(Deployment cluster) throws IOException, InterruptedException {
    Await.until(
        "a write succeeds",
        TIMEOUT,
        () ->
            LocalHttp.send("PUT", cluster.address(), "/v1/kv/failover", "1").statusCode() / 100
                == 2);
  }

  /**
   * Measures the first ten seconds of writes to new Flotilla and etcd clusters. Only one cluster
   * exists at a time.
   */
  void measureColdStart() throws IOException, InterruptedException {
    List<Sample> samples = new ArrayList<>();
    runner.runRoundRobin(
        List.of(Subject.FLOTILLA, Subject.ETCD),
        (round, subject) -> {
          boolean isEtcd = subject == Subject.ETCD;
          Deployment cluster = testbed.get(isEtcd ? Kind.ETCD : Kind.FLOTILLA);
          // The wrk tool sends HTTP requests: JSON to etcd's gateway, or form posts to Flotilla.
          Wrk wrk =
              new Wrk(
                  cluster.processes,
                  isEtcd ? cluster.etcdLeader() : cluster.address(),
                  isEtcd ? Wrk.JSON : Wrk.FORM,
                  Scale.KEYS,
                  Scale.VALUE_BYTES);
          samples.add(
              runner.runTrial(
                  Experiment.FIRST_SECONDS,
                  round,
                  10,
                  new Candidate(subject, cluster, wrk::writes)));
          testbed.discardAllExcept(Set.of());
        });
    runner.store(Experiment.FIRST_SECONDS, samples);
  }
}
