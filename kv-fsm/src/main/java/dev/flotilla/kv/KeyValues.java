package dev.flotilla.kv;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.kv.operation.Evaluation;
import dev.flotilla.kv.operation.KeyOperation;
import dev.flotilla.kv.operation.KeyOperations;
import dev.flotilla.kv.operation.KeyResult;
import dev.flotilla.kv.operation.KeyState;
import dev.flotilla.kv.operation.KeyWrite;
import dev.flotilla.kv.quota.QuotaLedger;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.DataRecord.PartsId;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.LockRecord;
import dev.flotilla.kv.record.MarkTable;
import dev.flotilla.kv.record.PagedStrings;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.kv.txn.ReservationTable;
import dev.flotilla.kv.txn.StepChecks;
import dev.flotilla.kv.txn.TxnGroup;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.QuotaRule;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates single-key operations against a group's state, checks the quotas, and stores the
 * resulting writes. Each write is also added to the {@link ChangeHistory}, with its note, if any.
 * Transactions use the same state through {@link TxnGroup}.
 */
final class KeyValues implements TxnGroup {
  private final KvState state;
  private final RecordStore records;

  KeyValues(KvState state, RecordStore records) {
    this.state = state;
    this.records = records;
  }

  /** Evaluates an operation and stores its write. A key that {@code isNew} needs no read. */
  KeyResult execute(KeyOperation operation, Command command, int slot, boolean isNew) {
    ByteString name = operation.metadata().key(command);
    byte[] key = KeyCodec.dataKey(slot, name);
    long revision = state.revision(slot) + 1;
    KeyState before =
        new KeyState(
            isNew ? null : records.data(key),
            revision,
            state.clockMillis(),
            records.marks().absentSince(slot, name, revision));
    Evaluation evaluation = operation.evaluate(command, before);
    if (command.hasMarkAbsent()) {
      if (before.live() == null) {
        mark(slot, name, revision);
      }
      return evaluation.result();
    }
    QuotaRule fullQuota = state.quotas().fullQuotaFor(command, key);
    if (fullQuota != null
        && (addsBytes(key, before, evaluation.write())
            || (command.getPut().hasUpload() && evaluation.write() != null))) {
      state.quotas().countRefusals(fullQuota.getPrefix(), 1);
      return KeyResult.overQuota(fullQuota.getPrefix());
    }
    if (command.getPut().hasUpload() && evaluation.write() != null) {
      evaluation = upload(command.getPut(), slot, before, evaluation);
    }
    KeyWrite write = evaluation.write();
    if (command.getNote().isEmpty() || evaluation.result().code() != KeyResult.Code.OK) {
      store(slot, key, before, write);
    } else {
      withNote(key, command.getNote(), () -> store(slot, key, before, write));
    }
    return evaluation.result();
  }

  private void mark(int slot, ByteString name, long nextRevision) {
    MarkTable marks = records.marks();
    if (marks.contains(slot, name)
        || marks.makeRoom(records, state.slotTable().ownedCount(), state::serves)) {
      marks.put(records, slot, name, nextRevision, state.clockMillis());
    }
  }

  /** Stores the parts of an upload's step. Only the last step writes the key. */
  private Evaluation upload(Put put, int slot, KeyState before, Evaluation whole) {
    PartsId id = new PartsId(put.getUpload() == 0 ? before.nextRevision() : put.getUpload(), 0);
    boolean exists = before.live() != null;
    if (put.getUpload() == 0) {
      raiseRevision(slot);
      records.parts().beginUpload(slot, id, put.getKey());
    } else if (!records.parts().renewUpload(slot, id, put.getKey())) {
      return new Evaluation(null, new KeyResult(KeyResult.Code.CONDITION_FAILED, 0, exists));
    }
    records.parts().edit(slot, id, put.getEditsList());
    if (put.getValue().isEmpty()) {
      return new Evaluation(null, new KeyResult(KeyResult.Code.OK, id.revision(), exists));
    }
    records.parts().finishUpload(slot, id);
    KeyWrite write = Objects.requireNonNull(whole.write());
    DataRecord root = Objects.requireNonNull(write.record()).withParts(id);
    return new Evaluation(
        new KeyWrite(root, write.slotRevision(), write.notifiesWatchers()), whole.result());
  }

