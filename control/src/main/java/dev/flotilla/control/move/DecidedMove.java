package dev.flotilla.control.move;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.control.v1.MovePhase;
import dev.flotilla.proto.kv.v1.Abort;
import dev.flotilla.proto.kv.v1.Activate;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.MoveResult;
import dev.flotilla.proto.kv.v1.MoveStatus;
import dev.flotilla.proto.kv.v1.Release;
import dev.flotilla.proto.kv.v1.Trim;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes a move whose commit or abort has been recorded in the metadata group, like the second
 * phase of a two-phase commit. Both groups are notified, and the group that does not own the slots
 * trims (deletes) its copy. The decision is irreversible, so every step is retried until it
 * succeeds, or until another leader of the metadata group has finished the move.
 */
final class DecidedMove {
  private static final Logger LOG = LoggerFactory.getLogger(DecidedMove.class);
  private static final long MAX_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /**
   * How long a step must keep failing before the error is stored in the move's record in the
   * metadata group. This is also the minimum interval between such updates.
   */
  private static final long REPORT_NANOS = TimeUnit.SECONDS.toNanos(3);

  /**
   * The delay before the digests of the source's records and of the target's copy are compared
   * again after a mismatch. If only the replica that leads the source group has wrong records, the
   * digests match once another replica leads.
   */
  private static final long REVERIFY_DELAY_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final MoveContext context;

  private final MoveCalls calls;
  private final Move move;
  private ByteString cursor = ByteString.EMPTY;
  private long digest;
  private String reportedProblem = "";
  private CompletableFuture<?> pendingReport = completedFuture(true);

  DecidedMove(MoveContext context, Move decided) {
    this.context = context;
    this.calls = context.calls();
    this.move = decided;
  }

  /**
   * Runs the remaining steps, calling {@code onSlotsAvailable} when a group serves the slots again.
   * The future completes when only the move's metadata record is left to clean up.
   */
  CompletableFuture<?> run(Runnable onSlotsAvailable) {
    int source = move.getSource();
    int target = move.getTarget();
    if (move.getPhase() == MovePhase.MOVE_PHASE_ABORTED) {
      return CompletableFuture.allOf(
          sendUntilApplied(source, newCommand().setAbort(Abort.newBuilder()))
              .thenRun(onSlotsAvailable),
          sendUntilApplied(target, newCommand().setAbort(Abort.newBuilder().setIncoming(true)))
              .thenCompose(_ -> trim(target)));
    }
    // The source checks its data against the digest of the copied records, unless that digest is
    // unknown because the move's record was rebuilt after the metadata group lost its data.
    Activate.Builder activate = Activate.newBuilder().setEpoch(move.getEpoch()).setSource(source);
    return CompletableFuture.allOf(
            sendUntilApplied(target, newCommand().setActivate(activate)).thenRun(onSlotsAvailable),
            sendUntilApplied(
                source, newCommand().setRelease(Release.newBuilder().setEpoch(move.getEpoch()))))
        .thenCompose(
            _ -> move.getDigestLost() ? completedFuture(null) : retryUntilDone(this::verify))
        .thenCompose(_ -> {
          // Two concurrent trim loops keep an idle source busy while a response is in transit.
          CompletableFuture<@Nullable Void> first = trim(source);
          return move.getKeys() > context.settings().deleteBatchRecords()
              ? CompletableFuture.allOf(first, trim(source))
              : first;
        });
  }

  private static MoveCommand.Builder newCommand() {
    return MoveCommand.newBuilder();
  }

  private CompletableFuture<@Nullable Void> sendUntilApplied(int group, MoveCommand.Builder step) {
    return retryUntilDone(() ->
        calls
            .command(group, move.getId(), step, /* isBackground= */ false)
            .thenApply(result -> {
              if (!isAlreadyDone(result)) {
                calls.requireOk(group, result);
              }
              return true;
            }));
  }

  /** Returns whether the group is already past this step or this move. */
  private static boolean isAlreadyDone(MoveResult result) {
    return result.getStatus() == MoveStatus.MOVE_STATUS_PAST;
  }

  /**
   * Runs one step of checking that the data which the source is about to delete has the digest that
   * the target accepted. Completes with true once the digests match.
   */
  private CompletableFuture<Boolean> verify() {
    int source = move.getSource();
    return calls
        .measureSlots(move, move.getId(), move.getSlotsList(), cursor)
        .thenCompose(result -> {
          if (isAlreadyDone(result)) {
            // An earlier leader of the metadata group has already compared the digests.
            return completedFuture(true);
          }
          digest += calls.requireOk(source, result).getDigest();
          cursor = result.getNext();
          if (!cursor.isEmpty()) {
            return completedFuture(false);
          }
          if (digest == move.getDigest()) {
            return completedFuture(true);
          }
          digest = 0;
          report(calls.name(source) + " keeps the moved slots: they differ from what was copied");
          return context.timers().sleep(REVERIFY_DELAY_NANOS).thenApply(_ -> false);
        });
  }

  private CompletableFuture<@Nullable Void> trim(int group) {
    int records = context.settings().deleteBatchRecords() * calls.stepScale();
    MoveCommand.Builder trim = newCommand().setTrim(Trim.newBuilder().setMaxRecords(records));
    return retryUntilDone(() ->
        calls
            .command(group, move.getId(), trim, /* isBackground= */ true)
            .thenApply(result -> calls.requireOk(group, result).getTrimmed()));
  }

  /** Repeats the step, with backoff after failures, until it yields true or the move has ended. */
  private CompletableFuture<@Nullable Void> retryUntilDone(
      Supplier<CompletableFuture<Boolean>> step) {
    Timers timers = context.timers();
    var retries =
        new Object() {
          int failures;
          long sinceNanos = timers.nanoTime();
        };
    return Timers.repeatUntilDone(() -> {
      if (context.moveRecords().current(move).isEmpty()) {
        return completedFuture(true);
      }
      if (retries.failures == 0) {
        retries.sinceNanos = timers.nanoTime();
      }
      return step.get()
          .thenApply(done -> {
            retries.failures = 0;
            return done;
          })
          .exceptionallyCompose(failure -> {
            if (timers.nanoTime() - retries.sinceNanos >= REPORT_NANOS) {
              retries.sinceNanos = timers.nanoTime();
              report(MoveFailure.of(failure).reason());
            }
            return timers
                .sleep(timers.backoffNanos(retries.failures++, MAX_BACKOFF_NANOS))
                .thenApply(_ -> false);
          });
    });
  }

  private void report(String problem) {
    if (!problem.equals(reportedProblem) && pendingReport.isDone()) {
      reportedProblem = problem;
      LOG.warn("event=move-stuck id={} why=\"{}\"", move.getId(), problem);
      pendingReport = context.moveRecords().recordProblem(move, problem);
    }
  }
}
