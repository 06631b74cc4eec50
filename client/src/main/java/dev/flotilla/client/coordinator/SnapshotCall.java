package dev.flotilla.client.coordinator;

import dev.flotilla.client.routing.call.StepRouter;
import dev.flotilla.client.routing.request.GroupAnswer;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.Failed;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.RetryReason;
import dev.flotilla.client.routing.request.StepAnswer;
import dev.flotilla.client.routing.request.StepRequest;
import dev.flotilla.common.operation.TxnLimits;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Snapshot;
import dev.flotilla.proto.kv.v1.Status;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Reads a consistent snapshot across groups by double collect, without writing to any log. The
 * first round reads all groups, and the second rereads the keys' version stamps. If the stamps are
 * equal and no key had a write lock, all values were current between the two rounds. A single group
 * needs only one round.
 *
 * <p>Each round begins after all responses of the previous round, so the fields need no lock.
 */
final class SnapshotCall {
  private static final int MAX_FAILURES = 2;

  /** The number of sub-records that usually fit in a small response, at about 2 KiB each. */
  private static final int MAX_INLINE_SUB_RECORDS = 8;

  /**
   * How long to retry locked keys before falling back to a locking read. Most locks end sooner, but
   * a contended key may never be free when a read arrives.
   */
  static final long MAX_LOCK_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final StepRouter router;

  private final TxnPlan plan;

  private final TxnDeadline deadline;

  private final long startNanos;
  private int failures;

  private int valueBytes;

  SnapshotCall(StepRouter router, TxnPlan plan, TxnDeadline deadline) {
    this.router = router;
    this.plan = plan;
    this.deadline = deadline;
    this.startNanos = router.now();
    this.valueBytes = initialValueLimit(plan.ops(), plan.valueLimit());
  }

  /**
   * Returns the limit on value bytes to try first; a read that exceeds it is repeated with {@code
   * limit}. A low limit comes first because it usually suffices, and because nodes serve only a few
   * requests with a high limit at a time.
   */
  static int initialValueLimit(List<Command> reads, int limit) {
    long subRecords = 0;
    for (Command read : reads) {
      subRecords += read.getRead().getPartsCount();
    }
    return subRecords > MAX_INLINE_SUB_RECORDS
        ? limit
        : Math.min(limit, KvRequest.SMALL_RESPONSE_BYTES);
  }

  /**
   * Runs the read. The future is empty if the keys must be read with locks, and fails if a response
   * does not match its request.
   */
  CompletableFuture<Optional<KvAnswer>> run() {
    List<TxnPart> parts = plan.parts(router.slots());
    return runRound(
        parts,
        /* stampsOnly= */ false,
        first ->
            parts.size() == 1
                ? buildAnswer(parts, first)
                : runRound(parts, /* stampsOnly= */ true, second -> compare(parts, first, second)));
  }

  /** Sends each group a step for its part, and continues with {@code next} if all succeed. */
  private CompletableFuture<Optional<KvAnswer>> runRound(
      List<TxnPart> parts,
      boolean stampsOnly,
      Function<List<StepAnswer>, CompletableFuture<Optional<KvAnswer>>> next) {
    List<CompletableFuture<GroupAnswer>> sent =
        parts.stream().map(part -> send(part, stampsOnly)).toList();
    return CompletableFuture.allOf(sent.toArray(CompletableFuture[]::new))
        .thenCompose(unused -> {
          List<GroupAnswer> answers = sent.stream().map(CompletableFuture::join).toList();
          for (GroupAnswer answer : answers) {
            if (answer instanceof Failed failed) {
              return end(failed);
            }
          }
          List<StepAnswer> read = answers.stream().map(StepAnswer.class::cast).toList();
          return read.stream()
              .filter(answer -> !answer.isOk())
              .min(Comparator.comparing(answer -> answer.retryReason() != null))
              .map(this::onReadFailure)
              .orElseGet(() -> next.apply(read));
        });
  }

  private CompletableFuture<GroupAnswer> send(TxnPart part, boolean stampsOnly) {
    Snapshot.Builder snapshot =
        Snapshot.newBuilder()
            .setPart(part.message().setMaxValueBytes(valueBytes))
            .setStampsOnly(stampsOnly);
    if (!stampsOnly) {
      plan.withReservation(snapshot);
    }
    // Many results make a response large even without values.
    boolean largeResponse =
        part.positions().size() > TxnLimits.MAX_STORED_RESULTS
            || (!stampsOnly && valueBytes > KvRequest.SMALL_RESPONSE_BYTES);
    return deadline.send(StepRequest.of(snapshot, part.firstSlot(), largeResponse));
  }

  private CompletableFuture<Optional<KvAnswer>> onReadFailure(StepAnswer answer) {
    RetryReason retryReason = answer.retryReason();
    if (retryReason != null) {
      deadline.recordRejection(answer, retryReason);
      long maxNanos = MAX_LOCK_WAIT_NANOS + Coordinator.ATTEMPT_ROUND_TRIPS * router.wanRttNanos();
      if (retryReason == RetryReason.KEY_LOCKED && router.now() - startNanos >= maxNanos) {
        return fallBackToLocks();
      }
      return deadline
          .backOff()
          .thenCompose(hasTime -> hasTime ? run() : end(plan.blockedFailure(answer, retryReason)));
    }
    if (answer.result().getStatus() == Status.STATUS_VALUE_TOO_LARGE
        && valueBytes < plan.valueLimit()) {
      valueBytes = plan.valueLimit();
      return run();
    }
    // The whole snapshot fails, and the failure is linearized at this group's read.
    return end(new TxnResults(plan).failureAnswer(answer));
  }

  private CompletableFuture<Optional<KvAnswer>> compare(
      List<TxnPart> parts, List<StepAnswer> first, List<StepAnswer> second) {
    boolean unchanged =
        IntStream.range(0, parts.size())
            .allMatch(i -> first.get(i).stamps().equals(second.get(i).stamps()));
    if (unchanged) {
      return buildAnswer(parts, first);
    }
    failures++;
    return failures < MAX_FAILURES ? run() : fallBackToLocks();
  }

  private CompletableFuture<Optional<KvAnswer>> buildAnswer(
      List<TxnPart> parts, List<StepAnswer> read) {
    TxnResults results = new TxnResults(plan);
    for (int i = 0; i < parts.size(); i++) {
      results.add(parts.get(i), read.get(i).result().getResultsList());
    }
    return end(results.snapshotAnswer(read.getFirst()));
  }

  private static CompletableFuture<Optional<KvAnswer>> end(KvAnswer answer) {
    return CompletableFuture.completedFuture(Optional.of(answer));
  }

  private static CompletableFuture<Optional<KvAnswer>> fallBackToLocks() {
    return CompletableFuture.completedFuture(Optional.empty());
  }
}
