package dev.flotilla.kv.txn;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.kv.operation.Evaluation;
import dev.flotilla.kv.operation.KeyOperation;
import dev.flotilla.kv.operation.KeyOperations;
import dev.flotilla.kv.operation.KeyReads;
import dev.flotilla.kv.operation.KeyState;
import dev.flotilla.kv.operation.KeyWrite;
import dev.flotilla.kv.record.DataRecord;
import dev.flotilla.kv.record.DataRecord.PartsId;
import dev.flotilla.kv.record.KeyCodec;
import dev.flotilla.kv.record.KeyLock;
import dev.flotilla.kv.record.LockRecord;
import dev.flotilla.kv.record.PagedStrings;
import dev.flotilla.kv.record.PendingWrite;
import dev.flotilla.kv.record.RecordStore;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Deletes;
import dev.flotilla.proto.kv.v1.Keep;
import dev.flotilla.proto.kv.v1.Part;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.QuotaRule;
import dev.flotilla.proto.kv.v1.Read;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.fsm.QueryTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates a subtransaction: a transaction's operations in one group, called {@link Part} on the
 * wire (and unrelated to the parts of a key). Writes are buffered until the caller stores them or
 * turns them into locks. An operation's position is its index in the whole transaction.
 */
public final class SubTransaction {
  /** Records beyond this size are reread on demand, so that large values do not fill memory. */
  private static final int MAX_CACHED_BYTES = TxnLimits.MAX_BYTES;

  private final TxnGroup group;

  private final RecordStore records;
  private final Part part;
  private final Keep keep;
  private final long nowMillis;
  private final int maxBytes;
  private final Map<ByteString, Key> keys;

  /** The key of each operation. */
  private final List<Key> operationKeys;

  private long cachedBytes;
  private long keyBytes;

  /**
   * The size of the stored values and parts that must be rewritten for expiry changes and partial
   * edits. The size is limited, because a replica holds them all in memory.
   */
  private long rewrittenBytes;

  private boolean inLargeTransaction;

  /** The time that the reads of a query report, or null for a command. */
  private @Nullable QueryTime queryTime;

  private final class Key {
    final ByteString name;
    final int slot;
    final byte[] recordKey;
    final int ordinal = keys.size();
    PendingWrite write = PendingWrite.NONE;
    int operations;
    boolean isPatched;

    /** The most recent note (an opaque payload for watchers) among the writes to this key. */
    ByteString note = ByteString.EMPTY;

    private @Nullable EditedParts parts;
    private boolean isCached;
    private @Nullable DataRecord cached;

    Key(ByteString name) {
      this.name = name;
      slot = Slots.of(name);
      recordKey = KeyCodec.dataKey(slot, name);
      keyBytes += name.size();
    }

    @Nullable DataRecord stored() {
      if (isCached) {
        return cached;
      }
      DataRecord record = records.data(recordKey);
      int bytes = record == null ? 0 : record.storedValueBytes();
      if (cachedBytes + bytes <= MAX_CACHED_BYTES) {
        cachedBytes += bytes;
        cached = record;
        isCached = true;
      }
      return record;
    }

    /** Returns the key's state as the next operation sees it, including buffered writes. */
    KeyState state() {
      long revision = group.revision(slot) + 1;
      long absentSince =
          write instanceof PendingWrite.None
              ? records.marks().absentSince(slot, name, revision)
              : revision + 1;
      return new KeyState(write.applyTo(stored(), revision), revision, clockMillis(), absentSince);
    }

    /** Returns the time at which the key is evaluated. The holder of an intent sees no expiry. */
    long clockMillis() {
      DataRecord record = inLargeTransaction ? stored() : null;
      return record != null
              && !record.isLive(nowMillis)
              && records.intents().suspendsExpiry(slot, name)
          ? record.expiresAtMillis() - 1
          : nowMillis;
    }

