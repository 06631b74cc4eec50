package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.proto.kv.v1.Check;
import dev.flotilla.proto.kv.v1.Claim;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Condition;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.Touch;
import dev.flotilla.redis.tree.PageCache;
import dev.flotilla.redis.tree.PageDiff;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Builds the transaction that commits a {@link JobBatch}: the batch's writes, and the revision
 * checks that validate its read set. The first operation's group is the primary.
 */
final class CommitPlan {
  private final ReadSet reads;
  private final List<Command> ops = new ArrayList<>();
  private final boolean isPrimaryFixed;
  private boolean writes;
  private boolean validates;
  private boolean checksAbsence;
  private boolean patchesPages;
  private long bytes;
  private int edits;

  /**
   * Builds the plan from the keys that the batch has read and written.
   *
   * @param contendedKey the key that caused the most recent conflict, or null
   * @param messages the writes that publish the batch's Pub/Sub messages
   * @param freesSpace whether the writes free space, so that a full disk should accept them
   */
  CommitPlan(
      ReadSet reads,
      @Nullable ByteString contendedKey,
      List<Command> messages,
      Map<BatchKey, ByteString> notes,
      boolean freesSpace) {
    this.reads = reads;
    this.isPrimaryFixed = contendedKey != null || !messages.isEmpty();
    int primary = 0;
    int bestPriority = -1;
    for (BatchKey key : reads.keys()) {
      Command op = operation(key, /* withEdits= */ true);
      if (op == null) {
        continue;
      }
      op = notes.isEmpty() ? op : withNote(op, notes.get(key));
      writes |= !op.hasCheck();
      validates |= key.needsValidation;
      checksAbsence |= key.needsValidation && key.changeRevision == 0;
      bytes += CommandOperation.of(op).bytes(op);
      edits += op.getPut().getEditsCount();
      patchesPages |= ValueLimits.writesPages(op.getPut());
      int priority = key.name.equals(contendedKey) ? Integer.MAX_VALUE : primaryPriority(key, op);
      if (priority > bestPriority) {
        primary = ops.size();
        bestPriority = priority;
      }
      ops.add(op);
    }
    if (primary > 0) {
      // The primary group writes together with the commit decision and takes no locks, so the most
      // contended key goes first.
      Collections.swap(ops, 0, primary);
    }
    if (!messages.isEmpty()) {
      // Make the messages' group the primary. Only the primary's writes become visible exactly at
      // the commit, so subscribers then receive messages in commit order.
      ops.addAll(0, messages);
      writes = true;
      messages.forEach(op -> bytes += CommandOperation.of(op).bytes(op));
    }
    if (freesSpace) {
      ops.replaceAll(op -> op.hasCheck() ? op : op.toBuilder().setMakesRoom(true).build());
    }
  }

  private static Command withNote(Command op, @Nullable ByteString note) {
    if (note == null) {
      return op;
    }
    Command.Builder builder = op.toBuilder().setNote(note);
    if (op.hasCheck()) {
      // A check with a note means that the batch created the key and deleted it again. Only a write
      // can carry the note, so delete the absent key instead of checking it.
      Check absent = op.getCheck();
      builder.setDelete(
          Delete.newBuilder().setKey(absent.getKey()).setCondition(absent.getCondition()));
    }
    return builder.build();
  }

  private static int primaryPriority(BatchKey key, Command op) {
    // Prefer the key that the most jobs (commands or MULTI blocks) use, and then a written one.
    return 2 * key.accessingJobs + (op.hasCheck() ? 0 : 1);
  }

  /**
   * Tests every written key, and returns whether one is hot. Unless the primary is fixed, the first
   * hot key decides it, because a lock would make all of that key's writers wait for another group.
   */
  boolean putHotKeyFirst(Predicate<ByteString> isHot) {
    int first = -1;
    for (int i = ops.size() - 1; i >= 0; i--) {
      Command op = ops.get(i);
      first = !op.hasCheck() && isHot.test(CommandOperation.of(op).key(op)) ? i : first;
    }
    if (first > 0 && !isPrimaryFixed) {
      Collections.swap(ops, 0, first);
    }
    return first >= 0;
  }

  List<Command> ops() {
    return ops;
  }

  boolean writes() {
    return writes;
  }

  List<ByteString> writtenKeys() {
    return ops.stream()
        .filter(op -> !op.hasCheck())
        .map(op -> CommandOperation.of(op).key(op))
        .toList();
  }

  /** Returns the number of keys and pages that the groups will read or write. */
  int records() {
    return ops.size() + edits;
  }

