package dev.flotilla.client.routing.request;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A request as the router sends it, whatever the group's state machine.
 *
 * @param <A> the answer type, which includes {@link KvAnswer.Failed}
 */
public interface GroupRequest<A extends GroupAnswer> {
  /** The group that serves the request under this table. */
  int group(SlotTable slots);

  Op op();

  default boolean command() {
    return op().command();
  }

  /** Whether the router gives it a number of its own session, unless the caller has one. */
  default boolean needsNumber() {
    return command();
  }

  /** Whether the answer may have more than {@link KvRequest#INLINE_BYTES}. */
  boolean largeAnswer();

  /** Size of the keys and values, for the limit on requests in flight. */
  int bytes();

  KvRequest.Consistency consistency();

  default ReadConsistency wireConsistency() {
    return switch (consistency()) {
      case LINEARIZABLE -> ReadConsistency.READ_CONSISTENCY_LINEARIZABLE;
      case LEASE -> ReadConsistency.READ_CONSISTENCY_LEASE;
      case STALE -> ReadConsistency.READ_CONSISTENCY_STALE;
    };
  }

  /** The log index that a replica must have applied before it answers a stale query. */
  default long minIndex() {
    return 0;
  }

  /** Whether it is a stale read that a replica should answer in place of a distant leader. */
  default boolean prefersNearReplica() {
    return false;
  }

  /** Whether it waits for a slot that moves, even if it has certainly had no effect so far. */
  default boolean waitsForMove() {
    return true;
  }

  /**
   * @param identity required for commands
   */
  ByteString encode(@Nullable CallerIdentity identity);

  /**
   * The bytes for the next attempt, after one has met a lock.
   *
   * @param sent the bytes of the last attempt
   */
  default ByteString afterLock(ByteString sent, Reply reply) {
    return sent;
  }

  /** Reads a reply whose outcome is APPLIED. */
  A decode(int group, Reply reply) throws IOException;

  /** The same, with a failure in place of the exception. */
  default A answerIn(int group, Reply reply) {
    try {
      return decode(group, reply);
    } catch (IOException e) {
      String message = "the group's answer could not be read";
      return failed(
          KvAnswer.Failed.unanswered(
              group, reply.getTerm(), KvAnswer.FailureCode.INTERNAL, command(), message));
    }
  }

  /** The answer to report when an earlier copy of the command may still take effect. */
  default A afterDoubt(A answer) {
    return answer;
  }

  A failed(KvAnswer.Failed failure);
}
