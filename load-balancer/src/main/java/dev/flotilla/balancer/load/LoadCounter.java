package dev.flotilla.balancer.load;

import com.google.protobuf.ByteString;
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
 * thread normally has its own stripe, whose lock is contended only during a collection. The result
 * is a table with a row per protocol, command, group, key, slot, script and user. Only the first
 * two kinds are counted exactly; the others are sampled, so memory use is bounded regardless of the
 * number of keys and users.
 */
final class LoadCounter implements OperationListener {
  private static final CallerProtocol[] PROTOCOLS = CallerProtocol.values();

  /** The number of stripes. Virtual threads record few operations, and all use stripe 0. */
  private static final int STRIPES = 32;

  /** The top rows to keep per second, for each kind of row and each of calls, bytes and time. */
  private static final int TOP_ROWS = 64;

  private static final List<LoadKind> HIGH_CARDINALITY_KINDS =
      List.of(
          LoadKind.LOAD_KIND_KEY,
          LoadKind.LOAD_KIND_SLOT,
          LoadKind.LOAD_KIND_SCRIPT,
          LoadKind.LOAD_KIND_USER);

  static final int WINDOW_SECONDS = 10;

  private static final class Stripe {
    final ProtocolCounts[] counts = newCounts();
    OperationSamples samples;

    Stripe(long seed) {
      samples = new OperationSamples(seed);
    }
  }

  private record Interval(LoadTable sums, long nanos) {}

  private final Stripe[] stripes = new Stripe[STRIPES];
  private final AtomicInteger threads = new AtomicInteger();

  @SuppressWarnings("ThreadLocalUsage") // a process may run several balancers
  private final ThreadLocal<Stripe> threadStripe =
      ThreadLocal.withInitial(
          () -> stripes[1 + Math.floorMod(threads.getAndIncrement(), STRIPES - 1)]);

  // Guarded by this.
  private final ProtocolCounts[] totals = newCounts();
  private final Map<Integer, Sums> groupTotals = new HashMap<>();
  private final Deque<Interval> intervals = new ArrayDeque<>();
  private OperationSamples spareSamples;
  private long collectedNanos;

  /** Volatile, so that readers avoid the lock, which a collection holds for milliseconds. */
  private volatile Map<String, Double> latestByProtocol = Map.of();

  LoadCounter(RandomGenerator random, long nowNanos) {
    Arrays.setAll(stripes, _ -> new Stripe(random.nextLong()));
    spareSamples = new OperationSamples(random.nextLong());
    collectedNanos = nowNanos;
  }

  private static ProtocolCounts[] newCounts() {
    return Stream.generate(ProtocolCounts::new)
        .limit(PROTOCOLS.length)
        .toArray(ProtocolCounts[]::new);
  }

  @Override
  public void onOperationEnd(OperationRecord operation) {
    long received = operation.receivedBytes();
    long sent = operation.sentBytes();
    long nanos = Math.max(0, operation.nanos());
    // The bytes that the operation's Lua scripts read, by key.
    Map<ByteString, Long> scriptReads = operation.scriptReads();
    String script = scriptReads.isEmpty() ? null : operation.script();
    Stripe stripe = Thread.currentThread().isVirtual() ? stripes[0] : threadStripe.get();
    synchronized (stripe) {
      stripe.counts[operation.protocol().ordinal()].count(operation, received, sent, nanos);
      stripe.samples.offer(operation, received + sent, nanos);
      if (!scriptReads.isEmpty()) {
        scriptReads.forEach((key, bytes) -> {
          stripe.counts[operation.protocol().ordinal()].countScriptRead(operation, bytes);
          stripe.samples.offerScriptRead(operation, script, key, bytes);
        });
      }
    }
  }

  /** Drains the stripes to end the current one-second interval, and returns its rates. */
  synchronized LoadTable collect(SlotTable slots, long nowNanos) {
    ProtocolCounts[] counts = newCounts();
    LoadTable sums = new LoadTable();
    for (Stripe stripe : Arrays.copyOf(stripes, Math.min(STRIPES, 1 + threads.get()))) {
      OperationSamples full;
      synchronized (stripe) {
        for (int i = 0; i < counts.length; i++) {
          counts[i].add(stripe.counts[i]);
          stripe.counts[i].clear();
        }
        full = stripe.samples;
        spareSamples.inheritSamplingRate(full);
        stripe.samples = spareSamples;
      }
      full.drainTo(sums, slots);
      spareSamples = full;
    }
    for (CallerProtocol protocol : PROTOCOLS) {
      counts[protocol.ordinal()].addTo(sums, protocol);
      totals[protocol.ordinal()].add(counts[protocol.ordinal()]);
    }
    // A group's row has its id as the scope.
    sums.rows(LoadKind.LOAD_KIND_GROUP)
        .forEach((group, row) ->
            groupTotals.computeIfAbsent(group.scope(), _ -> new Sums()).add(row, 1));
    HIGH_CARDINALITY_KINDS.forEach(kind -> sums.keepBusiest(kind, TOP_ROWS));
    if (intervals.size() == WINDOW_SECONDS) {
      intervals.removeFirst();
    }
    intervals.add(new Interval(sums, Math.max(1, nowNanos - collectedNanos)));
    collectedNanos = nowNanos;
    LoadTable latest = rates(List.of(intervals.getLast()));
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
    LoadTable window = rates(intervals);
    HIGH_CARDINALITY_KINDS.forEach(kind -> window.keepBusiest(kind, TopReport.MAX_ROWS));
    return window;
  }

  private static LoadTable rates(Collection<Interval> span) {
    double factor = 1e9 / span.stream().mapToLong(Interval::nanos).sum();
    LoadTable rates = new LoadTable();
    span.forEach(interval -> rates.add(interval.sums, factor));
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
