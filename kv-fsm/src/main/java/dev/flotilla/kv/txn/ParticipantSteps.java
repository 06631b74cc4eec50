package dev.flotilla.kv.txn;

import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.kv.operation.KeyState;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.LockRecord;
import dev.flotilla.kv.record.LockTable;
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
import java.util.List;
import java.util.Map;

/**
 * Executes a participant's steps of two-phase commit. Prepare evaluates this group's part of the
 * transaction, stores its writes in locks, and releases the transaction's reservations. Resolve
 * releases the locks, and applies the writes if the commit decision lists their lock number, which
 * is the value of the slot's revision counter at Prepare.
 */
public final class ParticipantSteps {
  /** Bounds the memory of the lock table when keys are long. */
  private static final long MAX_LOCKED_KEY_BYTES = 16 << 20;

  private record HeldLocks(byte[] key, LockRecord locks, boolean commits) {}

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
    return lock(prepare.getAttempt(), subTxn.locks(), evaluated);
  }

  /** Stores one lock record per slot for an attempt (one try at committing the transaction). */
  private CommandResult lock(
      Attempt attempt, Map<Integer, List<LockRecord.Entry>> bySlot, CommandResult evaluated) {
    for (int slot : bySlot.keySet()) {
      if (records.locks().find(KeyCodec.locks(slot, attempt)) != null) {
        return StepChecks.invalid("this attempt has locked other keys of the slot " + slot);
      }
    }
    CommandResult.Builder result = evaluated.toBuilder();
    bySlot.forEach((slot, entries) -> {
      group.raiseRevision(slot);
      long number = group.revision(slot);
      records.replace(
          KeyCodec.locks(slot, attempt), null, LockRecord.of(number, group.clockMillis(), entries));
      result.addLocks(SlotLock.newBuilder().setSlot(slot).setNumber(number));
    });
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
    List<HeldLocks> held = new ArrayList<>();
    long heldBytes = 0;
    BitSet slots = new BitSet();
    for (SlotLock listed : resolve.getLocksList()) {
      int slot = listed.getSlot();
      byte[] key = KeyCodec.locks(slot, resolve.getAttempt());
      LockRecord locks = slots.get(slot) ? null : records.lockRecord(key);
      slots.set(slot);
      if (locks != null) {
        // A lock taken by a delayed duplicate of the Prepare has another number, and is dropped.
        boolean commits = listed.getNumber() == locks.number();
        held.add(new HeldLocks(key, locks, commits));
        heldBytes += locks.bytes().length;
      }
      if (heldBytes >= ReplicatedState.STEP_BYTES) {
        resolveAll(held);
        held.clear();
        heldBytes = 0;
      }
    }
    resolveAll(held);
    return CommandResult.newBuilder().setStatus(Status.STATUS_OK).build();
  }

  private void resolveAll(List<HeldLocks> held) {
    List<byte[]> recordKeys = new ArrayList<>();
    for (HeldLocks each : held) {
      int slot = KeyCodec.slotOf(each.key);
      each.locks.entries().forEach(entry -> recordKeys.add(KeyCodec.dataKey(slot, entry.key())));
    }
    records.preload(recordKeys);
    for (HeldLocks each : held) {
      resolveLocks(each.key, each.locks, each.commits);
      group.raiseRevision(KeyCodec.slotOf(each.key));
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
