package dev.flotilla.client.routing.request;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.DueKeyPage;
import dev.flotilla.proto.kv.v1.KeyspaceCount;
import dev.flotilla.proto.kv.v1.SizeSums;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.proto.operation.ValueTypes;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** The result of a request to a group of the sharded store. */
public sealed interface KvAnswer extends GroupAnswer {
  /** The answer that a group's result of a command stands for. */
  static KvAnswer of(int group, long term, CommandResult result) {
    return SlotRequest.decodeCommand(group, term, result);
  }

  /**
   * A write took effect, or found no key to change.
   *
   * @param result as the group gave it; the operation's message says which fields it fills
   */
  record Written(int group, long term, CommandResult result) implements KvAnswer {
    public Written(int group, long term, long revision, boolean existed) {
      this(group, term, revision, existed, 0);
    }

    public Written(int group, long term, long revision, boolean existed, long number) {
      this(
          group,
          term,
          CommandResult.newBuilder()
              .setStatus(Status.STATUS_OK)
              .setRevision(revision)
              .setExisted(existed)
              .setNumber(number)
              .build());
    }

    /** The key's revision from now on; 0 when it was absent and still is. */
    public long revision() {
      return result.getRevision();
    }

    public boolean existed() {
      return result.getExisted();
    }
  }

  /**
   * A write took effect and returned the value.
   *
   * @param revision of the returned value
   */
  record Returned(int group, long term, long revision, ByteString value) implements KvAnswer {}

  /**
   * A write had no effect because the counter would leave its bounds or 64 bits.
   *
   * @param revision the key's, 0 when absent
   * @param value the counter's current value
   */
  record OutOfBounds(int group, long term, long revision, long value) implements KvAnswer {
    @Override
    public OutcomeCode outcome() {
      return OutcomeCode.NOT_APPLIED;
    }
  }

  /**
   * The condition did not hold; no effect.
   *
   * @param revision the key's, 0 when absent
   */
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
   * @param expiresAtMillis on the group's clock, 0 = never
   * @param clockMillis the group's clock
   * @param changeRevision of the last change of its value or its expiry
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

    /** A key whose expiry has not changed since its value did. */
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

