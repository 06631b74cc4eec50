package dev.flotilla.control;

import com.google.protobuf.ByteString;
import java.util.concurrent.CompletableFuture;

/**
 * Sends the control plane's commands and queries to a group's leader. A future fails when no leader
 * answers in time. A command may then have taken effect, and retries may repeat it, so commands
 * must be idempotent.
 */
public interface GroupCalls {
  /** Proposes an internal command, and returns the state machine's result. */
  CompletableFuture<ByteString> command(int group, ByteString command, long timeoutNanos);

  /** Runs a linearizable query. */
  CompletableFuture<ByteString> query(int group, ByteString query, long timeoutNanos);

  /**
   * Returns the round-trip time to the farthest node, or 0 within a data centre. A command or query
   * takes at most about twice that time. May be called by any thread.
   */
  default long wanRttNanos() {
    return 0;
  }
}
