package dev.flotilla.raft.request;

import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.LeaderHint;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.raft.ClientChannel;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Sends replies to clients and remembers their channels, so that each channel is flushed only once,
 * at the end of an event-loop iteration.
 */
public final class ReplyOutbox {
  private final Set<ClientChannel> unflushed = new LinkedHashSet<>();

  /** The previous reply's channel, because consecutive replies often go to the same client. */
  private @Nullable ClientChannel last;

  /** Sends the reply, or returns false if the call has already been answered. */
  public boolean answer(ClientCall call, Reply.Builder reply) {
    if (!call.answer(reply)) {
      return false;
    }
    if (call.channel() != last) {
      last = call.channel();
      unflushed.add(last);
    }
    return true;
  }

  /** Answers NOT_APPLIED: the request had no effect and never will. */
  public boolean notApplied(ClientCall call, ErrorCode error, String message) {
    return answer(call, refusal(Outcome.OUTCOME_NOT_APPLIED, error, message));
  }

  /** Answers UNKNOWN to a command, which may still take effect, and NOT_APPLIED to a query. */
  public boolean failInDoubt(ClientCall call, ErrorCode error, String message) {
    Outcome outcome =
        call.kind() == ClientCall.Kind.COMMAND
            ? Outcome.OUTCOME_UNKNOWN
            : Outcome.OUTCOME_NOT_APPLIED;
    return answer(call, refusal(outcome, error, message));
  }

  public boolean isEmpty() {
    return unflushed.isEmpty();
  }

  /** Hands the unflushed channels over to another outbox. */
  public void moveTo(ReplyOutbox other) {
    if (!unflushed.isEmpty()) {
      other.unflushed.addAll(unflushed);
      unflushed.clear();
      last = null;
    }
  }

  public void flush() {
    if (unflushed.isEmpty()) {
      return;
    }
    for (ClientChannel channel : unflushed) {
      channel.flush();
    }
    unflushed.clear();
    last = null;
  }

  public static Reply.Builder refusal(Outcome outcome, ErrorCode error, String message) {
    return Reply.newBuilder().setOutcome(outcome).setError(error).setMessage(message);
  }

  public static LeaderHint hint(int leader, String address, long term) {
    return LeaderHint.newBuilder().setNode(leader).setAddress(address).setTerm(term).build();
  }
}
