package dev.flotilla.balancer.sizes;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.proto.kv.v1.SizeStep;
import dev.flotilla.proto.kv.v1.SizeSums;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.slot.Slots;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Which slots one request for sizes has counted, and which steps come next. Not thread-safe. */
final class SizeWalk {
  /** More than a group reads in one step. */
  private static final int MAX_STEP_SLOTS = 512;

  /** Bounds the memory of a round's answers. */
  private static final int MAX_ROUND_GROUPS = 8;

  /**
   * @param ranges ascending and apart; all their keys begin with the prefix
   * @param depth the separators of a folder beyond the prefix
   * @param largest how many of the largest keys to name
   */
  record Scope(ByteString prefix, List<KeyInterval> ranges, int depth, int largest) {}

  private final Scope scope;
  private final SizeTally tally;

  /** Of the present range: the slots that are not finished, and where the begun ones go on. */
  private final BitSet slotsLeft = new BitSet();

  private final Map<Integer, ByteString> resumeKeys = new HashMap<>();
  private int range;

  SizeWalk(Scope scope) {
    this.scope = scope;
    this.tally = new SizeTally(scope.largest);
    slotsLeft.set(0, Slots.COUNT);
  }

  SizeTally tally() {
    return tally;
  }

  boolean isDone() {
    return range == scope.ranges.size();
  }

  /** From 0 to 1, by slots. */
  double progress() {
    return isDone()
        ? 1
        : (range + 1 - (double) slotsLeft.cardinality() / Slots.COUNT) / scope.ranges.size();
  }

  /** One step for each of some groups. No two have a slot in common. */
  List<SizeStep> nextRound(SlotTable table) {
    Map<Integer, SizeStep.Builder> steps = new TreeMap<>();
    for (int slot = slotsLeft.nextSetBit(0); slot >= 0; slot = slotsLeft.nextSetBit(slot + 1)) {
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
    KeyInterval keys = scope.ranges.get(range);
    return SizeStep.newBuilder()
        .addSlots(slot)
        .setResumeKey(resumeKeys.getOrDefault(slot, ByteString.EMPTY))
        .setFrom(keys.start())
        .setTo(Objects.requireNonNullElse(keys.end(), ByteString.EMPTY))
        .setPrefixBytes(scope.prefix.size())
        .setDepth(scope.depth)
        .setLargest(scope.largest)
        .setLargerThan(tally.largerThan());
  }

  /** Takes the answer to a step of the last round. */
  void add(SizeStep step, SizeSums sums) {
    tally.add(sums);
    for (int slot : step.getSlotsList().subList(0, sums.getSlotsDone())) {
      slotsLeft.clear(slot);
      resumeKeys.remove(slot);
    }
    if (!sums.getResumeKey().isEmpty()) {
      resumeKeys.put(step.getSlots(sums.getSlotsDone()), sums.getResumeKey());
    }
    if (slotsLeft.isEmpty()) {
      range++;
      slotsLeft.set(0, Slots.COUNT);
    }
  }
}
