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
 * Sends a mix of Redis commands at a fixed rate, without retries. Latency is measured from each
 * command's scheduled time, which avoids coordinated omission.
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
  private static final int HASH_REPLY_BYTES = SlotData.VALUE_BYTES + SlotData.FIELDS - 1;

  private enum Step {
    GET,
    HVALS,
    SET,
    HSET,
    SET_WITH_TTL,
    PUSH,
    POP
  }

  private static final List<Step> MIX =
      List.of(
          Step.GET,
          Step.SET,
          Step.GET,
          Step.PUSH,
          Step.HVALS,
          Step.SET_WITH_TTL,
          Step.GET,
          Step.HSET,
          Step.GET,
          Step.POP);

  private record Exchange(Predicate<String> isRight, List<String> command) {
    Exchange(Predicate<String> isRight, String... command) {
      this(isRight, List.of(command));
    }
  }

  private final SlotData data;
  private final int port;
  private final RunLog log;
  private final ExecutorService threads = Executors.newFixedThreadPool(CONNECTIONS);
  private final Recorder micros = new Recorder(3);
  private final AtomicLong failures = new AtomicLong();
  private volatile boolean stopped;
  private long takenNanos;
  private long takenFailures;

  SteadyLoad(SlotData data, int port, RunLog log) {
    this.data = data;
    this.port = port;
    this.log = log;
  }

  void start(int perSecond) throws IOException, InterruptedException {
    SplittableRandom random = new SplittableRandom();
    try (BulkCommands bulk = new BulkCommands(port)) {
      bulk.each(List.of("LPUSH", QUEUE), QUEUE_BACKLOG, _ -> List.of(value(random)));
    }
    long startNanos = System.nanoTime();
    takenNanos = startNanos;
    for (int i = 0; i < CONNECTIONS; i++) {
      int client = i;
      SplittableRandom own = random.split();
      threads.execute(
          () -> send(client, startNanos, 1_000_000_000L * CONNECTIONS / perSecond, own));
    }
  }

  /** Returns the throughput, latencies and failures since the previous call. */
  Reading take() {
    Histogram seen = micros.getIntervalHistogram();
    long nanos = System.nanoTime() - takenNanos;
    long failed = failures.get() - takenFailures;
    takenNanos += nanos;
    takenFailures += failed;
    return new Reading(
            seen.getTotalCount() * 1e9 / nanos,
            nanos / 1e9,
            0,
            seen.getValueAtPercentile(50) / 1e3,
            seen.getValueAtPercentile(99) / 1e3,
            failed)
        .with("slowest, ms", seen.getMaxValue() / 1e3);
  }

  long failures() {
    return failures.get();
  }

  /**
   * Runs one client's loop. All clients share the same schedule, so their commands arrive in
   * bursts.
   */
  private void send(int client, long startNanos, long gapNanos, SplittableRandom random) {
    try (RespConnection connection = new RespConnection(port)) {
      for (long count = 0; !stopped; count++) {
        long dueNanos = startNanos + count * gapNanos;
        TimeUnit.NANOSECONDS.sleep(dueNanos - System.nanoTime());
        Exchange exchange = exchange(MIX.get((int) ((client + count) % MIX.size())), random);
        String reply = connection.call(exchange.command());
        if (exchange.isRight().test(reply)) {
          micros.recordValue(Math.max(0, System.nanoTime() - dueNanos) / 1_000);
        } else {
          failed(exchange.command().getFirst() + " got: " + reply);
        }
      }
    } catch (IOException | RuntimeException e) {
      failed("a client has ended: " + e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private Exchange exchange(Step step, SplittableRandom random) {
    Predicate<String> isValue = reply -> reply.length() == SlotData.VALUE_BYTES;
    return switch (step) {
      case GET -> new Exchange(isValue, "GET", data.anyString(random));
      case HVALS ->
          new Exchange(reply -> reply.length() == HASH_REPLY_BYTES, "HVALS", data.anyHash(random));
      case SET -> new Exchange("OK"::equals, "SET", data.anyString(random), value(random));
      case HSET ->
          new Exchange(
              "0"::equals,
              "HSET",
              data.anyHash(random),
              SlotData.field(random.nextInt(SlotData.FIELDS)),
              SlotData.value(random, SlotData.FIELD_BYTES));
      case SET_WITH_TTL ->
          new Exchange(
              "OK"::equals,
              "SET",
              "session:" + random.nextLong(),
              value(random),
              "EX",
              TTL_SECONDS);
      case PUSH -> new Exchange(reply -> !reply.startsWith("-"), "LPUSH", QUEUE, value(random));
      case POP -> new Exchange(isValue, "RPOP", QUEUE);
    };
  }

  private static String value(SplittableRandom random) {
    return SlotData.value(random, SlotData.VALUE_BYTES);
  }

  private void failed(String what) {
    if (failures.incrementAndGet() <= MAX_PRINTED_FAILURES) {
      log.print("failed: %s", what.substring(0, Math.min(what.length(), MAX_PRINTED_CHARACTERS)));
    }
  }

  /** Stops the load and waits for the commands in flight. */
  @Override
  public void close() {
    stopped = true;
    threads.close();
  }
}
