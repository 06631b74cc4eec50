package dev.flotilla.bench.redis;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.protocol.RespConnection;
import dev.flotilla.bench.testbed.Scale;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * A queue workload on one Redis stream, in which each connection repeats XADD, XREADGROUP and XACK.
 * Throughput counts entries.
 *
 * @param waitAof whether {@code WAITAOF 1 1 0} is sent together with each command
 */
record StreamQueueLoad(int port, String stream, boolean waitAof) implements RedisLoad.Generator {

  /** A payload of the same size as in the benchmark of list-based queues. */
  private static final String PAYLOAD = "0".repeat(QueueAging.ELEMENT_BYTES);

  /**
   * Creates the stream and its consumer group, and returns the load.
   *
   * @param pending the number of entries to deliver to a consumer that never acknowledges them
   */
  static StreamQueueLoad prepare(int port, boolean waitAof, int pending)
      throws IOException, InterruptedException {
    // The hash tag puts the stream in the same Raft group for every value of "pending".
    String stream = "{bench}stream-" + pending;
    try (BulkCommands bulk = new BulkCommands(port)) {
      bulk.call("DEL", stream);
      bulk.call("XGROUP", "CREATE", stream, "workers", "0", "MKSTREAM");
      for (int left = pending; left > 0; left -= BulkCommands.ELEMENTS_PER_COMMAND) {
        int count = Math.min(left, BulkCommands.ELEMENTS_PER_COMMAND);
        bulk.pipeline(Collections.nCopies(count, xadd(stream)));
        bulk.pipeline(List.of(xreadgroup(stream, "absent", count)));
      }
      if (!bulk.call("XPENDING", stream, "workers").startsWith(pending + " ")) {
        throw new IOException(stream + " does not have " + pending + " pending entries");
      }
    }
    return new StreamQueueLoad(port, stream, waitAof);
  }

  private static List<String> xadd(String stream) {
    return List.of("XADD", stream, "*", "job", PAYLOAD);
  }

  private static List<String> xreadgroup(String stream, String consumer, int count) {
    return List.of(
        "XREADGROUP", "GROUP", "workers", consumer, "COUNT", "" + count, "STREAMS", stream, ">");
  }

  /**
   * Runs the load for {@code leadIn} seconds unmeasured, and then measures it for {@code seconds}.
   */
  @Override
  public Reading run(double leadIn, double seconds) throws IOException, InterruptedException {
    long fromNanos = System.nanoTime() + (long) (leadIn * 1e9);
    long toNanos = fromNanos + (long) (seconds * 1e9);
    Histogram nanos = new ConcurrentHistogram(3);
    List<Callable<Histogram>> workers =
        IntStream.range(0, Scale.CLIENTS)
            .<Callable<Histogram>>mapToObj(i -> () -> runWorker("c" + i, fromNanos, toNanos, nanos))
            .toList();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<Histogram> worker : threads.invokeAll(workers)) {
        if (worker.state() == Future.State.FAILED) {
          throw new IOException(worker.exceptionNow());
        }
      }
    }
    return new Reading(
        nanos.getTotalCount() / seconds,
        seconds,
        leadIn,
        nanos.getValueAtPercentile(50) / 1e6,
        nanos.getValueAtPercentile(99) / 1e6,
        0);
  }

  private Histogram runWorker(String consumer, long fromNanos, long toNanos, Histogram nanos)
      throws IOException {
    try (RespConnection connection = new RespConnection(port)) {
      for (long start = System.nanoTime(); start - toNanos < 0; start = System.nanoTime()) {
        call(connection, xadd(stream));
        // Every connection adds an entry before it reads one, so an entry is always available.
        String id = call(connection, xreadgroup(stream, consumer, 1)).split(" ", -1)[1];
        if (!call(connection, List.of("XACK", stream, "workers", id)).equals("1")) {
          throw new IOException("the entry " + id + " was not pending");
        }
        long end = System.nanoTime();
        if (end - fromNanos >= 0 && end - toNanos < 0) {
          nanos.recordValue(end - start);
        }
      }
    }
    return nanos;
  }

  private String call(RespConnection connection, List<String> command) throws IOException {
    connection.sendAll(
        waitAof ? List.of(command, List.of("WAITAOF", "1", "1", "0")) : List.of(command));
    String reply = connection.readReply();
    if (reply.isEmpty()
        || reply.startsWith("-")
        || (waitAof && !connection.readReply().startsWith("1 "))) {
      throw new IOException(command.getFirst() + " has failed: " + reply);
    }
    return reply;
  }
}