    /** Whether {@code value} is the stored value. */
    public boolean complete() {
      return value.size() == valueBytes;
    }
  }

  record Absent(int group, long term) implements KvAnswer {}

  /**
   * A transaction took effect, or a snapshot was read.
   *
   * @param group that of its first key
   * @param results one for each operation; none from a session that kept only the outcome
   */
  record Committed(int group, long term, List<CommandResult> results) implements KvAnswer {
    /** The size of all values that it returns. */
    public int valueBytes() {
      return results.stream().mapToInt(result -> result.getValue().size()).sum();
    }

    /**
     * A result in the form that its operation has outside a transaction. A check is {@link
     * Written}. The clock of a {@link Found} is 0, so its expiry is the time that was left.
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
   * A transaction had no effect because of one of its operations.
   *
   * @param op the operation's index
   * @param cause {@link ConditionFailed}, {@link OutOfBounds} or {@link Failed}
   */
  record OpFailed(int group, long term, int op, KvAnswer cause) implements KvAnswer {
    @Override
    public OutcomeCode outcome() {
      return OutcomeCode.NOT_APPLIED;
    }
  }

  /**
   * A transaction with a claim had no effect, because an older batch claims a key that it writes.
   */
  record Claimed(int group, long term) implements KvAnswer {
    @Override
    public OutcomeCode outcome() {
      return OutcomeCode.NOT_APPLIED;
    }
  }

  /**
   * A page of keys, in ascending order.
   *
   * @param group 0 = several
   * @param next where the next page begins; null = this is the last one
   * @param epoch of the group's last move; 1 before the first
   * @param frozen whether keys are left out because a move is handing their slots over
   * @param messagesPerDelete of a page of names: how many messages the delete of one of its keys is
   *     likely to send to a watcher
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
    /** A page that no move affects. */
    public Keys(int group, long term, List<Key> keys, @Nullable ByteString next) {
      this(group, term, keys, next, 1, false, 0);
    }
  }

  /** What a {@link KvRequest.Sizes} has counted. */
  record Sums(int group, long term, SizeSums sums) implements KvAnswer {}

  /** A group's key counters. {@code epoch} and {@code frozen} are as in {@link Keys}. */
  record Counted(int group, long term, KeyspaceCount count, long epoch, boolean frozen)
      implements KvAnswer {}

  /** A page of the hashes that have fields to remove. */
  record Due(int group, long term, DueKeyPage page) implements KvAnswer {}

  /**
   * @param sizeBytes of the value
   * @param expiresAtMillis on the group's clock, 0 = never
   * @param value null when it was not asked for, is too large for a list, or is no string
   * @param collectionBytes with the name and the parts; 0 for a string, and from release 0.4
   */
  record Key(
      ByteString name,
      long revision,
      long sizeBytes,
      long expiresAtMillis,
      @Nullable ByteString value,
      ValueType type,
      long collectionBytes) {
    /** A string. */
    public Key(
        ByteString name,
        long revision,
        long sizeBytes,
        long expiresAtMillis,
        @Nullable ByteString value) {
      this(name, revision, sizeBytes, expiresAtMillis, value, ValueType.VALUE_TYPE_STRING, 0);
    }

    public boolean isTyped() {
      return type != ValueType.VALUE_TYPE_STRING;
    }
  }

  /**
   * The state machine gave no answer, or refused the request.
   *
   * @param outcome never {@link OutcomeCode#APPLIED}
   * @param message one sentence
   */
  record Failed(int group, long term, FailureCode code, OutcomeCode outcome, String message)
      implements KvAnswer, MvccAnswer, RawAnswer {
    public static Failed notApplied(int group, long term, FailureCode code, String message) {
      return new Failed(group, term, code, OutcomeCode.NOT_APPLIED, message);
    }

    public static Failed wrongType(int group, long term, ValueType type) {
      return notApplied(group, term, FailureCode.WRONG_TYPE, ValueTypes.wrongType(type));
    }

    /** The answer is missing or unreadable. A command may have taken effect; a query has none. */
    public static Failed unanswered(
        int group, long term, FailureCode code, boolean command, String message) {
      return new Failed(
          group, term, code, command ? OutcomeCode.UNKNOWN : OutcomeCode.NOT_APPLIED, message);
    }
  }

  enum OutcomeCode {
    /** It took effect, or the read was answered. */
    APPLIED,
    /** It had no effect and never will. It is safe to send again. */
    NOT_APPLIED,
    /** It may have taken effect, or may still do so. */
    UNKNOWN;

    private final String text = name().toLowerCase(Locale.ROOT);

    public boolean isUnknown() {
      return this == UNKNOWN;
    }

    /** The name used in responses and metrics. */
    public String text() {
      return text;
    }
  }

  enum FailureCode {
    /** The request is invalid; a retry fails too. */
    BAD_REQUEST(false),
    /** The caller lacks permission. */
    FORBIDDEN(false),
    TOO_LARGE(false),
    /** An add to a value that is not a number. */
    NOT_A_NUMBER(false),
    /** The operation needs a string, and the key is typed. The message names its type. */
    WRONG_TYPE(false),
    /** The write would add bytes under a prefix whose quota is full. The message names it. */
    QUOTA_EXCEEDED(false),
    /** A limit is exceeded. */
    OVERLOADED(true),
    /** No leader answered. */
    NO_LEADER(true),
    TIMEOUT(true),
    /** The group does not own the slot, also after retries. */
    WRONG_SHARD(true),
    /** The slot was still on its way to another group at the deadline. */
    SLOT_MOVING(true),
    /** Transactions held a key until the deadline. */
    KEY_LOCKED(true),
    /** The state machine no longer knows whether this (client, seq) took effect. */
    SESSION_EXPIRED(false),
    /** The group cannot serve the request now; the message gives the reason. */
    UNAVAILABLE(true),
    /** A bug. */
    INTERNAL(false);

    private final boolean retryable;

    FailureCode(boolean retryable) {
      this.retryable = retryable;
    }

    /** Whether the same request may succeed later. */
    public boolean retryable() {
      return retryable;
    }
  }
}
