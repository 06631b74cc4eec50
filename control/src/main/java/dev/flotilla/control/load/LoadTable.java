package dev.flotilla.control.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.cluster.HotSlot;
import dev.flotilla.proto.health.v1.HotSlotReport;
import dev.flotilla.proto.load.v1.LoadKind;
import dev.flotilla.proto.load.v1.LoadRow;
import dev.flotilla.proto.load.v1.LoadSummary;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeMap;

/**
 * A table of load statistics (calls, bytes and time), with one row for each key, command, user or
 * other subject. Not thread-safe.
 */
public final class LoadTable {
  /**
   * The maximum length of a name. A longer name is truncated to this length plus one byte, and the
   * extra byte indicates the truncation.
   */
  public static final int MAX_NAME_BYTES = 512;

  /** The metric by which rows are ranked. */
  public enum Measure {
    CALLS,
    BYTES,
    TIME;

    public double of(Sums sums) {
      return switch (this) {
        case CALLS -> sums.calls;
        case BYTES -> sums.bytes;
        case TIME -> sums.nanos;
      };
    }
  }

  /**
   * The key of a row, whose {@link LoadKind} defines the meaning of the scope and the name.
   * Subjects are comparable so that hash collisions cannot slow down a {@link HashMap}.
   */
  public record Subject(int scope, ByteString name) implements Comparable<Subject> {
    private static final Comparator<Subject> ORDER =
        Comparator.comparingInt(Subject::scope)
            .thenComparing(Subject::name, ByteString.unsignedLexicographicalComparator());

    public static Subject named(String name) {
      return new Subject(0, ByteString.copyFromUtf8(name));
    }

    public static Subject ofGroup(int group) {
      return new Subject(group, ByteString.EMPTY);
    }

    public String text() {
      return name.toStringUtf8();
    }

    @Override
    public int compareTo(Subject other) {
      return ORDER.compare(this, other);
    }
  }

  /** The counters of one subject. Server errors count as failed, client errors as rejected. */
  public static final class Sums {
    public double calls;
    public double writes;
    public double failed;
    public double rejected;
    public double bytes;
    public double nanos;

    public void add(Sums other, double factor) {
      calls += factor * other.calls;
      writes += factor * other.writes;
      failed += factor * other.failed;
      rejected += factor * other.rejected;
      bytes += factor * other.bytes;
      nanos += factor * other.nanos;
    }
  }

  private final EnumMap<LoadKind, Map<Subject, Sums>> kinds = new EnumMap<>(LoadKind.class);

  /** The number of operations in each bucket of the latency histogram. */
  private double[] latencies = {};

  /** Returns a copy of the name, truncated if too long, that does not retain the buffer. */
  public static ByteString truncateName(ByteString name) {
    return UnsafeByteOperations.unsafeWrap(
        name.substring(0, Math.min(name.size(), MAX_NAME_BYTES + 1)).toByteArray());
  }

  /** Returns the subject's counters, creating the row if it is absent. */
  public Sums row(LoadKind kind, Subject subject) {
    return rows(kind).computeIfAbsent(subject, _ -> new Sums());
  }

  public Map<Subject, Sums> rows(LoadKind kind) {
    return kinds.computeIfAbsent(kind, _ -> new HashMap<>());
  }

  /** Returns the overall totals. Each operation counts in exactly one protocol's row. */
  public Sums total() {
    Sums total = new Sums();
    rows(LoadKind.LOAD_KIND_PROTOCOL).values().forEach(sums -> total.add(sums, 1));
    return total;
  }

  public double[] latencies() {
    return latencies.clone();
  }

  public void addLatency(int bucket, double operations) {
    latencies = bucket < latencies.length ? latencies : Arrays.copyOf(latencies, bucket + 1);
    latencies[bucket] += operations;
  }

  public void add(LoadTable other, double factor) {
    other.kinds.forEach(
        (kind, rows) -> rows.forEach((subject, sums) -> row(kind, subject).add(sums, factor)));
    for (int i = 0; i < other.latencies.length; i++) {
      addLatency(i, factor * other.latencies[i]);
    }
  }

