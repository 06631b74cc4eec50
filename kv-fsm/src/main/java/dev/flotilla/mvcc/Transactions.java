package dev.flotilla.mvcc;

import com.google.protobuf.ByteString;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.kv.state.ReplicatedState;
import dev.flotilla.proto.mvcc.v1.Compare;
import dev.flotilla.proto.mvcc.v1.DeleteRangeRequest;
import dev.flotilla.proto.mvcc.v1.DeleteRangeResponse;
import dev.flotilla.proto.mvcc.v1.PutRequest;
import dev.flotilla.proto.mvcc.v1.PutResponse;
import dev.flotilla.proto.mvcc.v1.RangeRequest;
import dev.flotilla.proto.mvcc.v1.RangeResponse;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.proto.mvcc.v1.ResponseHeader;
import dev.flotilla.proto.mvcc.v1.ResponseOp;
import dev.flotilla.proto.mvcc.v1.Status;
import dev.flotilla.proto.mvcc.v1.TxnRequest;
import dev.flotilla.proto.mvcc.v1.TxnResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Executes etcd-style transactions on the MVCC store. If a transaction is rejected after some of
 * its writes, this class does not undo them; the state machine does.
 */
final class Transactions {
  /**
   * The maximum number of keys that one transaction may compare, count or read. It only bounds the
   * time, and exceeds what etcd holds with its default quota.
   */
  private static final int MAX_KEYS = 20_000_000;

  /** The same limit for entries below level 9, whose sessions store the refusal. */
  private static final int MAX_KEYS_AT_LEVEL_8 = 100_000;

  /** The maximum size of the keys, without values, that one transaction's deletes may return. */
  private static final int MAX_PREVIOUS_KEY_BYTES = 8 << 20;

  /** The value that comparisons use for a key that does not exist. */
  private static final VersionedValue MISSING =
      new VersionedValue(0, 0, 0, 0, 0, 0, new byte[0], 0);

  private final MvccState state;
  private final VersionedStore store;
  private final LeaseTable leases;
  private final KeyScan keys;
  private final RangeReader ranges;

  Transactions(
      MvccState state, VersionedStore store, LeaseTable leases, KeyScan keys, RangeReader ranges) {
    this.state = state;
    this.store = store;
    this.leases = leases;
    this.keys = keys;
    this.ranges = ranges;
  }

  /**
   * Validates and executes a transaction.
   *
   * @param level the feature level in the command, on which the limits depend
   * @throws RefusedException if the transaction is rejected, possibly after some of its writes
   */
  TxnResponse execute(TxnRequest txn, int level) {
    TxnCheck.check(txn, state.settings().maxOperations());
    return new Execution(level).run(txn);
  }

  private final class Execution {
    private final RangeReader.ReadBudget budget;

    /** Whether keys that a sorted range drops for its limit are kept from exhausting the budget. */
    private final boolean trimsEarly;

    private final RangeReader.ReadBudget deleteBudget;

    /** Whether a large delete may use {@link DeferredDeletes}. */
    private final boolean mayDefer;

    private long deletedBytes;

    /** How much more of the deleted keys themselves may be returned. */
    private long previousKeyBytesLeft;

    /** The comparison results of the transaction and its nested ones, in execution order. */
    private final Deque<Boolean> comparisonResults = new ArrayDeque<>();

    Execution(int level) {
      this.mayDefer = level >= MvccCommandExecutor.LEVEL_3;
      // A session stores the result, so an older entry must still get the one that it had.
      this.previousKeyBytesLeft = level >= Levels.V0_8 ? MAX_PREVIOUS_KEY_BYTES : Long.MAX_VALUE;
      this.trimsEarly = level >= Levels.V0_8;
      this.budget =
          new RangeReader.ReadBudget(
              level >= Levels.V0_8 ? MAX_KEYS : MAX_KEYS_AT_LEVEL_8,
              state.settings().maxResultBytes());
      this.deleteBudget =
          new RangeReader.ReadBudget(
              state.settings().maxChanges(), VersionedStore.maxDeletedBytes(mayDefer));
    }