  /** Returns whether the transaction exceeds what one ordinary commit may write. */
  boolean isTooLarge(int maxRecords) {
    return ops.size() > TxnLimits.MAX_OPS
        || records() > maxRecords
        || edits > TxnLimits.MAX_PARTS
        || bytes > TxnLimits.MAX_BYTES;
  }

  /**
   * Returns whether a group has rejected the transaction for {@link TxnLimits#MAX_REWRITTEN_BYTES}.
   * Only expiry changes and page edits count against that limit, and the batch has checked all
   * their other limits itself.
   */
  boolean rewritesTooMuch(KvAnswer answer) {
    return answer instanceof KvAnswer.OpFailed failed
        && failed.cause() instanceof KvAnswer.Failed cause
        && cause.code() == KvAnswer.FailureCode.BAD_REQUEST
        && (ops.get(failed.op()).hasTouch()
            || ops.get(failed.op()).getPut().getEditsCount() > 0
            || ValueLimits.writesPages(ops.get(failed.op()).getPut()));
  }

  long bytes() {
    return bytes;
  }

  /** Returns whether the batch is read-only and has read a snapshot, so needs no validation. */
  boolean needsNoRequest() {
    return !writes && (ops.isEmpty() || hasReadSnapshot());
  }

  /** Returns the request. The batch may have reserved keys under {@code reservation}. */
  KvRequest.Txn transaction(Claim reservation) {
    if (writes) {
      return KvRequest.Txn.ordered(ops, reservation);
    }
    // Separate checks per group suffice for present keys: revisions only grow, so an equal revision
    // proves that the key has not changed since it was read. An absent key may have been created
    // and deleted in between, so all keys must then be checked atomically.
    return checksAbsence ? KvRequest.Txn.ordered(ops, null) : KvRequest.Txn.perGroupRead(ops, null);
  }

  private boolean hasReadSnapshot() {
    int seen = 0;
    boolean snapshot = true;
    for (BatchKey key : reads.keys()) {
      if (key.observed) {
        seen++;
        snapshot &= reads.isFromSnapshot(key);
      }
    }
    return seen <= 1 || snapshot;
  }

  /**
   * Updates the caches and wakes blocked commands after the commit. This happens before the replies
   * are sent, so that a blocked command runs before the writer's next command.
   *
   * @param results the result of each operation, or empty if the response contains none
   * @param isLatest whether no later batch can have changed the keys
   */
  void onCommitted(BatchContext context, List<CommandResult> results, boolean isLatest) {
    for (int i = 0; i < ops.size(); i++) {
      Command op = ops.get(i);
      BatchKey key = reads.key(CommandOperation.of(op).key(op));
      // A two-phase commit may respond while this key is still locked and has its old revision. A
      // later batch can rely on the new revision anyway, because its commit waits for the lock, and
      // so checks the revision only after this write is applied.
      long revision = results.isEmpty() ? 0 : results.get(i).getRevision();
      key.committedRevision = op.hasCheck() ? key.changeRevision : revision;
      // Cache the new record, so that later batches can skip reading it and only validate it at
      // commit. That requires its value, expiry time and revision to be known here.
      if (!isLatest
          || !key.needsValidation
          || key.lacksValue()
          || op.hasTouch()
          || op.getPut().getTtlMillis() != 0
          || op.getPut().getUnixTime()
          || (op.hasPut() && key.committedRevision == 0)) {
        context.speculativeReads.forget(key.name);
      } else {
        context.speculativeReads.remember(key, key.committedRevision);
      }
    }
    for (BatchKey key : reads.keys()) {
      if (key.version != null) {
        Map<Long, BatchKey.Edit> edits = key.version.edits();
        if (edits != null && !key.isPatched()) {
          edits.forEach((number, edit) -> cachePart(context.pageCache, key, number, edit.after()));
        }
        context.notifyKeyWritten(key);
      }
    }
  }

  private static void cachePart(PageCache cache, BatchKey key, long number, ByteString content) {
    if (content.isEmpty()) {
      cache.remove(key.name, number);
    } else {
      cache.putWritten(key.name, number, content);
    }
  }

  /**
   * Returns whether the plan writes, but edits no page, touches no key outside the Redis databases
   * (such as a stored script), and is not exempt from the full-disk check.
   */
  boolean writesOnlyWholeUserKeys() {
    return writes
        && edits == 0
        && !patchesPages
        && ops.stream()
            .allMatch(op ->
                !op.getMakesRoom()
                    && RedisKeys.ALL_DATABASES.contains(CommandOperation.of(op).key(op)));
  }

