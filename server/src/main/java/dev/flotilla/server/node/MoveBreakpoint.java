package dev.flotilla.server.node;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.proto.kv.v1.MoveCommand;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Fault injection: holds the driver's moves at one step, so that a test can kill a process exactly
 * there. Only a node with chaos enabled has one.
 */
final class MoveBreakpoint {
  /** {@code decide} holds the answer to the seal; the others hold their command. */
  static final List<String> STEPS =
      List.of("import", "freeze", "seal", "decide", "activate", "release", "trim");

  /** A test that fails must not leave slots frozen. */
  private static final long MAX_HOLD_SECONDS = 30;

  private String step = "";
  private int heldGroup;
  private CompletableFuture<Boolean> released = CompletableFuture.completedFuture(true);

  /**
   * Holds moves when they reach the step.
   *
   * @return the group whose step is held; 0 = no move has reached it yet
   */
  synchronized int holdAt(String wanted) {
    if (!wanted.equals(step) || released.isDone()) {
      release();
      step = wanted;
      released =
          new CompletableFuture<Boolean>()
              .completeOnTimeout(true, MAX_HOLD_SECONDS, TimeUnit.SECONDS);
    }
    return heldGroup;
  }

  synchronized void release() {
    step = "";
    heldGroup = 0;
    released.complete(true);
  }

  private synchronized CompletableFuture<Boolean> pass(String reached, int group) {
    if (!reached.equals(step)) {
      return CompletableFuture.completedFuture(true);
    }
    heldGroup = group;
    return released;
  }

  GroupCalls wrap(GroupCalls groups) {
    return new GroupCalls() {
      @Override
      public long distanceNanos() {
        return groups.distanceNanos();
      }

      @Override
      public CompletableFuture<ByteString> command(
          int group, ByteString command, long timeoutNanos) {
        String reached = stepOf(command);
        String next = reached.equals("seal") ? "decide" : "none";
        return pass(reached, group)
            .thenCompose(_ -> groups.command(group, command, timeoutNanos))
            .thenCompose(answer -> pass(next, group).thenApply(_ -> answer));
      }

      @Override
      public CompletableFuture<ByteString> query(int group, ByteString query, long timeoutNanos) {
        return groups.query(group, query, timeoutNanos);
      }
    };
  }

  private static String stepOf(ByteString command) {
    try {
      MoveCommand move = MoveCommand.parseFrom(command);
      if (move.hasImportPage()) {
        return move.getImportPage().getPage().hasSeal() ? "seal" : "import";
      }
      return move.getStepCase().name().toLowerCase(Locale.ROOT);
    } catch (InvalidProtocolBufferException e) {
      return "none";
    }
  }
}
