package dev.flotilla.control.move;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.kv.v1.MoveQuery;
import dev.flotilla.proto.kv.v1.MoveResult;
import dev.flotilla.proto.kv.v1.SlotSize;
import dev.flotilla.proto.kv.v1.Survey;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Prepares a move (slot migration). The preparation checks the clock skew between the source and
 * target groups, surveys (measures) the candidate slots, and keeps as many as fit the size limit.
 */
final class MovePreparation {
  /**
   * The maximum clock skew. If the target's clock is ahead, keys expire early there. If it is
   * behind, the target takes over the slots only once its clock has caught up.
   */
  private static final long MAX_SKEW_MILLIS = 200;

  /** Bounds the survey of a slot that grows as fast as it is read. */
  private static final int MAX_SURVEY_STEPS = 16_384;

  private final MoveContext context;

  private final MoveCalls calls;

  private final Move proposed;
  private List<Integer> slots;
  private ByteString cursor = ByteString.EMPTY;
  private int surveySteps;

  /** The size so far of the slot that is being surveyed. */
  private final SlotSize.Builder currentSlot = SlotSize.newBuilder();

  // The totals of the slots before the current one.
  private long keys;
  private long bytes;

  private MovePreparation(MoveContext context, Move proposed) {
    this.context = context;
    this.calls = context.calls();
    this.proposed = proposed;
    this.slots = proposed.getSlotsList();
  }

  /** Returns the move, reduced to a prefix of its slots and annotated with their size. */
  static CompletableFuture<Move> prepare(MoveContext context, Move proposed) {
    MovePreparation preparation = new MovePreparation(context, proposed);
    return preparation.compareClocks().thenCompose(_ -> preparation.measure());
  }

  private CompletableFuture<Long> compareClocks() {
    long startNanos = context.timers().nanoTime();
    return clockOf(proposed.getSource())
        .thenCombine(
            clockOf(proposed.getTarget()),
            (source, target) -> {
              long elapsed =
                  TimeUnit.NANOSECONDS.toMillis(context.timers().nanoTime() - startNanos);
              long skew = Math.abs(source - target) - elapsed;
              if (skew > MAX_SKEW_MILLIS) {
                throw new MoveFailure(
                    "the clocks of %s and %s differ by %s ms; at most %s are allowed"
                        .formatted(
                            calls.name(proposed.getSource()),
                            calls.name(proposed.getTarget()),
                            skew,
                            MAX_SKEW_MILLIS));
              }
              return skew;
            });
  }

  /** Reads a group's wall clock with a survey of no slots. The move has no id yet (0). */
  private CompletableFuture<Long> clockOf(int group) {
    return calls
        .query(
            group,
            0,
            MoveQuery.newBuilder().setSurvey(Survey.getDefaultInstance()),
            /* isBackground= */ false)
        .thenApply(result -> calls.requireOk(group, result).getClockMillis());
  }

  private CompletableFuture<Move> measure() {
    return Timers.repeatUntilDone(
            () -> calls.measureSlots(proposed, 0, slots, cursor).thenCompose(this::onSurveyResult))
        .thenApply(_ ->
            proposed.toBuilder()
                .clearSlots()
                .addAllSlots(slots)
                .setKeys(keys + currentSlot.getKeys())
                .setBytes(bytes + currentSlot.getBytes())
                .build());
  }

  private CompletableFuture<Boolean> onSurveyResult(MoveResult result) {
    long maxBytes = context.rateEstimator().maxBytes(calls.stepScale());
    for (SlotSize size : calls.requireOk(proposed.getSource(), result).getSizesList()) {
      if (size.getSlot() != currentSlot.getSlot()) {
        keys += currentSlot.getKeys();
        bytes += currentSlot.getBytes();
        currentSlot.clear().setSlot(size.getSlot());
      }
      currentSlot
          .setKeys(currentSlot.getKeys() + size.getKeys())
          .setBytes(currentSlot.getBytes() + size.getBytes());
      if (bytes > 0 && bytes + currentSlot.getBytes() > maxBytes) {
        slots = slots.subList(0, slots.indexOf(size.getSlot()));
        currentSlot.clear();
        return completedFuture(true);
      }
    }
    cursor = result.getNext();
    return completedFuture(cursor.isEmpty() || ++surveySteps == MAX_SURVEY_STEPS);
  }
}