  /** Returns whether the commit fails if a key has changed since it was read. */
  boolean validates() {
    return validates;
  }

  /** Returns the plan as a plain write if it changes a single key without parts, or null. */
  @Nullable Command asSingleKeyWrite() {
    Command op = ops.size() == 1 ? ops.getFirst() : null;
    if (op == null || op.hasCheck() || op.getMakesRoom() || patchesPages) {
      return null;
    }
    if (!op.hasPut() || (!op.getPut().getKeepParts() && op.getPut().getEditsCount() == 0)) {
      return op;
    }
    BatchKey key = reads.key(op.getPut().getKey());
    // Only a transaction may set keep_parts. The flag can be cleared if the key has no parts to
    // keep, and the write's revision check rules out that another client has added some.
    return key.needsValidation && !key.mayKeepParts()
        ? op.toBuilder().setPut(op.getPut().toBuilder().setKeepParts(false)).build()
        : null;
  }

  /** Returns a key's operation without its page edits, which a large job sends separately. */
  static Command operationWithoutEdits(BatchKey key, @Nullable ByteString note) {
    return withNote(Objects.requireNonNull(operation(key, /* withEdits= */ false)), note);
  }

  private static @Nullable Command operation(BatchKey key, boolean withEdits) {
    BatchKey.Version version = key.version;
    Command.Builder op = Command.newBuilder();
    Condition condition =
        key.needsValidation
            ? Condition.newBuilder()
                .setChangeRevisionIs(key.changeRevision)
                .setAbsentSince(key.validatesAbsentSince ? key.absentSince : 0)
                .build()
            : null;
    Item item = key.current();
    boolean staysAbsent = item == null && key.needsValidation && key.stored == null;
    if (version == null || (staysAbsent && !key.wasCreatedAndDeleted)) {
      return condition == null
          ? null
          : op.setCheck(Check.newBuilder().setKey(key.name).setCondition(condition)).build();
    }
    if (item == null) {
      Delete.Builder delete =
          Delete.newBuilder().setKey(key.name).setAfterCreation(key.wasCreatedAndDeleted);
      return op.setDelete(condition == null ? delete : delete.setCondition(condition)).build();
    }
    // The response to a Touch (an expiry-only update) lacks the key's new revision, which is needed
    // if a client with CLIENT TRACKING has read the key after this write.
    if (!version.valueChanged() && (!key.trackedAfterWrite || key.lacksValue())) {
      Touch.Builder touch =
          Touch.newBuilder().setKey(key.name).setExpiresAtMillis(item.expiresAtMillis());
      return op.setTouch(condition == null ? touch : touch.setCondition(condition)).build();
    }
    Put.Builder put = put(key.name, item, version, withEdits).setUnixTime(key.expiresInUnixTime());
    return op.setPut(condition == null ? put : put.setCondition(condition)).build();
  }

  private static Put.Builder put(
      ByteString name, Item item, BatchKey.Version version, boolean withEdits) {
    Put.Builder put =
        Put.newBuilder()
            .setKey(name)
            .setValue(item.value())
            .setType(item.type().storedType())
            .setExpiresAtMillis(item.expiresAtMillis())
            .setTtlMillis(version.ttlMillis())
            .setKeepParts(item.type() != KeyType.STRING && !version.partsDropped());
    if (version.isPatched()) {
      StringPatches.addTo(Objects.requireNonNull(version.edits()), put);
      return put.clearValue().setPatchedBytes(item.value().size());
    }
    Map<Long, BatchKey.Edit> edits = withEdits ? version.edits() : null;
    if (edits != null) {
      edits.forEach((number, edit) -> {
        if (!version.partsDropped() || !edit.after().isEmpty()) {
          put.addEdits(encodeEdit(number, edit));
        }
      });
    }
    return put;
  }

  /** Encodes a page's edit as a diff, unless the whole content is smaller. */
  private static PartEdit encodeEdit(long number, BatchKey.Edit edit) {
    PartEdit.Builder part = PartEdit.newBuilder().setNumber(number);
    if (edit.after().isEmpty()) {
      return part.setDelete(true).build();
    }
    if (!edit.before().isEmpty()) {
      PartEdit spliced = part.addAllSplices(PageDiff.splices(edit.before(), edit.after())).build();
      if (spliced.getSplicesCount() > 0
          && CommandOperation.bytesOf(spliced) < edit.after().size()) {
        return spliced;
      }
    }
    return part.clearSplices().setContent(edit.after()).build();
  }
}
