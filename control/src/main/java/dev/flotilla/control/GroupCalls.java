package dev.flotilla.control;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletableFuture;

/**
 * Commands and queries of the control plane to a group's leader. A future fails when no leader
 * answers in time. A command may then have taken effect, and retries may repeat it, so commands
 * must be idempotent.
 */
public interface GroupCalls {
  /** Proposes a command as the node's own, and returns the state machine's result. */
  CompletableFuture<ByteString> command(int group, ByteString command, long timeoutNanos);

  /** Runs a linearizable query. */
  CompletableFuture<ByteString> query(int group, ByteString query, long timeoutNanos);

  /**
   * The round trip to the farthest node; 0 within a data centre. A call takes about two at most.
   * Any thread may ask.
   */
  default long distanceNanos() {
    return 0;
  }
}
