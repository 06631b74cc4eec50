package dev.flotilla.client.routing;

import dev.flotilla.range.KeyInterval;
import java.util.EnumSet;
import java.util.Locale;

/** One operation. Arrays are not copied and must not be changed afterwards. */
public sealed interface KvRequest {
  Op op();

  /** Whether the operation may change state. */
  default boolean command() {
    return op().command;
  }

  /** Whether the answer may have more than {@link Get#INLINE_BYTES}. */
  default boolean largeAnswer() {
    return false;
  }

  /** Whether it is a write whose answer has no value, so that many can share a command. */
  default boolean combinable() {
    return switch (this) {
      case Delete delete -> !delete.returnValue();
      case Touch touch -> !touch.returnValue();
      default -> this instanceof Put || this instanceof Add;
    };
  }

  /** An operation on one key. It is routed by that key, and follows it to another group. */
  sealed interface OnKey extends KvRequest {
    byte[] key();
  }

  enum Op {
    PUT(true),
    DELETE(true),
    ADD(true),
    GET(false),
    SCAN(false),
    TOUCH(true),
    PROBE(true),
    MVCC_COMMAND(true),
    MVCC_QUERY(false),
    /** A long poll for changes. */
    MVCC_WATCH(false),
    /** Sent only by the control plane, as is the next one. */
    RAW_COMMAND(true),
    RAW_QUERY(false),
    /** Several writes in one command. Each of them is measured, the command is not. */
    BATCH(true);

    private final String text = name().toLowerCase(Locale.ROOT);
    private final boolean command;

    Op(boolean command) {
      this.command = command;
    }

    /** The operations that users' requests cause, which have metrics. */
    public static Op[] measured() {
      return EnumSet.complementOf(EnumSet.of(RAW_COMMAND, RAW_QUERY, BATCH)).toArray(Op[]::new);
    }

    /** Whether it may change state. */
    boolean command() {
      return command;
    }

    /** The tag value in metrics. */
    public String text() {
      return text;
    }
  }

  /**
   * @param ttlMillis 0 = no expiry
   * @param restoredRevision for imports; 0 = the next one
   */
  record Put(
      byte[] key, byte[] value, Precondition precondition, long ttlMillis, long restoredRevision)
      implements OnKey {
    public Put(byte[] key, byte[] value, Precondition precondition, long ttlMillis) {
      this(key, value, precondition, ttlMillis, 0);
    }

    @Override
    public Op op() {
      return Op.PUT;
    }
  }

  /**
   * @param returnValue whether to answer with the deleted value
   */
  record Delete(byte[] key, Precondition precondition, boolean returnValue) implements OnKey {
    public Delete(byte[] key, Precondition precondition) {
      this(key, precondition, false);
    }

    @Override
    public Op op() {
      return Op.DELETE;
    }
  }

  /**
   * Gives a present key a new time to live. Its value and revision stay as they are.
   *
   * @param ttlMillis 0 = no expiry
   * @param returnValue whether to answer with the value
   */
  record Touch(byte[] key, Precondition precondition, long ttlMillis, boolean returnValue)
      implements OnKey {
    @Override
    public Op op() {
      return Op.TOUCH;
    }
  }

  /**
   * Adds to a counter, unless the sum would be outside the bounds.
   *
   * @param ttlMillis applies when the add creates the counter; 0 = no expiry
   */
  record Add(byte[] key, long delta, long min, long max, long ttlMillis) implements OnKey {
    @Override
    public Op op() {
      return Op.ADD;
    }
  }

  /**
   * Reads a key. A value larger than {@code maxValueBytes} is left out of the answer, which then
   * gives its size.
   *
   * @param maxValueBytes 0 = no value
   */
  record Get(byte[] key, int maxValueBytes, Consistency consistency) implements OnKey {
    /** Every read may ask for a value of this size without reserving memory for it. */
    public static final int INLINE_BYTES = 16 << 10;

    public Get {
      if (maxValueBytes < 0) {
        throw new IllegalArgumentException("maxValueBytes is negative: " + maxValueBytes);
      }
    }

    @Override
    public Op op() {
      return Op.GET;
    }

    @Override
    public boolean largeAnswer() {
      return maxValueBytes > INLINE_BYTES;
    }
  }

  /**
   * Commits an entry that changes no key, which proves that the group accepts writes. Like any
   * entry it advances the group's clock.
   */
  record Probe(int group) implements KvRequest {
    @Override
    public Op op() {
      return Op.PROBE;
    }
  }

  /**
   * Lists keys of one group in ascending order. {@link MergingScan} merges the lists of all groups.
   *
   * @param maxBytes of keys and values together; the first key is always listed
   * @param maxValueBytes larger values are left out; 0 = no values
   */
  record Scan(int group, KeyInterval range, int limit, int maxBytes, int maxValueBytes)
      implements KvRequest {
    /** For {@link MergingScan}. */
    public static final int ALL_GROUPS = 0;

    /** Larger values are left out of lists. */
    public static final int MAX_VALUE_BYTES = 64 << 10;

    /** A page of the keys of all groups. */
    public Scan(KeyInterval range, int limit, boolean withValues) {
      this(ALL_GROUPS, range, limit, MergingScan.MAX_PAGE_BYTES, withValues ? MAX_VALUE_BYTES : 0);
    }

    @Override
    public Op op() {
      return Op.SCAN;
    }

    @Override
    public boolean largeAnswer() {
      return true;
    }
  }

  enum Consistency {
    /** Sees every write that was answered before the read began. */
    LINEARIZABLE,
    /** Linearizable under the leader's lease, if leases are enabled. */
    LEASE,
    /** Sees the state that some replica has applied. */
    STALE
  }

  /** Condition on the key for a command to take effect. */
  sealed interface Precondition {
    Precondition NONE = new None();
    Precondition ABSENT = new Absent();
    Precondition PRESENT = new Present();

    record None() implements Precondition {}

    /** The key is present with exactly this revision. */
    record RevisionIs(long revision) implements Precondition {}

    record Absent() implements Precondition {}

    record Present() implements Precondition {}
  }
}
