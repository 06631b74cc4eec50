package dev.flotilla.client.routing.request;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.KeyRangeAccess;
import dev.flotilla.common.operation.Operation;
import dev.flotilla.common.operation.QueryOperation;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.kv.v1.Claim;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CountKeyspace;
import dev.flotilla.proto.kv.v1.Get;
import dev.flotilla.proto.kv.v1.ListDueKeys;
import dev.flotilla.proto.kv.v1.Pin;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.RaiseRevisions;
import dev.flotilla.proto.kv.v1.ReadPin;
import dev.flotilla.proto.kv.v1.SizeStep;
import dev.flotilla.proto.kv.v1.SlotRun;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request to the sharded store. The kinds of request differ in how the router handles them. An
 * operation on a key is a message of kv.proto that passes through unchanged; see {@link Operation}.
 */
public sealed interface KvRequest {
  /** The limit of a small response. A balancer reserves memory before it reads a larger one. */
  int SMALL_RESPONSE_BYTES = 16 << 10;

  /** Returns the type of operation, for metrics and the audit log. */
  Op op();

  /** Returns the keys that the requesting user must be permitted to read or write. */
  List<KeyRangeAccess> keyAccesses();

  /** Returns whether the operation may change state. */
  default boolean isWrite() {
    return op().isWrite();
  }

  /** Returns whether the answer may have more than {@link #SMALL_RESPONSE_BYTES}. */
  default boolean largeAnswer() {
    return false;
  }

  /** Returns whether this write may be batched, which requires that its answer has no value. */
  default boolean combinable() {
    return false;
  }

  /** Returns the kind of long work of which this is a step, or null for an ordinary request. */
  default @Nullable BackgroundKind background() {
    return null;
  }

  /** An operation on one key. It is routed by that key, and follows it to another group. */
  sealed interface SingleKey extends KvRequest {
    ByteString key();

    /** Returns the size of the value in the request. */
    default int valueBytes() {
      return 0;
    }
  }

  /** A command on one key, to which the router adds the client id and sequence number. */
  record Write(Command message, @Nullable BackgroundKind background) implements SingleKey {
    public Write {
      requireSingleKey(CommandOperation.of(message));
    }

    public Write(Command message) {
      this(message, null);
    }

    public Write(Command.Builder message) {
      this(message.build());
    }

    public CommandOperation operation() {
      return CommandOperation.of(message);
    }

    @Override
    public Op op() {
      return Op.of(operation());
    }

    @Override
    public ByteString key() {
      return operation().key(message);
    }

    @Override
    public int valueBytes() {
      return operation().valueBytes(message);
    }

    @Override
    public List<KeyRangeAccess> keyAccesses() {
      return operation().keyAccesses(message);
    }

    @Override
    public boolean combinable() {
      return operation().isAllowedInBatch(message);
    }
  }

  /** A query on one key. */
  record Read(Query message, Consistency consistency) implements SingleKey {
    public Read {
      requireSingleKey(QueryOperation.of(message));
    }

    /** Reads a key's value. The array is not copied and must not be changed afterwards. */
    public static Read ofValue(byte[] key, int maxValueBytes, Consistency consistency) {
      if (maxValueBytes < 0) {
        throw new IllegalArgumentException("maxValueBytes is negative: " + maxValueBytes);
      }
      Get.Builder get =
          Get.newBuilder()
              .setKey(UnsafeByteOperations.unsafeWrap(key))
              .setMaxValueBytes(maxValueBytes);
      return new Read(Query.newBuilder().setGet(get).build(), consistency);
    }

    /** Reads the revisions and the expiry of a key of any type. */
    public static Read withoutValue(ByteString key, Consistency consistency) {
      Query.Builder get = Query.newBuilder().setGet(Get.newBuilder().setKey(key));
      return new Read(get.setKnowsTypes(true).build(), consistency);
    }

    public QueryOperation operation() {
      return QueryOperation.of(message);
    }

    /** Returns the size above which only the value's size is returned. 0 requests no value. */
    public int maxValueBytes() {
      return operation().maxValueBytes(message);
    }

    Read withMaxValueBytes(int bytes) {
      return new Read(operation().withMaxValueBytes(message, bytes), consistency);
    }

    @Override
    public Op op() {
      return Op.of(operation());
    }

    @Override
    public ByteString key() {
      return operation().key(message);
    }

    @Override
    public List<KeyRangeAccess> keyAccesses() {
      return operation().keyAccesses(message);
    }

    @Override
    public boolean largeAnswer() {
      return maxValueBytes() > SMALL_RESPONSE_BYTES;
    }
  }

  /** A message without a key would have no slot, and would bypass the permission check. */
  private static void requireSingleKey(Operation<?> operation) {
    if (!operation.isSingleKey()) {
      throw new IllegalArgumentException("not an operation on one key: " + operation.label());
    }
  }

