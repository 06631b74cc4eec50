package dev.flotilla.client.routing.request;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.common.operation.ValueTypes;
import dev.flotilla.proto.kv.v1.Batch;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.DueKeyPage;
import dev.flotilla.proto.kv.v1.KeyspaceCount;
import dev.flotilla.proto.kv.v1.SizeSums;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.ValueType;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The result of a request to a group of the sharded store. Keys expire by the group's clock, a
 * replicated time that advances with the timestamps of its log entries.
 */
public sealed interface KvAnswer extends GroupAnswer {
  /** Converts a state machine's command result to a response. */
  static KvAnswer of(int group, long term, CommandResult result) {
    return SlotRequest.decodeCommand(group, term, result);
  }

  /** A write took effect, or found no key to change. kv.proto documents the result's fields. */
  record Written(int group, long term, CommandResult result) implements KvAnswer {
    public Written(int group, long term, long revision, boolean existed) {
      this(group, term, revision, existed, 0);
    }

    public Written(int group, long term, long revision, boolean existed, long counterValue) {
      this(
          group,
          term,
          CommandResult.newBuilder()
              .setStatus(Status.STATUS_OK)
              .setRevision(revision)
              .setExisted(existed)
              .setNumber(counterValue)
              .build());
    }

    /** Returns the key's revision after the write, or 0 if the key was and remains absent. */
    public long revision() {
      return result.getRevision();
    }

    public boolean existed() {
      return result.getExisted();
    }
  }

  /** A write took effect, and returned the value with its revision. */
  record WrittenWithValue(int group, long term, long revision, ByteString value)
      implements KvAnswer {}

  /**
   * An increment had no effect, because the sum would leave the requested bounds or overflow 64
   * bits. The counter's current value is returned with its revision, which is 0 if the key is
   * absent.
   */
  record OutOfBounds(int group, long term, long revision, long value) implements KvAnswer {
    @Override
    public OutcomeCode outcome() {
      return OutcomeCode.NOT_APPLIED;
    }
  }

  /** A write's condition did not hold. The key's revision is 0 if the key is absent. */
  record ConditionFailed(int group, long term, long revision) implements KvAnswer {
    @Override
    public OutcomeCode outcome() {
      return OutcomeCode.NOT_APPLIED;
    }
  }

  /**
   * The key is present.
   *
   * @param value empty when it exceeds the request's {@code maxValueBytes}
   * @param valueBytes size of the stored value
   * @param expiresAtMillis the expiry time on the wall clock, or 0 if the key never expires
   * @param changeRevision the revision of the last change to the value or the expiry
   */
  record Found(
      int group,
      long term,
      long revision,
      ByteString value,
      int valueBytes,
      long expiresAtMillis,
      long clockMillis,
      long changeRevision)
      implements KvAnswer {

    /** Creates the response for a key whose expiry has not changed since its value was written. */
    public Found(
        int group,
        long term,
        long revision,
        ByteString value,
        int valueBytes,
        long expiresAtMillis,
        long clockMillis) {
      this(group, term, revision, value, valueBytes, expiresAtMillis, clockMillis, revision);
    }

    /** Returns whether {@code value} is the stored value, and was not omitted for its size. */
    public boolean complete() {
      return value.size() == valueBytes;
    }
  }

  record Absent(int group, long term) implements KvAnswer {}

  /**
   * A transaction committed, or a read-only transaction succeeded.
   *
   * @param group the group of the first key
   * @param results one result for each operation, or none for a deduplicated retry of which only
   *     the outcome was stored
   */
  record Committed(int group, long term, List<CommandResult> results) implements KvAnswer {
    /** Returns the total size of the values in the results. */
    public int valueBytes() {
      return results.stream().mapToInt(result -> result.getValue().size()).sum();
    }

    /**
     * Returns a result in the form that its operation has outside a transaction. An operation that
     * only checks a condition yields {@link Written}. The clock of a {@link Found} is 0, so its
     * expiry is the time that was left.
     */
    public KvAnswer answer(int index, Command op) {
      CommandResult result = results.get(index);
      if (!op.hasRead()) {
        return KvAnswer.of(group, term, result);
      }
      return result.getStatus() == Status.STATUS_NOT_FOUND
          ? new Absent(group, term)
          : new Found(
              group,
              term,
              result.getRevision(),
              result.getValue(),
              result.getValue().size(),
              result.getExpiresInMillis(),
              0,
              result.getChangeRevision());
    }
  }

