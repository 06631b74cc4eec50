package dev.flotilla.backup.restore;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.kv.KvCopy;
import dev.flotilla.mvcc.MvccRestore;
import dev.flotilla.proto.client.v1.ClusterLayout;
import java.io.IOException;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the newest copy of each slot among the {@linkplain Replay replayed} groups of a backup.
 * During a slot migration two groups have a complete copy, and logs that end at different times may
 * leave more copies. A slot's revision migrates with the slot, so the copy with the highest
 * revision is the newest. If all logs end at the same instant, that copy is the owner's or is equal
 * to it. The slots that departed from a group during its replay count as copies too.
 */
final class SlotSources {
  private final Map<Replay, KvCopy> groups = new LinkedHashMap<>();
  private final @Nullable KvCopy[] sources = new @Nullable KvCopy[Slots.COUNT];
  private final long[] revisions = new long[Slots.COUNT];

  SlotSources(List<Replay> replayed) {
    for (Replay replay : replayed) {
      if (replay.isKv()) {
        KvCopy copy = new KvCopy(replay.engine());
        groups.put(replay, copy);
        offer(copy, copy.completeSlots());
      }
    }
    for (Replay replay : groups.keySet()) {
      replay.departed().ifPresent(departed -> offer(departed.records(), departed.slots()));
    }
  }

  private void offer(KvCopy copy, BitSet slots) {
    slots.stream()
        .forEach(slot -> {
          long revision = copy.revisionOf(slot);
          // On a tie, prefer the group that serves the slot. Its copy may still be newer: a command
          // that changes no key stores its result for deduplicating retries, without raising the
          // revision.
          if (sources[slot] == null
              || revision > revisions[slot]
              || (revision == revisions[slot] && copy.serves(slot))) {
            sources[slot] = copy;
            revisions[slot] = revision;
          }
        });
  }

  Optional<KvCopy> of(int slot) {
    return Optional.ofNullable(sources[slot]);
  }

  Map<Replay, KvCopy> groups() {
    return groups;
  }

  /** Returns whether the group is the source of exactly the slots that it owns. */
  boolean suppliesExactlyOwnedSlots(KvCopy group) {
    BitSet supplied = new BitSet();
    for (int slot = 0; slot < Slots.COUNT; slot++) {
      supplied.set(slot, group.equals(sources[slot]));
    }
    return supplied.equals(group.ownedSlots());
  }

  /** Returns the highest log index, revision or epoch in the backup's slot-owning groups. */
  long highestCounter() {
    long highest = groups.values().stream().mapToLong(KvCopy::highestCounter).max().orElse(0);
    for (long revision : revisions) {
      highest = Math.max(highest, revision);
    }
    return highest;
  }

  /**
   * Rejects a backup that lacks a slot. A slot may be missing if its owner had not yet received its
   * first slot assignment (its epoch is 0), because the slot then never had keys.
   */
  void requireAllSlots(List<Replay> replayed) throws IOException {
    Optional<ByteString> stored =
        replayed.stream()
            .filter(group -> !group.isKv() && group.name().equals(GroupView.META))
            .findFirst()
            .flatMap(meta -> MvccRestore.valueOf(meta.engine(), StateKeys.SLOTS));
    if (stored.isEmpty()) {
      return;
    }
    ClusterLayout table = ClusterLayout.parseFrom(stored.get());
    List<Integer> unstarted =
        groups.entrySet().stream()
            .filter(group -> group.getValue().epoch() == 0)
            .map(group -> group.getKey().group())
            .toList();
    int[] missing =
        IntStream.range(0, Slots.COUNT)
            .filter(slot -> of(slot).isEmpty())
            .filter(slot -> !unstarted.contains(table.getSlotOwners(slot)))
            .toArray();
    if (missing.length > 0) {
      throw new RestoreRefusedException(
          "no group has the keys of %d slots at that point; the first is slot %d"
              .formatted(missing.length, missing[0]),
          "Choose a time or a backup with --to.");
    }
  }
}
