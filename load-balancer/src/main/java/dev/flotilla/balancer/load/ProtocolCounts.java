package dev.flotilla.balancer.load;

import dev.flotilla.control.load.LoadTable;
import dev.flotilla.control.load.LoadTable.Subject;
import dev.flotilla.control.load.LoadTable.Sums;
import dev.flotilla.proto.load.v1.LoadKind;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/** Exact counts of one protocol's operations. Not thread-safe. */
final class ProtocolCounts {
  private static final int OUTCOMES = OperationOutcome.values().length;

  /** The counters of one command. */
  private static final class Counts {
    /** The calls by outcome, with the reads in the first half and the writes in the second. */
    final long[] calls = new long[2 * OUTCOMES];

    long bytes;
    long nanos;
  }

  /** The counters by command name. Names come from a fixed set, so the map stays small. */
  private final Map<String, Counts> commands = new HashMap<>();

  final long[] latencies = new long[LatencyBuckets.COUNT];
  long receivedBytes;
  long sentBytes;

  private static int index(boolean writes, OperationOutcome outcome) {
    return (writes ? OUTCOMES : 0) + outcome.ordinal();
  }

  private Counts countsOf(String command) {
    Counts counts = commands.get(command);
    if (counts == null) {
      counts = new Counts();
      commands.put(command, counts);
    }
    return counts;
  }

  void count(OperationRecord operation, long received, long sent, long nanos) {
    Counts counts = countsOf(operation.command());
    counts.calls[index(operation.writes(), operation.outcome())]++;
    counts.bytes += received + sent;
    counts.nanos += nanos;
    latencies[LatencyBuckets.of(nanos)]++;
    receivedBytes += received;
    sentBytes += sent;
  }

  /** Adds bytes that a script read to its command, but not to the bytes received or sent. */
  void countScriptRead(OperationRecord operation, long bytes) {
    countsOf(operation.command()).bytes += bytes;
  }

  void add(ProtocolCounts other) {
    other.commands.forEach((command, from) -> {
      Counts to = countsOf(command);
      Arrays.setAll(to.calls, i -> to.calls[i] + from.calls[i]);
      to.bytes += from.bytes;
      to.nanos += from.nanos;
    });
    Arrays.setAll(latencies, i -> latencies[i] + other.latencies[i]);
    receivedBytes += other.receivedBytes;
    sentBytes += other.sentBytes;
  }

  /** Resets all counters, but keeps the map's entries so that counting does not allocate. */
  void clear() {
    for (Counts counts : commands.values()) {
      Arrays.fill(counts.calls, 0);
      counts.bytes = 0;
      counts.nanos = 0;
    }
    Arrays.fill(latencies, 0);
    receivedBytes = 0;
    sentBytes = 0;
  }

  long calls(boolean writes, OperationOutcome outcome) {
    return commands.values().stream().mapToLong(each -> each.calls[index(writes, outcome)]).sum();
  }

  long nanos() {
    return commands.values().stream().mapToLong(each -> each.nanos).sum();
  }

  /** Adds the latencies, and unweighted rows for the protocol and each command, to a report. */
  void addTo(LoadTable table, CallerProtocol protocol) {
    commands.forEach((command, counts) -> {
      Sums sums = sumsOf(counts);
      if (sums.calls > 0) {
        Subject name = Subject.named(protocol.text() + " " + command.replace('|', ' '));
        table.row(LoadKind.LOAD_KIND_COMMAND, name).add(sums, 1);
        table.row(LoadKind.LOAD_KIND_PROTOCOL, Subject.named(protocol.text())).add(sums, 1);
      }
    });
    for (int bucket = 0; bucket < latencies.length; bucket++) {
      table.addLatency(bucket, latencies[bucket]);
    }
  }

  private static Sums sumsOf(Counts counts) {
    Sums sums = new Sums();
    for (OperationOutcome outcome : OperationOutcome.values()) {
      long writes = counts.calls[index(/* writes= */ true, outcome)];
      long calls = writes + counts.calls[index(/* writes= */ false, outcome)];
      sums.calls += calls;
      sums.writes += writes;
      sums.failed += outcome == OperationOutcome.FAILED ? calls : 0;
      sums.rejected += outcome == OperationOutcome.REJECTED ? calls : 0;
    }
    sums.bytes = counts.bytes;
    sums.nanos = counts.nanos;
    return sums;
  }
}
