package dev.flotilla.backup.restore;

import com.google.protobuf.ByteString;
import dev.flotilla.backup.progress.ProgressMeter;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.SlotRange;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.CutDecisions;
import dev.flotilla.kv.KvCopy;
import dev.flotilla.kv.KvRestore;
import dev.flotilla.kv.KvSettings;
import dev.flotilla.kv.engine.KvEngine;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.raft.fsm.AppliedPosition;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Reads the sharded keys (as opposed to etcd's keys) of a replayed backup, without a cluster. Slot
 * migrations and transactions that were in flight are resolved as in a restore. The slots of groups
 * that take part in a migration are copied into a scratch engine, and all others are read in place.
 */
public final class BackupKeys implements AutoCloseable {
  private static final int PAGE_BYTES = 256 << 10;

  public record Key(ByteString name, DataRecord record) {}

  private final KvEngine migratingSlots;
  private final KvCopy[] groupOfSlot = new KvCopy[Slots.COUNT];

  /** The replays are modified, and must stay open while their keys are read. */
  public BackupKeys(List<Replay> replayed, Workspace workspace, ProgressMeter progress)
      throws IOException {
    SlotSources sources = new SlotSources(replayed);
    sources.requireAllSlots(replayed);
    migratingSlots = workspace.newEngine("moved");
    try {
      resolve(sources, progress);
    } catch (RuntimeException e) {
      migratingSlots.close();
      throw e;
    }
  }

  private void resolve(SlotSources sources, ProgressMeter progress) {
    CutDecisions decisions = CutDecisions.of(sources::of);
    // Start above every log index, revision and slot table version in the backup.
    AppliedPosition origin = new AppliedPosition(sources.highestCounter() + 1, 1);
    BitSet remaining = new BitSet();
    remaining.set(0, Slots.COUNT);
    long remainingBytes = 0;
    for (Map.Entry<Replay, KvCopy> group : sources.groups().entrySet()) {
      KvCopy copy = group.getValue();
      KvRestore restore = restoreOf(copy.ownedSlots(), origin);
      if (restore.canReuse(copy) && sources.suppliesExactlyOwnedSlots(copy)) {
        remaining.andNot(copy.ownedSlots());
        restore.reuse(group.getKey().engine());
        open(restore, group.getKey().engine(), decisions);
      } else {
        remainingBytes += copy.keyBytes();
      }
    }
    progress.begin("finishing moves", remainingBytes);
    KvRestore restore = restoreOf(remaining, origin);
    restore.build(migratingSlots, sources::of, progress::advance);
    open(restore, migratingSlots, decisions);
    progress.end();
  }

  private static KvRestore restoreOf(BitSet slots, AppliedPosition origin) {
    List<SlotRange> ranges =
        slots.stream().mapToObj(slot -> new SlotRange(slot, slot + 1)).toList();
    // The index also serves as the slot table version. The zeros are the time added to each expiry,
    // and the id of the last slot migration (none).
    return new KvRestore(origin, origin.index(), KvSettings.DEFAULT, ranges, 0, 0);
  }

  private void open(KvRestore restore, KvEngine engine, CutDecisions decisions) {
    // Apply the pending writes of committed transactions, and drop all other locks.
    restore.endTransactions(engine, decisions);
    KvCopy group = new KvCopy(engine);
    group.ownedSlots().stream().forEach(slot -> groupOfSlot[slot] = group);
  }

  /** Opens a cursor over a range, including the expired keys that are still stored. */
  public Cursor scan(KeyInterval range) {
    return new Cursor(range);
  }

  /** Returns one part of the collection with the given root record, or an empty string. */
  public ByteString part(ByteString key, DataRecord root, long number) {
    int slot = Slots.of(key);
    return groupOfSlot[slot].part(slot, root, number);
  }

  @Override
  public void close() {
    migratingSlots.close();
  }

  /** Returns keys slot by slot, as they are stored, so that the disk is read sequentially. */
  public final class Cursor {
    private final KeyInterval range;
    private final Queue<Key> page = new ArrayDeque<>();
    private int slot = -1;
    private @Nullable ByteString nextInSlot;
    private int pageBytes;

    private Cursor(KeyInterval range) {
      this.range = range;
    }

    /** Returns the next key, or null at the end. */
    public @Nullable Key next() {
      while (page.isEmpty() && (nextInSlot != null || slot + 1 < Slots.COUNT)) {
        KeyInterval rest = nextInSlot == null ? range : range.startingAt(nextInSlot);
        slot += nextInSlot == null ? 1 : 0;
        nextInSlot = null;
        pageBytes = 0;
        groupOfSlot[slot].scanKeys(slot, rest, this::add);
      }
      return page.poll();
    }

    private boolean add(ByteString name, DataRecord record) {
      if (pageBytes >= PAGE_BYTES) {
        nextInSlot = name;
        return false;
      }
      pageBytes += name.size() + record.bytes().length;
      return page.add(new Key(name, record));
    }

    public double fractionRead() {
      return (double) Math.max(0, slot) / Slots.COUNT;
    }
  }
}
