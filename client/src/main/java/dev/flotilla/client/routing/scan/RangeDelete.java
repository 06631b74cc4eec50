package dev.flotilla.client.routing.scan;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Delete;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the sharded keys (as opposed to etcd's keys) of a range in bounded steps: it lists a page
 * of keys, and sends an ordinary delete for each. So every delete follows its slot through a
 * migration, takes effect once, and is counted once, and watches, caches and quotas need no special
 * case.
 *
 * <p>The deletes are sent in batches, to all groups in parallel. Clients that watch the keys could
 * not keep up with that rate, so the steps are throttled if a listed page reports such watchers.
 *
 * <p>A key that exists throughout is deleted. A key that is written meanwhile may stay.
 */
public final class RangeDelete {
  public static final int MAX_STEP_KEYS = 1_000;

  /** The limit on concurrent unbatched deletes, well below the router's limit for one group. */
  private static final int MAX_IN_FLIGHT = 250;

  /**
   * The limit on concurrent batched deletes per group. With three or more groups, a step needs only
   * one round of commits.
   */
  private static final int MAX_BATCHED_IN_FLIGHT = 500;

  /** The throttled rate of watch messages. A watcher that reads this fast never falls behind. */
  private static final int WATCHED_MESSAGES_PER_SECOND = 10_000;

  private final KvService service;
  private final PagedScan scanner;
  private final RouterEnvironment.Ticker ticker;
  private final RouterEnvironment.Timer timer;

  public RangeDelete(
      KvService service,
      PagedScan scanner,
      RouterEnvironment.Ticker ticker,
      RouterEnvironment.Timer timer) {
    this.service = service;
    this.scanner = scanner;
    this.ticker = ticker;
    this.timer = timer;
  }

  /** Creates a deletion that lists keys by querying each group through {@code router}. */
  public RangeDelete(
      KvService router, RouterEnvironment.Ticker ticker, RouterEnvironment.Timer timer) {
    this(router, new MergingScan(router, ticker, timer), ticker, timer);
  }

  /**
   * The state of a deletion between two steps.
   *
   * @param deleted the number of existing keys deleted in all steps so far
   * @param remaining the range that is left, or null when the deletion is complete
   * @param cause the failure of a request in the last step, or null if there was none
   * @param prefetched the first page of {@code remaining}, if the last step has already requested
   *     it
   */
  public record Progress(
      long deleted,
      @Nullable KeyInterval remaining,
      KvAnswer.@Nullable Failed cause,
      @Nullable CompletableFuture<KvAnswer> prefetched) {
    public Progress(long deleted, @Nullable KeyInterval remaining) {
      this(deleted, remaining, null, null);
    }

    public static Progress start(KeyInterval range) {
      return new Progress(0, range);
    }

    public boolean isDone() {
      return remaining == null || cause != null;
    }

    public Progress failed(KvAnswer.Failed request) {
      return new Progress(deleted, remaining, request, null);
    }

    /**
     * Returns the whole delete's error, if any. It is "not applied" only if nothing was deleted.
     */
    public KvAnswer.@Nullable Failed failure() {
      if (cause == null || (deleted == 0 && !cause.outcome().isUnknown())) {
        return cause;
      }
      String message =
          "at least %d keys were deleted and more may remain, so repeat the request: %s"
              .formatted(deleted, cause.message());
      return new KvAnswer.Failed(
          cause.group(), cause.term(), FailureCode.TIMEOUT, OutcomeCode.UNKNOWN, message);
    }
  }

  /**
   * Deletes the next 1 to {@link #MAX_STEP_KEYS} keys, for a caller that takes a single step. The
   * options apply to each request. The future always completes normally.
   */
  public CompletableFuture<Progress> step(Progress before, int limit, CallOptions options) {
    return step(before, limit, options, /* prefetches= */ false);
  }

  /** Takes a full step, and meanwhile lists the keys of the following one. */
  public CompletableFuture<Progress> stepAndPrefetch(Progress before, CallOptions options) {
    return step(before, MAX_STEP_KEYS, options, /* prefetches= */ true);
  }

  private CompletableFuture<Progress> step(
      Progress before, int limit, CallOptions options, boolean prefetches) {
    KeyInterval range = before.remaining;
    if (range == null) {
      return CompletableFuture.completedFuture(before);
    }
    long startNanos = ticker.nanoTime();
    return Objects.requireNonNullElseGet(before.prefetched, () -> list(range, limit, options))
        .thenCompose(answer -> {
          if (answer instanceof KvAnswer.Failed failed) {
            // A prefetched failure dates from the previous step, and may be outdated if this step
            // is a retry, so list again.
            return before.prefetched == null
                ? CompletableFuture.completedFuture(before.failed(failed))
                : step(new Progress(before.deleted, range), limit, options, prefetches);
          }
          KvAnswer.Keys page = (KvAnswer.Keys) answer;
          ByteString next = page.next();
          KeyInterval remaining = next == null ? null : range.startingAt(next);
          CompletableFuture<KvAnswer> prefetched =
              prefetches && remaining != null ? list(remaining, limit, options) : null;
          return (service.combinesWrites(options)
                  ? deleteByGroup(page.keys(), options)
                  : delete(page.keys(), /* batches= */ false, options))
              .thenCompose(deleted -> {
                long total = before.deleted + deleted.keys;
                return deleted.failure == null
                    ? throttle(new Progress(total, remaining, null, prefetched), page, startNanos)
                    : CompletableFuture.completedFuture(
                        new Progress(total, range).failed(deleted.failure));
              });
        });
  }

  private CompletableFuture<KvAnswer> list(KeyInterval range, int limit, CallOptions options) {
    return scanner.page(
        KvRequest.Scan.names(range, limit).withBackground(BackgroundKind.BULK_WRITE), options);
  }

  /** Delays the end of a step until a watcher has had the time to read its messages. */
  private CompletableFuture<Progress> throttle(
      Progress after, KvAnswer.Keys page, long startNanos) {
    long messages = (long) page.keys().size() * page.messagesPerDelete();
    long stepNanos = TimeUnit.SECONDS.toNanos(messages) / WATCHED_MESSAGES_PER_SECOND;
    long leftNanos = stepNanos - (ticker.nanoTime() - startNanos);
    if (leftNanos <= 0 || after.isDone()) {
      return CompletableFuture.completedFuture(after);
    }
    CompletableFuture<Progress> delayed = new CompletableFuture<>();
    timer.after(leftNanos, () -> delayed.complete(after));
    return delayed;
  }

  private CompletableFuture<DeleteResult> deleteByGroup(
      List<KvAnswer.Key> keys, CallOptions options) {
    SlotTable slots = service.slots();
    Map<Integer, List<KvAnswer.Key>> byGroup = new TreeMap<>();
    for (KvAnswer.Key key : keys) {
      byGroup
          .computeIfAbsent(slots.groupOf(Slots.of(key.name())), unused -> new ArrayList<>())
          .add(key);
    }
    CompletableFuture<DeleteResult> all = CompletableFuture.completedFuture(DeleteResult.NONE);
    for (List<KvAnswer.Key> groupKeys : byGroup.values()) {
      all = all.thenCombine(delete(groupKeys, /* batches= */ true, options), DeleteResult::plus);
    }
    return all;
  }

  /**
   * Deletes keys with bounded concurrency. The bound applies to batches too, because a slot
   * migration or a full disk splits them into single requests.
   */
  private CompletableFuture<DeleteResult> delete(
      List<KvAnswer.Key> keys, boolean batches, CallOptions options) {
    List<KvRequest.Write> deletes =
        keys.stream()
            .limit(batches ? MAX_BATCHED_IN_FLIGHT : MAX_IN_FLIGHT)
            .map(key -> Command.newBuilder().setDelete(Delete.newBuilder().setKey(key.name())))
            .map(delete -> new KvRequest.Write(delete.build(), BackgroundKind.BULK_WRITE))
            .toList();
    List<CompletableFuture<KvAnswer>> answers =
        batches
            ? service.executeAll(deletes, options)
            : deletes.stream().map(delete -> service.execute(delete, options)).toList();
    List<KvAnswer.Key> remaining = keys.subList(deletes.size(), keys.size());
    return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
        .thenCompose(ignored -> {
          DeleteResult first =
              answers.stream()
                  .map(answer -> DeleteResult.of(answer.join()))
                  .reduce(DeleteResult.NONE, DeleteResult::plus);
          return remaining.isEmpty() || first.failure != null
              ? CompletableFuture.completedFuture(first)
              : delete(remaining, batches, options).thenApply(first::plus);
        });
  }

  /** The result of some deletes. A failure with an unknown outcome takes precedence over others. */
  private record DeleteResult(long keys, KvAnswer.@Nullable Failed failure) {
    static final DeleteResult NONE = new DeleteResult(0, null);

    static DeleteResult of(KvAnswer answer) {
      return new DeleteResult(
          answer instanceof KvAnswer.Written written && written.existed() ? 1 : 0,
          answer instanceof KvAnswer.Failed failed ? failed : null);
    }

    DeleteResult plus(DeleteResult other) {
      boolean otherWins =
          failure == null || (other.failure != null && other.failure.outcome().isUnknown());
      return new DeleteResult(keys + other.keys, otherWins ? other.failure : failure);
    }
  }
}
