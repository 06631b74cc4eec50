package dev.flotilla.balancer.load;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.control.load.LoadTable;
import dev.flotilla.control.load.LoadTable.Sums;
import dev.flotilla.control.load.TopReport;
import dev.flotilla.proto.load.v1.LoadKind;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Counts a balancer's operations with striped counters, which are collected once per second. Each
 * thread normally has its own stripe, whose lock is contended only during a collection. Memory use
 * is bounded regardless of the number of keys and users.
 */
final class LoadCounter implements OperationListener {
  private static final CallerProtocol[] PROTOCOLS = CallerProtocol.values();

  /**
   * The number of stripes, which are shared if there are more threads. Virtual threads record few
   * operations, and all use stripe 0.
   */
  private static final int TALLIES = 32;

  /** The number of top rows to keep per second, for each kind of row and each ranking measure. */
  private static final int ROWS = 64;

  private static final List<LoadKind> UNBOUNDED =
      List.of(
          LoadKind.LOAD_KIND_KEY,
          LoadKind.LOAD_KIND_SLOT,
          LoadKind.LOAD_KIND_SCRIPT,
          LoadKind.LOAD_KIND_USER);

  static final int WINDOW_SECONDS = 10;

  private static final class Tally {
    final ProtocolCounts[] counts = newCounts();
    OperationSamples samples;

    Tally(long seed) {
      samples = new OperationSamples(seed);
    }
  }

  private record Second(LoadTable sums, long nanos) {}

  private final Tally[] tallies = new Tally[TALLIES];
  private final AtomicInteger threads = new AtomicInteger();

  @SuppressWarnings("ThreadLocalUsage") // a process may run several balancers
  private final ThreadLocal<Tally> own =
      ThreadLocal.withInitial(
          () -> tallies[1 + Math.floorMod(threads.getAndIncrement(), TALLIES - 1)]);

  // Guarded by this.
  private final ProtocolCounts[] totals = newCounts();
  private final Map<Integer, Sums> groupTotals = new HashMap<>();
  private final Deque<Second> seconds = new ArrayDeque<>();
  private OperationSamples spare;
  private long collectedNanos;

  /**
   * The latest rate of each protocol. Readers avoid the lock, which a collection holds for
   * milliseconds.
   */
  private volatile Map<String, Double> latestByProtocol = Map.of();

  LoadCounter(RandomGenerator random, long nowNanos) {
    Arrays.setAll(tallies, _ -> new Tally(random.nextLong()));
    spare = new OperationSamples(random.nextLong());
    collectedNanos = nowNanos;
  }

  private static ProtocolCounts[] newCounts() {
    return Stream.generate(ProtocolCounts::new)
        .limit(PROTOCOLS.length)
        .toArray(ProtocolCounts[]::new);
  }

  @Override
  public void ended(OperationRecord operation) {
    long received = operation.receivedBytes();
    long sent = operation.sentBytes();
    long nanos = Math.max(0, operation.nanos());
    Tally tally = Thread.currentThread().isVirtual() ? tallies[0] : own.get();
    synchronized (tally) {
      tally.counts[operation.protocol().ordinal()].count(operation, received, sent, nanos);
      tally.samples.offer(operation, received + sent, nanos);
    }
  }

  /**
   * Drains the stripes to end the current one-second interval, and returns that interval's rates.
   */
  synchronized LoadTable collect(SlotTable slots, long nowNanos) {
    ProtocolCounts[] counts = newCounts();
    LoadTable sums = new LoadTable();
    for (Tally tally : Arrays.copyOf(tallies, Math.min(TALLIES, 1 + threads.get()))) {
      OperationSamples full;
      synchronized (tally) {
        for (int i = 0; i < counts.length; i++) {
          counts[i].add(tally.counts[i]);
          tally.counts[i].clear();
        }
        full = tally.samples;
        spare.follow(full);
        tally.samples = spare;
      }
      full.moveTo(sums, slots);
      spare = full;
    }
    for (CallerProtocol protocol : PROTOCOLS) {
      counts[protocol.ordinal()].addTo(sums, protocol);
      totals[protocol.ordinal()].add(counts[protocol.ordinal()]);
    }
    sums.rows(LoadKind.LOAD_KIND_GROUP)
        .forEach((group, row) ->
            groupTotals.computeIfAbsent(group.scope(), _ -> new Sums()).add(row, 1));
    UNBOUNDED.forEach(kind -> sums.keepBusiest(kind, ROWS));
    if (seconds.size() == WINDOW_SECONDS) {
      seconds.removeFirst();
    }
    seconds.add(new Second(sums, Math.max(1, nowNanos - collectedNanos)));
    collectedNanos = nowNanos;
    LoadTable latest = rates(List.of(seconds.getLast()));
    latestByProtocol =
        latest.rows(LoadKind.LOAD_KIND_PROTOCOL).entrySet().stream()
            .collect(Collectors.toMap(row -> row.getKey().text(), row -> row.getValue().calls));
    return latest;
  }

  /** The rate of the last second. */
  double latest(CallerProtocol protocol) {
    return latestByProtocol.getOrDefault(protocol.text(), 0.0);
  }

  /** The rates of the last ten seconds. */
  synchronized LoadTable window() {
    LoadTable window = rates(seconds);
    UNBOUNDED.forEach(kind -> window.keepBusiest(kind, TopReport.MAX_ROWS));
    return window;
  }

  private static LoadTable rates(Collection<Second> span) {
    double factor = 1e9 / span.stream().mapToLong(Second::nanos).sum();
    LoadTable rates = new LoadTable();
    span.forEach(second -> rates.add(second.sums, factor));
    return rates;
  }

  /** Returns a protocol's cumulative counts from startup to the last collection. */
  synchronized ProtocolCounts total(CallerProtocol protocol) {
    ProtocolCounts copy = new ProtocolCounts();
    copy.add(totals[protocol.ordinal()]);
    return copy;
  }

  /** Returns the cumulative counts for a group's keys from startup to the last collection. */
  synchronized Sums total(int group) {
    Sums copy = new Sums();
    copy.add(groupTotals.getOrDefault(group, new Sums()), 1);
    return copy;
  }
}
