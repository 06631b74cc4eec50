package dev.flotilla.client.routing.request;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.common.operation.UntypedMessages;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.KeyInfo;
import dev.flotilla.proto.kv.v1.List;
import dev.flotilla.proto.kv.v1.Query;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.proto.kv.v1.Tick;
import dev.flotilla.proto.kv.v1.ValueType;
import java.io.IOException;
import java.util.ArrayList;
import org.jspecify.annotations.Nullable;

/** Routes and encodes a request to a group that owns slots, and decodes the response. */
public record SlotRequest(KvRequest request) implements GroupRequest<KvAnswer> {
  @Override
  public int group(SlotTable slots) {
    return switch (request) {
      case KvRequest.SingleKey keyRequest -> slots.groupOf(Slots.of(keyRequest.key()));
      case KvRequest.Scan scan ->
          scan.slots() == null ? scan.group() : slots.groupOf(scan.slots().getSlots(0));
      case KvRequest.WriteProbe probe -> probe.group();
      case KvRequest.Count count -> count.group();
      case KvRequest.Pinning pinning -> pinning.group();
      case KvRequest.PinnedRead read -> read.group();
      case KvRequest.RevisionRaise raise -> slots.groupOf(raise.raise().getFrom());
      case KvRequest.ExpiredFieldKeys due -> due.group();
      case KvRequest.Sizes sizes -> slots.groupOf(sizes.step().getSlots(0));
      case KvRequest.Txn unused -> throw txnUnsupported();
    };
  }

  @Override
  public int sessionSlot() {
    return request instanceof KvRequest.Write write ? Slots.of(write.key()) : -1;
  }

  @Override
  public Op op() {
    return request.op();
  }

  @Override
  public @Nullable BackgroundKind background() {
    return request.background();
  }

  @Override
  public boolean largeAnswer() {
    return request.largeAnswer();
  }

  @Override
  public int bytes() {
    return request instanceof KvRequest.Write write
        ? write.operation().budgetBytes(write.message())
        : 0;
  }

  @Override
  public Consistency consistency() {
    if (request instanceof KvRequest.Read read) {
      return read.consistency();
    }
    // A pin has the same content on every replica.
    return request instanceof KvRequest.PinnedRead ? Consistency.STALE : Consistency.LINEARIZABLE;
  }

  @Override
  public int member() {
    return request instanceof KvRequest.PinnedRead read ? read.member() : 0;
  }

  @Override
  public boolean prefersNearReplica() {
    return consistency() == Consistency.STALE;
  }

  @Override
  public ByteString encode(@Nullable CallerIdentity identity) {
    return switch (request) {
      case KvRequest.Write write -> encodeWithIdentity(write.message().toBuilder(), identity);
      case KvRequest.Read read when read.consistency() == Consistency.STALE ->
          read.message().toBuilder().setIgnoresLocks(true).build().toByteString();
      case KvRequest.Read read -> read.message().toByteString();
      // followsMoves promises the group that this client checks each page for a concurrent slot
      // migration, which could hide keys.
      case KvRequest.Scan scan ->
          Query.newBuilder()
              .setList(
                  (scan.slots() == null
                          ? List.newBuilder()
                          : List.newBuilder().setSlots(scan.slots()))
                      .setFrom(scan.range().start())
                      .setTo(scan.range().end() == null ? ByteString.EMPTY : scan.range().end())
                      .setLimit(scan.limit())
                      .setMaxBytes(scan.maxBytes())
                      .setMaxValueBytes(scan.maxValueBytes())
                      .setNamesOnly(scan.namesOnly())
                      .setInfix(scan.infix())
                      .setAsOf(scan.asOf())
                      .setFollowsMoves(true))
              .setKnowsTypes(true)
              .build()
              .toByteString();
      case KvRequest.Count count -> count.message().toByteString();
      case KvRequest.Pinning pinning -> pinning.message().toByteString();
      case KvRequest.PinnedRead read -> read.message().toByteString();
      case KvRequest.RevisionRaise raise -> raise.message().toByteString();
      case KvRequest.ExpiredFieldKeys due -> due.message().toByteString();
      case KvRequest.Sizes sizes -> sizes.message().toByteString();
      case KvRequest.WriteProbe unused ->
          encodeWithIdentity(Command.newBuilder().setTick(Tick.getDefaultInstance()), identity);
      case KvRequest.Txn unused -> throw txnUnsupported();
    };
  }

  private static IllegalArgumentException txnUnsupported() {
    return new IllegalArgumentException("a transaction travels in steps");
  }

  /** Encodes a command with its client id and sequence number. */
  static ByteString encodeWithIdentity(Command.Builder command, @Nullable CallerIdentity identity) {
    if (identity == null) {
      throw new IllegalArgumentException("a command without an identity could not be retried");
    }
    return identity.writeTo(command).build().toByteString();
  }