    EditedParts parts(PartsId id) {
      if (parts == null) {
        parts = new EditedParts(records.parts(), slot, id, TxnLimits.maxPartBytes(maxBytes));
      }
      return parts;
    }

    /** Buffers a put that patches pages, like {@link #add}. No page is read before the commit. */
    @Nullable String patch(@Nullable DataRecord before, DataRecord after, Put put) {
      List<PartEdit> patches = PagedStrings.patchesOf(put);
      PartsId id =
          Objects.requireNonNullElse(after.parts(), new PartsId(after.changeRevision(), ordinal));
      write = new PendingWrite.Value(after.withParts(id), patches);
      int pages = PagedStrings.writtenPages(before, patches).cardinality();
      rewrittenBytes += (long) pages * ValueLimits.STRING_PAGE_BYTES;
      return rewrittenBytes > TxnLimits.MAX_REWRITTEN_BYTES
          ? TxnLimits.REWRITE_LIMIT_MESSAGE
          : null;
    }

    /** Buffers a write. Returns an error message if the write is invalid, and null otherwise. */
    @Nullable String add(KeyWrite next, List<PartEdit> edits) {
      DataRecord record = next.record();
      if (record == null || record.parts() == null) {
        parts = null;
      }
      if (record == null) {
        write = PendingWrite.REMOVAL;
        return null;
      }
      if (record.parts() == null && !edits.isEmpty()) {
        // A key's first parts get an id that is never reused, because parts of an earlier value may
        // still await deletion.
        record = record.withParts(new PartsId(record.changeRevision(), ordinal));
      }
      // Only an expiry change notifies no watchers. Such a change rewrites the stored value.
      if (!next.notifiesWatchers()) {
        rewrittenBytes += record.storedValueBytes();
      }
      for (int i = 0; i < edits.size() && rewrittenBytes <= TxnLimits.MAX_REWRITTEN_BYTES; i++) {
        EditedParts edited = parts(Objects.requireNonNull(record.parts()));
        String problem = edited.add(edits.get(i), bytes -> rewrittenBytes += bytes);
        if (problem != null) {
          return problem;
        }
      }
      write =
          next.notifiesWatchers() || write instanceof PendingWrite.Value
              ? new PendingWrite.Value(record, parts == null ? List.of() : parts.edits())
              // The key's own expiry; expiresAtMillis() also considers a hash's field TTLs.
              : new PendingWrite.Expiry(record.keyExpiryMillis());
      return rewrittenBytes > TxnLimits.MAX_REWRITTEN_BYTES
          ? TxnLimits.REWRITE_LIMIT_MESSAGE
          : null;
    }
  }

  /** Creates the subtransaction for a command, which {@link StepChecks} must have validated. */
  public SubTransaction(TxnGroup group, RecordStore records, Part part, Keep keep, long nowMillis) {
    this(group, records, part, keep, nowMillis, StepChecks.maxBytes(part));
  }

  /**
   * Creates a subtransaction with an explicit size limit, for a query. A command must have the same
   * result on every replica, and so takes its limit from the logged {@code part}, but a query runs
   * on only one replica.
   */
  SubTransaction(
      TxnGroup group, RecordStore records, Part part, Keep keep, long nowMillis, int maxBytes) {
    this.maxBytes = maxBytes;
    this.keys = LinkedHashMap.newLinkedHashMap(part.getOpsCount());
    this.operationKeys = new ArrayList<>(part.getOpsCount());
    this.group = group;
    this.records = records;
    this.part = part;
    this.keep = keep;
    this.nowMillis = nowMillis;
  }

  SubTransaction reporting(QueryTime time) {
    queryTime = time;
    return this;
  }

  public SubTransaction setLargeTransaction(boolean isLarge) {
    inLargeTransaction = isLarge;
    return this;
  }

