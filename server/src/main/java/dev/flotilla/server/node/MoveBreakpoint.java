package dev.flotilla.server.node;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.proto.kv.v1.MoveCommand;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A fault injection hook that pauses moves at a chosen protocol step, so that a test can kill a
 * process exactly there. Only nodes that have chaos testing enabled install the hook.
 */
final class MoveBreakpoint {
  /**
   * The steps at which a move can be paused. Pausing at {@code decide} delays the response to the
   * seal; pausing at any other step delays that step's command.
   */
  static final List<String> STEPS =
      List.of("import", "freeze", "seal", "decide", "activate", "release", "trim");

  /** The longest pause, which keeps a failed test from leaving slots frozen. */
  private static final long MAX_PAUSE_SECONDS = 30;

  private String step = "";
  private int pausedGroup;
  private CompletableFuture<Boolean> released = CompletableFuture.completedFuture(true);

  /** Pauses moves at this step. Returns the group that is paused there, or 0 if none is yet. */
  synchronized int pauseAt(String newStep) {
    if (!newStep.equals(step) || released.isDone()) {
      release();
      step = newStep;
      released =
          new CompletableFuture<Boolean>()
              .completeOnTimeout(true, MAX_PAUSE_SECONDS, TimeUnit.SECONDS);
    }
    return pausedGroup;
  }

  synchronized void release() {
    step = "";
    pausedGroup = 0;
    released.complete(true);
  }

  private synchronized CompletableFuture<Boolean> awaitRelease(String reached, int group) {
    if (!reached.equals(step)) {
      return CompletableFuture.completedFuture(true);
    }
    pausedGroup = group;
    return released;
  }

  GroupCalls wrap(GroupCalls groups) {
    return new GroupCalls() {
      @Override
      public long wanRttNanos() {
        return groups.wanRttNanos();
      }

      @Override
      public CompletableFuture<ByteString> command(
          int group, ByteString command, @Nullable BackgroundKind background, long timeoutNanos) {
        String reached = stepOf(command);
        String next = reached.equals("seal") ? "decide" : "none";
        return awaitRelease(reached, group)
            .thenCompose(_ -> groups.command(group, command, background, timeoutNanos))
            .thenCompose(response -> awaitRelease(next, group).thenApply(_ -> response));
      }

      @Override
      public CompletableFuture<ByteString> query(
          int group, ByteString query, @Nullable BackgroundKind background, long timeoutNanos) {
        return groups.query(group, query, background, timeoutNanos);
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
