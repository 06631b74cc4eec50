package dev.flotilla.bench.redis;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.protocol.RespConnection;
import dev.flotilla.bench.report.RedisRow;
import dev.flotilla.bench.server.Await;
import dev.flotilla.bench.server.ProcessUsage;
import dev.flotilla.bench.testbed.Timing;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.HdrHistogram.Histogram;

/**
 * The Redis benchmark's workloads for task queues, in which workers pop jobs from a list. The
 * workloads measure the latency of single list commands and the CPU cost of blocked workers. A
 * workload runs unmeasured for {@code leadIn} seconds, and is then measured for {@code seconds}.
 * Its result is a {@link Reading}, to which a detail adds a further column of the report.
 */
record QueueLoads(int port) {
  private static final int WORKERS = 1_000;
  private static final String QUEUE = "{bench}waking";
  private static final String JOB = "0".repeat(QueueAging.ELEMENT_BYTES);
  private static final Duration WAIT_TIMEOUT = Duration.ofSeconds(30);

  /**
   * The delay before each timed push, which lets the followers catch up, and the worker's BLPOP
   * find the list empty. The baseline SET uses the same delay.
   */
  private static final Duration PAUSE = Duration.ofMillis(5);

  /**
   * One iteration of a workload, which returns the duration of its timed section in nanoseconds.
   */
  private interface Step {
    long run() throws IOException, InterruptedException;
  }

  /**
   * Measures the latency of a SET in the Raft group that stores the queue, as a baseline for the
   * wake-up latency.
   */
  Reading measureSetLatency(double leadIn, double seconds)
      throws IOException, InterruptedException {
    try (RespConnection client = new RespConnection(port)) {
      return repeat(
          leadIn,
          seconds,
          () -> {
            Thread.sleep(PAUSE);
            return timed(client, "SET", "{bench}commit", JOB);
          });
    }
  }

  /**
   * Measures the time from sending a push until a worker that is blocked in BLPOP receives the
   * element.
   */
  Reading measureWakeUpLatency(double leadIn, double seconds)
      throws IOException, InterruptedException {
    Histogram afterReply = new Histogram(3);
    try (RespConnection producer = new RespConnection(port);
        RespConnection worker = new RespConnection(port)) {
      producer.callOrThrow("DEL", QUEUE);
      Step wake =
          () -> {
            worker.send(List.of("BLPOP", QUEUE, "0"));
            Thread.sleep(PAUSE);
            Await.until(
                "the worker is blocked",
                WAIT_TIMEOUT,
                () -> !producer.callOrThrow("INFO", "clients").contains("\nblocked_clients:0"));
            long sentNanos = System.nanoTime();
            producer.callOrThrow("RPUSH", QUEUE, JOB);
            long repliedNanos = System.nanoTime();
            expectJob(worker, QUEUE);
            long endNanos = System.nanoTime();
            afterReply.recordValue(endNanos - repliedNanos);
            return endNanos - sentNanos;
          };
      repeat(0, leadIn, wake);
      afterReply.reset();
      return repeat(0, seconds, wake)
          .withDetail(RedisRow.P50_AFTER_PUSH_REPLY, afterReply.getValueAtPercentile(50) / 1e6);
    }
  }

  /**
   * Returns a load that times LPOP. An untimed push before each pop keeps the queue's length
   * constant.
   */
  RedisLoad.Generator pops(String queue) {
    return (leadIn, seconds) -> {
      try (RespConnection client = new RespConnection(port)) {
        return repeat(
            leadIn,
            seconds,
            () -> {
              client.callOrThrow("RPUSH", queue, JOB);
              return timed(client, "LPOP", queue);
            });
      }
    };
  }

  /**
   * Measures the servers' CPU usage with and without blocked workers. Each worker blocks on a
   * separate list or stream, and must receive an element from it at the end.
   */
  Reading measureBlockedCpu(List<Long> pids, double seconds, boolean onStreams)
      throws IOException, InterruptedException {
    double cpuWithoutWorkers = percentOfACore(pids, seconds);
    List<RespConnection> workers = new ArrayList<>();
    try (BulkCommands producer = new BulkCommands(port)) {
      List<List<String>> pushes = new ArrayList<>();
      for (int i = 0; i < WORKERS; i++) {
        workers.add(new RespConnection(port));
        String key = "bench-idle-" + i;
        if (onStreams) {
          producer.call("XGROUP", "CREATE", key, "g", "0", "MKSTREAM");
          workers
              .getLast()
              .send(List.of("XREADGROUP", "GROUP", "g", "c", "BLOCK", "0", "STREAMS", key, ">"));
          pushes.add(List.of("XADD", key, "1-0", "job", JOB));
        } else {
          workers.getLast().send(List.of("BLPOP", key, "0"));
          pushes.add(List.of("RPUSH", key, JOB));
        }
      }
      Await.until(
          "all workers are blocked",
          RedisServers.TIMEOUT,
          () -> RedisServers.info(port, "clients", "blocked_clients").equals("" + WORKERS));
      double cpuWithWorkers = percentOfACore(pids, seconds);
      producer.pipeline(pushes);
      for (int i = 0; i < WORKERS; i++) {
        expectJob(workers.get(i), "bench-idle-" + i + (onStreams ? " 1-0 job" : ""));
      }
      producer.sendChunked(List.of("DEL"), WORKERS, i -> List.of("bench-idle-" + i));
      // No requests are timed, so the rate, lead-in, latencies and failures are 0.
      return new Reading(0, seconds, 0, 0, 0, 0)
          .withDetail(RedisRow.CPU_WITHOUT_WORKERS, cpuWithoutWorkers)
          .withDetail(RedisRow.CPU_WITH_WORKERS, cpuWithWorkers);
    } finally {
      for (RespConnection worker : workers) {
        worker.close();
      }
    }
  }

  private static double percentOfACore(List<Long> pids, double seconds)
      throws InterruptedException {
    ProcessUsage.awaitQuiet(() -> ProcessUsage.of(pids), WAIT_TIMEOUT);
    ProcessUsage before = ProcessUsage.of(pids);
    long startNanos = System.nanoTime();
    Thread.sleep(Timing.duration(seconds));
    return 100.0
        * ProcessUsage.of(pids).since(before).cpuNanos()
        / (System.nanoTime() - startNanos);
  }

  private static void expectJob(RespConnection worker, String queue) throws IOException {
    String reply = worker.readReply();
    if (!reply.equals(queue + " " + JOB)) {
      throw new IOException("a worker got this in place of its job: " + reply);
    }
  }

  private static long timed(RespConnection client, String... command) throws IOException {
    long startNanos = System.nanoTime();
    if (client.callOrThrow(command).isEmpty()) {
      throw new IOException(command[0] + " has found nothing");
    }
    return System.nanoTime() - startNanos;
  }

  private static Reading repeat(double leadIn, double seconds, Step step)
      throws IOException, InterruptedException {
    for (long start = System.nanoTime(); System.nanoTime() - start < leadIn * 1e9; ) {
      step.run();
    }
    Histogram nanos = new Histogram(3);
    long startNanos = System.nanoTime();
    do {
      nanos.recordValue(step.run());
    } while (System.nanoTime() - startNanos < seconds * 1e9);
    double elapsedSeconds = (System.nanoTime() - startNanos) / 1e9;
    return new Reading(
        nanos.getTotalCount() / elapsedSeconds,
        elapsedSeconds,
        leadIn,
        nanos.getValueAtPercentile(50) / 1e6,
        nanos.getValueAtPercentile(99) / 1e6,
        0);
  }
}
