package dev.flotilla.simulation.faults;

import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.simulation.control.MoveStep;
import dev.flotilla.simulation.control.SimulatedControlPlane;
import dev.flotilla.simulation.faults.Fault.Kind;
import dev.flotilla.simulation.world.Balancer;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Host;
import dev.flotilla.simulation.world.RequestFilter;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.Topology;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * Injects faults into the steps (requests) of two-phase commit, as they leave the sending balancer
 * or node (a {@link RouterProcess}). As on a real connection, a step arrives late or twice only if
 * its sender saw an unknown outcome. Large transactions, which use two-phase locking over many
 * steps, additionally get sequences of stale requests from {@link StaleSteps}.
 */
public final class TxnFaults implements RequestFilter {
  /**
   * An upper bound on the bytes that a simulation run writes. A disk can therefore fill up only if
   * a fault has reduced its free space to less than this.
   */
  public static final long MAX_BYTES_WRITTEN_PER_RUN = 8 << 20;

  /**
   * The maximum delay of a step, which exceeds the time after which a lock resolver (a background
   * task on the nodes) aborts a transaction as abandoned.
   */
  private static final int MAX_DELAY_MILLIS = 4_000;

  private static final long MAX_READ_DELAY_NANOS = 15_000_000;
  private static final long BEFORE_FREEZE_NANOS = 100_000_000;
  private static final int LATE_TIMEOUT_MILLIS = 1_000;

  private static final Reply IN_DOUBT =
      Reply.newBuilder()
          .setOutcome(Outcome.OUTCOME_UNKNOWN)
          .setError(ErrorCode.ERROR_CODE_UNAVAILABLE)
          .setMessage("the connection was lost")
          .build();

  /**
   * A fault that waits for a particular step, and the nemesis: the simulation's fault injector, as
   * in Jepsen.
   */
  private record ArmedFault(Fault fault, Nemesis nemesis) {}

  private final World world;
  private final SimulatedControlPlane controlPlane;
  private final SplittableRandom random;
  private final List<ArmedFault> armed = new ArrayList<>();
  private final StaleSteps staleSteps;
  private int faultPercent;
  private long resolvesDelayedUntilNanos;
  private boolean disksBelowReserve;
  private boolean healed;

  public TxnFaults(World world, SimulatedControlPlane controlPlane) {
    this.controlPlane = controlPlane;
    this.world = world;
    this.staleSteps = new StaleSteps(world, this::deliverLate);
    // The numbers are an arbitrary id that selects an independent random stream.
    this.random = world.randomStream(24_000, /* sequence= */ 0);
  }

  void inject(Fault fault, Nemesis nemesis) {
    switch (fault.kind()) {
      case COORDINATOR_DIES, COORDINATOR_STALLS -> armed.add(new ArmedFault(fault, nemesis));
      case TXN_TROUBLE -> {
        faultPercent += fault.amount();
        nemesis.afterDuration(fault, () -> faultPercent -= fault.amount());
      }
      // Extra lock resolvers abort transactions after only the given number of milliseconds.
      case HASTY_RESOLVERS -> {
        controlPlane.startAggressiveResolvers(fault.amount());
        nemesis.afterDuration(fault, controlPlane::stopAggressiveResolvers);
      }
      // Delay every Resolve (the step that releases locks), starting just before the next move
      // (slot migration) freezes its slots, which blocks access to them.
      case RESOLVES_HELD_IN_MOVE ->
          controlPlane
              .stepInterceptor()
              .delayNext(
                  MoveStep.FREEZE,
                  BEFORE_FREEZE_NANOS,
                  () ->
                      resolvesDelayedUntilNanos =
                          world.timeline().nowNanos()
                              + BEFORE_FREEZE_NANOS
                              + fault.forMillis() * 1_000_000L);
      case DISKS_IN_RESERVE -> {
        long reserve = world.plan().limits().diskReserveBytes();
        setFreeBytes(reserve * 3 / 4);
        nemesis.afterDuration(fault, () -> setFreeBytes(-1));
      }
      default -> throw new IllegalArgumentException(fault + " is no fault of transactions");
    }
  }

  private void setFreeBytes(long bytes) {
    disksBelowReserve = bytes >= 0;
    world.hosts().forEach(host -> host.setFreeBytes(bytes));
  }

  void heal() {
    healed = true;
    disksBelowReserve = false;
    faultPercent = 0;
    armed.clear();
    // A duration of 0 ends any current suspension.
    world.balancers().forEach(balancer -> balancer.process().suspend(0));
  }

  @Override
  public void intercept(
      RouterProcess from,
      int node,
      Request.Builder request,
      Consumer<Reply> onReply,
      Consumer<Consumer<Reply>> send) {
    TxnStep step = healed || world.isMvccGroup(request.getGroup()) ? null : TxnStep.of(request);
    if (step == null) {
      send.accept(onReply);
      return;
    }
    Consumer<Reply> onResponse =
        reply -> {
          checkDiskReserve(step, node, reply);
          if (reply.getOutcome() == Outcome.OUTCOME_APPLIED) {
            if (faultPercent > 0 && TxnStep.LARGE.contains(step)) {
              staleSteps.afterResponse(request.build());
            }
            triggerArmedFault(step, /* afterResponse= */ true, from, () -> onReply.accept(reply));
          } else {
            onReply.accept(reply);
          }
        };
    triggerArmedFault(
        step,
        /* afterResponse= */ false,
        from,
        () -> sendWithFaults(step, from, request.build(), onResponse, send));
  }

