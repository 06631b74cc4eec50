package dev.flotilla.simulation.workload;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.history.Action;
import dev.flotilla.history.Recorder;
import dev.flotilla.simulation.world.Balancer;
import dev.flotilla.simulation.world.Mark;
import dev.flotilla.simulation.world.World;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated client of the sharded store. Some clients assign their own sequence numbers for
 * deduplication, and retry after an unknown outcome with the same number through the next balancer.
 */
final class SimulatedClient extends SequentialClient {
  private static final long CALL_TIMEOUT_NANOS = 2_000_000_000L;

  /**
   * A timeout longer than the router's, so a missing response means that the router's process has
   * ended.
   */
  private static final long ANSWER_TIMEOUT_MILLIS = CALL_TIMEOUT_NANOS / 1_000_000 + 500;

  private static final int MAX_ATTEMPTS = 4;

  /**
   * The mean number of puts per put that reuses the previous sequence number, like a client that
   * restarts with a stale counter. Only puts reuse numbers, because their unique values cannot be
   * mistaken for retries.
   */
  private static final int REUSE_SEQ_EVERY = 20;

  /**
   * After this many further commands, the client acknowledges a sequence number with an unknown
   * outcome. Until then, a delayed copy of that command can still take effect.
   */
  private static final int MAX_UNACKNOWLEDGED = 5;

  private final Operations operations;
  private final Recorder.Worker worker;
  private final ReadsCheck reads;
  private final boolean assignsOwnSeq;
  private final long clientHigh;
  private final long clientLow;
  private long seq;
  private Sender sender = Router::execute;

  /**
   * The sequence number below which all commands are finished, so that their delayed copies are
   * rejected.
   */
  private long ackedBelow = 1;

  /** The lowest unacknowledged sequence number with an unknown outcome, or 0 if there is none. */
  private long unknownSeq;

  SimulatedClient(
      World world,
      WorkloadPlan plan,
      Operations operations,
      Recorder.Worker worker,
      ReadsCheck reads,
      SplittableRandom random) {
    super(world, plan, random);
    this.operations = operations;
    this.worker = worker;
    this.reads = reads;
    this.assignsOwnSeq = random.nextInt(100) < plan.ownIdentityPercent();
    this.clientHigh = random.nextLong();
    this.clientLow = random.nextLong() | 1;
  }

  /** Submits a request to a router, either directly or in a batch. */
  @FunctionalInterface
  interface Sender {
    CompletableFuture<KvAnswer> send(Router router, KvRequest request, CallOptions options);
  }

  void sendWith(Sender other) {
    sender = other;
  }

  @Override
  void begin() {
    Operations.Drawn drawn = operations.draw(random);
    if (drawn == null) {
      return;
    }
    busy = true;
    @Nullable CallerIdentity identity = null;
    if (assignsOwnSeq && drawn.request().command()) {
      boolean reuse =
          seq > 0 && drawn.action() instanceof Action.Put && random.nextInt(REUSE_SEQ_EVERY) == 0;
      seq = reuse ? seq : seq + 1;
      identity = new CallerIdentity(clientHigh, clientLow, seq, Math.min(ackedBelow, seq));
    }
    Recorder.Pending pending =
        drawn.isRecorded() ? worker.begin(drawn.key(), drawn.action()) : null;
    attempt(new Call(drawn, identity, pending, reads.begin(drawn.key())), random.nextInt(1_000), 1);
  }

  private record Call(
      Operations.Drawn drawn,
      @Nullable CallerIdentity identity,
      Recorder.@Nullable Pending pending,
      ReadsCheck.Since since) {}

  private void attempt(Call call, int balancerIndex, int attempt) {
    Balancer balancer = world.balancers().get(balancerIndex % world.balancers().size());
    CallOptions options = new CallOptions(CALL_TIMEOUT_NANOS, call.identity());
    balancer.<KvAnswer>call(
        reply -> sender.send(balancer.router(), call.drawn().request(), options).thenAccept(reply),
        ANSWER_TIMEOUT_MILLIS,
        answer -> answered(call, balancerIndex, attempt, answer),
        () -> inDoubt(call, balancerIndex, attempt));
  }

  private void answered(Call call, int balancerIndex, int attempt, KvAnswer answer) {
    world
        .trace()
        .event(0, call.drawn().action().describe(), worker.process(), answer.term(), attempt);
    if (answer instanceof KvAnswer.Failed failed) {
      marks.hit(
          failed.outcome() == OutcomeCode.UNKNOWN ? Mark.COMMAND_UNKNOWN : Mark.COMMAND_REFUSED);
      if (failed.outcome() == OutcomeCode.UNKNOWN) {
        inDoubt(call, balancerIndex, attempt);
      } else {
        end(call, Recorder.Pending::refused);
      }
      return;
    }
    marks.hitIf(attempt > 1, Mark.CLIENT_RETRY_APPLIED);
    operations.learn(call.drawn().key(), answer);
    reads.answered(call.drawn().key(), call.since(), answer);
    mark(call, answer);
    if (seq - unknownSeq >= MAX_UNACKNOWLEDGED) {
      unknownSeq = 0;
    }
    ackedBelow = unknownSeq == 0 ? seq + 1 : unknownSeq;
    end(call, pending -> pending.ok(Operations.answer(call.drawn().action(), answer)));
  }

  private void mark(Call call, KvAnswer answer) {
    switch (answer) {
      case KvAnswer.Found found -> {
        marks.hit(Mark.READ_FOUND);
        marks.hitIf(
            call.since().term() != 0 && found.term() > call.since().term(),
            Mark.READ_AFTER_CHANGE_OF_LEADER);
        marks.hitIf(call.drawn().lease(), Mark.LEASE_READ_ANSWERED);
      }
      case KvAnswer.Absent absent -> marks.hit(Mark.READ_ABSENT);
      case KvAnswer.ConditionFailed failed -> marks.hit(Mark.COMPARE_FAILED);
      case KvAnswer.Written _ when call.drawn().action() instanceof Action.Increment ->
          marks.hit(Mark.COUNTER_ADDED);
      case KvAnswer.Written written ->
          marks.hitIf(call.drawn().conditional(), Mark.COMPARE_SUCCEEDED);
      case KvAnswer.OutOfBounds refused -> marks.hit(Mark.COUNTER_OUT_OF_BOUNDS);
      case KvAnswer.Returned returned -> marks.hit(Mark.VALUE_TAKEN);
      case KvAnswer.Keys _,
          KvAnswer.Sums _,
          KvAnswer.Counted _,
          KvAnswer.Due _,
          KvAnswer.Failed _,
          KvAnswer.Committed _,
          KvAnswer.OpFailed _,
          KvAnswer.Claimed _ -> {}
    }
  }

  private void inDoubt(Call call, int balancerIndex, int attempt) {
    if (call.identity() != null && attempt < MAX_ATTEMPTS) {
      record(call, Recorder.Pending::attemptInDoubt);
      attempt(call, balancerIndex + 1, attempt + 1);
      return;
    }
    // The command may still take effect later.
    if (call.identity() != null && unknownSeq == 0) {
      unknownSeq = seq;
    }
    end(call, Recorder.Pending::open);
  }

  private static void record(Call call, Consumer<Recorder.Pending> what) {
    Recorder.Pending pending = call.pending();
    if (pending != null) {
      what.accept(pending);
    }
  }

  private void end(Call call, Consumer<Recorder.Pending> how) {
    record(call, how);
    busy = false;
    think();
  }
}
