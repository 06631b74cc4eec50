package dev.flotilla.system.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.Codec;
import dev.flotilla.client.DeadJob;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.JobCounts;
import dev.flotilla.client.JobQueue;
import dev.flotilla.system.cluster.ClusterBuilder;
import dev.flotilla.system.cluster.ProcessCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Worker processes are killed, paused, hung and crashed, while a leader dies and slots move. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class JobQueueIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(3);

  @TempDir private Path temp;
  private final List<Process> workers = new ArrayList<>();
  private ProcessCluster cluster;
  private FlotillaClient client;
  private int orders;

  @Test
  void eachJobHasItsEffectOnceAndOnlyTheCrashingOneDies() throws Exception {
    try (ProcessCluster started =
        ClusterBuilder.in(temp).group("g1", "n1, n2, n3").group("g2", "n1, n2, n3").processes()) {
      cluster = started;
      cluster.startAndAwait(cluster::awaitHealthy);
      cluster.endBootstrap();
      try (FlotillaClient connected =
          FlotillaClient.builder(cluster.addresses().toArray(String[]::new))
              .timeout(TIMEOUT)
              .connect()) {
        client = connected;
        runFaults();
      } finally {
        workers.forEach(Process::destroyForcibly);
      }
    }
  }

  private void runFaults() throws Exception {
    JobQueue<String> queue = ShippingWorker.queue(client);
    for (int i = 0; i < 3; i++) {
      workers.add(startWorker(i));
    }
    await(() -> client.scan("jobs/shipping/workers/").count() == 3);
    queue.enqueue(ShippingWorker.HANG);

    enqueueBatches();
    workers.get(0).destroyForcibly();
    signal("-STOP", workers.get(1));
    enqueueBatches();
    String leader = cluster.awaitLeaderOf("g1");
    cluster.node(leader).kill();
    enqueueBatches();
    cluster.node(leader).start();
    await(() -> !hasLock(workers.get(1)));
    signal("-CONT", workers.get(1));

    cluster.awaitHealthy();
    CompletableFuture<String> moved =
        CompletableFuture.supplyAsync(
            () -> cluster.run("groups", "add", "g3"), Thread::startVirtualThread);
    await(() -> {
      enqueueBatch();
      return moved.isDone();
    });
    moved.join();
    await(() -> client.scan("shipped/").count() == orders + 1);

    queue.enqueue(ShippingWorker.CRASH);
    enqueueBatches();
    await(() ->
        queue.counts().equals(new JobCounts(0, 0, 0, 1))
            && client.scan("shipped/").count() == orders + 1);

    assertThat(queue.dead()).map(DeadJob::value).containsExactly(ShippingWorker.CRASH);
    assertThat(client.store("shipped/", Codec.text()).entries().map(Map.Entry::getValue))
        .containsOnly("1");
  }

  private void enqueueBatches() {
    IntStream.range(0, 3).forEach(_ -> enqueueBatch());
  }

  /** A batch keeps the workers busy when a fault comes. */
  private void enqueueBatch() {
    int first = orders;
    orders += 40;
    client.transact(tx -> {
      IntStream.range(first, orders)
          .forEach(order -> ShippingWorker.queue(client).enqueue(tx, "" + order));
      return null;
    });
  }

  private boolean hasLock(Process worker) {
    return client
        .store("jobs/shipping/workers/", Codec.text())
        .entries()
        .anyMatch(lock -> lock.getValue().endsWith(" pid=" + worker.pid()));
  }

  /** Also replaces the workers that have ended, as a supervisor would. */
  private void await(Callable<Boolean> condition) {
    Awaitility.await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(500))
        .pollInSameThread()
        .until(() -> {
          for (int i = 0; i < workers.size(); i++) {
            if (!workers.get(i).isAlive()) {
              workers.set(i, startWorker(i));
            }
          }
          return condition.call();
        });
  }

  /** The last worker goes through the balancer. */
  private Process startWorker(int number) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                ProcessHandle.current().info().command().orElseThrow(),
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty(
                    "surefire.test.class.path", System.getProperty("java.class.path")),
                ShippingWorker.class.getName()));
    command.addAll(
        number == 2 ? List.of("http://" + cluster.balancerAddress()) : cluster.addresses());
    return new ProcessBuilder(command)
        .redirectErrorStream(true)
        .redirectOutput(
            ProcessBuilder.Redirect.appendTo(temp.resolve("worker" + number + ".log").toFile()))
        .start();
  }

  private static void signal(String signal, Process worker)
      throws IOException, InterruptedException {
    assertThat(new ProcessBuilder("kill", signal, "" + worker.pid()).start().waitFor()).isZero();
  }
}