  /**
   * A transaction had no effect because of its operation at index {@code op}. The cause is {@link
   * ConditionFailed}, {@link OutOfBounds} or {@link Failed}.
   */
  record OpFailed(int group, long term, int op, KvAnswer cause) implements KvAnswer {
    @Override
    public OutcomeCode outcome() {
      return OutcomeCode.NOT_APPLIED;
    }
  }

  /**
   * A transaction had no effect, because a writer that started earlier has a reservation for a key
   * that the transaction writes. Only a transaction that names a reservation gets this response.
   */
  record KeyReserved(int group, long term) implements KvAnswer {
    @Override
    public OutcomeCode outcome() {
      return OutcomeCode.NOT_APPLIED;
    }
  }

  /**
   * A page of keys, in ascending order.
   *
   * @param group the group that listed the keys, or 0 if the page merges several
   * @param next the key at which the next page begins, or null on the last page
   * @param epoch the slot table version of the group's last slot migration, or 1 before the first
   * @param frozen whether keys are omitted because a migration is handing their slots over
   * @param messagesPerDelete the number of notifications that a watcher is likely to receive if one
   *     of these keys is deleted, by which bulk deletions are throttled; set only if just the keys'
   *     names were requested
   */
  record Keys(
      int group,
      long term,
      List<Key> keys,
      @Nullable ByteString next,
      long epoch,
      boolean frozen,
      int messagesPerDelete)
      implements KvAnswer {
    /** Creates a page that no slot migration affects. */
    public Keys(int group, long term, List<Key> keys, @Nullable ByteString next) {
      this(
          group, term, keys, next, /* epoch= */ 1, /* frozen= */ false, /* messagesPerDelete= */ 0);
    }
  }

  /** The total sizes per key prefix, and the largest keys, from one step of a scan. */
  record KeySizes(int group, long term, SizeSums sums) implements KvAnswer {}

  /** A group's key counts in the Redis databases. See {@link Keys} for the other fields. */
  record KeyCounts(int group, long term, KeyspaceCount count, long epoch, boolean frozen)
      implements KvAnswer {}

  /** A page of the Redis hashes that have expired fields to remove. */
  record ExpiredFieldKeys(int group, long term, DueKeyPage page) implements KvAnswer {}

  /**
   * A key listed by a scan.
   *
   * @param sizeBytes the size of the value
   * @param expiresAtMillis the expiry time on the wall clock, or 0 if the key never expires
   * @param value the value, or null if it was not requested, is too large for a scan, or is not a
   *     string
   * @param collectionBytes the size of a Redis collection, including its name and its separately
   *     stored B+tree pages; 0 for a string
   * @param clockMillis the time of the read on the wall clock, or 0 if the key has come through a
   *     balancer
   */
  record Key(
      ByteString name,
      long revision,
      long sizeBytes,
      long expiresAtMillis,
      @Nullable ByteString value,
      ValueType type,
      long collectionBytes,
      long clockMillis) {
    public Key(
        ByteString name,
        long revision,
        long sizeBytes,
        long expiresAtMillis,
        @Nullable ByteString value,
        ValueType type,
        long collectionBytes) {
      this(name, revision, sizeBytes, expiresAtMillis, value, type, collectionBytes, 0);
    }

    /** Creates the entry of a string key. */
    public Key(
        ByteString name,
        long revision,
        long sizeBytes,
        long expiresAtMillis,
        @Nullable ByteString value) {
      this(name, revision, sizeBytes, expiresAtMillis, value, ValueType.VALUE_TYPE_STRING, 0);
    }

    public boolean isCollection() {
      return type != ValueType.VALUE_TYPE_STRING;
    }
  }

