package dev.flotilla.kv.intent;

import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.DataRecord.PartsId;
import dev.flotilla.kv.record.IntentHeader;
import dev.flotilla.kv.record.IntentRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.LockRecord;
import dev.flotilla.kv.record.PendingWrite;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.kv.record.SlotRecord;
import dev.flotilla.kv.txn.ParticipantSteps;
import dev.flotilla.kv.txn.TxnGroup;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.StoredPart;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Executes one Resolve step, which follows the commit or abort of a large transaction. The step
 * applies or drops as many write intents as the budget of one log entry allows.
 */
public final class IntentResolution {
  private final TxnGroup group;

  private final RecordStore records;
  private final Attempt attempt;
  private int recordsLeft;
  private long bytesLeft = 2L * TxnLimits.LARGE_STEP_BYTES;

  private IntentResolution(TxnGroup group, RecordStore records, Resolve resolve) {
    this.group = group;
    this.records = records;
    this.attempt = resolve.getAttempt();
    int limit = TxnLimits.MAX_LARGE_STEP_RECORDS;
    this.recordsLeft =
        resolve.getMaxRecords() > 0 ? Math.min(resolve.getMaxRecords(), limit) : limit;
  }

  /**
   * Runs a valid step, all of whose slots this group serves. Returns how many leading slots of its
   * list are fully resolved.
   */
  public static int run(TxnGroup group, RecordStore records, Resolve resolve) {
    IntentResolution step = new IntentResolution(group, records, resolve);
    int done = 0;
    while (done < resolve.getLocksCount() && step.resolveSlot(resolve.getLocks(done))) {
      done++;
    }
    return done;
  }

  private boolean isBudgetExhausted() {
    return recordsLeft <= 0 || bytesLeft <= 0;
  }

  private boolean resolveSlot(SlotLock decidedLock) {
    int slot = decidedLock.getSlot();
    IntentHeader header = records.intents().header(slot, attempt);
    if (header == null || isBudgetExhausted()) {
      return header == null;
    }
    // The header's intents commit only if the request carries the header's lock number, as the
    // commit decision recorded it; 0 rolls back. If a delayed duplicate of a lock request recreates
    // a resolved header, the new header has a higher number and is rolled back, so no write is
    // applied twice.
    header = header.withOutcome(decidedLock.getNumber() == header.lockNumber());
    for (SlotRecord intent : nextIntents(slot, header)) {
      if (isBudgetExhausted()
          || !resolveIntent(slot, intent, header.outcome() == IntentHeader.Outcome.COMMITTED)) {
        break;
      }
      // The key becomes the header's cursor, at which the next step resumes.
      header = header.withIntents(header.intents() - 1, KeyCodec.keyOfIntent(intent.key()));
    }
    records.setHeader(slot, attempt, header.intents() == 0 ? null : header);
    group.raiseRevision(slot);
    return header.intents() == 0;
  }

  private List<SlotRecord> nextIntents(int slot, IntentHeader header) {
    List<SlotRecord> found = new ArrayList<>();
    long[] bytes = {0};
    records
        .intents()
        .scan(
            slot,
            attempt,
            header.cursor(),
            (key, value) -> {
              found.add(new SlotRecord(key, value));
              bytes[0] += value.length;
              return found.size() < Math.min(recordsLeft, header.intents()) && bytes[0] < bytesLeft;
            });
    return found;
  }

  /** Applies or drops one intent. Returns false if it remains, with staged pages to copy. */
  private boolean resolveIntent(int slot, SlotRecord stored, boolean commits) {
    IntentRecord intent = IntentRecord.parse(Objects.requireNonNull(stored.value()));
    byte[] recordKey = KeyCodec.dataKey(slot, KeyCodec.keyOfIntent(stored.key()));
    LockRecord.Entry entry = intent.entry();
    PartsId staged = intent.stagedParts();
    if (staged != null) {
      if (!commits
          || !(entry.write() instanceof PendingWrite.Value(DataRecord root, _))
          || !root.isCollection()) {
        records.parts().drop(slot, staged);
      } else if (root.parts() == null) {
        PendingWrite withStagedParts = new PendingWrite.Value(root.withParts(staged), List.of());
        // A new collection adopts the staged pages.
        entry =
            new LockRecord.Entry(
                entry.key(), entry.expiresAtMillis(), withStagedParts, entry.note());
      } else if (!rollForward(stored.key(), intent, staged, root.parts())) {
        return false;
      }
    }
    if (entry.write() instanceof PendingWrite.Expiry) {
      // Changing the expiry rewrites the whole record.
      bytesLeft -= Objects.requireNonNull(records.data(recordKey)).storedValueBytes();
    } else if (entry.write() instanceof PendingWrite.Value(DataRecord string, _)
        && string.isPaged()) {
      bytesLeft -= string.valueBytes();
    }
    recordsLeft--;
    bytesLeft -= stored.bytes();
    records.replace(stored.key(), intent, null);
    // Apply or drop the write in the same way as for a transaction that fits into one log entry.
    new ParticipantSteps(group, records).resolveKey(recordKey, intent.lock(), entry, commits);
    return true;
  }

  /** Moves staged pages over a collection's old ones. Returns true when none is left. */
  private boolean rollForward(
      byte[] intentKey, IntentRecord intent, PartsId staged, PartsId target) {
    int slot = KeyCodec.slotOf(intentKey);
    long next = intent.nextPage();
    while (!isBudgetExhausted()) {
      List<StoredPart> pages = records.parts().scan(slot, staged, next, recordsLeft);
      if (pages.isEmpty()) {
        return true;
      }
      for (int i = 0; i < pages.size() && !isBudgetExhausted(); i++) {
        recordsLeft--;
        bytesLeft -= records.parts().move(slot, staged, target, pages.get(i));
        next = pages.get(i).getNumber();
      }
    }
    // Record the page at which the next step resumes.
    records.replace(intentKey, intent, intent.withStaged(intent.stagedRevision(), next));
    return false;
  }
}