    TxnResponse run(TxnRequest txn) {
      evaluateComparisons(txn);
      state.beginRevision();
      return execute(txn);
    }

    /** Evaluates all comparisons up front, so that nested transactions see no write either. */
    private void evaluateComparisons(TxnRequest txn) {
      boolean succeeded = true;
      for (Compare compare : txn.getCompareList()) {
        succeeded = succeeded && matches(compare);
      }
      comparisonResults.add(succeeded);
      for (RequestOp operation : branch(txn, succeeded)) {
        if (operation.hasRequestTxn()) {
          evaluateComparisons(operation.getRequestTxn());
        }
      }
    }

    private static List<RequestOp> branch(TxnRequest txn, boolean succeeded) {
      return succeeded ? txn.getSuccessList() : txn.getFailureList();
    }

    private boolean matches(Compare compare) {
      if (compare.getRangeEnd().isEmpty()) {
        return matches(compare, store.get(compare.getKey()));
      }
      boolean[] empty = {true};
      boolean[] all = {true};
      keys.scan(
          KeyInterval.of(compare.getKey(), compare.getRangeEnd()),
          state.revision(),
          (key, value) -> {
            spend(budget, 0);
            empty[0] = false;
            all[0] = matches(compare, value);
            return all[0];
          });
      return empty[0] ? matches(compare, null) : all[0];
    }

    private static boolean matches(Compare compare, @Nullable VersionedValue value) {
      if (value == null && compare.getTarget() == Compare.CompareTarget.VALUE) {
        return false; // value comparisons fail for a missing key, even NOT_EQUAL
      }
      VersionedValue found = value == null ? MISSING : value;
      int order =
          switch (compare.getTarget()) {
            case VERSION -> Long.compare(found.version(), compare.getVersion());
            case CREATE -> Long.compare(found.createRevision(), compare.getCreateRevision());
            case MOD -> Long.compare(found.revision(), compare.getModRevision());
            case LEASE -> Long.compare(found.lease(), compare.getLease());
            case VALUE -> RangeOrder.BYTES.compare(found.value(), compare.getValue());
            case UNRECOGNIZED ->
                throw new RefusedException(Status.STATUS_INVALID, "no such target to compare");
          };
      return switch (compare.getResult()) {
        case EQUAL -> order == 0;
        case NOT_EQUAL -> order != 0;
        case GREATER -> order > 0;
        case LESS -> order < 0;
        case UNRECOGNIZED ->
            throw new RefusedException(Status.STATUS_INVALID, "no such comparison");
      };
    }

    private TxnResponse execute(TxnRequest txn) {
      boolean succeeded = comparisonResults.remove();
      TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(succeeded);
      for (RequestOp operation : branch(txn, succeeded)) {
        ResponseOp.Builder result = response.addResponsesBuilder();
        switch (operation.getRequestCase()) {
          case REQUEST_RANGE -> result.setResponseRange(range(operation.getRequestRange()));
          case REQUEST_PUT -> result.setResponsePut(put(operation.getRequestPut()));
          case REQUEST_DELETE_RANGE ->
              result.setResponseDeleteRange(delete(operation.getRequestDeleteRange()));
          case REQUEST_TXN -> result.setResponseTxn(execute(operation.getRequestTxn()));
          case REQUEST_NOT_SET -> throw new IllegalStateException("an operation was not checked");
        }
      }
      return response.setHeader(header()).build();
    }

    private ResponseHeader header() {
      return ResponseHeader.newBuilder().setRevision(state.revision()).build();
    }

    private RangeResponse range(RangeRequest range) {
      RangeReader.Chunk read = ranges.read(range, budget, trimsEarly);
      if (read.next() != null) {
        throw tooLarge();
      }
      return read.response().setHeader(header()).build();
    }

