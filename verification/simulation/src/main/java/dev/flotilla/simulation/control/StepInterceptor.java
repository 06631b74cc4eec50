package dev.flotilla.simulation.control;

import com.google.protobuf.ByteString;
import dev.flotilla.client.meta.MetaException;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.control.GroupCalls;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.MovePhase;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.MoveQuery;
import dev.flotilla.proto.mvcc.v1.RequestOp;
import dev.flotilla.simulation.check.MetadataChecker;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Intercepts the requests that the control plane sends to the groups for a move (slot migration).
 * Triggers faults at a chosen step of a move, and randomly drops, delays and replays steps.
 *
 * <p>The metadata group records the start of a move (BEGIN) and its commit or abort (DECIDE). In
 * between, pages of records are read from the source (EXPORT) and stored in the target (IMPORT).
 * The {@link RouterProcess} is the simulated process that sends the requests.
 */
public final class StepInterceptor {
  private static final long MAX_DELAY_NANOS = 600_000_000L;
  private static final long MAX_REPLAY_NANOS = 3_000_000_000L;

  /**
   * The number of copies of a replayed step, so that the step reaches its group in several later
   * phases.
   */
  private static final int REPLAYS = 3;

  /** The faults that can affect a step's request or response. */
  private enum MessageFault {
    REQUEST_LOST,
    RESPONSE_LOST,
    REQUEST_LATE,
    RESPONSE_LATE,
    /** The control plane sees a failure, but copies of the request arrive later. */
    LOST_THEN_REPLAYED,
    REPLAYED
  }

  private record Trigger(MoveStep step, boolean afterResponse, Consumer<Move> action) {}

  private record Delay(MoveStep step, long nanos, Runnable onDelay) {}

  private final World world;

  /** Looks up the moves that the metadata group has recorded. */
  private final MetadataChecker metaChecker;

  private final SplittableRandom random;
  private final List<Trigger> triggers = new ArrayList<>();
  private final List<Delay> delays = new ArrayList<>();
  private int faultPercent;
  private boolean healed;

  StepInterceptor(World world, MetadataChecker metaChecker) {
    this.world = world;
    this.metaChecker = metaChecker;
    // The numbers are an arbitrary id that selects an independent random stream.
    this.random = world.randomStream(21_000, /* sequence= */ 0);
  }

  /**
   * Runs an action once, when any move next reaches the given step.
   *
   * @param afterResponse whether the action runs after the step's response, rather than while the
   *     request is in flight
   */
  public void atNext(MoveStep step, boolean afterResponse, Consumer<Move> action) {
    triggers.add(new Trigger(step, afterResponse, action));
  }

  /**
   * Delays the next occurrence of the given step in any move, and runs an action at the start of
   * the delay.
   */
  public void delayNext(MoveStep step, long nanos, Runnable onDelay) {
    delays.add(new Delay(step, nanos, onDelay));
  }

  /** Sets the percentage of steps that are dropped, delayed or replayed. */
  public void setFaultPercent(int percent) {
    faultPercent = percent;
  }

  /** Ends all faults, and cancels the pending replays. */
  public void heal() {
    healed = true;
    faultPercent = 0;
    triggers.clear();
    delays.clear();
  }

  GroupCalls wrap(GroupCalls calls, RouterProcess process) {
    return new GroupCalls() {
      @Override
      public long wanRttNanos() {
        return calls.wanRttNanos();
      }

      @Override
      public CompletableFuture<ByteString> command(
          int group, ByteString command, @Nullable BackgroundKind background, long timeoutNanos) {
        MoveCommand step = Protobufs.parse(MoveCommand.parser(), command);
        // The only other commands sent through these calls are those that enforce storage quotas.
        if (step.getStepCase() == MoveCommand.StepCase.STEP_NOT_SET) {
          return sendQuotaCommand(
              process, () -> calls.command(group, command, background, timeoutNanos));
        }
        return send(
            MoveStep.of(step),
            metaChecker.move(step.getMoveId()),
            process,
            () -> calls.command(group, command, background, timeoutNanos));
      }

      @Override
      public CompletableFuture<ByteString> query(
          int group, ByteString query, @Nullable BackgroundKind background, long timeoutNanos) {
        MoveQuery step = Protobufs.parse(MoveQuery.parser(), query);
        Move move = step.hasExport() ? metaChecker.move(step.getMoveId()) : null;
        return send(
            MoveStep.EXPORT,
            move,
            process,
            () -> calls.query(group, query, background, timeoutNanos));
      }
    };
  }

  StateStore wrap(StateStore store, RouterProcess process) {
    return new StateStore() {
      @Override
      public CompletableFuture<ClusterState> read() {
        return store.read();
      }

      @Override
      public CompletableFuture<OptionalLong> commit(StateChange change) {
        Move move = moveIn(change);
        boolean begins = move != null && move.getPhase() == MovePhase.MOVE_PHASE_COPYING;
        return send(
            begins ? MoveStep.BEGIN : MoveStep.DECIDE, move, process, () -> store.commit(change));
      }
    };
  }

