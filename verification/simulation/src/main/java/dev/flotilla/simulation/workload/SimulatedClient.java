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
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.World;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated client that reads and writes single keys, and records its operations for a
 * linearizability check. A balancer's router (which sends each request to its group's leader)
 * normally assigns the sequence numbers that deduplicate writes. Some clients assign their own, and
 * retry after an unknown outcome with the same number through the next balancer. Coverage marks
 * record which situations a run has reached.
 */
final class SimulatedClient extends SequentialClient {
  private static final long CALL_TIMEOUT_NANOS = 2_000_000_000L;

  /**
   * A timeout longer than the router's, so a missing response means that the router's process has
   * ended.
   */
  private static final long RESPONSE_TIMEOUT_MILLIS = CALL_TIMEOUT_NANOS / 1_000_000 + 500;

  private static final int MAX_ATTEMPTS = 4;

  /**
   * The mean number of puts per put that reuses the previous sequence number, like a client that
   * restarts with a stale counter. Only puts reuse numbers: each has a unique value, so the group
   * can tell it from a retry of the previous command.
   */
  private static final int REUSE_SEQ_EVERY = 20;

  /**
   * The number of further commands after which {@link #ackedBelow} may pass a command with an
   * unknown outcome. Until then, a delayed copy of that command can still take effect.
   */
  private static final int MAX_UNACKNOWLEDGED = 5;

