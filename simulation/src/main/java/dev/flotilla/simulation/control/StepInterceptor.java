package dev.flotilla.simulation.control;

import com.google.protobuf.ByteString;
import dev.flotilla.client.meta.MetaException;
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
import dev.flotilla.simulation.check.MetaChecker;
import dev.flotilla.simulation.world.Mark;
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
  private enum Trouble {
    REQUEST_LOST,
    ANSWER_LOST,
    REQUEST_LATE,
    ANSWER_LATE,
    /** The caller sees a failure, but copies of the request arrive later. */
    OVERTAKEN,
    REPLAYED
  }

  private record Trigger(Step step, boolean answered, Consumer<Move> action) {}

  private record Delay(Step step, long nanos, Runnable meanwhile) {}

  private final World world;
  private final MetaChecker meta;
  private final SplittableRandom random;
  private final List<Trigger> triggers = new ArrayList<>();
  private final List<Delay> delays = new ArrayList<>();
  private int troublePercent;
  private boolean healed;

  StepInterceptor(World world, MetaChecker meta) {
    this.world = world;
    this.meta = meta;
    this.random = world.randomStream(21_000, 0);
  }

  /**
   * Runs an action once, when any move next reaches the given step.
   *
   * @param answered whether the action runs after the step's response, rather than while the
   *     request is in flight
   */
  public void atNext(Step step, boolean answered, Consumer<Move> action) {
    triggers.add(new Trigger(step, answered, action));
  }

  /**
   * Delays the next occurrence of the given step in any move, and runs an action at the start of
   * the delay.
   */
  public void delayNext(Step step, long nanos, Runnable meanwhile) {
    delays.add(new Delay(step, nanos, meanwhile));
  }

  /** Sets the percentage of steps that are dropped, delayed or replayed. */
  public void setTroublePercent(int percent) {
    troublePercent = percent;
  }

  /** Ends all faults, and cancels the pending replays. */
  public void heal() {
    healed = true;
    troublePercent = 0;
    triggers.clear();
    delays.clear();
  }

  GroupCalls wrap(GroupCalls calls, RouterProcess process) {
    return new GroupCalls() {
      @Override
      public long distanceNanos() {
        return calls.distanceNanos();
      }

      @Override
      public CompletableFuture<ByteString> command(
          int group, ByteString command, long timeoutNanos) {
        MoveCommand step = Protobufs.parse(MoveCommand.parser(), command);
        if (step.getStepCase() == MoveCommand.StepCase.STEP_NOT_SET) {
          return sendForQuota(process, () -> calls.command(group, command, timeoutNanos));
        }
        return send(
            Step.of(step),
            meta.move(step.getMoveId()),
            process,
            () -> calls.command(group, command, timeoutNanos));
      }

      @Override
      public CompletableFuture<ByteString> query(int group, ByteString query, long timeoutNanos) {
        MoveQuery step = Protobufs.parse(MoveQuery.parser(), query);
        Move move = step.hasExport() ? meta.move(step.getMoveId()) : null;
        return send(Step.EXPORT, move, process, () -> calls.query(group, query, timeoutNanos));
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
        return send(begins ? Step.BEGIN : Step.DECIDE, move, process, () -> store.commit(change));
      }
    };
  }

  private static @Nullable Move moveIn(StateChange change) {
    return change.toTransaction().toProto().getSuccessList().stream()
        .map(RequestOp::getRequestPut)
        .filter(put -> put.getKey().toStringUtf8().startsWith(StateKeys.MOVES))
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
      Step step, @Nullable Move move, RouterProcess process, Supplier<CompletableFuture<T>> call) {
    if (move == null) {
      return call.get();
    }
    world.trace().event(process.endpoint(), "move " + step, move.getSource(), move.getTarget(), 0);
    fire(step, false, move);
    Supplier<CompletableFuture<T>> watched =
        () ->
            call.get()
                .thenApply(answer -> {
                  fire(step, true, move);
                  return answer;
                });
    Delay delay = delays.stream().filter(it -> it.step() == step).findFirst().orElse(null);
    if (delay != null) {
      delays.remove(delay);
      delay.meanwhile().run();
      CompletableFuture<Boolean> later = new CompletableFuture<>();
      process.after(delay.nanos(), () -> later.complete(true));
      return later.thenCompose(_ -> watched.get());
    }
    if (random.nextInt(100) >= troublePercent) {
      return watched.get();
    }
    // A move copies many pages, and would never reach its later steps if page transfers failed at
    // the full rate.
    boolean spared = (step == Step.EXPORT || step == Step.IMPORT) && random.nextInt(10) > 0;
    return disturb(
        spared ? Trouble.REPLAYED : Trouble.values()[random.nextInt(Trouble.values().length)],
        process,
        watched);
  }

  private <T> CompletableFuture<T> sendForQuota(
      RouterProcess process, Supplier<CompletableFuture<T>> call) {
    return random.nextInt(100) >= troublePercent
        ? call.get()
        : disturb(Trouble.values()[random.nextInt(Trouble.values().length)], process, call);
  }

  private <T> CompletableFuture<T> disturb(
      Trouble trouble, RouterProcess process, Supplier<CompletableFuture<T>> call) {
    CompletableFuture<Boolean> later = new CompletableFuture<>();
    process.after(random.nextLong(MAX_DELAY_NANOS), () -> later.complete(true));
    return switch (trouble) {
      case REQUEST_LOST -> later.thenCompose(_ -> lost());
      case ANSWER_LOST -> call.get().thenCompose(_ -> later).thenCompose(_ -> lost());
      case REQUEST_LATE -> later.thenCompose(_ -> call.get());
      case ANSWER_LATE -> call.get().thenCombine(later, (answer, _) -> answer);
      case OVERTAKEN -> {
        replay(process, call);
        yield lost();
      }
      case REPLAYED -> {
        replay(process, call);
        yield call.get();
      }
    };
  }

  private <T> CompletableFuture<T> lost() {
    world.marks().hit(Mark.STEP_DROPPED);
    return CompletableFuture.failedFuture(new MetaException(true, "no answer"));
  }

  private void replay(RouterProcess process, Supplier<? extends CompletableFuture<?>> call) {
    for (int i = 0; i < REPLAYS; i++) {
      process.after(
          random.nextLong(MAX_REPLAY_NANOS),
          () -> {
            if (!healed) {
              world.marks().hit(Mark.STEP_REPLAYED);
              var _ = call.get();
            }
          });
    }
  }

  private void fire(Step step, boolean answered, Move move) {
    for (int i = 0; i < triggers.size(); i++) {
      if (triggers.get(i).step() == step && triggers.get(i).answered() == answered) {
        Consumer<Move> action = triggers.remove(i).action();
        // Run the action as a separate event, because a process must not be killed inside its own
        // callback.
        world.timeline().after(0, () -> action.accept(move));
        return;
      }
    }
  }
}
