package dev.flotilla.kv.txn;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.DecisionRecord;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.LockTable;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.ListUnfinished;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.ScanParts;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Snapshot;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.Unfinished;
import dev.flotilla.proto.kv.v1.UnfinishedPage;
import dev.flotilla.raft.fsm.QueryTime;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Answers the queries that transactions send to one group: snapshot reads, and listings of
 * unfinished two-phase commits. Each public method fills in and builds the given result.
 */
public final class TxnQueries {
  /** The locks after which a page ends. A single decision may list a lock in every slot. */
  private static final int MAX_PAGE_LOCKS = 2 * Slots.COUNT;

  private final TxnGroup group;

  private final RecordStore records;

  public TxnQueries(TxnGroup group, RecordStore records) {
    this.group = group;
    this.records = records;
  }

  /**
   * Evaluates this group's part of a read-only transaction at one instant. The result has the keys'
   * versions ("stamps") for a second round of reads to validate, unless the read is "loose".
   *
   * <p>The query may also take or release claims. With {@code awaits_turn}, it fails while another
   * transaction's reservation has priority on a key. The "owner", if set, is the large transaction
   * that is reading, which its own locks do not block.
   */
  public QueryResult snapshot(Snapshot snapshot, QueryTime time, QueryResult.Builder result) {
    long nowMillis = time.expiryMillis();
    if (snapshot.getEndsClaims()) {
      group.reservations().release(snapshot.getClaim());
      if (snapshot.getPart().getOpsCount() == 0) {
        return result.build();
      }
    }
    if (snapshot.hasScan()) {
      return scan(snapshot.getScan(), snapshot.getOwner(), result);
    }
    String problem =
        StepChecks.validate(snapshot.getPart(), Keep.KEEP_NOTHING, TxnLimits.MAX_BYTES);
    if (problem != null) {
      return invalid(problem, result);
    }
    SubTransaction subTxn =
        new SubTransaction(
            group, records, snapshot.getPart(), Keep.KEEP_NOTHING, nowMillis, TxnLimits.MAX_BYTES);
    CommandResult refusal = subTxn.setLargeTransaction(snapshot.hasOwner()).validate();
    if (refusal != null) {
      return refusal.hasFailedOp()
          ? result.setEvaluated(refusal).build()
          : result.setStatus(refusal.getStatus()).build();
    }
    // Reserve the keys even if a lock blocks the read below. Otherwise a younger transaction could
    // lock them again before each retry, and the read would starve.
    if (snapshot.hasClaim() && !snapshot.getEndsClaims()) {
      boolean hasPriority =
          group.reservations().reserve(snapshot.getClaim(), snapshot.getPart(), time.nowMillis());
      if (!hasPriority && snapshot.getAwaitsTurn()) {
        return result.setStatus(Status.STATUS_CLAIMED).build();
      }
    }
    // Every other transaction's lock with a pending write blocks the read. The empty SlotLock
    // exempts none of them.
    CommandResult conflict =
        subTxn.checkLockConflicts(lock ->
            lock.blocksRead(SlotLock.getDefaultInstance(), nowMillis)
                && !lock.attempt().equals(snapshot.getOwner()));
    if (conflict != null) {
      return result.setStatus(conflict.getStatus()).setLocked(conflict.getLocked()).build();
    }
    if (!snapshot.getStampsOnly()) {
      result.setEvaluated(subTxn.reporting(time).evaluate(snapshot.getLoose()));
      subTxn.recordReads();
    }
    return snapshot.getLoose() ? result.build() : result.addAllStamps(subTxn.keyVersions()).build();
  }

  /** Reads a key's parts, or fails with {@code STATUS_FENCED} if the owner lost its intent. */
  private QueryResult scan(ScanParts scan, Attempt owner, QueryResult.Builder result) {
    int slot = Slots.of(scan.getKey());
    if (!group.serves(slot)) {
      return result.setStatus(group.notServedResult(slot).getStatus()).build();
    }
    if (records.intents().get(slot, owner, scan.getKey()) == null) {
      return result.setStatus(Status.STATUS_FENCED).build();
    }
    DataRecord record = records.data(KeyCodec.dataKey(slot, scan.getKey()));
    CommandResult.Builder page = CommandResult.newBuilder().setStatus(Status.STATUS_OK);
    if (record != null && record.parts() != null) {
      int limit = Math.clamp(scan.getLimit(), 1, TxnLimits.MAX_LARGE_STEP_RECORDS);
      page.addAllParts(records.parts().scan(slot, record.parts(), scan.getFrom(), limit));
    }
    return result.setEvaluated(page).build();
  }

  /** Lists locks and decisions, so that failed coordinators' transactions can be finished. */
  public QueryResult listUnfinished(
      ListUnfinished list, long nowMillis, QueryResult.Builder result) {
    if (list.getLimit() < 1 || list.getLimit() > TxnLimits.MAX_CLEANUP_BATCH_SIZE) {
      return invalid("the limit must be 1 to " + TxnLimits.MAX_CLEANUP_BATCH_SIZE, result);
    }
    LockTable table = records.locks();
    UnfinishedPage.Builder page = UnfinishedPage.newBuilder();
    int listedLocks = 0;
    for (byte[] key = next(list.getFrom().toByteArray(), /* inclusive= */ true);
        key != null;
        key = next(key, /* inclusive= */ false)) {
      LockTable.Locks locks = table.locks().get(key);
      DecisionRecord decision = table.decisions().get(key);
      long sinceMillis =
          decision != null
              ? decision.decidedAtMillis()
              : Objects.requireNonNull(locks).preparedAtMillis();
      long ageMillis = Math.max(0, nowMillis - sinceMillis);
      if (ageMillis < list.getMinAgeMillis() || !group.serves(KeyCodec.slotOf(key))) {
        continue;
      }
      if (page.getLocksCount() + page.getDecisionsCount() == list.getLimit()
          || listedLocks >= MAX_PAGE_LOCKS) {
        page.setNext(ByteString.copyFrom(key));
        break;
      }
      Unfinished.Builder entry =
          Unfinished.newBuilder().setAttempt(KeyCodec.attemptOf(key)).setAgeMillis(ageMillis);
      if (decision != null) {
        page.addDecisions(entry.addAllLocks(decision.locks()));
      } else {
        page.addLocks(entry.addLocks(Objects.requireNonNull(locks).lock()));
      }
      listedLocks += entry.getLocksCount();
    }
    return result.setUnfinished(page).build();
  }

  /** Returns the key of the next lock or decision record, or null if there is none. */
  private byte @Nullable [] next(byte[] key, boolean inclusive) {
    LockTable table = records.locks();
    byte[] lock = inclusive ? table.locks().ceilingKey(key) : table.locks().higherKey(key);
    byte[] decision =
        inclusive ? table.decisions().ceilingKey(key) : table.decisions().higherKey(key);
    return lock == null || (decision != null && Arrays.compareUnsigned(decision, lock) < 0)
        ? decision
        : lock;
  }

  private static QueryResult invalid(String problem, QueryResult.Builder result) {
    return result.setStatus(Status.STATUS_INVALID).setMessage(problem).build();
  }
}