  private final Operations operations;
  private final Recorder.Worker historyRecorder;
  private final ReadFreshnessCheck freshnessCheck;
  private final boolean assignsOwnSeq;
  private final long clientIdHigh;
  private final long clientIdLow;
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
      Recorder.Worker historyRecorder,
      ReadFreshnessCheck freshnessCheck,
      SplittableRandom random) {
    super(world, plan, random);
    this.operations = operations;
    this.historyRecorder = historyRecorder;
    this.freshnessCheck = freshnessCheck;
    this.assignsOwnSeq = random.nextInt(100) < plan.ownSequenceNumbersPercent();
    this.clientIdHigh = random.nextLong();
    this.clientIdLow = random.nextLong() | 1;
  }

  /** Submits a request to a router, either directly or in a batch. */
  @FunctionalInterface
  interface Sender {
    CompletableFuture<KvAnswer> send(Router router, KvRequest request, CallOptions options);
  }

  void setSender(Sender other) {
    sender = other;
  }

  @Override
  void begin() {
    Operations.Operation operation = operations.generate(random);
    if (operation == null) {
      return;
    }
    busy = true;
    @Nullable CallerIdentity identity = null;
    if (assignsOwnSeq && operation.request().isWrite()) {
      boolean reuse =
          seq > 0
              && operation.action() instanceof Action.Put
              && random.nextInt(REUSE_SEQ_EVERY) == 0;
      seq = reuse ? seq : seq + 1;
      identity = new CallerIdentity(clientIdHigh, clientIdLow, seq, Math.min(ackedBelow, seq));
    }
    // Keys with a TTL are left out of the checked history.
    Recorder.Pending pending =
        operation.isRecorded() ? historyRecorder.begin(operation.key(), operation.action()) : null;
    attempt(
        new Call(operation, identity, pending, freshnessCheck.begin(operation.key())),
        random.nextInt(1_000),
        1);
  }

  /**
   * An operation in progress.
   *
   * @param newestAtStart the key's newest acknowledged revision and term when the operation began,
   *     which a read must not fall behind
   */
  private record Call(
      Operations.Operation operation,
      @Nullable CallerIdentity identity,
      Recorder.@Nullable Pending pending,
      ReadFreshnessCheck.Watermark newestAtStart) {}

  private void attempt(Call call, int balancerIndex, int attempt) {
    Balancer balancer = world.balancers().get(balancerIndex % world.balancers().size());
    CallOptions options = new CallOptions(CALL_TIMEOUT_NANOS, call.identity());
    // The last callback runs if no response arrives in time.
    balancer.<KvAnswer>call(
        reply ->
            sender.send(balancer.router(), call.operation().request(), options).thenAccept(reply),
        RESPONSE_TIMEOUT_MILLIS,
        response -> onResponse(call, balancerIndex, attempt, response),
        () -> onUnknownOutcome(call, balancerIndex, attempt));
  }

  private void onResponse(Call call, int balancerIndex, int attempt, KvAnswer response) {
    world
        .trace()
        .event(
            0,
            call.operation().action().describe(),
            historyRecorder.process(),
            response.term(),
            attempt);
    if (response instanceof KvAnswer.Failed failed) {
      marks.hit(
          failed.outcome() == OutcomeCode.UNKNOWN
              ? CoverageMark.COMMAND_UNKNOWN
              : CoverageMark.COMMAND_REFUSED);
      if (failed.outcome() == OutcomeCode.UNKNOWN) {
        onUnknownOutcome(call, balancerIndex, attempt);
      } else {
        end(call, Recorder.Pending::refused);
      }
      return;
    }
    marks.hitIf(attempt > 1, CoverageMark.CLIENT_RETRY_APPLIED);
    // Later conditional writes to the key will expect this revision.
    operations.recordRevision(call.operation().key(), response);
    freshnessCheck.checkResponse(call.operation().key(), call.newestAtStart(), response);
    recordCoverage(call, response);
    if (seq - unknownSeq >= MAX_UNACKNOWLEDGED) {
      unknownSeq = 0;
    }
    ackedBelow = unknownSeq == 0 ? seq + 1 : unknownSeq;
    end(
        call,
        pending -> pending.ok(Operations.toHistoryAnswer(call.operation().action(), response)));
  }

  private void recordCoverage(Call call, KvAnswer response) {
    switch (response) {
      case KvAnswer.Found found -> {
        marks.hit(CoverageMark.READ_FOUND);
        marks.hitIf(
            call.newestAtStart().term() != 0 && found.term() > call.newestAtStart().term(),
            CoverageMark.READ_AFTER_CHANGE_OF_LEADER);
        marks.hitIf(call.operation().isLeaseRead(), CoverageMark.LEASE_READ_ANSWERED);
      }
      case KvAnswer.Absent absent -> marks.hit(CoverageMark.READ_ABSENT);
      case KvAnswer.ConditionFailed failed -> marks.hit(CoverageMark.COMPARE_FAILED);
      case KvAnswer.Written _ when call.operation().action() instanceof Action.Increment ->
          marks.hit(CoverageMark.COUNTER_ADDED);
      case KvAnswer.Written written ->
          marks.hitIf(call.operation().isConditional(), CoverageMark.COMPARE_SUCCEEDED);
      case KvAnswer.OutOfBounds refused -> marks.hit(CoverageMark.COUNTER_OUT_OF_BOUNDS);
      // A delete or a TTL update returned the key's value.
      case KvAnswer.WrittenWithValue returned -> marks.hit(CoverageMark.VALUE_TAKEN);
      // Failures, and the responses to listings and transactions, have no coverage mark here.
      case KvAnswer.Keys _,
          KvAnswer.KeySizes _,
          KvAnswer.KeyCounts _,
          KvAnswer.ExpiredFieldKeys _,
          KvAnswer.Failed _,
          KvAnswer.Committed _,
          KvAnswer.OpFailed _,
          KvAnswer.KeyReserved _ -> {}
    }
  }

  private void onUnknownOutcome(Call call, int balancerIndex, int attempt) {
    if (call.identity() != null && attempt < MAX_ATTEMPTS) {
      // The operation stays open, but a later rejection no longer proves that it had no effect.
      record(call, Recorder.Pending::markInDoubt);
      attempt(call, balancerIndex + 1, attempt + 1);
      return;
    }
    // The command may still take effect later.
    if (call.identity() != null && unknownSeq == 0) {
      unknownSeq = seq;
    }
    end(call, Recorder.Pending::indeterminate);
  }

  private static void record(Call call, Consumer<Recorder.Pending> update) {
    Recorder.Pending pending = call.pending();
    if (pending != null) {
      update.accept(pending);
    }
  }

  private void end(Call call, Consumer<Recorder.Pending> recordOutcome) {
    record(call, recordOutcome);
    busy = false;
    scheduleNext();
  }
}