  /**
   * The state machine gave no answer, or refused the request. The outcome is never {@link
   * OutcomeCode#APPLIED}, and the message is one sentence for people. Programs decide by the code
   * and the cause.
   */
  record Failed(
      int group,
      long term,
      FailureCode code,
      OutcomeCode outcome,
      String message,
      @Nullable Cause cause)
      implements KvAnswer, MvccAnswer, RawAnswer {
    public Failed(int group, long term, FailureCode code, OutcomeCode outcome, String message) {
      this(group, term, code, outcome, message, null);
    }

    public static Failed notApplied(int group, long term, FailureCode code, String message) {
      return new Failed(group, term, code, OutcomeCode.NOT_APPLIED, message);
    }

    public static Failed wrongType(int group, long term, ValueType type) {
      return notApplied(group, term, FailureCode.WRONG_TYPE, ValueTypes.wrongTypeMessage(type));
    }

    /**
     * Returns the failure for a missing or unreadable response, which leaves a command in doubt.
     */
    public static Failed unanswered(
        int group, long term, FailureCode code, boolean isWrite, String message) {
      return new Failed(
          group, term, code, isWrite ? OutcomeCode.UNKNOWN : OutcomeCode.NOT_APPLIED, message);
    }

    /** Returns whether the request was refused because the leader's disk is full. */
    public boolean isDiskFull() {
      return cause instanceof Cause.DiskFull;
    }
  }

  /** What a {@link FailureCode}, which users see and so cannot be divided, leaves open. */
  sealed interface Cause {
    record DiskFull() implements Cause {}

    /** A write that the router has numbered in this slot's session, and that may still arrive. */
    record Unanswered(int slot, CallerIdentity identity) implements Cause {
      /**
       * Returns an empty batch with the write's number. The first of the two in the log takes the
       * number, so the write cannot take effect after a group has executed this request.
       */
      public StepRequest cancellation() {
        Command.Builder empty =
            Command.newBuilder().setBatch(Batch.newBuilder().setSessionSlot(slot));
        return StepRequest.of(identity.writeTo(empty), slot, /* largeAnswer= */ false);
      }
    }

    record QuotaFull(ByteString prefix) implements Cause {}
  }

  enum OutcomeCode {
    /** The request took effect, or the read was answered. */
    APPLIED,
    /** The request had no effect and never will. It is safe to send again. */
    NOT_APPLIED,
    /** The request may have taken effect, or may still do so. */
    UNKNOWN;

    private final String text = name().toLowerCase(Locale.ROOT);

    public boolean isUnknown() {
      return this == UNKNOWN;
    }

    /** Returns the name used in responses and metrics. */
    public String text() {
      return text;
    }
  }

  enum FailureCode {
    /** The request is invalid; a retry fails too. */
    BAD_REQUEST(/* retryable= */ false),
    /** The user lacks permission. */
    FORBIDDEN(/* retryable= */ false),
    TOO_LARGE(/* retryable= */ false),
    /** An add to a value that is not a number. */
    NOT_A_NUMBER(/* retryable= */ false),
    /** The operation needs a string, but the key holds the collection type in the message. */
    WRONG_TYPE(/* retryable= */ false),
    /** The write would add bytes under a prefix whose quota is full. The message names it. */
    QUOTA_EXCEEDED(/* retryable= */ false),
    /** A limit on load, such as on requests in flight or their memory, is exceeded. */
    OVERLOADED(/* retryable= */ true),
    /** No leader answered. */
    NO_LEADER(/* retryable= */ true),
    TIMEOUT(/* retryable= */ true),
    /** The group does not own the slot, even after retries. */
    WRONG_SHARD(/* retryable= */ true),
    /** The slot was still migrating to another group at the deadline. */
    SLOT_MOVING(/* retryable= */ true),
    /** Transactions held a key until the deadline. */
    KEY_LOCKED(/* retryable= */ true),
    /** The state machine no longer knows whether this client id and number took effect. */
    SESSION_EXPIRED(/* retryable= */ false),
    /** The group cannot serve the request now; the message gives the reason. */
    UNAVAILABLE(/* retryable= */ true),
    /** An internal error, which indicates a bug. */
    INTERNAL(/* retryable= */ false);

    private final boolean retryable;

    FailureCode(boolean retryable) {
      this.retryable = retryable;
    }

    /** Returns whether the same request may succeed later. */
    public boolean retryable() {
      return retryable;
    }
  }
}
