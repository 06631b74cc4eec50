package dev.flotilla.control;

import com.google.protobuf.ByteString;
import dev.flotilla.common.task.BackgroundKind;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends the control plane's commands and queries to a group's leader. A future fails when no leader
 * answers in time. A command may then have taken effect, and retries may repeat it, so commands
 * must be idempotent. A step of long work names its {@link BackgroundKind}.
 */
public interface GroupCalls {
  /** Proposes an internal command, and returns the state machine's result. */
  CompletableFuture<ByteString> command(
      int group, ByteString command, @Nullable BackgroundKind background, long timeoutNanos);

  default CompletableFuture<ByteString> command(int group, ByteString command, long timeoutNanos) {
    return command(group, command, null, timeoutNanos);
  }

  /** Runs a linearizable query. */
  CompletableFuture<ByteString> query(
      int group, ByteString query, @Nullable BackgroundKind background, long timeoutNanos);

  default CompletableFuture<ByteString> query(int group, ByteString query, long timeoutNanos) {
    return query(group, query, null, timeoutNanos);
  }

  /**
   * Returns the round-trip time to the farthest node, or 0 within a data centre. A command or query
   * takes at most about twice that time. May be called by any thread.
   */
  default long wanRttNanos() {
    return 0;
  }
}
