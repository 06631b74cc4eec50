package dev.flotilla.simulation.faults;

import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.kv.v1.AbortAttempt;
import dev.flotilla.proto.kv.v1.Attempt;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.LargeStep;
import dev.flotilla.proto.kv.v1.Resolve;
import dev.flotilla.proto.kv.v1.SlotLock;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * Injects sequences of stale steps (requests) into large transactions (multi-step transactions with
 * two-phase locking), which independent random delays would hardly ever produce. The id of a
 * transaction attempt selects its sequence.
 *
 * <p>A Begin step creates the primary lock, which records the outcome, in the primary slot
 * ("anchor" on the wire). The lock has a lease, which Renew extends. If the lease expires, a
 * background task sends an Abort, which only decides the outcome, and then a rollback: a Resolve
 * that drops the lock. A duplicate Begin may create the lock again, so a delayed rollback can reach
 * a running transaction at any time.
 */
record StaleSteps(World world, Consumer<Request> deliver) {
  /**
   * How long a Commit must be delayed after {@link #sendBeforeCommit}, so that the injected steps
   * arrive first.
   */
  static final long HEAD_START_NANOS = 8_000_000;

  private static final int GAP_MILLIS = 2;
  private static final int MAX_DUPLICATE_DELAY_MILLIS = 150;
  private static final int LEASE_MILLIS = 20;

  private enum Sequence {
    DUPLICATE_STEPS,
    ROLLBACK_AFTER_COMMIT,
    ABORT_BEFORE_COMMIT,
    ABORT_AFTER_RENEW,
    NEW_PRIMARY_BEFORE_COMMIT,
    NONE;

    static Sequence of(Attempt attempt) {
      return switch (Math.floorMod(attempt.getRandom(), 12)) {
        case 0, 1, 2 -> DUPLICATE_STEPS;
        case 3, 4 -> ROLLBACK_AFTER_COMMIT;
        case 5 -> ABORT_BEFORE_COMMIT;
        case 6 -> ABORT_AFTER_RENEW;
        case 7 -> NEW_PRIMARY_BEFORE_COMMIT;
        default -> NONE;
      };
    }
  }

  /** Sends the steps that should arrive before this Commit, and returns whether there are any. */
  boolean sendBeforeCommit(Request commit) {
    Attempt attempt =
        Protobufs.parse(Command.parser(), commit.getCommand()).getCommit().getAttempt();
    Command abort =
        Command.newBuilder().setAbort(AbortAttempt.newBuilder().setAttempt(attempt)).build();
    List<Command> steps =
        switch (Sequence.of(attempt)) {
          case ABORT_BEFORE_COMMIT -> List.of(abort);
          case ABORT_AFTER_RENEW -> List.of(lease(LargeStep.Kind.KIND_RENEW, attempt), abort);
          case NEW_PRIMARY_BEFORE_COMMIT ->
              List.of(rollback(attempt), lease(LargeStep.Kind.KIND_BEGIN, attempt));
          default -> List.of();
        };
    for (int i = 0; i < steps.size(); i++) {
      send(commit, steps.get(i), (long) i * GAP_MILLIS);
    }
    return !steps.isEmpty();
  }

  void afterResponse(Request request) {
    Command step = Protobufs.parse(Command.parser(), request.getCommand());
    Attempt attempt =
        switch (step.getOpCase()) {
          case COMMIT -> step.getCommit().getAttempt();
          case RESOLVE -> step.getResolve().getAttempt();
          default -> step.getLargeStep().getAttempt();
        };
    if (Sequence.of(attempt) == Sequence.ROLLBACK_AFTER_COMMIT && step.hasCommit()) {
      send(request, rollback(attempt), 0);
    } else if (Sequence.of(attempt) == Sequence.DUPLICATE_STEPS
        && step.getLargeStep().getLeaseMillis() == 0) {
      // Duplicate every step but Begin and Renew. All duplicates of one attempt get the same delay,
      // so that they stay in order. A duplicate write that overtook the duplicate step that locks
      // its key would have no effect, and so test nothing.
      double exponent = Math.sqrt(new SplittableRandom(attempt.getRandom()).nextDouble());
      send(request, step, Math.round(StrictMath.pow(MAX_DUPLICATE_DELAY_MILLIS, exponent)));
    }
  }

  private void send(Request template, Command step, long afterMillis) {
    world.afterMillis(
        afterMillis,
        () -> deliver.accept(template.toBuilder().setCommand(step.toByteString()).build()));
  }

  private static Command lease(LargeStep.Kind kind, Attempt attempt) {
    return Command.newBuilder()
        .setLargeStep(
            LargeStep.newBuilder().setKind(kind).setAttempt(attempt).setLeaseMillis(LEASE_MILLIS))
        .build();
  }

  private static Command rollback(Attempt attempt) {
    SlotLock.Builder primary = SlotLock.newBuilder().setSlot(attempt.getAnchorSlot());
    return Command.newBuilder()
        .setResolve(Resolve.newBuilder().setAttempt(attempt).addLocks(primary))
        .build();
  }
}