  /**
   * Validates the operations and collects their keys. Must be called first. Returns an error result
   * if an operation is invalid or its slot is not served, and null otherwise.
   */
  public @Nullable CommandResult validate() {
    for (int i = 0; i < part.getOpsCount(); i++) {
      Command command = part.getOps(i);
      String problem = StepChecks.validate(command, keep);
      CommandResult refusal =
          problem != null ? StepChecks.invalid(problem) : group.validate(command);
      if (refusal != null) {
        return failure(i, refusal);
      }
      Key key = keys.computeIfAbsent(CommandOperation.of(command).key(command), Key::new);
      key.isPatched |= ValueLimits.writesPages(command.getPut());
      if (++key.operations > 1 && key.isPatched) {
        return failure(
            i, StepChecks.invalid("a put that patches pages must have its key to itself"));
      }
      operationKeys.add(key);
    }
    List<byte[]> recordKeys = new ArrayList<>(keys.size());
    for (Key key : keys.values()) {
      group.countRequest(key.slot);
      if (!group.serves(key.slot)) {
        return group.notServedResult(key.slot);
      }
      recordKeys.add(key.recordKey);
    }
    records.preload(recordKeys);
    return null;
  }

  /**
   * Returns a rejection that names the oldest holder of a conflicting lock, or null if there is
   * none. Under wait-die, the rejected transaction may wait only if it is older than all holders. A
   * conflict shares the retryable {@code STATUS_SLOT_MOVING} with slot migration.
   */
  @Nullable CommandResult checkLockConflicts(Predicate<KeyLock> blocks) {
    KeyLock oldest = null;
    for (Key key : keys.values()) {
      KeyLock lock = records.locks().findLock(key.slot, key.name);
      if (lock != null
          && blocks.test(lock)
          && (oldest == null || lock.attempt().getBallot() < oldest.attempt().getBallot())) {
        oldest = lock;
      }
    }
    if (oldest == null) {
      return null;
    }
    records.ranges().recordRefusal(oldest);
    return CommandResult.newBuilder()
        .setStatus(Status.STATUS_SLOT_MOVING)
        .setLocked(oldest.toProto())
        .build();
  }

  /** Runs the operations in order. Returns their results, or the first failure. */
  public CommandResult evaluate() {
    return evaluate(/* allowsPartial= */ false);
  }

  /** With {@code allowsPartial}, a response at its size limit omits values instead of failing. */
  CommandResult evaluate(boolean allowsPartial) {
    CommandResult.Builder all = CommandResult.newBuilder().setStatus(Status.STATUS_OK);
    int maxValueBytes = keep == Keep.KEEP_RESULTS ? TxnLimits.MAX_STORED_RESULT_BYTES : maxBytes;
    if (part.getMaxValueBytes() > 0) {
      maxValueBytes = Math.min(maxValueBytes, part.getMaxValueBytes());
    }
    ResultSizeLimiter budget = new ResultSizeLimiter(maxValueBytes, allowsPartial);
    for (int i = 0; i < operationKeys.size(); i++) {
      Command command = part.getOps(i);
      if (budget.isFull() && command.hasRead()) {
        all.addResults(ResultSizeLimiter.OMITTED);
        continue;
      }
      Key key = operationKeys.get(i);
      KeyState state = key.state();
      CommandResult result = evaluate(command, key, state);
      if (result.getStatus() != Status.STATUS_OK && result.getStatus() != Status.STATUS_NOT_FOUND) {
        return failure(i, result);
      }
      Read read = command.getRead();
      all.addResults(
          budget.add(result, read.getPartsList(), number -> readPart(read, key, state, number)));
      if (budget.isExceeded()) {
        return tooLarge(StepChecks.position(part, i), budget.bytes());
      }
    }
    CommandResult refusal = group.quotas().isAnyFull() ? checkQuotas(all) : null;
    return refusal == null ? all.build() : failure(refusal.getFailedOp(), refusal);
  }

  private @Nullable ByteString readPart(Read read, Key key, KeyState state, long number) {
    DataRecord record = Objects.requireNonNull(state.stored());
    if (record.isCollection()) {
      return record.parts() == null ? null : key.parts(record.parts()).get(number);
    }
    return read.getStringPages() ? group.readPage(key.name, record, number) : null;
  }