  /**
   * Operations on any keys that take effect atomically. A transaction without writes is a
   * <i>snapshot</i>. The response is {@link KvAnswer.Committed}, {@link KvAnswer.OpFailed} or
   * {@link KvAnswer.Failed}.
   *
   * @param ops the operations, without sequence numbers: one number covers the whole transaction
   * @param maxValueBytes the limit on all values that a snapshot returns; see {@link
   *     #needsHigherLimit}
   * @param outcomeOnly whether no results are stored for deduplication, so that a retry gets none.
   *     In return the transaction may have {@link TxnLimits#MAX_OPS} operations
   * @param reservation identifies a batch of Redis commands that reads contended keys in order to
   *     write them. The batch's snapshot reserves its keys, that is, takes advisory locks ("claims"
   *     on the wire) on them. The batch's write gets the response {@link KvAnswer.KeyReserved} if
   *     an older batch has reserved one of its keys
   */
  record Txn(
      List<Command> ops,
      int maxValueBytes,
      boolean outcomeOnly,
      Mode mode,
      @Nullable Claim reservation,
      @Nullable BackgroundKind background)
      implements KvRequest {
    public enum Mode {
      /** The transaction waits for the router's other transactions on the same keys. */
      QUEUED,
      /** The transaction does not wait, because its submitter orders those that share keys. */
      ORDERED,
      /** A read that is atomic only within each group; see {@link #perGroupRead}. */
      PER_GROUP,
      /** Releases reservations; see {@link #releaseReservations}. */
      RELEASE_RESERVATIONS,
      /** See {@link #yieldingPerGroupRead}. */
      PER_GROUP_YIELDING
    }

    public Txn {
      if (maxValueBytes < 1 || maxValueBytes > TxnLimits.MAX_BYTES) {
        throw new IllegalArgumentException("maxValueBytes is out of range: " + maxValueBytes);
      }
      ops = List.copyOf(ops);
    }

    public Txn(
        List<Command> ops,
        int maxValueBytes,
        boolean outcomeOnly,
        Mode mode,
        @Nullable Claim reservation) {
      this(ops, maxValueBytes, outcomeOnly, mode, reservation, null);
    }

    public Txn(List<Command> ops, int maxValueBytes, boolean outcomeOnly) {
      this(ops, maxValueBytes, outcomeOnly, Mode.QUEUED, null);
    }

    public Txn(List<Command> ops) {
      this(ops, TxnLimits.MAX_BYTES, /* outcomeOnly= */ false);
    }

    /**
     * Creates a transaction or snapshot with the largest size limits, which does not wait for the
     * router's other transactions on the same keys.
     */
    public static Txn ordered(List<Command> ops, @Nullable Claim reservation) {
      return new Txn(ops, TxnLimits.MAX_BYTES, /* outcomeOnly= */ true, Mode.ORDERED, reservation);
    }

    /**
     * Creates a single-round read that is atomic only within each group. If a group's response is
     * full, a result has fewer parts than requested, or the status VALUE_TOO_LARGE.
     */
    public static Txn perGroupRead(List<Command> reads, @Nullable Claim reservation) {
      return new Txn(
          reads, TxnLimits.MAX_BYTES, /* outcomeOnly= */ true, Mode.PER_GROUP, reservation);
    }

    /**
     * Like {@link #perGroupRead}, but the response is {@link KvAnswer.KeyReserved} while another
     * batch's reservation has priority on one of the keys.
     */
    public static Txn yieldingPerGroupRead(List<Command> reads, Claim reservation) {
      return new Txn(
          reads,
          TxnLimits.MAX_BYTES,
          /* outcomeOnly= */ true,
          Mode.PER_GROUP_YIELDING,
          reservation);
    }

    /** Releases a batch's reservations in these reads' groups. The response has no results. */
    public static Txn releaseReservations(List<Command> reads, Claim reservation) {
      return new Txn(
          reads,
          TxnLimits.MAX_BYTES,
          /* outcomeOnly= */ true,
          Mode.RELEASE_RESERVATIONS,
          reservation);
    }

    public Txn withMaxValueBytes(int bytes) {
      return new Txn(ops, bytes, outcomeOnly, mode, reservation, background);
    }

    /** The kind applies only while the transaction holds no locks, as within one group. */
    public Txn withBackground(BackgroundKind kind) {
      return new Txn(ops, maxValueBytes, outcomeOnly, mode, reservation, kind);
    }

    public boolean writes() {
      for (Command op : ops) {
        if (!CommandOperation.of(op).isReadOnly()) {
          return true;
        }
      }
      return false;
    }

    /** Returns the total size of the keys and values. */
    public int bytes() {
      return CommandOperation.bytesOfAll(ops);
    }

    /** Returns why no cluster would execute this transaction, or null if it may be sent. */
    public KvAnswer.@Nullable OpFailed validate() {
      return TxnValidation.validate(this, TxnLimits.MAX_BYTES);
    }

    /** Returns whether the answer says that a larger {@link #maxValueBytes} would help. */
    public boolean needsHigherLimit(KvAnswer answer) {
      return maxValueBytes < TxnLimits.MAX_BYTES
          && answer instanceof KvAnswer.OpFailed failed
          && failed.cause() instanceof KvAnswer.Failed cause
          && cause.code() == KvAnswer.FailureCode.TOO_LARGE
          && !writes()
          && validate() == null;
    }

    /** Returns the limit on the total bytes of values in the response. */
    public int valueLimit() {
      if (!writes()) {
        return maxValueBytes;
      }
      return outcomeOnly ? TxnLimits.MAX_BYTES : TxnLimits.MAX_STORED_RESULT_BYTES;
    }

    @Override
    public Op op() {
      return writes() ? Op.TXN : Op.SNAPSHOT;
    }

    @Override
    public List<KeyRangeAccess> keyAccesses() {
      return CommandOperation.keyAccessesOfAll(ops);
    }

    @Override
    public boolean largeAnswer() {
      return valueLimit() > SMALL_RESPONSE_BYTES
          && ops.stream().anyMatch(op -> CommandOperation.of(op).returnsValue(op));
    }
  }

