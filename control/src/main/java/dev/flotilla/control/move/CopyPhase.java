package dev.flotilla.control.move;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.flotilla.proto.control.v1.Move;
import dev.flotilla.proto.kv.v1.Export;
import dev.flotilla.proto.kv.v1.Freeze;
import dev.flotilla.proto.kv.v1.ImportPage;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.MoveQuery;
import dev.flotilla.proto.kv.v1.MoveResult;
import dev.flotilla.proto.kv.v1.MoveStatus;
import dev.flotilla.proto.kv.v1.Page;
import dev.flotilla.proto.kv.v1.Seal;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The copy phase of a move (slot migration), which uses iterative pre-copy. Pages of records are
 * exported from the source group and imported into the target group. An initial scan covers all
 * records, and further pages carry the backlog (the records that clients have changed since) until
 * that is small. The source then freezes the slots (blocks requests for them), and the last page
 * carries the seal, a digest with which the target verifies its copy. Any error fails the whole
 * phase.
 */
final class CopyPhase {
  private static final long FLUSH_PAUSE_MILLIS = 5;

  /** The maximum number of imports that may be in flight while the next page is exported. */
  private static final int MAX_PENDING_IMPORTS = 2;

  /** A larger page is fully imported before the next export, or its copies could fill the heap. */
  private static final int MAX_PIPELINED_PAGE_BYTES = 1 << 20;

  /** After this many consecutive pages without a smaller backlog, the copy does not converge. */
  private static final int MAX_STALLS = 8;

  /** The pages by which the slots may exceed their estimate before they count as growing. */
  private static final int SLACK_PAGES = 16;

  /**
   * The number of network round trips during a freeze. The freeze command, the last export and its
   * import each need one to a leader and one from the leader to a majority.
   */
  private static final int SEAL_ROUND_TRIPS = 6;

  /**
   * The round-trip time for which a page grows by one configured page size. Only one page is
   * transferred per round trip, so high-latency links need larger pages.
   */
  private static final long ROUND_TRIP_NANOS_PER_PAGE = TimeUnit.MILLISECONDS.toNanos(20);

  private static final int MAX_PAGE_SCALE = 4;

  private final MoveContext context;
  private final MoveCalls calls;
  private final Move move;
  private final AttemptLimits limits;
  private final CompletableFuture<?> slotsAvailable;
  private final CompletableFuture<Seal> sealed = new CompletableFuture<>();

  /** The pending imports, which complete in order. */
  private final Deque<CompletableFuture<MoveResult>> imports = new ArrayDeque<>();

  private long pages;
  private long copiedBytes;
  private boolean scanComplete;
  private boolean freezePermitRequested;
  private long smallestBacklog = Long.MAX_VALUE;
  private int stalls;
  private OptionalLong frozenAtNanos = OptionalLong.empty();

  /** {@code slotsAvailable} completes when the move is decided and its slots are served again. */
  CopyPhase(
      MoveContext context, Move move, AttemptLimits limits, CompletableFuture<?> slotsAvailable) {
    this.context = context;
    this.calls = context.calls();
    this.move = move;
    this.limits = limits;
    this.slotsAvailable = slotsAvailable;
  }

  /** Starts copying. The future completes when the target has accepted the seal. */
  CompletableFuture<Seal> run() {
    propagateFailure(
        Timers.repeatUntilDone(() -> sealed.isDone() ? completedFuture(true) : copyPage()));
    return sealed;
  }

  /** Returns when the freeze command was sent, or empty if it has not been sent. */
  OptionalLong frozenAtNanos() {
    return frozenAtNanos;
  }

  private void propagateFailure(CompletableFuture<?> step) {
    var _ =
        step.whenComplete((_, failure) -> {
          if (failure != null) {
            sealed.completeExceptionally(failure);
          }
        });
  }

  private CompletableFuture<Boolean> copyPage() {
    int pageBytes = scaleForLatency(context.settings().pageBytes());
    boolean isBackground = isBackground();
    Export.Builder export =
        Export.newBuilder()
            .addAllSlots(move.getSlotsList())
            .setPage(++pages)
            .setMaxBytes(isBackground && calls.wanRttNanos() == 0 ? pageBytes / 4 : pageBytes);
    return calls
        .query(
            move.getSource(), move.getId(), MoveQuery.newBuilder().setExport(export), isBackground)
        .thenCompose(result ->
            sealed.isDone()
                ? completedFuture(true)
                : onExported(calls.requireOk(move.getSource(), result)));
  }

  private int scaleForLatency(int bytes) {
    return bytes
        * (int) Math.min(1 + calls.wanRttNanos() / ROUND_TRIP_NANOS_PER_PAGE, MAX_PAGE_SCALE);
  }

  /**
   * Returns whether the next page is background work. Only the initial scan is, and only while the
   * slots are not growing quickly, because the later pages must outrun the clients' writes.
   */
  private boolean isBackground() {
    return !scanComplete && frozenAtNanos.isEmpty() && !hasGrown(2);
  }

  private boolean hasGrown(int factor) {
    return copiedBytes
        > factor * (move.getBytes() + (long) SLACK_PAGES * context.settings().pageBytes());
  }

