package dev.flotilla.bench.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.load.Dataset;
import dev.flotilla.bench.report.RedisRow;
import dev.flotilla.bench.server.LocalHttp;
import dev.flotilla.bench.testbed.Timing;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Ages a Redis list by passing many elements through it without ever emptying it, and measures the
 * disk space that remains in use. A fresh list of the same length is created for comparison.
 *
 * @param nodes the host:port of each node's metrics endpoint
 */
record QueueAging(int port, List<String> nodes, int pushes) {
  static final int ELEMENT_BYTES = 64;
  static final String AGED_KEY = "{bench}old";
  static final String FRESH_KEY = "{bench}new";

  private static final int REPLICAS = 3;
  private static final double MIB = 1 << 20;
  private static final String STATE_BYTES_METRIC = "flotilla_state_disk_bytes";
  private static final String WAL_BYTES_METRIC = "flotilla_wal_size_bytes";

  /** Returns the length of both lists. */
  private int length() {
    return pushes / 100;
  }

  /**
   * Ages the list, and returns the throughput and disk usage.
   *
   * @param settleSeconds the time that the nodes get to reclaim disk space
   */
  Reading age(double settleSeconds) throws IOException, InterruptedException {
    double stateBefore = sum(STATE_BYTES_METRIC);
    double logBefore = sum(WAL_BYTES_METRIC);
    Reading reading = pushAndPop();
    double stateBeforeSettling = sum(STATE_BYTES_METRIC);
    Thread.sleep(Timing.duration(settleSeconds));
    double state = sum(STATE_BYTES_METRIC);
    double pushed = (double) pushes * ELEMENT_BYTES * REPLICAS;
    return reading
        .withDetail("state before, MiB", stateBefore / MIB)
        .withDetail("state at once, MiB", stateBeforeSettling / MIB)
        .withDetail("state later, MiB", state / MIB)
        .withDetail("log before, MiB", logBefore / MIB)
        .withDetail("log later, MiB", sum(WAL_BYTES_METRIC) / MIB)
        .withDetail(RedisRow.RETAINED_PERCENT, 100 * Math.max(0, state - stateBefore) / pushed);
  }

  private Reading pushAndPop() throws IOException, InterruptedException {
    try (BulkCommands bulk = new BulkCommands(port)) {
      bulk.call("DEL", AGED_KEY, FRESH_KEY);
      push(bulk, AGED_KEY, length());
      long startNanos = System.nanoTime();
      int step = BulkCommands.PIPELINE_DEPTH * BulkCommands.ELEMENTS_PER_COMMAND;
      for (int done = 0; done < pushes; done += step) {
        int count = Math.min(step, pushes - done);
        push(bulk, AGED_KEY, count);
        List<List<String>> pops =
            new ArrayList<>(
                Collections.nCopies(
                    count / BulkCommands.ELEMENTS_PER_COMMAND,
                    List.of("LPOP", AGED_KEY, "" + BulkCommands.ELEMENTS_PER_COMMAND)));
        if (count % BulkCommands.ELEMENTS_PER_COMMAND > 0) {
          pops.add(List.of("LPOP", AGED_KEY, "" + count % BulkCommands.ELEMENTS_PER_COMMAND));
        }
        bulk.pipeline(pops);
      }
      // The throughput since startNanos, with no failed operations.
      Reading reading = Reading.of(pushes, startNanos, 0);
      String left = bulk.call("LLEN", AGED_KEY);
      if (!left.equals("" + length())) {
        throw new IOException("the queue has " + left + " elements in place of " + length());
      }
      push(bulk, FRESH_KEY, length());
      return reading;
    }
  }

  private static void push(BulkCommands bulk, String queue, int count)
      throws IOException, InterruptedException {
    // The queue's elements are the values of the SET operations that the dataset generates.
    Dataset jobs = new Dataset("", count, ELEMENT_BYTES);
    SplittableRandom random = new SplittableRandom();
    bulk.sendChunked(
        List.of("RPUSH", queue),
        count,
        i -> List.of(BulkCommands.text(jobs.set(i, random).value())));
  }

  /** Returns the sum of a metric over all nodes and groups. */
  private double sum(String metric) throws IOException, InterruptedException {
    double sum = 0;
    for (String node : nodes) {
      List<String> lines =
          new String(LocalHttp.call("GET", node, "/metrics", ""), UTF_8)
              .lines()
              .filter(line -> line.startsWith(metric))
              .toList();
      if (lines.isEmpty()) {
        throw new IOException(node + " has no metric " + metric);
      }
      for (String line : lines) {
        sum += Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1));
      }
    }
    return sum;
  }
}