  /**
   * Commits an entry that changes no key (a tick), which proves that the group accepts writes. Like
   * any entry it advances the replicated time by which keys expire.
   */
  record WriteProbe(int group) implements KvRequest {
    @Override
    public Op op() {
      return Op.of(CommandOperation.TICK);
    }

    @Override
    public List<KeyRangeAccess> keyAccesses() {
      return List.of();
    }
  }

  /**
   * Lists keys of one group in ascending order. {@code MergingScan} merges the lists of all groups.
   *
   * @param maxBytes the limit on keys and values together; the first key is always listed
   * @param maxValueBytes the size above which values are omitted, or 0 to omit all values
   * @param namesOnly whether everything but a key's name may be omitted, which saves reading its
   *     record
   * @param infix keys that do not contain these bytes may be omitted; empty to list all keys
   * @param slots the slots to list one after another, or null to list in key order
   * @param asOf the snapshot of names that a range lock has left, or 0 to list the present keys
   */
  record Scan(
      int group,
      KeyInterval range,
      int limit,
      int maxBytes,
      int maxValueBytes,
      boolean namesOnly,
      ByteString infix,
      @Nullable SlotRun slots,
      long asOf,
      @Nullable BackgroundKind background)
      implements KvRequest {
    /** The group id of a scan that {@code MergingScan} runs over all groups. */
    public static final int ALL_GROUPS = 0;

    /** Approximate size limit of the keys and values in a page. */
    public static final int MAX_PAGE_BYTES = 1 << 20;

    /** The size above which a scan omits a value. */
    public static final int MAX_VALUE_BYTES = 64 << 10;

    /** Creates a request for a page of the keys of all groups. */
    public Scan(KeyInterval range, int limit, boolean withValues) {
      this(
          ALL_GROUPS,
          range,
          limit,
          MAX_PAGE_BYTES,
          withValues ? MAX_VALUE_BYTES : 0,
          /* namesOnly= */ false,
          ByteString.EMPTY,
          null,
          /* asOf= */ 0,
          null);
    }

    /** Creates a request for a page of the key names of all groups. */
    public static Scan names(KeyInterval range, int limit) {
      return new Scan(
          ALL_GROUPS,
          range,
          limit,
          MAX_PAGE_BYTES,
          0,
          /* namesOnly= */ true,
          ByteString.EMPTY,
          null,
          /* asOf= */ 0,
          null);
    }

    public Scan withInfix(ByteString wanted) {
      return new Scan(
          group, range, limit, maxBytes, maxValueBytes, namesOnly, wanted, slots, asOf, background);
    }

    public Scan withAsOf(long snapshot) {
      return new Scan(
          group,
          range,
          limit,
          maxBytes,
          maxValueBytes,
          namesOnly,
          infix,
          slots,
          snapshot,
          background);
    }

    public Scan withBackground(@Nullable BackgroundKind kind) {
      return new Scan(
          group, range, limit, maxBytes, maxValueBytes, namesOnly, infix, slots, asOf, kind);
    }

    /** Creates a request to the first slot's group for a page with values, in storage order. */
    public static Scan ofSlots(KeyInterval range, SlotRun run) {
      if (run.getSlotsCount() == 0
          || run.getSlotsCount() > Slots.COUNT
          || run.getSlotsList().stream().anyMatch(slot -> slot < 0 || slot >= Slots.COUNT)) {
        throw new IllegalArgumentException("a page has 1 to 16,384 slots, each below 16,384");
      }
      return new Scan(
          ALL_GROUPS,
          range,
          0,
          MAX_PAGE_BYTES,
          MAX_VALUE_BYTES,
          /* namesOnly= */ false,
          ByteString.EMPTY,
          run,
          /* asOf= */ 0,
          BackgroundKind.EXPORT);
    }

    @Override
    public Op op() {
      return Op.of(QueryOperation.LIST);
    }

    @Override
    public List<KeyRangeAccess> keyAccesses() {
      return List.of(new KeyRangeAccess(range, /* reads= */ true, /* writes= */ false));
    }

    @Override
    public boolean largeAnswer() {
      return true;
    }
  }