  private CompletableFuture<Boolean> onExported(MoveResult result) {
    Page page = result.getPage();
    CompletableFuture<MoveResult> imported = importInOrder(page);
    if (page.hasSeal()) {
      return imported.thenApply(_ -> {
        sealed.complete(page.getSeal());
        return true;
      });
    }
    copiedBytes += page.getRecords().size();
    scanComplete = result.getScanned();
    CompletableFuture<?> oldest =
        imports.size() > MAX_PENDING_IMPORTS ? imports.remove() : completedFuture(true);
    CompletableFuture<?> capacity =
        page.getRecords().size() > MAX_PIPELINED_PAGE_BYTES ? imported : oldest;
    return capacity.thenCombine(beforeNextPage(result, imported), (_, _) -> false);
  }

  private CompletableFuture<?> beforeNextPage(MoveResult result, CompletableFuture<?> imported) {
    if (frozenAtNanos.isPresent() || (!scanComplete && !hasGrown(8))) {
      return completedFuture(true);
    }
    if (!freezePermitRequested) {
      freezePermitRequested = true;
      CompletableFuture<@Nullable Void> permit = context.freezePermit().acquire(slotsAvailable);
      if (!permit.isDone()) {
        // Only one move may freeze at a time. The backlog grows meanwhile, so another page follows.
        return permit;
      }
    }
    long backlog = result.getBacklogBytes();
    if (scanComplete && backlog <= scaleForLatency(context.settings().freezeBacklogBytes())) {
      return freeze(imported, limits.freezeNanos());
    }
    stalls = backlog < smallestBacklog ? 0 : stalls + 1;
    smallestBacklog = Math.min(smallestBacklog, backlog);
    if (scanComplete && stalls < MAX_STALLS) {
      return completedFuture(true);
    }
    if (move.getSlotsCount() > 1) {
      throw MoveFailure.tooBusy("the slots change faster than they are copied");
    }
    return freeze(imported, Math.max(limits.freezeNanos(), AttemptLimits.MAX_FREEZE_NANOS));
  }

  private CompletableFuture<?> freeze(CompletableFuture<?> imported, long workNanos) {
    long limitNanos = workNanos + SEAL_ROUND_TRIPS * calls.wanRttNanos();
    return imported
        // Only a commit or abort in the metadata group ends the freeze, so first check that the
        // group is up and has recorded neither. A newer driver may have taken over the move.
        .thenCompose(_ -> context.moveRecords().confirmUndecided(move))
        .thenCompose(undecided -> {
          if (!undecided || sealed.isDone()) {
            throw new MoveFailure("another driver has aborted the move");
          }
          frozenAtNanos = OptionalLong.of(context.timers().nanoTime());
          String timeoutMessage =
              "the handover would have held requests for more than "
                  + TimeUnit.NANOSECONDS.toMillis(limitNanos)
                  + " ms";
          context
              .timers()
              .after(
                  limitNanos,
                  () -> sealed.completeExceptionally(MoveFailure.tooBusy(timeoutMessage)));
          Freeze.Builder freeze = Freeze.newBuilder().addAllSlots(move.getSlotsList());
          return sendWhenDue(
              move.getSource(),
              MoveCommand.newBuilder().setFreeze(freeze),
              /* isBackground= */ false);
        })
        .thenApply(result -> calls.requireOk(move.getSource(), result));
  }

  /** Sends the page immediately, and resends it if it arrived before the previous page. */
  private CompletableFuture<MoveResult> importInOrder(Page page) {
    CompletableFuture<?> previous = imports.isEmpty() ? completedFuture(true) : imports.getLast();
    CompletableFuture<MoveResult> sent = send(page);
    CompletableFuture<MoveResult> imported =
        previous
            .thenCompose(_ -> sent)
            .thenCompose(result ->
                result.getStatus() == MoveStatus.MOVE_STATUS_OUT_OF_ORDER ? send(page) : sent)
            .thenApply(result -> calls.requireOk(move.getTarget(), result));
    propagateFailure(imported);
    imports.add(imported);
    return imported;
  }

  /**
   * Sends a page to the target. The seal includes the source's clock, and the target rejects it as
   * early while its own clock is behind, because a key that has expired at the source would
   * reappear there. The page is then resent until the target has caught up or the freeze has timed
   * out.
   */
  private CompletableFuture<MoveResult> send(Page page) {
    ImportPage.Builder step =
        ImportPage.newBuilder().addAllSlots(move.getSlotsList()).setPage(page);
    return sendWhenDue(
        move.getTarget(), MoveCommand.newBuilder().setImportPage(step), isBackground());
  }

  /**
   * Repeats a step while the group's clock is behind the seal, or a flush or a listing has locked
   * the group.
   */
  private CompletableFuture<MoveResult> sendWhenDue(
      int group, MoveCommand.Builder step, boolean isBackground) {
    return calls
        .command(group, move.getId(), step, isBackground)
        .thenCompose(result -> {
          if (result.getStatus() != MoveStatus.MOVE_STATUS_EARLY || sealed.isDone()) {
            return completedFuture(result);
          }
          long behindMillis =
              step.getImportPage().getPage().getSeal().getClockMillis() - result.getClockMillis();
          return context
              .timers()
              .sleep(
                  TimeUnit.MILLISECONDS.toNanos(
                      behindMillis > 0 ? behindMillis : FLUSH_PAUSE_MILLIS))
              .thenCompose(_ -> sendWhenDue(group, step, isBackground));
        });
  }
}