  /**
   * Returns the rejection by a full storage quota, or null. The transaction may free bytes in
   * another group. So with {@code KEEP_RESULTS}, if the cluster's format version allows it, the
   * added bytes are instead attached to the results, and the commit step checks their sum over all
   * groups.
   */
  private @Nullable CommandResult checkQuotas(CommandResult.Builder results) {
    SubTransactionGrowth growth = new SubTransactionGrowth(keep == Keep.KEEP_RESULTS);
    BitSet checked = new BitSet();
    for (int i = 0; i < operationKeys.size(); i++) {
      Command command = part.getOps(i);
      Key key = operationKeys.get(i);
      QuotaRule rule =
          CommandOperation.of(command).isWrite()
              ? group.quotas().fullQuotaFor(command, key.recordKey)
              : null;
      if (rule != null && !checked.get(key.ordinal)) {
        checked.set(key.ordinal);
        growth.add(i, rule, key.recordKey, liveBefore(key), key.write);
      }
    }
    growth.attachReports(results);
    return removesKey() ? null : growth.refusal();
  }

  /**
   * Returns whether the evaluated transaction counts as removing a key, which allows it despite a
   * full quota. A delete with {@code passes_quota} does not count, because a balancer has already
   * taken it into account when it checked the Redis command against the quota.
   */
  boolean removesKey() {
    if (part.getDeletes() != Deletes.DELETES_HERE) {
      return part.getDeletes() == Deletes.DELETES_ELSEWHERE;
    }
    for (int i = 0; i < operationKeys.size(); i++) {
      Command command = part.getOps(i);
      Key key = operationKeys.get(i);
      if (CommandOperation.of(command).isWrite()
          && !command.getPassesQuota()
          && key.write instanceof PendingWrite.Removal
          && liveBefore(key) != null) {
        return true;
      }
    }
    return false;
  }

  private @Nullable DataRecord liveBefore(Key key) {
    return new KeyState(key.stored(), 0, key.clockMillis()).live();
  }

  private CommandResult evaluate(Command command, Key key, KeyState state) {
    KeyOperation operation = KeyOperations.of(command);
    if (operation == null) {
      CommandResult result =
          queryTime == null
              ? KeyReads.evaluate(command, state, nowMillis, command.getAheadMillis())
              : KeyReads.evaluate(command, state, queryTime.nowMillis(), queryTime.aheadMillis());
      return command.getRead().getWithAbsentSince() && result.getStatus() == Status.STATUS_NOT_FOUND
          ? result.toBuilder()
              .setAbsentSince(state.absentSince())
              .setMarked(records.marks().isFresh(key.slot, key.name, nowMillis))
              .build()
          : result;
    }
    Evaluation evaluation = operation.evaluate(command, state);
    KeyWrite write = evaluation.write();
    key.note = command.getNote().isEmpty() ? key.note : command.getNote();
    String problem = null;
    if (write != null && ValueLimits.writesPages(command.getPut())) {
      problem = key.patch(state.live(), Objects.requireNonNull(write.record()), command.getPut());
    } else if (write != null) {
      problem = key.add(write, command.getPut().getEditsList());
    }
    return problem == null ? evaluation.result().toProto() : StepChecks.invalid(problem);
  }

  private CommandResult failure(int index, CommandResult result) {
    return result.toBuilder().setFailedOp(StepChecks.position(part, index)).build();
  }

  static CommandResult tooLarge(int position, long valueBytes) {
    return CommandResult.newBuilder()
        .setStatus(Status.STATUS_VALUE_TOO_LARGE)
        .setFailedOp(position)
        .setNumber(valueBytes)
        .build();
  }