  /**
   * Adds the first blocking lock in the slot ({@code metLock}) to the retry of a read. The group
   * then ignores all newer locks there; see {@link GroupRequest#encodeAfterLock}.
   */
  @Override
  public ByteString encodeAfterLock(ByteString sent, Reply reply) {
    if (isWrite()) {
      return sent;
    }
    try {
      Query query = Query.parseFrom(sent);
      SlotLock blockingLock = QueryResult.parseFrom(reply.getResult()).getLocked().getLock();
      return query.hasMetLock() && query.getMetLock().getSlot() == blockingLock.getSlot()
          ? sent
          : query.toBuilder().setMetLock(blockingLock).build().toByteString();
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("both were written or read before", e);
    }
  }

  /**
   * Decodes a reply. {@link FailureCode#WRONG_SHARD} and {@link FailureCode#SLOT_MOVING} mean that
   * the group does not serve the slot, and {@link FailureCode#KEY_LOCKED} that a transaction has
   * locked the key: this attempt had no effect and may be sent again.
   */
  @Override
  public KvAnswer decode(int group, Reply reply) throws IOException {
    long term = reply.getTerm();
    ByteString bytes = reply.getResult();
    if (isWrite()) {
      CommandResult result = CommandResult.parseFrom(bytes);
      return result.getStatus() == Status.STATUS_OK
              && (request instanceof KvRequest.Pinning
                  || request instanceof KvRequest.RevisionRaise)
          ? new KvAnswer.Committed(group, term, java.util.List.of(result))
          : decodeCommand(group, term, result);
    }
    KvAnswer.Found found =
        request instanceof KvRequest.Read ? parseFound(group, term, bytes) : null;
    return found == null ? decodeQuery(group, term, QueryResult.parseFrom(bytes)) : found;
  }

