package dev.flotilla.kv.txn;

import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.kv.operation.KeyState;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.LockRecord;
import dev.flotilla.kv.record.LockTable;
import dev.flotilla.kv.record.PreparedRecord;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Prepare;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Status;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Executes a participant's steps of two-phase commit. Prepare evaluates this group's part of the
 * transaction, stores its writes in locks, and releases the transaction's reservations. Resolve
 * releases the locks, and applies the writes if the commit decision lists their lock number, which
 * is the value of the slot's revision counter at Prepare.
 */
public final class ParticipantSteps {
  /** Bounds the memory of the lock table when keys are long. */
  private static final long MAX_LOCKED_KEY_BYTES = 16 << 20;

  /** The key is null if the locks come from a {@link PreparedRecord}, which is deleted by now. */
  private record HeldLocks(int slot, byte @Nullable [] key, LockRecord locks, boolean commits) {}

  private final TxnGroup group;
  private final RecordStore records;

  public ParticipantSteps(TxnGroup group, RecordStore records) {
    this.group = group;
    this.records = records;
  }

  public CommandResult prepare(Prepare prepare) {
    String problem = StepChecks.validate(prepare);
    if (problem != null) {
      return StepChecks.invalid(problem);
    }
    SubTransaction subTxn =
        new SubTransaction(
            group, records, prepare.getPart(), prepare.getKeep(), group.clockMillis());
    CommandResult refusal = subTxn.validate();
    // The predicate makes every existing lock on one of the keys a conflict.
    refusal = refusal != null ? refusal : subTxn.checkLockConflicts(_ -> true);
    if (refusal != null) {
      return refusal;
    }
    // Intents do not count against the key limit.
    LockTable table = records.locks();
    if (table.lockedKeysExcludingIntents() + subTxn.keyCount() > TxnLimits.MAX_LOCKED_KEYS
        || table.lockedKeyBytes() + subTxn.keyBytes() > MAX_LOCKED_KEY_BYTES) {
      return CommandResult.newBuilder().setStatus(Status.STATUS_TOO_MANY_LOCKS).build();
    }
    CommandResult evaluated = subTxn.evaluate();
    if (evaluated.hasFailedOp()) {
      return evaluated;
    }
    group.reservations().release(prepare.getClaim());
    return lock(prepare, subTxn.locks(), evaluated);
  }

  /** Stores the locks of an attempt (one try at committing the transaction). */
  private CommandResult lock(
      Prepare prepare, Map<Integer, List<LockRecord.Entry>> bySlot, CommandResult evaluated) {
    Attempt attempt = prepare.getAttempt();
    boolean hasPrepared = records.locks().hasPrepared(attempt);
    for (int slot : bySlot.keySet()) {
      boolean mayHaveLocked = hasPrepared || records.locks().storesLocks(slot);
      if (mayHaveLocked && records.locks().findOrdinary(slot, attempt) != null) {
        return StepChecks.invalid("this attempt has locked other keys of the slot " + slot);
      }
    }
    CommandResult.Builder result = evaluated.toBuilder();
    Map<Integer, LockRecord> locks = LinkedHashMap.newLinkedHashMap(bySlot.size());
    bySlot.forEach((slot, entries) -> {
      long number = group.takeLockNumber(slot);
      locks.put(slot, new LockRecord(number, group.clockMillis(), entries, null));
      result.addLocks(SlotLock.newBuilder().setSlot(slot).setNumber(number));
    });
    // After a move, two Prepares of one attempt may reach the same group.
    if (prepare.getOneRecord() && !hasPrepared) {
      records.putPrepared(attempt, new PreparedRecord(group.clockMillis(), locks));
    } else {
      group.storeInSlots(attempt, locks);
    }
    return result.build();
  }

  public CommandResult resolve(Resolve resolve) {
    String problem = StepChecks.validate(resolve.getAttempt(), resolve.getLocksList());
    if (problem != null) {
      return StepChecks.invalid(problem);
    }
    for (SlotLock listed : resolve.getLocksList()) {
      if (!group.serves(listed.getSlot())) {
        return group.notServedResult(listed.getSlot());
      }
    }
    List<HeldLocks> held = new ArrayList<>(resolve.getLocksCount());
    long heldBytes = 0;
    BitSet slots = new BitSet();
    Map<Integer, LockRecord> prepared = records.takePrepared(resolve.getAttempt());
    for (SlotLock listed : resolve.getLocksList()) {
      int slot = listed.getSlot();
      LockRecord locks = prepared.remove(slot);
      byte[] key = null;
      if (locks == null && !slots.get(slot)) {
        key = KeyCodec.locks(slot, resolve.getAttempt());
        locks = records.lockRecord(key);
      }
      slots.set(slot);
      if (locks != null) {
        // A lock taken by a delayed duplicate of the Prepare has another number, and is dropped.
        boolean commits = listed.getNumber() == locks.number();
        held.add(new HeldLocks(slot, key, locks, commits));
        heldBytes += key == null ? 0 : locks.bytes().length;
      }
      if (heldBytes >= ReplicatedState.STEP_BYTES) {
        resolveAll(held);
        held.clear();
        heldBytes = 0;
      }
    }
    resolveAll(held);
    // The slots that this step does not list stay locked.
    group.storeInSlots(resolve.getAttempt(), prepared);
    return CommandResult.newBuilder().setStatus(Status.STATUS_OK).build();
  }

  private void resolveAll(List<HeldLocks> held) {
    List<byte[]> recordKeys = new ArrayList<>(held.size());
    for (HeldLocks each : held) {
      for (LockRecord.Entry entry : each.locks.entries()) {
        recordKeys.add(KeyCodec.dataKey(each.slot, entry.key()));
      }
    }
    records.preload(recordKeys);
    Iterator<byte[]> recordKey = recordKeys.iterator();
    for (HeldLocks each : held) {
      if (each.key != null) {
        records.replace(each.key, each.locks, null);
      }
      for (LockRecord.Entry entry : each.locks.entries()) {
        resolveKey(recordKey.next(), each.locks, entry, each.commits);
      }
      group.raiseRevision(each.slot);
    }
  }

  /**
   * Deletes a lock record. If the transaction has committed, its writes take effect with the
   * revision and time of the Prepare.
   */
  public void resolveLocks(byte[] key, LockRecord locks, boolean commits) {
    records.replace(key, locks, null);
    for (LockRecord.Entry entry : locks.entries()) {
      resolveKey(KeyCodec.dataKey(KeyCodec.slotOf(key), entry.key()), locks, entry, commits);
    }
  }

  /** Applies or drops the write, and the note, of one key whose lock has been deleted. */
  public void resolveKey(
      byte[] recordKey, LockRecord locks, LockRecord.Entry entry, boolean commits) {
    if (commits && !entry.writes() && !entry.note().isEmpty()) {
      // The key is unchanged, so only publish the note.
      group.withNote(recordKey, entry.note(), () -> {});
    }
    if (commits && entry.writes()) {
      KeyState before =
          new KeyState(records.data(recordKey), locks.number(), locks.preparedAtMillis());
      SubTransaction.store(group, records, recordKey, before, entry.write(), entry.note());
    } else if (entry.expiresAtMillis() != 0 && entry.expiresAtMillis() <= group.clockMillis()) {
      // The key's expiry time passed while it was locked. The expiry sweep cannot delete a locked
      // key, and only drops its index entry. Index the key again, or it would never be deleted.
      records.expiry().add(entry.expiresAtMillis(), recordKey);
    }
  }
}