  /**
   * A request that sums the sizes of a bounded number of keys, as one step of a scan through a list
   * of slots. It is routed by its first slot, and the response is {@link KvAnswer.KeySizes}.
   */
  record Sizes(SizeStep step) implements KvRequest {
    Query message() {
      return Query.newBuilder().setSizes(step).build();
    }

    @Override
    public Op op() {
      return Op.of(QueryOperation.SIZES);
    }

    @Override
    public BackgroundKind background() {
      return BackgroundKind.SIZE_SCAN;
    }

    @Override
    public List<KeyRangeAccess> keyAccesses() {
      return QueryOperation.SIZES.keyAccesses(message());
    }

    @Override
    public boolean largeAnswer() {
      return true;
    }
  }

  /** Counts one group's keys in Redis's databases. The answer is {@link KvAnswer.KeyCounts}. */
  record Count(int group, CountKeyspace count) implements KvRequest {
    Query message() {
      return Query.newBuilder().setCount(count).build();
    }

    @Override
    public Op op() {
      return Op.of(QueryOperation.COUNT);
    }

    @Override
    public List<KeyRangeAccess> keyAccesses() {
      return QueryOperation.COUNT.keyAccesses(message());
    }
  }

  /** Lists one group's hashes with expired fields, as {@link KvAnswer.ExpiredFieldKeys}. */
  record ExpiredFieldKeys(int group, ListDueKeys list) implements KvRequest {
    Query message() {
      return Query.newBuilder().setDueKeys(list).build();
    }

    @Override
    public Op op() {
      return Op.of(QueryOperation.DUE_KEYS);
    }

    @Override
    public BackgroundKind background() {
      return BackgroundKind.FIELD_EXPIRY;
    }

    @Override
    public List<KeyRangeAccess> keyAccesses() {
      return QueryOperation.DUE_KEYS.keyAccesses(message());
    }
  }

  /**
   * Takes a pin in all groups at one instant, or renews or releases it in one group. The answer is
   * {@link KvAnswer.Committed}. For a new pin it has one result for each group, with the pin's id
   * as {@code revision}, the group as {@code number}, and the bitmap of its slots as {@code value}.
   */
  record Pinning(int group, Pin pin) implements KvRequest {
    public boolean takes() {
      return pin.getKind() == Pin.Kind.KIND_TAKE;
    }

    Command message() {
      return Command.newBuilder().setPin(pin).build();
    }

    @Override
    public Op op() {
      return Op.of(CommandOperation.PIN);
    }

    @Override
    public List<KeyRangeAccess> keyAccesses() {
      return CommandOperation.PIN.keyAccesses(message());
    }
  }

  /**
   * Reads from a pin. The answer is {@link KvAnswer.Keys} or {@link KvAnswer.Committed}, or {@link
   * KvAnswer.Absent} from a replica that lacks the pin.
   *
   * @param member counts through the group's members, after 0 for the leader
   */
  record PinnedRead(int group, int member, ReadPin read) implements KvRequest {
    Query message() {
      return Query.newBuilder().setReadPin(read).build();
    }

    @Override
    public Op op() {
      return Op.of(QueryOperation.READ_PIN);
    }

    @Override
    public BackgroundKind background() {
      return BackgroundKind.EXPORT;
    }

    @Override
    public List<KeyRangeAccess> keyAccesses() {
      return QueryOperation.READ_PIN.keyAccesses(message());
    }

    @Override
    public boolean largeAnswer() {
      return true;
    }
  }

  /** Raises revisions in the group of the first slot. The answer is {@link KvAnswer.Committed}. */
  record RevisionRaise(RaiseRevisions raise) implements KvRequest {
    public RevisionRaise {
      if (raise.getFrom() < 0 || raise.getFrom() >= Slots.COUNT) {
        throw new IllegalArgumentException("there is no slot " + raise.getFrom());
      }
    }

    Command message() {
      return Command.newBuilder().setRaiseRevisions(raise).build();
    }

    @Override
    public Op op() {
      return Op.of(CommandOperation.RAISE_REVISIONS);
    }

    @Override
    public List<KeyRangeAccess> keyAccesses() {
      return List.of();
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
}