  /**
   * Parses the answer to a successful read field by field, which saves a message, its builder and a
   * copy of the value. Returns null if the status is not OK.
   */
  private static KvAnswer.@Nullable Found parseFound(int group, long term, ByteString bytes)
      throws IOException {
    CodedInputStream in = bytes.newCodedInput();
    in.enableAliasing(true);
    int status = 0;
    ByteString value = ByteString.EMPTY;
    int omittedBytes = 0;
    long revision = 0;
    long expiresAtMillis = 0;
    long clockMillis = 0;
    long changeRevision = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      switch (WireFormat.getTagFieldNumber(tag)) {
        case QueryResult.STATUS_FIELD_NUMBER -> status = in.readEnum();
        case QueryResult.VALUE_FIELD_NUMBER -> value = in.readBytes();
        case QueryResult.VALUE_BYTES_FIELD_NUMBER -> omittedBytes = in.readUInt32();
        case QueryResult.REVISION_FIELD_NUMBER -> revision = in.readUInt64();
        case QueryResult.EXPIRES_AT_MILLIS_FIELD_NUMBER -> expiresAtMillis = in.readUInt64();
        case QueryResult.CLOCK_MILLIS_FIELD_NUMBER -> clockMillis = in.readUInt64();
        case QueryResult.CHANGE_REVISION_FIELD_NUMBER -> changeRevision = in.readUInt64();
        default -> in.skipField(tag);
      }
    }
    return status == Status.STATUS_OK_VALUE
        ? new KvAnswer.Found(
            group,
            term,
            revision,
            value,
            Math.max(value.size(), omittedBytes),
            expiresAtMillis,
            clockMillis,
            changeRevision)
        : null;
  }

  public static KvAnswer decodeCommand(int group, long term, CommandResult result) {
    return switch (result.getStatus()) {
      case STATUS_OK ->
          result.hasValue()
              ? new KvAnswer.WrittenWithValue(group, term, result.getRevision(), result.getValue())
              : new KvAnswer.Written(group, term, result);
      case STATUS_CONDITION_FAILED ->
          new KvAnswer.ConditionFailed(group, term, result.getRevision());
      case STATUS_OUT_OF_BOUNDS ->
          new KvAnswer.OutOfBounds(group, term, result.getRevision(), result.getNumber());
      case STATUS_NOT_A_NUMBER ->
          Failed.notApplied(
              group,
              term,
              FailureCode.NOT_A_NUMBER,
              "the key's value is not a decimal 64-bit integer");
      case STATUS_VALUE_TOO_LARGE ->
          Failed.notApplied(
              group,
              term,
              FailureCode.TOO_LARGE,
              "the value has "
                  + result.getNumber()
                  + " bytes, more than a write returns; read it first");
      case STATUS_WRONG_SHARD -> wrongShard(group, term, result.getEpoch());
      case STATUS_SLOT_MOVING -> lockedOrMoving(group, term, result.hasLocked());
      case STATUS_SESSION_EXPIRED -> sessionExpired(group, term);
      case STATUS_INVALID -> invalid(group, term, UntypedMessages.fromNode(result));
      default -> unknownStatus(group, term, /* isWrite= */ true);
    };
  }

  private static KvAnswer decodeQuery(int group, long term, QueryResult result) {
    if (result.hasEvaluated()) {
      return result.getEvaluated().getStatus() == Status.STATUS_VALUE_TOO_LARGE
          ? Failed.notApplied(
              group, term, FailureCode.TOO_LARGE, "the parts do not fit into one answer")
          : new KvAnswer.Committed(group, term, java.util.List.of(result.getEvaluated()));
    }
    if (result.hasDueKeys()) {
      return new KvAnswer.ExpiredFieldKeys(group, term, result.getDueKeys());
    }
    if (result.hasCount()) {
      return new KvAnswer.KeyCounts(
          group, term, result.getCount(), result.getEpoch(), result.getFrozen());
    }
    return switch (result.getStatus()) {
      case STATUS_OK ->
          // decode() has already handled a successful single-key read.
          result.hasSizes()
              ? new KvAnswer.KeySizes(group, term, result.getSizes())
              : decodeKeys(group, term, result);
      case STATUS_SLOT_MOVING -> lockedOrMoving(group, term, result.hasLocked());
      case STATUS_NOT_FOUND -> new KvAnswer.Absent(group, term);
      case STATUS_WRONG_SHARD -> wrongShard(group, term, result.getEpoch());
      case STATUS_INVALID -> invalid(group, term, result.getType(), result.getMessage());
      default -> unknownStatus(group, term, /* isWrite= */ false);
    };
  }

  private static KvAnswer decodeKeys(int group, long term, QueryResult result) {
    java.util.List<KvAnswer.Key> keys = new ArrayList<>(result.getKeysCount());
    for (KeyInfo key : result.getKeysList()) {
      keys.add(
          new KvAnswer.Key(
              key.getKey(),
              key.getRevision(),
              key.getSizeBytes(),
              key.getExpiresAtMillis(),
              key.hasValue() ? key.getValue() : null,
              key.getType(),
              key.getCollectionBytes(),
              result.getClockMillis()));
    }
    return new KvAnswer.Keys(
        group,
        term,
        keys,
        result.getNextKey().isEmpty() ? null : result.getNextKey(),
        Math.max(1, result.getEpoch()), // release 0.1 may report no epoch
        result.getFrozen(),
        result.getMessagesPerDelete());
  }

  static Failed sessionExpired(int group, long term) {
    return new Failed(
        group,
        term,
        FailureCode.SESSION_EXPIRED,
        OutcomeCode.UNKNOWN,
        "the group no longer knows whether this client's command with this number took effect");
  }

  private static KvAnswer wrongShard(int group, long term, long epoch) {
    return Failed.notApplied(group, term, FailureCode.WRONG_SHARD, "it knows epoch " + epoch);
  }

  /**
   * Returns the failure for a locked key or a migrating slot. Both share one status on the wire, so
   * that clients of earlier releases also wait for locks.
   */
  private static KvAnswer lockedOrMoving(int group, long term, boolean locked) {
    RetryReason reason = locked ? RetryReason.KEY_LOCKED : RetryReason.SLOT_MOVING;
    return Failed.notApplied(group, term, reason.code(), reason.message());
  }

  private static KvAnswer invalid(int group, long term, CommandResult result) {
    String message = result.getMessage();
    return switch (result.getCause()) {
      case INVALID_CAUSE_QUOTA_FULL ->
          new Failed(
              group,
              term,
              FailureCode.QUOTA_EXCEEDED,
              OutcomeCode.NOT_APPLIED,
              message,
              new KvAnswer.Cause.QuotaFull(result.getQuotaPrefix()));
      case INVALID_CAUSE_VALUE_TOO_LONG ->
          Failed.notApplied(group, term, FailureCode.TOO_LARGE, message);
      default -> invalid(group, term, result.getType(), message);
    };
  }

  private static KvAnswer invalid(int group, long term, ValueType type, String message) {
    if (type != ValueType.VALUE_TYPE_STRING) {
      return Failed.wrongType(group, term, type);
    }
    return Failed.notApplied(
        group,
        term,
        FailureCode.BAD_REQUEST,
        message.isEmpty() ? "the group refused the request as invalid" : message);
  }

  private static KvAnswer unknownStatus(int group, long term, boolean isWrite) {
    return Failed.unanswered(
        group, term, FailureCode.INTERNAL, isWrite, "the group's answer has an unknown status");
  }

  @Override
  public KvAnswer failed(Failed failure) {
    return failure;
  }
}