  private static boolean addsBytes(byte[] key, KeyState before, @Nullable KeyWrite write) {
    DataRecord after = write == null ? null : write.record();
    return after != null && QuotaLedger.addedBytes(key, before.live(), after) > 0;
  }

  /** Executes a delete, and reports it to watchers as an eviction. */
  CommandResult evict(Command delete, int slot) {
    KeyOperation operation = Objects.requireNonNull(KeyOperations.of(delete));
    return state
        .watchHistory()
        .runAsEviction(() -> execute(operation, delete, slot, /* isNew= */ false))
        .toProto();
  }

  @Override
  public void withNote(byte[] recordKey, ByteString note, Runnable store) {
    state.watchHistory().withNote(recordKey, note, store);
  }

  @Override
  public ByteString readPage(ByteString key, DataRecord string, long number) {
    return string.lazyRecord() == null
        ? string.page(number)
        : PagedStrings.pageOf(state.largeValues().read(key, string), number);
  }

  private void store(int slot, byte[] key, KeyState before, @Nullable KeyWrite write) {
    if (write != null) {
      state.raiseRevision(slot, write.slotRevision());
      store(key, before, write);
    }
  }

  @Override
  public void store(byte[] key, KeyState before, KeyWrite write) {
    DataRecord stored = before.stored();
    DataRecord record = write.record();
    if (record == null && before.live() == null && write.slotRevision() != 0) {
      // The key was created and deleted in one step, which only its mark reveals.
      records.marks().onCreated(records, key);
    }
    if (record == null && stored == null) {
      return;
    }
    if (stored != null && before.live() == null) {
      // The old record has expired, but the expiry sweep has not removed it yet.
      state.watchHistory().expire(key, stored);
    }
    records.replaceKey(key, stored, record);
    // A change of only the expiry has no event. The history records just the change revision.
    if (!write.notifiesWatchers()) {
      if (record != null) {
        state.watchHistory().raiseChangeRevision(key, record.changeRevision());
      }
      return;
    }
    if (record == null) {
      state.watchHistory().remove(key, write.slotRevision(), Objects.requireNonNull(stored).type());
    } else {
      state.watchHistory().put(key, record, before.clockMillis());
    }
    if (record != null && record.revision() != record.changeRevision()) {
      state.watchHistory().raiseChangeRevision(key, record.changeRevision());
    }
  }

  @Override
  public long clockMillis() {
    return state.clockMillis();
  }

  @Override
  public boolean serves(int slot) {
    return state.serves(slot);
  }

  /** Returns the rejection for a slot that this group does not serve. */
  @Override
  public CommandResult notServedResult(int slot) {
    return CommandResult.newBuilder()
        .setStatus(state.notServedStatus(slot))
        .setEpoch(state.slotTable().epoch())
        .build();
  }

  @Override
  public long revision(int slot) {
    return state.revision(slot);
  }

  @Override
  public void raiseRevision(int slot) {
    state.raiseRevision(slot, 0);
  }

  @Override
  public long takeLockNumber(int slot) {
    return state.takeLockNumber(slot);
  }

  @Override
  public void storeInSlots(Attempt attempt, Map<Integer, LockRecord> bySlot) {
    state.storeInSlots(attempt, bySlot);
  }

  @Override
  public void countRequest(int slot) {
    state.countRequest(slot);
  }

  @Override
  public ReservationTable reservations() {
    return state.reservations();
  }

  @Override
  public QuotaLedger quotas() {
    return state.quotas();
  }

  @Override
  public @Nullable CommandResult validate(Command command) {
    KeyOperation write = KeyOperations.of(command);
    ByteString key = CommandOperation.of(command).key(command);
    String problem = OperationChecks.validateFields(write, command, key);
    return problem != null
        ? StepChecks.invalid(problem)
        : OperationChecks.validateLimits(write, command, key, state.slotTable().settings());
  }
}
