package dev.flotilla.client.coordinator;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.call.StepRouter;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvRequest.Txn.Mode;
import dev.flotilla.client.routing.request.RetryReason;
import dev.flotilla.client.routing.request.StepAnswer;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.kv.v1.Claim;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Deletes;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.Snapshot;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The properties that all two-phase commit attempts of a transaction share, regardless of which
 * groups own its slots. The primary key is the first key, whose group stores the commit decision. A
 * reservation ("claim" on the wire) is an advisory lock on contended keys, to which transactions
 * that began later yield.
 */
final class TxnPlan {
  private static final int MIN_BULK_OPS = 8;

  private final List<Command> ops;
  private final int[] slots;
  private final Keep resultRetention;
  private final int valueLimit;
  private final boolean largeAnswer;
  private final Mode mode;
  private final @Nullable Claim reservation;

  final @Nullable BackgroundKind background;

  /** The transaction must be valid and have at least one operation. */
  TxnPlan(KvRequest.Txn txn) {
    background = txn.background();
    ops = txn.ops();
    slots = new int[ops.size()];
    for (int i = 0; i < slots.length; i++) {
      slots[i] = Slots.of(key(i));
    }
    if (txn.writes()) {
      resultRetention = txn.outcomeOnly() ? Keep.KEEP_OUTCOME : Keep.KEEP_RESULTS;
    } else {
      resultRetention = Keep.KEEP_NOTHING;
    }
    mode = txn.mode();
    reservation = txn.reservation();
    valueLimit = txn.valueLimit();
    // Many results make a response large even without values.
    largeAnswer = txn.largeAnswer() || ops.size() > TxnLimits.MAX_STORED_RESULTS;
  }

  private ByteString key(int op) {
    return CommandOperation.of(ops.get(op)).key(ops.get(op));
  }

  /**
   * Returns the slot of the primary key. The choice must not depend on the slot table: only this
   * slot can recognize a retry, which may come through a router with a different table.
   */
  int primarySlot() {
    return slots[0];
  }

  /** Splits the operations by group, with the primary's group first. */
  List<TxnPart> parts(SlotTable table) {
    return TxnPart.splitByGroup(ops, slots, table);
  }

  List<Command> ops() {
    return ops;
  }

  /** Returns how much of the result the primary's group stores for deduplicating retries. */
  Keep resultRetention() {
    return resultRetention;
  }

  boolean writes() {
    return resultRetention != Keep.KEEP_NOTHING;
  }

  /**
   * Returns whether this writes many keys without a condition, so that a late retry is as good as
   * an early one.
   */
  boolean isBlindBulkWrite() {
    return writes()
        && ops.size() >= MIN_BULK_OPS
        && ops.stream()
            .allMatch(
                op -> CommandOperation.of(op).condition(op).equals(Condition.getDefaultInstance()));
  }

  boolean keepsResults() {
    return resultRetention == Keep.KEEP_RESULTS;
  }

  /** Returns whether the transaction waits in the {@link AttemptQueue}. */
  boolean isQueued() {
    return mode == Mode.QUEUED;
  }

  /** Returns whether this is a read that is atomic only within each group. */
  boolean isPerGroupRead() {
    return mode == Mode.PER_GROUP || yieldsToReservations();
  }

  boolean yieldsToReservations() {
    return mode == Mode.PER_GROUP_YIELDING;
  }

  /** Returns the reservation for a writing transaction's steps, or null if they ignore them. */
  @Nullable Claim writeReservation() {
    return writes() ? reservation : null;
  }

  /** Adds the reservation, if any, to a step of a read-only transaction. */
  Snapshot.Builder withReservation(Snapshot.Builder read) {
    return reservation == null ? read : read.setClaim(reservation);
  }

  /** Encodes a part for Prepare or Commit . */
  Part.Builder message(TxnPart part) {
    // Without this flag, a replica applies the lower size limit of old log entries.
    Part.Builder message = part.message().setLarge(true);
    if (!writes()) {
      return message.setMaxValueBytes(valueLimit);
    }
    // A full storage quota still admits a transaction that deletes an existing key. A group sees
    // only its own part, so tell it whether to look for such a delete there, or to rely on one in
    // another part. This applies only to queued transactions. The others may combine the operations
    // of several clients, and one client's delete must not admit another's writes.
    int deletes = isQueued() ? countDeletes(ops) : 0;
    if (deletes == 0) {
      return message;
    }
    boolean allHere = countDeletes(part.ops()) == deletes;
    return message.setDeletes(allHere ? Deletes.DELETES_HERE : Deletes.DELETES_ELSEWHERE);
  }

  private static int countDeletes(List<Command> ops) {
    int deletes = 0;
    for (Command op : ops) {
      deletes += op.hasDelete() ? 1 : 0;
    }
    return deletes;
  }

  /** Returns the limit on the total bytes of values in the response. */
  int valueLimit() {
    return valueLimit;
  }

  /** Returns whether the response may exceed {@link KvRequest#SMALL_RESPONSE_BYTES}. */
  boolean largeAnswer() {
    return largeAnswer;
  }

  /** Returns the failure to report if a step is still rejected for this reason at the deadline. */
  Failed blockedFailure(StepAnswer refused, RetryReason retryReason) {
    String message =
        switch (retryReason) {
          case KEY_LOCKED ->
              "another transaction has locked the key of operation "
                  + indexOf(refused.result().getLocked().getKey());
          case OVERLOADED -> "too many keys of the group are locked";
          default -> retryReason.message();
        };
    return Failed.notApplied(refused.group(), refused.term(), retryReason.code(), message);
  }

  private int indexOf(ByteString key) {
    int op = 0;
    while (op < ops.size() - 1 && !key(op).equals(key)) {
      op++;
    }
    return op;
  }

  /** Returns a failure that originates in the coordinator rather than in a group. */
  Failed localFailure(StepRouter router, FailureCode code, String message) {
    int group = router.slots().groupOf(primarySlot());
    return Failed.notApplied(group, router.term(group), code, message);
  }
}