  /**
   * Kills or suspends the sender if a fault is armed for this step, and then runs the continuation
   * in the sender's process. Such a fault's {@code amount} encodes the step, and whether to strike
   * before the request or after the response.
   */
  private void triggerArmedFault(
      TxnStep step, boolean afterResponse, RouterProcess sender, Runnable continuation) {
    ArmedFault due =
        armed.stream()
            .filter(it -> it.fault.amount() == step.encode(afterResponse))
            .findFirst()
            .orElse(null);
    if (due == null) {
      continuation.run();
      return;
    }
    armed.remove(due);
    boolean dies = due.fault.kind() == Kind.COORDINATOR_DIES;
    world.coverage().hit(dies ? step.crashMark : CoverageMark.COORDINATOR_STALLED);
    // Use a separate event, because a process must not be killed inside its own callback.
    world
        .timeline()
        .after(
            0,
            () -> {
              if (!healed && !sender.hasEnded()) {
                killOrSuspend(due, dies, sender);
              }
              sender.execute(continuation);
            });
  }

  private void killOrSuspend(ArmedFault due, boolean dies, RouterProcess sender) {
    Fault fault = due.fault;
    if (Topology.isNode(sender.endpoint())) {
      Kind kind = dies ? Kind.KILL : Kind.PAUSE;
      due.nemesis.inject(
          new Fault(kind, fault.atMillis(), fault.forMillis(), sender.endpoint(), 0, 0));
    } else if (dies) {
      world.balancers().get(sender.endpoint() - Topology.FIRST_BALANCER).restart();
    } else {
      sender.suspend(fault.forMillis() * 1_000_000L);
    }
  }

  private void sendWithFaults(
      TxnStep step,
      RouterProcess from,
      Request request,
      Consumer<Reply> onReply,
      Consumer<Consumer<Reply>> send) {
    long remainingDelayNanos = resolvesDelayedUntilNanos - world.timeline().nowNanos();
    if (step.isResolve() && remainingDelayNanos > 0) {
      from.after(remainingDelayNanos, () -> send.accept(onReply));
    } else if (step == TxnStep.SNAPSHOT && faultPercent > 0) {
      // A snapshot (a read-only transaction) reads each group separately. Delay those reads by
      // different times, so that another transaction can commit between them, which tests that the
      // snapshot never sees only half of it.
      from.after(random.nextLong(MAX_READ_DELAY_NANOS), () -> send.accept(onReply));
    } else if (step == TxnStep.LARGE_COMMIT
        && faultPercent > 0
        && staleSteps.sendBeforeCommit(request)) {
      from.after(StaleSteps.HEAD_START_NANOS, () -> send.accept(onReply));
    } else if (random.nextInt(100) >= faultPercent) {
      send.accept(onReply);
    } else {
      switch (random.nextInt(4)) {
        case 0 -> from.after(delayMillis() * 1_000_000, () -> send.accept(onReply));
        case 1 -> send.accept(_ -> leaveInDoubt(request, onReply));
        default -> from.execute(() -> leaveInDoubt(request, onReply));
      }
    }
  }

  private void leaveInDoubt(Request request, Consumer<Reply> onReply) {
    for (int copies = 1 + random.nextInt(2); copies > 0; copies--) {
      world.afterMillis(delayMillis(), () -> deliverLate(request));
    }
    onReply.accept(IN_DOUBT);
  }

  /**
   * Delivers a delayed copy of a request to the current leader of the group that it was addressed
   * to.
   */
  private void deliverLate(Request request) {
    Host leader = world.leader(request.getGroup());
    if (!healed && leader != null) {
      world.coverage().hit(CoverageMark.TXN_STEP_CAME_LATE);
      Balancer balancer = world.balancers().get(random.nextInt(world.balancers().size()));
      balancer.send(
          leader.id(), request.toBuilder().setTimeoutMillis(LATE_TIMEOUT_MILLIS), _ -> {});
    }
  }

  /**
   * Returns a random delay. Most delays are a few milliseconds, about the duration of a
   * transaction.
   */
  private long delayMillis() {
    return Math.round(StrictMath.pow(MAX_DELAY_MILLIS, StrictMath.pow(random.nextDouble(), 2)));
  }

  /**
   * Checks that cleanup steps, which abort a transaction or remove its locks or commit decision,
   * may use the disk's reserve: the free space that other writes must leave.
   */
  private void checkDiskReserve(TxnStep step, int node, Reply reply) {
    if (!step.isCleanup()) {
      return;
    }
    world
        .coverage()
        .hitIf(
            disksBelowReserve && reply.getOutcome() == Outcome.OUTCOME_APPLIED,
            CoverageMark.ATTEMPT_ENDED_ON_FULL_DISK);
    if (reply.getError() == ErrorCode.ERROR_CODE_DISK_FULL
        && world.host(node).minFreeBytes() >= MAX_BYTES_WRITTEN_PER_RUN) {
      world.report(
          new Violation(
              "a disk's reserve serves to end transactions", "n" + node + " refuses " + step));
    }
  }
}