    private PutResponse put(PutRequest put) {
      ByteString key = put.getKey();
      VersionedValue before = store.get(key);
      if (before == null && (put.getIgnoreValue() || put.getIgnoreLease())) {
        throw new RefusedException(Status.STATUS_KEY_NOT_FOUND);
      }
      ByteString value = put.getIgnoreValue() && before != null ? before.value() : put.getValue();
      long lease = put.getIgnoreLease() && before != null ? before.lease() : put.getLease();
      if (put.getLease() != 0 && !leases.exists(put.getLease())) {
        throw new RefusedException(Status.STATUS_LEASE_NOT_FOUND);
      }
      store.put(key, before, value, lease);
      PutResponse.Builder response = PutResponse.newBuilder().setHeader(header());
      if (put.getPrevKv() && before != null) {
        spend(budget, before.valueBytes());
        response.setPrevKv(before.toProto(key, /* withValue= */ true));
      }
      return response.build();
    }

    private DeleteRangeResponse delete(DeleteRangeRequest delete) {
      return new Deletion(delete.getPrevKv())
          .run(KeyInterval.of(delete.getKey(), delete.getRangeEnd()))
          .setHeader(header())
          .build();
    }

    /** Deletes the keys of one interval, in steps that fit into memory. */
    private final class Deletion {
      private record Found(ByteString key, VersionedValue value) {}

      private final DeleteRangeResponse.Builder response = DeleteRangeResponse.newBuilder();
      private final List<Found> step = new ArrayList<>();
      private final boolean returnsPrevious;
      private long stepBytes;

      /**
       * The value bytes since a full revision was last checked for. The budgets are checked for
       * every key, and the check that fails first decides the refusal, which a session stores.
       */
      private long uncheckedBytes;

      private boolean exceedsRevision;

      Deletion(boolean returnsPrevious) {
        this.returnsPrevious = returnsPrevious;
      }

      DeleteRangeResponse.Builder run(KeyInterval interval) {
        for (KeyInterval remaining = interval; ; ) {
          keys.scan(remaining, state.revision(), this::collect);
          boolean isLast = !isStepFull();
          step.forEach(this::delete);
          if (isLast || isCheckDue()) {
            uncheckedBytes = 0;
            if (exceedsRevision) {
              throw state.tooManyChanges();
            }
          }
          if (isLast) {
            return response;
          }
          remaining = remaining.startingAt(KeyInterval.after(step.getLast().key()));
          step.clear();
          stepBytes = 0;
        }
      }

      private boolean collect(ByteString key, VersionedValue value) {
        spend(deleteBudget, value.valueBytes());
        spend(budget, returnsPrevious ? value.valueBytes() : 0);
        previousKeyBytesLeft -= returnsPrevious ? key.size() : 0;
        if (previousKeyBytesLeft < 0) {
          throw tooLarge();
        }
        step.add(new Found(key, value));
        stepBytes += ReplicatedState.RECORD_OVERHEAD_BYTES + key.size() + value.valueBytes();
        uncheckedBytes += value.valueBytes();
        return !isStepFull();
      }

      private boolean isStepFull() {
        return stepBytes >= ReplicatedState.STEP_BYTES || isCheckDue();
      }

      private boolean isCheckDue() {
        return mayDefer && uncheckedBytes >= VersionedStore.DEFER_THRESHOLD_BYTES;
      }

      private void delete(Found found) {
        exceedsRevision = state.isRevisionFull();
        if (exceedsRevision) {
          return;
        }
        deletedBytes += found.value().valueBytes();
        store.delete(
            found.key(),
            found.value(),
            mayDefer && deletedBytes > VersionedStore.DEFER_THRESHOLD_BYTES);
        if (returnsPrevious) {
          response.addPrevKvs(found.value().toProto(found.key(), /* withValue= */ true));
        }
        response.setDeleted(response.getDeleted() + 1);
      }
    }

    private static void spend(RangeReader.ReadBudget from, int bytes) {
      if (from.isExhausted()) {
        throw tooLarge();
      }
      from.spend(bytes);
    }

    private static RefusedException tooLarge() {
      return new RefusedException(
          Status.STATUS_TOO_LARGE, "the transaction reads or deletes more than one may");
    }
  }
}
