package dev.flotilla.kv;

import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.record.DecisionRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.SlotLock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;

/**
 * The two-phase commit decisions of all groups at a backup's cut. A restore uses them to commit or
 * roll back each lock that was held at the cut.
 */
public final class CutDecisions {
  private final Map<Attempt, Set<SlotLock>> committed = new HashMap<>();

  /** The mask of the databases that committed flushes have yet to empty, by slot. */
  private final int[] flushes = new int[Slots.COUNT];

  private CutDecisions() {}

  /**
   * Collects the decisions. Must be called before {@link KvRestore#endTransactions} modifies any of
   * the sources.
   *
   * @param source returns the backed-up state of the group that holds a slot's records
   */
  public static CutDecisions of(IntFunction<Optional<KvCopy>> source) {
    CutDecisions cut = new CutDecisions();
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      Optional<KvCopy> copy = source.apply(slot);
      if (copy.isPresent()) {
        copy.get().scanDecisions(slot, cut::add);
      }
    }
    // A flush's lock covers all slots of its old group, which the restore may divide.
    List<KvCopy> groups = new ArrayList<>();
    List<Integer> masks = new ArrayList<>();
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      Optional<KvCopy> copy = source.apply(slot);
      if (copy.isPresent() && copy.get().owns(slot)) {
        if (!groups.contains(copy.get())) {
          groups.add(copy.get());
          masks.add(copy.get().committedFlushes(cut));
        }
        cut.flushes[slot] = masks.get(groups.indexOf(copy.get()));
      }
    }
    return cut;
  }

  private boolean add(byte[] key, byte[] value) {
    committed.put(KeyCodec.attemptOf(key), new HashSet<>(DecisionRecord.parse(value).locks()));
    return true;
  }

  int flushedDatabases(int slot) {
    return flushes[slot];
  }

  boolean isCommitted(Attempt attempt, SlotLock lock) {
    return committed.getOrDefault(attempt, Set.of()).contains(lock);
  }
}
