package dev.flotilla.bench.beyond;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.protocol.RespConnection;
import dev.flotilla.bench.redis.BulkCommands;
import dev.flotilla.bench.testbed.RunLog;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * Sends a mix of Redis commands at a fixed rate, without retries, for the benchmark with data
 * larger than memory. The preloaded {@link PerSlotDataset} has equally many keys in each slot.
 * Latency is measured from each command's scheduled time, which avoids coordinated omission.
 */
final class SteadyLoad implements AutoCloseable {
  private static final int CONNECTIONS = 100;
  private static final int MAX_PRINTED_FAILURES = 20;
  private static final int MAX_PRINTED_CHARACTERS = 200;
  private static final String QUEUE = "queue";
  private static final int QUEUE_BACKLOG = 10_000;
  private static final String TTL_SECONDS = "60";

  /**
   * The length of an HVALS reply after {@link RespConnection} has joined the values with spaces.
   */
  private static final int HASH_REPLY_BYTES =
      PerSlotDataset.VALUE_BYTES + PerSlotDataset.FIELDS - 1;

  private enum CommandKind {
    GET,
    HVALS,
    SET,
    HSET,
    SET_WITH_TTL,
    PUSH,
    POP
  }

  private static final List<CommandKind> MIX =
      List.of(
          CommandKind.GET,
          CommandKind.SET,
          CommandKind.GET,
          CommandKind.PUSH,
          CommandKind.HVALS,
          CommandKind.SET_WITH_TTL,
          CommandKind.GET,
          CommandKind.HSET,
          CommandKind.GET,
          CommandKind.POP);

  private record CheckedCommand(Predicate<String> isExpectedReply, List<String> command) {
    CheckedCommand(Predicate<String> isExpectedReply, String... command) {
      this(isExpectedReply, List.of(command));
    }
  }

  private final PerSlotDataset data;
  private final int port;
  private final RunLog log;
  private final ExecutorService threads = Executors.newFixedThreadPool(CONNECTIONS);
  private final Recorder latencyMicros = new Recorder(3);
  private final AtomicLong failures = new AtomicLong();
  private volatile boolean stopped;
  private long intervalStartNanos;
  private long reportedFailures;

  SteadyLoad(PerSlotDataset data, int port, RunLog log) {
    this.data = data;
    this.port = port;
    this.log = log;
  }

  void start(int perSecond) throws IOException, InterruptedException {
    SplittableRandom random = new SplittableRandom();
    try (BulkCommands bulk = new BulkCommands(port)) {
      bulk.sendChunked(List.of("LPUSH", QUEUE), QUEUE_BACKLOG, _ -> List.of(value(random)));
    }
    long startNanos = System.nanoTime();
    intervalStartNanos = startNanos;
    for (int i = 0; i < CONNECTIONS; i++) {
      int client = i;
      SplittableRandom clientRandom = random.split();
      threads.execute(() ->
          runClient(client, startNanos, 1_000_000_000L * CONNECTIONS / perSecond, clientRandom));
    }
  }

  /**
   * Returns the throughput, latencies and failures since the previous call. The reading's 0 means
   * that no unmeasured warm-up precedes the interval.
   */
  Reading intervalReading() {
    Histogram latencies = latencyMicros.getIntervalHistogram();
    long nanos = System.nanoTime() - intervalStartNanos;
    long failed = failures.get() - reportedFailures;
    intervalStartNanos += nanos;
    reportedFailures += failed;
    return new Reading(
            latencies.getTotalCount() * 1e9 / nanos,
            nanos / 1e9,
            0,
            latencies.getValueAtPercentile(50) / 1e3,
            latencies.getValueAtPercentile(99) / 1e3,
            failed)
        .withDetail("slowest, ms", latencies.getMaxValue() / 1e3);
  }

  long failures() {
    return failures.get();
  }

  /**
   * Runs one client's loop. All clients share the same schedule, so their commands arrive in
   * bursts.
   */
  private void runClient(int client, long startNanos, long gapNanos, SplittableRandom random) {
    try (RespConnection connection = new RespConnection(port)) {
      for (long count = 0; !stopped; count++) {
        long dueNanos = startNanos + count * gapNanos;
        TimeUnit.NANOSECONDS.sleep(dueNanos - System.nanoTime());
        CheckedCommand checked = newCommand(MIX.get((int) ((client + count) % MIX.size())), random);
        String reply = connection.call(checked.command());
        if (checked.isExpectedReply().test(reply)) {
          latencyMicros.recordValue(Math.max(0, System.nanoTime() - dueNanos) / 1_000);
        } else {
          recordFailure(checked.command().getFirst() + " got: " + reply);
        }
      }
    } catch (IOException | RuntimeException e) {
      recordFailure("a client has ended: " + e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private CheckedCommand newCommand(CommandKind kind, SplittableRandom random) {
    Predicate<String> isValue = reply -> reply.length() == PerSlotDataset.VALUE_BYTES;
    return switch (kind) {
      case GET -> new CheckedCommand(isValue, "GET", data.randomStringKey(random));
      case HVALS ->
          new CheckedCommand(
              reply -> reply.length() == HASH_REPLY_BYTES, "HVALS", data.randomHashKey(random));
      case SET ->
          new CheckedCommand("OK"::equals, "SET", data.randomStringKey(random), value(random));
      case HSET ->
          new CheckedCommand(
              "0"::equals,
              "HSET",
              data.randomHashKey(random),
              PerSlotDataset.field(random.nextInt(PerSlotDataset.FIELDS)),
              PerSlotDataset.value(random, PerSlotDataset.FIELD_BYTES));
      case SET_WITH_TTL ->
          new CheckedCommand(
              "OK"::equals,
              "SET",
              "session:" + random.nextLong(),
              value(random),
              "EX",
              TTL_SECONDS);
      case PUSH ->
          new CheckedCommand(reply -> !reply.startsWith("-"), "LPUSH", QUEUE, value(random));
      case POP -> new CheckedCommand(isValue, "RPOP", QUEUE);
    };
  }

  private static String value(SplittableRandom random) {
    return PerSlotDataset.value(random, PerSlotDataset.VALUE_BYTES);
  }

  private void recordFailure(String message) {
    if (failures.incrementAndGet() <= MAX_PRINTED_FAILURES) {
      log.print(
          "failed: %s", message.substring(0, Math.min(message.length(), MAX_PRINTED_CHARACTERS)));
    }
  }

  /** Stops the load and waits for the commands in flight. */
  @Override
  public void close() {
    stopped = true;
    threads.close();
  }
}