  /** Returns a version for each operation's key, which changes with its value or its TTL. */
  List<Long> keyVersions() {
    List<Long> keyVersions = new ArrayList<>(operationKeys.size());
    for (Key key : operationKeys) {
      DataRecord record = key.state().live();
      // An absent key has no revision, but may have been created and deleted between two calls. So
      // use its slot's revision, which every write in the slot raises. The low bit tells the two
      // cases apart.
      keyVersions.add(
          record == null ? group.revision(key.slot) << 1 : record.changeRevision() << 1 | 1);
    }
    return keyVersions;
  }

  /** Records an access to each existing key, for LRU eviction. */
  void recordReads() {
    if (group.quotas().tracksReads()) {
      for (Key key : keys.values()) {
        DataRecord record = key.stored();
        if (record != null) {
          group.quotas().recordRead(key.name, record);
        }
      }
    }
  }

  int keyCount() {
    return keys.size();
  }

  long keyBytes() {
    return keyBytes;
  }

  /** Returns a lock entry for every key that is read or written, by ascending slots. */
  public Map<Integer, List<LockRecord.Entry>> locks() {
    List<Key> byOrdinal = List.copyOf(keys.values());
    // A tree would compare boxed slots, and rebalance itself for nearly each key.
    long[] order = new long[byOrdinal.size()];
    for (Key key : byOrdinal) {
      order[key.ordinal] = (long) key.slot << Integer.SIZE | key.ordinal;
    }
    Arrays.sort(order);
    Map<Integer, List<LockRecord.Entry>> bySlot = LinkedHashMap.newLinkedHashMap(order.length);
    for (long slotAndOrdinal : order) {
      Key key = byOrdinal.get((int) slotAndOrdinal);
      DataRecord stored = key.stored();
      long expiresAtMillis = stored == null ? 0 : stored.expiresAtMillis();
      bySlot
          .computeIfAbsent(key.slot, _ -> new ArrayList<>(1))
          .add(new LockRecord.Entry(key.name, expiresAtMillis, key.write, key.note));
    }
    return bySlot;
  }

  /** Stores the writes, and returns their slots. The caller must raise the revision of each. */
  Set<Integer> store() {
    Set<Integer> slots = new TreeSet<>();
    for (Key key : keys.values()) {
      if (!(key.write instanceof PendingWrite.None)) {
        KeyState before = new KeyState(key.stored(), group.revision(key.slot) + 1, nowMillis);
        store(group, records, key.recordKey, before, key.write, key.note);
        slots.add(key.slot);
      } else if (!key.note.isEmpty()) {
        // The key is unchanged, but its watchers still receive the note.
        group.withNote(key.recordKey, key.note, () -> {});
      }
    }
    return slots;
  }

  /** Stores a transaction's effect on one key, with one revision and at most one watch event. */
  static void store(
      TxnGroup group,
      RecordStore records,
      byte[] recordKey,
      KeyState before,
      PendingWrite write,
      ByteString note) {
    if (note.isEmpty()) {
      store(group, records, recordKey, before, write);
    } else {
      group.withNote(recordKey, note, () -> store(group, records, recordKey, before, write));
    }
  }

  private static void store(
      TxnGroup group, RecordStore records, byte[] recordKey, KeyState before, PendingWrite write) {
    DataRecord after = write.applyTo(before.stored(), before.nextRevision());
    // A key that the transaction created and then deleted was never visible, and needs no event.
    boolean isEvent = after == null ? before.live() != null : write instanceof PendingWrite.Value;
    // The parts come first, because the event of a paged string refers to its pages as they are.
    if (write instanceof PendingWrite.Value(DataRecord record, List<PartEdit> edits)
        && record.parts() != null) {
      List<PartEdit> pages =
          record.isPaged() ? PagedStrings.pagesAfter(before.stored(), record, edits) : edits;
      records.parts().edit(KeyCodec.slotOf(recordKey), record.parts(), pages);
    }
    group.store(recordKey, before, new KeyWrite(after, before.nextRevision(), isEvent));
  }
}
