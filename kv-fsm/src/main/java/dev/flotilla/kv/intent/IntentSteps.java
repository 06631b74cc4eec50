package dev.flotilla.kv.intent;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.QuotaLimits;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.operation.KeyState;
import dev.flotilla.kv.operation.KeyWrite;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.Databases;
import dev.flotilla.kv.record.IntentHeader;
import dev.flotilla.kv.record.IntentRecord;
import dev.flotilla.kv.record.IntentTable;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.KeyLock;
import dev.flotilla.kv.record.LockRecord;
import dev.flotilla.kv.record.RangeLockTable;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.kv.record.WaitDie;
import dev.flotilla.kv.txn.StepChecks;
import dev.flotilla.kv.txn.SubTransaction;
import dev.flotilla.kv.txn.TxnGroup;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.LargeStep;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.QuotaRule;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Executes the steps that precede the commit of a large transaction, using two-phase locking with
 * wait-die. Begin and Renew maintain the transaction's lease in its primary slot. Lock stores an
 * intent, Stage stores a collection's new B+tree pages as parts, and Prepare adds the pending write
 * to the intent.
 */
public final class IntentSteps {
  private static final int MAX_LEASE_MILLIS = 60_000;
  private static final CommandResult OK =
      CommandResult.newBuilder().setStatus(Status.STATUS_OK).build();
  private static final CommandResult LOCKS_LOST =
      CommandResult.newBuilder().setStatus(Status.STATUS_FENCED).build();

  private final TxnGroup group;

  private final RecordStore records;
  private final IntentTable intents;

  public IntentSteps(TxnGroup group, RecordStore records) {
    this.group = group;
    this.records = records;
    this.intents = records.intents();
  }

  public CommandResult execute(LargeStep step) {
    String problem = StepChecks.validate(step);
    if (problem != null) {
      return StepChecks.invalid(problem);
    }
    // KEEP_OUTCOME stores only the subtransaction's status for retries, and not each result.
    Part subTxnMessage = Part.newBuilder().addAllOps(step.getOpsList()).setLarge(true).build();
    SubTransaction subTxn =
        new SubTransaction(group, records, subTxnMessage, Keep.KEEP_OUTCOME, group.clockMillis())
            .setLargeTransaction(true);
    CommandResult refusal = subTxn.validate();
    if (refusal != null) {
      return refusal;
    }
    if (!step.getOpsList().stream().allMatch(op -> mayChange(step, keyOf(op)))) {
      return LOCKS_LOST;
    }
    return switch (step.getKind()) {
      case KIND_BEGIN, KIND_RENEW -> beginOrRenew(step);
      case KIND_LOCK -> lock(step);
      case KIND_STAGE -> stage(step);
      case KIND_PREPARE -> prepare(step.getAttempt(), subTxn);
      default -> StepChecks.invalid("no step that this version knows");
    };
  }

  private static ByteString keyOf(Command op) {
    return CommandOperation.of(op).key(op);
  }

  private boolean mayChange(LargeStep step, ByteString key) {
    int slot = Slots.of(key);
    IntentHeader header = intents.header(slot, step.getAttempt());
    if (header != null && !header.isUndecided()) {
      return false;
    }
    if (step.getKind() == LargeStep.Kind.KIND_LOCK) {
      return true;
    }
    IntentRecord intent = intents.get(slot, step.getAttempt(), key);
    return intent != null && intent.isGranted();
  }

  private CommandResult beginOrRenew(LargeStep step) {
    int primarySlot = step.getAttempt().getAnchorSlot();
    if (!group.serves(primarySlot)) {
      return group.notServedResult(primarySlot);
    }
    IntentHeader primary = intents.header(primarySlot, step.getAttempt());
    if (primary == null ? step.getKind() == LargeStep.Kind.KIND_RENEW : !primary.isUndecided()) {
      return LOCKS_LOST;
    }
    long untilMillis = group.clockMillis() + Math.clamp(step.getLeaseMillis(), 0, MAX_LEASE_MILLIS);
    primary = openHeader(primarySlot, step).withLease(untilMillis);
    records.setHeader(primarySlot, step.getAttempt(), primary);
    return OK.toBuilder()
        .addLocks(SlotLock.newBuilder().setSlot(primarySlot).setNumber(primary.lockNumber()))
        .build();
  }

  /**
   * Raises the slot's revision, and returns the attempt's header or a new one. A new header takes
   * that revision as its lock number, by which the commit decision later identifies it.
   */
  private IntentHeader openHeader(int slot, LargeStep step) {
    group.raiseRevision(slot);
    IntentHeader header = intents.header(slot, step.getAttempt());
    return header != null
        ? header
        : IntentHeader.of(group.revision(slot), group.clockMillis(), step.getStartMillis());
  }

