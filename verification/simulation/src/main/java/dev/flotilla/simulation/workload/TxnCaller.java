package dev.flotilla.simulation.workload;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.CallOptions.CallerIdentity;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.history.RecordedTransaction.TxnOutcome;
import dev.flotilla.simulation.world.Balancer;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests of one simulated transactional client. A balancer's router, which forwards
 * requests to group leaders, normally assigns the sequence numbers that deduplicate writes. If the
 * client assigns them itself, it also retries through other balancers, sends some requests to two
 * balancers concurrently, and resends some long after they completed. All responses to one request
 * must agree.
 */
final class TxnCaller {
  /**
   * The timeouts to choose from. Most are shorter than the time for which a crashed coordinator's
   * locks remain, so a client that meets such a lock usually gives up and continues with other
   * requests.
   */
  private static final List<Integer> TIMEOUT_MILLIS =
      List.of(30, 30, 60, 60, 60, 60, 120, 120, 120, 120, 250, 250, 250, 500, 1_000, 5_000);

  /** How long after a request's timeout the client stops waiting for the balancer's response. */
  private static final int GRACE_MILLIS = 300;

  private static final int MAX_ATTEMPTS = 3;
  private static final int DUPLICATE_ONE_IN = 4;
  private static final int RESEND_ONE_IN = 8;
  private static final int MAX_RESEND_DELAY_MILLIS = 1_500;

  /**
   * The outcome of a request.
   *
   * @param answer the response if the request committed, and otherwise null
   */
  record Result(TxnOutcome outcome, @Nullable KvAnswer answer) {}

  final SplittableRandom random;
  private final World world;
  private final boolean assignsOwnSeq;
  private final long id;
  private long seq;
  private boolean stopped;
  private int inFlight;

  TxnCaller(World world, WorkloadPlan plan, SplittableRandom random) {
    this.world = world;
    this.random = random;
    this.assignsOwnSeq = random.nextInt(100) < plan.ownSequenceNumbersPercent();
    this.id = random.nextLong() | 1;
  }

  /** Stops resending completed requests. */
  void stop() {
    stopped = true;
  }

  boolean isIdle() {
    return inFlight == 0;
  }

  void send(KvRequest request, Consumer<Result> done) {
    // The id fills both halves of the 128-bit client id, and the 0 acknowledges no earlier
    // response.
    CallerIdentity identity =
        assignsOwnSeq && request.isWrite() ? new CallerIdentity(id, id, ++seq, 0) : null;
    Call call = new Call(request, identity, done);
    call.send();
    if (identity != null && random.nextInt(DUPLICATE_ONE_IN) == 0) {
      // Send the same sequence number through a second router concurrently.
      world.coverage().hit(CoverageMark.NUMBER_AT_TWO_ROUTERS);
      call.send();
    }
  }

  private final class Call {
    private final KvRequest request;
    private final @Nullable CallerIdentity identity;
    private final Consumer<Result> done;
    private int balancer = random.nextInt(world.balancers().size());
    private int attempts;
    private int pendingAttempts;
    private boolean inDoubt;

    /**
     * The first definitive response from a group. Failures are not kept, because each applies only
     * to its own attempt.
     */
    private @Nullable KvAnswer firstResponse;

    Call(KvRequest request, @Nullable CallerIdentity identity, Consumer<Result> done) {
      this.request = request;
      this.identity = identity;
      this.done = done;
    }

    void send() {
      attempts++;
      pendingAttempts++;
      inFlight++;
      Balancer to = world.balancers().get(balancer++ % world.balancers().size());
      int millis = TIMEOUT_MILLIS.get(random.nextInt(TIMEOUT_MILLIS.size()));
      CallOptions options = new CallOptions(millis * 1_000_000L, identity);
      // Handle the response as a separate event, because a future would swallow the exception that
      // reports a violated invariant. The last callback runs if no response arrives in time.
      to.<KvAnswer>call(
          reply -> to.router().execute(request, options).thenAccept(reply),
          millis + GRACE_MILLIS,
          response -> world.timeline().after(0, () -> onResponse(response)),
          () -> onFailure(/* unknown= */ true));
    }

    private void onResponse(KvAnswer response) {
      world
          .trace()
          .event(0, request.op().text(), response.outcome().ordinal(), response.group(), attempts);
      KvAnswer cause = response instanceof KvAnswer.OpFailed failed ? failed.cause() : response;
      if (cause instanceof KvAnswer.Failed failed) {
        if (!failed.code().retryable() && failed.code() != FailureCode.SESSION_EXPIRED) {
          throw new Violation("valid requests are accepted", request + " got " + response);
        }
        world
            .coverage()
            .hitIf(failed.code() == FailureCode.KEY_LOCKED, CoverageMark.LOCKED_UNTIL_DEADLINE);
        onFailure(failed.outcome().isUnknown());
        return;
      }
      pendingAttempts--;
      inFlight--;
      if (firstResponse == null) {
        firstResponse = response;
        maybeResendLater();
        boolean applied = response.outcome() == KvAnswer.OutcomeCode.APPLIED;
        done.accept(
            applied
                ? new Result(TxnOutcome.COMMITTED, response)
                : new Result(TxnOutcome.REFUSED, null));
      } else if (!comparableContent(firstResponse).equals(comparableContent(response))) {
        throw new Violation(
            "all tries of a number get one answer", firstResponse + " and " + response);
      }
    }

    /**
     * Returns what all responses to the request must share. For an outcome-only transaction, the
     * group remembers just whether it committed, so a retry gets no results.
     */
    private Object comparableContent(KvAnswer response) {
      return switch (response) {
        case KvAnswer.Committed _ when request instanceof KvRequest.Txn txn && txn.outcomeOnly() ->
            response.outcome();
        case KvAnswer.Committed committed -> committed.results();
        case KvAnswer.OpFailed failed -> failed.op();
        default -> response.outcome();
      };
    }

    private void maybeResendLater() {
      if (identity != null && random.nextInt(RESEND_ONE_IN) == 0) {
        world.afterMillis(
            random.nextInt(MAX_RESEND_DELAY_MILLIS),
            () -> {
              if (!stopped) {
                send();
              }
            });
      }
    }

    private void onFailure(boolean unknown) {
      pendingAttempts--;
      inFlight--;
      inDoubt |= unknown;
      if (firstResponse != null || pendingAttempts > 0) {
        return;
      }
      if (inDoubt && identity != null && attempts < MAX_ATTEMPTS) {
        send();
      } else {
        world.coverage().hitIf(inDoubt && request.isWrite(), CoverageMark.TXN_OUTCOME_UNKNOWN);
        done.accept(new Result(inDoubt ? TxnOutcome.UNKNOWN : TxnOutcome.REFUSED, null));
      }
    }
  }
}
