package dev.flotilla.client.routing.request;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A request that the router sends to one Raft group, whatever its state machine. The answer type
 * {@code A} includes {@link KvAnswer.Failed}.
 */
public interface GroupRequest<A extends GroupAnswer> {
  /** Returns the group that serves the request under this slot table. */
  int group(SlotTable slots);

  /** Returns the type of operation, for metrics and the audit log. */
  Op op();

  default boolean isWrite() {
    return op().isWrite();
  }

  /** Returns whether the router must assign a sequence number if the call's options have none. */
  default boolean needsSequenceNumber() {
    return isWrite();
  }

  /** Returns the slot whose session stores a write's number, or -1 if there is no such slot. */
  default int sessionSlot() {
    return -1;
  }

  /** Returns whether the answer may have more than {@link KvRequest#SMALL_RESPONSE_BYTES}. */
  boolean largeAnswer();

  /** Returns the size of the keys and values, for the router's limit on bytes in flight. */
  int bytes();

  KvRequest.Consistency consistency();

  default ReadConsistency wireConsistency() {
    return switch (consistency()) {
      case LINEARIZABLE -> ReadConsistency.READ_CONSISTENCY_LINEARIZABLE;
      case LEASE -> ReadConsistency.READ_CONSISTENCY_LEASE;
      case STALE -> ReadConsistency.READ_CONSISTENCY_STALE;
    };
  }

  /** Returns the kind of long work of which this is a step, or null for an ordinary request. */
  default @Nullable BackgroundKind background() {
    return null;
  }

  /** Returns the log index that a replica must have applied before it answers a stale query. */
  default long minIndex() {
    return 0;
  }

  /** Returns the member that a stale read asks first, counted from 1, or 0 for the usual one. */
  default int member() {
    return 0;
  }

  /** Returns whether this is a stale read that a near replica should serve, not a far leader. */
  default boolean prefersNearReplica() {
    return false;
  }

  /**
   * Returns whether the request waits while its slot is migrating, instead of failing. A request
   * that may already have taken effect always waits.
   */
  default boolean waitsForMigration() {
    return true;
  }

  /** Encodes the request for the state machine. Commands require an {@code identity}. */
  ByteString encode(@Nullable CallerIdentity identity);

  /**
   * Returns the bytes for the next attempt, after the attempt {@code sent} found its key locked. A
   * read adds that lock's identity, so that the group does not also make it wait for locks taken
   * later. Their transactions had not committed when the read began, and waiting for each in turn
   * could starve the read.
   */
  default ByteString encodeAfterLock(ByteString sent, Reply reply) {
    return sent;
  }

  /** Decodes a reply whose outcome is APPLIED. */
  A decode(int group, Reply reply) throws IOException;

  /** Like {@link #decode}, but returns a failure instead of throwing. */
  default A decodeOrFail(int group, Reply reply) {
    try {
      return decode(group, reply);
    } catch (IOException e) {
      String message = "the group's answer could not be read";
      return failed(
          KvAnswer.Failed.unanswered(
              group, reply.getTerm(), KvAnswer.FailureCode.INTERNAL, isWrite(), message));
    }
  }

  /** Returns the response to report when an earlier, unanswered attempt may still take effect. */
  default A markInDoubt(A answer) {
    return answer;
  }

  /** Returns the failure as this request's response type. */
  A failed(KvAnswer.Failed failure);
}
