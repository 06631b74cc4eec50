package dev.flotilla.balancer.sizes;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.proto.kv.v1.SizeStep;
import dev.flotilla.proto.kv.v1.SizeSums;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * The progress of one scan that totals key sizes, slot by slot. A step is a request to one group
 * for some of its slots, and a round is a set of concurrent steps. Not thread-safe.
 */
final class SizeScan {
  /** The maximum number of slots in a step, which is more than a group scans in one request. */
  private static final int MAX_STEP_SLOTS = 512;

  /** The maximum number of groups in a round, which bounds the memory of the responses. */
  private static final int MAX_ROUND_GROUPS = 8;

  /**
   * The parameters of a scan.
   *
   * @param ranges the ascending, disjoint ranges to scan, all of whose keys begin with the prefix
   * @param depth the number of separator-delimited key segments after the prefix by which keys are
   *     grouped
   * @param largest the number of largest keys to report
   */
  record Scope(ByteString prefix, List<KeyInterval> ranges, int depth, int largest) {}

  private final Scope scope;
  private final SizeAccumulator accumulator;

  /** The unfinished slots of the current range. Partly scanned ones have {@link #resumeKeys}. */
  private final BitSet remainingSlots = new BitSet();

  private final Map<Integer, ByteString> resumeKeys = new HashMap<>();
  private int rangeIndex;

  SizeScan(Scope scope) {
    this.scope = scope;
    this.accumulator = new SizeAccumulator(scope.largest);
    remainingSlots.set(0, Slots.COUNT);
  }

  SizeAccumulator accumulator() {
    return accumulator;
  }

  boolean isDone() {
    return rangeIndex == scope.ranges.size();
  }

  /** Returns the fraction of slots that have been scanned, from 0 to 1. */
  double progress() {
    return isDone()
        ? 1
        : (rangeIndex + 1 - (double) remainingSlots.cardinality() / Slots.COUNT)
            / scope.ranges.size();
  }

  /** Returns the steps of the next round, at most one per group. The steps cover disjoint slots. */
  List<SizeStep> nextRound(SlotTable table) {
    Map<Integer, SizeStep.Builder> steps = new TreeMap<>();
    for (int slot = remainingSlots.nextSetBit(0);
        slot >= 0;
        slot = remainingSlots.nextSetBit(slot + 1)) {
      int group = table.groupOf(slot);
      SizeStep.Builder step = steps.get(group);
      if (step == null && steps.size() < MAX_ROUND_GROUPS) {
        steps.put(group, stepFrom(slot));
      } else if (step != null
          && step.getSlotsCount() < MAX_STEP_SLOTS
          && !resumeKeys.containsKey(slot)) {
        step.addSlots(slot); // only a step's first slot can be resumed
      }
    }
    return steps.values().stream().map(SizeStep.Builder::build).toList();
  }

  private SizeStep.Builder stepFrom(int slot) {
    KeyInterval keys = scope.ranges.get(rangeIndex);
    return SizeStep.newBuilder()
        .addSlots(slot)
        .setResumeKey(resumeKeys.getOrDefault(slot, ByteString.EMPTY))
        .setFrom(keys.start())
        .setTo(Objects.requireNonNullElse(keys.end(), ByteString.EMPTY))
        .setPrefixBytes(scope.prefix.size())
        .setDepth(scope.depth)
        .setLargest(scope.largest)
        .setLargerThan(accumulator.largestKeyThreshold());
  }

  /** Adds the response to a step of the latest round. */
  void add(SizeStep step, SizeSums sums) {
    accumulator.add(sums);
    for (int slot : step.getSlotsList().subList(0, sums.getSlotsDone())) {
      remainingSlots.clear(slot);
      resumeKeys.remove(slot);
    }
    if (!sums.getResumeKey().isEmpty()) {
      resumeKeys.put(step.getSlots(sums.getSlotsDone()), sums.getResumeKey());
    }
    if (remainingSlots.isEmpty()) {
      rangeIndex++;
      remainingSlots.set(0, Slots.COUNT);
    }
  }
}