  /** Adds a summary to this table, skipping rows of unknown kinds from later releases. */
  public void add(LoadSummary summary) {
    for (LoadRow row : summary.getRowsList()) {
      if (row.getKind() != LoadKind.UNRECOGNIZED) {
        Sums sums = row(row.getKind(), new Subject(row.getScope(), row.getName()));
        sums.calls += row.getCalls();
        sums.writes += row.getWrites();
        sums.failed += row.getFailed();
        sums.rejected += row.getRejected();
        sums.bytes += row.getBytes();
        sums.nanos += row.getNanos();
      }
    }
    for (int i = summary.getLatenciesCount() - 1; i >= 0; i--) {
      addLatency(i, summary.getLatencies(i));
    }
  }

  /** Returns the top rows by the measure, in descending order, omitting those with zero. */
  public List<Map.Entry<Subject, Sums>> busiest(LoadKind kind, Measure measure, int limit) {
    Comparator<Map.Entry<Subject, Sums>> ascending =
        Comparator.comparingDouble(row -> measure.of(row.getValue()));
    PriorityQueue<Map.Entry<Subject, Sums>> best = new PriorityQueue<>(ascending);
    for (Map.Entry<Subject, Sums> row : rows(kind).entrySet()) {
      double threshold = best.size() < limit ? 0 : measure.of(best.element().getValue());
      if (measure.of(row.getValue()) > threshold) {
        best.add(row);
        if (best.size() > limit) {
          best.remove();
        }
      }
    }
    return best.stream().sorted(ascending.reversed().thenComparing(Map.Entry::getKey)).toList();
  }

  /** Retains only the top {@code limit} rows of each measure, and truncates long names. */
  public void keepBusiest(LoadKind kind, int limit) {
    Map<Subject, Sums> busiest = new HashMap<>();
    for (Measure measure : Measure.values()) {
      busiest(kind, measure, limit).forEach(row -> busiest.put(row.getKey(), row.getValue()));
    }
    kinds.remove(kind);
    busiest.forEach((subject, sums) ->
        row(kind, new Subject(subject.scope, truncateName(subject.name))).add(sums, 1));
  }

  /** Serializes the latency histogram and the rows of the given kinds. */
  public LoadSummary toProto(LoadKind... includedKinds) {
    LoadSummary.Builder summary = LoadSummary.newBuilder();
    for (LoadKind kind : includedKinds) {
      kinds
          .getOrDefault(kind, Map.of())
          .forEach((subject, sums) ->
              summary.addRows(
                  LoadRow.newBuilder()
                      .setKind(kind)
                      .setScope(subject.scope)
                      .setName(subject.name)
                      .setCalls(sums.calls)
                      .setWrites(sums.writes)
                      .setFailed(sums.failed)
                      .setRejected(sums.rejected)
                      .setBytes(sums.bytes)
                      .setNanos(sums.nanos)));
    }
    Arrays.stream(latencies).forEach(summary::addLatencies);
    return summary.build();
  }

  public LoadSummary toProto() {
    return toProto(kinds.keySet().toArray(LoadKind[]::new));
  }

  /** Returns at most one hot slot per group. The table's counters must be rates per second. */
  public List<HotSlotReport> hotSlots() {
    Map<Integer, HotSlotReport> byGroup = new TreeMap<>();
    for (var slot : busiest(LoadKind.LOAD_KIND_SLOT, Measure.CALLS, Slots.COUNT)) {
      int group = slot.getKey().scope;
      double rate = row(LoadKind.LOAD_KIND_GROUP, Subject.ofGroup(group)).calls;
      double share = slot.getValue().calls / rate;
      if (HotSlot.isHot(share, rate) && slot.getKey().text().matches("[0-9]{1,5}")) {
        byGroup.putIfAbsent(
            group,
            HotSlotReport.newBuilder()
                .setGroup(group)
                .setSlot(Integer.parseInt(slot.getKey().text()))
                .setShare((float) share)
                .setGroupRequestsPerSecond((float) rate)
                .build());
      }
    }
    return List.copyOf(byGroup.values());
  }
}