  /**
   * Returns the move that a metadata write begins or decides, or null. A move that only waits for
   * its next attempt does not count.
   */
  private static @Nullable Move moveIn(StateChange change) {
    return change.toTransaction().toProto().getSuccessList().stream()
        .map(RequestOp::getRequestPut)
        .filter(put -> put.getKey().toStringUtf8().startsWith(StateKeys.SLOT_MOVES))
        .map(put -> Protobufs.parse(Move.parser(), put.getValue()))
        .filter(move -> move.getPhase() != MovePhase.MOVE_PHASE_WAITING)
        .findFirst()
        .orElse(null);
  }

  /**
   * Makes a call, applying any triggers and faults.
   *
   * @param move the step's move, or null for an unrelated call, which is forwarded unchanged
   */
  private <T> CompletableFuture<T> send(
      MoveStep step,
      @Nullable Move move,
      RouterProcess process,
      Supplier<CompletableFuture<T>> call) {
    if (move == null) {
      return call.get();
    }
    world.trace().event(process.endpoint(), "move " + step, move.getSource(), move.getTarget(), 0);
    fire(step, /* afterResponse= */ false, move);
    Supplier<CompletableFuture<T>> callWithTriggers =
        () ->
            call.get()
                .thenApply(response -> {
                  fire(step, /* afterResponse= */ true, move);
                  return response;
                });
    Delay delay = delays.stream().filter(it -> it.step() == step).findFirst().orElse(null);
    if (delay != null) {
      delays.remove(delay);
      delay.onDelay().run();
      CompletableFuture<Boolean> delayElapsed = new CompletableFuture<>();
      process.after(delay.nanos(), () -> delayElapsed.complete(true));
      return delayElapsed.thenCompose(_ -> callWithTriggers.get());
    }
    if (random.nextInt(100) >= faultPercent) {
      return callWithTriggers.get();
    }
    // A move copies many pages, and would never reach its later steps if page transfers failed at
    // the full rate.
    boolean replayOnly =
        (step == MoveStep.EXPORT || step == MoveStep.IMPORT) && random.nextInt(10) > 0;
    return injectFault(
        replayOnly
            ? MessageFault.REPLAYED
            : MessageFault.values()[random.nextInt(MessageFault.values().length)],
        process,
        callWithTriggers);
  }

  private <T> CompletableFuture<T> sendQuotaCommand(
      RouterProcess process, Supplier<CompletableFuture<T>> call) {
    return random.nextInt(100) >= faultPercent
        ? call.get()
        : injectFault(
            MessageFault.values()[random.nextInt(MessageFault.values().length)], process, call);
  }

  private <T> CompletableFuture<T> injectFault(
      MessageFault fault, RouterProcess process, Supplier<CompletableFuture<T>> call) {
    CompletableFuture<Boolean> delayElapsed = new CompletableFuture<>();
    process.after(random.nextLong(MAX_DELAY_NANOS), () -> delayElapsed.complete(true));
    return switch (fault) {
      case REQUEST_LOST -> delayElapsed.thenCompose(_ -> failAsLost());
      case RESPONSE_LOST ->
          call.get().thenCompose(_ -> delayElapsed).thenCompose(_ -> failAsLost());
      case REQUEST_LATE -> delayElapsed.thenCompose(_ -> call.get());
      case RESPONSE_LATE -> call.get().thenCombine(delayElapsed, (response, _) -> response);
      case LOST_THEN_REPLAYED -> {
        replay(process, call);
        yield failAsLost();
      }
      case REPLAYED -> {
        replay(process, call);
        yield call.get();
      }
    };
  }

  private <T> CompletableFuture<T> failAsLost() {
    world.coverage().hit(CoverageMark.STEP_DROPPED);
    return CompletableFuture.failedFuture(
        new MetaException(/* outcomeUnknown= */ true, "no answer"));
  }

  private void replay(RouterProcess process, Supplier<? extends CompletableFuture<?>> call) {
    for (int i = 0; i < REPLAYS; i++) {
      process.after(
          random.nextLong(MAX_REPLAY_NANOS),
          () -> {
            if (!healed) {
              world.coverage().hit(CoverageMark.STEP_REPLAYED);
              var _ = call.get();
            }
          });
    }
  }

  private void fire(MoveStep step, boolean afterResponse, Move move) {
    for (int i = 0; i < triggers.size(); i++) {
      if (triggers.get(i).step() == step && triggers.get(i).afterResponse() == afterResponse) {
        Consumer<Move> action = triggers.remove(i).action();
        // Run the action as a separate event, because a process must not be killed inside its own
        // callback.
        world.timeline().after(0, () -> action.accept(move));
        return;
      }
    }
  }
}