  private CommandResult lock(LargeStep step) {
    CommandResult.Builder result = OK.toBuilder();
    Attempt attempt = step.getAttempt();
    Map<Integer, Integer> addedBySlot = new TreeMap<>();
    for (int i = 0; i < step.getOpsCount(); i++) {
      ByteString key = keyOf(step.getOps(i));
      int slot = Slots.of(key);
      IntentRecord ownIntent = intents.get(slot, attempt, key);
      KeyLock other = ownIntent == null ? intents.findLock(slot, key) : null;
      if (other != null) {
        result.addWaitingOps(i).setMustAbort(result.getMustAbort() || isOlder(other, step));
        continue;
      }
      if (ownIntent == null && records.flushes().findLock(key) != null) {
        // A flush that waits for this transaction's other intents soon releases its lock.
        result.addWaitingOps(i);
        continue;
      }
      RangeLockTable.Held range = ownIntent == null ? records.ranges().covering(key) : null;
      if (range != null && !range.attempt().equals(attempt)) {
        records.ranges().recordRefusal(range.on(key, slot, 0));
        boolean dies = range.priority().isOlderThan(priorityOf(step));
        result.addWaitingOps(i).setMustAbort(result.getMustAbort() || dies);
        continue;
      }
      if (ownIntent == null) {
        intents.addToSpan(attempt, key);
      }
      addedBySlot.merge(slot, ownIntent == null ? 1 : 0, Integer::sum);
      // The intent queues behind an ordinary lock, and is granted by a later Lock step.
      if (records.locks().hasOrdinaryLock(key)) {
        records.replace(KeyCodec.intent(slot, attempt, key), ownIntent, IntentRecord.QUEUED);
        result.addWaitingOps(i);
      } else if (ownIntent == null || !ownIntent.isGranted()) {
        records.replace(
            KeyCodec.intent(slot, attempt, key),
            ownIntent,
            IntentRecord.granted(readAndPurgeExpired(slot, key)));
      }
    }
    // Update each header's intent count. The empty key starts resolution at the first intent.
    addedBySlot.forEach((slot, added) -> {
      IntentHeader header = openHeader(slot, step);
      records.setHeader(
          slot, attempt, header.withIntents(header.intents() + added, ByteString.EMPTY));
      result.addLocks(SlotLock.newBuilder().setSlot(slot).setNumber(header.lockNumber()));
    });
    return result.build();
  }

  /**
   * Returns whether the lock holder is older, so that the requester must abort under wait-die. A
   * holder whose outcome is decided never counts as older: it needs no more locks, so waiting for
   * it cannot deadlock.
   */
  private boolean isOlder(KeyLock holder, LargeStep step) {
    IntentHeader header =
        Objects.requireNonNull(intents.header(holder.lock().getSlot(), holder.attempt()));
    return header.isUndecided()
        && new WaitDie(header.startMillis(), holder.attempt()).isOlderThan(priorityOf(step));
  }

  private static WaitDie priorityOf(LargeStep step) {
    return new WaitDie(step.getStartMillis(), step.getAttempt());
  }

  /**
   * Returns the key's live record, or null. An expired record is deleted first, because a lock
   * suspends expiry and would otherwise make the key reappear.
   */
  private @Nullable DataRecord readAndPurgeExpired(int slot, ByteString key) {
    byte[] recordKey = KeyCodec.dataKey(slot, key);
    long nowMillis = records.ranges().timeOf(key, group.clockMillis());
    KeyState state = new KeyState(records.data(recordKey), 0, nowMillis);
    if (state.stored() != null && state.live() == null) {
      // Delete the record without a new revision or a delete event.
      group.store(recordKey, state, new KeyWrite(null, 0, /* notifiesWatchers= */ false));
    }
    return state.live();
  }

  private CommandResult stage(LargeStep step) {
    for (Command op : step.getOpsList()) {
      QuotaRule fullQuota = group.quotas().fullQuotaFor(op, KeyCodec.dataKey(keyOf(op)));
      if (fullQuota != null) {
        return QuotaLimits.refusal(fullQuota.getPrefix());
      }
    }
    step.getOpsList().forEach(op -> stage(step.getAttempt(), op.getPut()));
    return OK;
  }

  private void stage(Attempt attempt, Put put) {
    int slot = Slots.of(put.getKey());
    group.raiseRevision(slot);
    IntentRecord before = Objects.requireNonNull(intents.get(slot, attempt, put.getKey()));
    IntentRecord intent = before;
    if (before.stagedParts() == null) {
      // The pages are staged under this revision, and applying them starts at page 0.
      intent = before.withStaged(group.revision(slot), 0);
      records.replace(KeyCodec.intent(slot, attempt, put.getKey()), before, intent);
    }
    // With keepParts, the edits apply to existing pages, and an empty page marks a deletion.
    DataRecord stored =
        put.getKeepParts() ? records.data(KeyCodec.dataKey(slot, put.getKey())) : null;
    List<PartEdit> pages = new ArrayList<>();
    for (PartEdit edit : put.getEditsList()) {
      if (!edit.getDelete()) {
        pages.add(edit);
      } else if (stored != null && stored.parts() != null) {
        pages.add(
            PartEdit.newBuilder().setNumber(edit.getNumber()).setContent(ByteString.EMPTY).build());
      }
    }
    records.parts().edit(slot, Objects.requireNonNull(intent.stagedParts()), pages);
  }

  /** Computes the operations' writes without applying them, and stores each in its key's intent. */
  private CommandResult prepare(Attempt attempt, SubTransaction subTxn) {
    CommandResult evaluated = subTxn.evaluate();
    if (evaluated.hasFailedOp()) {
      return evaluated;
    }
    subTxn
        .locks()
        .forEach((slot, writes) -> {
          // A write's revision must exceed the key's current one. The header's lock number may not,
          // because another writer may have changed the key after the header was created and before
          // the key was locked.
          group.raiseRevision(slot);
          // A bit mask of the numbered Redis databases that the writes affect.
          int databases = 0;
          for (LockRecord.Entry write : writes) {
            int database = Databases.of(KeyCodec.dataKey(slot, write.key()));
            databases |= database == Databases.NONE ? 0 : 1 << database;
            IntentRecord intent = Objects.requireNonNull(intents.get(slot, attempt, write.key()));
            if (!intent.isPrepared()) {
              records.replace(
                  KeyCodec.intent(slot, attempt, write.key()),
                  intent,
                  intent.withPreparedWrite(group.revision(slot), write.write(), write.note()));
            }
          }
          IntentHeader header = Objects.requireNonNull(intents.header(slot, attempt));
          records.setHeader(
              slot, attempt, header.withFirstWriteAt(group.clockMillis()).withDatabases(databases));
        });
    return OK;
  }
}
