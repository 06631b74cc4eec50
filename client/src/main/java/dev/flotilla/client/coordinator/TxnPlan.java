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
import dev.flotilla.proto.kv.v1.Claim;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Deletes;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.Snapshot;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.proto.operation.CommandOperation;
import dev.flotilla.proto.operation.TxnLimits;
import dev.flotilla.slot.Slots;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What all attempts of a transaction have in common, whatever the layout. */
final class TxnPlan {
  private final List<Command> ops;
  private final int[] slots;
  private final Keep keep;
  private final int valueLimit;
  private final boolean largeAnswer;
  private final Mode mode;
  private final @Nullable Claim claim;

  /**
   * @param txn valid, and not empty
   */
  TxnPlan(KvRequest.Txn txn) {
    ops = txn.ops();
    slots = new int[ops.size()];
    for (int i = 0; i < slots.length; i++) {
      slots[i] = Slots.of(key(i));
    }
    if (txn.writes()) {
      keep = txn.outcomeOnly() ? Keep.KEEP_OUTCOME : Keep.KEEP_RESULTS;
    } else {
      keep = Keep.KEEP_NOTHING;
    }
    mode = txn.mode();
    claim = txn.claim();
    valueLimit = txn.valueLimit();
    largeAnswer = txn.largeAnswer() || ops.size() > TxnLimits.MAX_KEPT_RESULTS;
  }

  private ByteString key(int op) {
    return CommandOperation.of(ops.get(op)).key(ops.get(op));
  }

  /** It must not depend on the layout, because its session answers a retry at any router. */
  int anchorSlot() {
    return slots[0];
  }

  /** The first part is the anchor's. */
  List<TxnPart> parts(SlotTable table) {
    return TxnPart.divide(ops, slots, table);
  }

  List<Command> ops() {
    return ops;
  }

  Keep keep() {
    return keep;
  }

  boolean writes() {
    return keep != Keep.KEEP_NOTHING;
  }

  boolean keepsResults() {
    return keep == Keep.KEEP_RESULTS;
  }

  boolean isQueued() {
    return mode == Mode.QUEUED;
  }

  boolean isLoose() {
    return mode == Mode.LOOSE || awaitsTurn();
  }

  boolean awaitsTurn() {
    return mode == Mode.LOOSE_IN_TURN;
  }

  /** For the steps of a transaction that writes; null = they give way to no claim. */
  @Nullable Claim claimOfWrites() {
    return writes() ? claim : null;
  }

  Snapshot.Builder claiming(Snapshot.Builder read) {
    return claim == null ? read : read.setClaim(claim);
  }

  /** A part as Prepare and Commit carry it. */
  Part.Builder message(TxnPart part, int level) {
    Part.Builder message = part.message().setLarge(level >= Levels.V0_5);
    if (!writes()) {
      return message.setMaxValueBytes(valueLimit);
    }
    int deletes = isQueued() && level >= Levels.V0_5 ? countDeletes(ops) : 0;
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

  /** The limit of the values in its answer. */
  int valueLimit() {
    return valueLimit;
  }

  boolean largeAnswer() {
    return largeAnswer;
  }

  /** What to answer if the obstacle that a step has met stays until the deadline. */
  Failed blocked(StepAnswer refused, RetryReason obstacle) {
    String message =
        switch (obstacle) {
          case KEY_LOCKED ->
              "another transaction has locked the key of operation "
                  + indexOf(refused.result().getLocked().getKey());
          case OVERLOADED -> "too many keys of the group are locked";
          default -> obstacle.message();
        };
    return Failed.notApplied(refused.group(), refused.term(), obstacle.code(), message);
  }

  private int indexOf(ByteString key) {
    int op = 0;
    while (op < ops.size() - 1 && !key(op).equals(key)) {
      op++;
    }
    return op;
  }

  /** A failure that no group has reported. */
  Failed failed(StepRouter router, FailureCode code, String message) {
    int group = router.slots().groupOf(anchorSlot());
    return Failed.notApplied(group, router.term(group), code, message);
  }
}
