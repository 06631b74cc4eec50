package dev.flotilla.bench.jobs;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.server.Await;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.ThreadCpu;
import dev.flotilla.bench.testbed.TrialRunner;
import dev.flotilla.client.Codec;
import dev.flotilla.client.FlotillaClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Measures what idle worker processes cost. Its main method is such a process. */
final class IdleWorkers {
  private static final int WORKERS = 8;

  /** Workers become idle within this time. */
  private static final Duration SETTLING = Duration.ofSeconds(18);

  /** This is a whole period of an idle worker's listings. */
  private static final Duration WINDOW = Duration.ofSeconds(30);

  private IdleWorkers() {}

  public static void main(String[] nodes) {
    var unused = FlotillaShop.connect(List.of(nodes)).queue("idle", Codec.text()).work(8, _ -> {});
  }

  /** The cluster is measured alone last, when it has less left to do from an earlier load. */
  static void measure(Testbed testbed, TrialRunner runner, Deployment cluster)
      throws IOException, InterruptedException {
    Processes processes = testbed.newProcesses("workers");
    List<String> command = testbed.environment.clientJvm(testbed.environment.flotillaClassPath());
    command.add(IdleWorkers.class.getName());
    command.addAll(FlotillaShop.nodesOf(cluster));
    List<Long> workers = new ArrayList<>();
    for (int i = 0; i < WORKERS; i++) {
      workers.add(processes.startPiped("worker" + i, command).pid());
    }
    try (FlotillaClient client = FlotillaShop.connect(FlotillaShop.nodesOf(cluster))) {
      Await.until(
          "the workers have started",
          Duration.ofMinutes(2),
          () -> client.scan("jobs/idle/workers/").count() == WORKERS);
    }
    Thread.sleep(SETTLING);
    runner.add(
        Experiment.JOB_IDLING, 1, Subject.FLOTILLA, "eight workers", cpu(cluster.pids(), workers));
    testbed.discard(processes);
    runner.add(Experiment.JOB_IDLING, 1, Subject.FLOTILLA, "alone", cpu(cluster.pids(), List.of()));
  }

  private static Reading cpu(List<Long> servers, List<Long> workers) throws InterruptedException {
    Usage serversBefore = Usage.of(servers);
    Usage workersBefore = Usage.of(workers);
    Thread.sleep(WINDOW);
    Reading reading = new Reading(0, WINDOW.toSeconds(), 0, 0, 0, 0);
    reading = Usage.of(servers).addTo(reading, "servers", serversBefore);
    return Usage.of(workers).addTo(reading, "workers", workersBefore);
  }

  private record Usage(long allNanos, long jitNanos) {
    static Usage of(List<Long> pids) {
      Path proc = Path.of("/proc");
      return new Usage(
          ThreadCpu.nanos(proc, pids, ""),
          ThreadCpu.nanos(proc, pids, "C1 Compiler", "C2 Compiler"));
    }

    Reading addTo(Reading reading, String name, Usage before) {
      double percent = WINDOW.toNanos() / 100.0;
      long jit = jitNanos - before.jitNanos;
      return reading
          .withDetail(name + ", % of a core", (allNanos - before.allNanos - jit) / percent)
          .withDetail(name + "' JIT, % of a core", jit / percent);
    }
  }
}
