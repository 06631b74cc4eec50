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
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.slot.Slots;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Deletes the sharded keys of a range in bounded steps: it lists a page of keys, and sends an
 * ordinary delete for each. So every delete follows its slot through a move, takes effect once, and
 * is counted once, and watches, caches and quotas need no special case.
 *
 * <p>A key that exists throughout is deleted. One that is written meanwhile may stay.
 */
public final class RangeDelete {
  public static final int MAX_STEP_KEYS = 1_000;

  /** Well below a group's limit of requests in flight, which other callers need too. */
  private static final int MAX_IN_FLIGHT = 250;

  /** A watcher that reads at this rate never falls behind a batched delete. */
  private static final int WATCHED_MESSAGES_PER_SECOND = 10_000;

  private final KvService service;
  private final PagedScan lists;

  /** Null if deletes are not batched. */
  private final @Nullable Throttle throttle;

  /** Sends each delete as a command of its own, which any service supports. */
  public RangeDelete(KvService service, PagedScan lists) {
    this(service, lists, null);
  }

  private RangeDelete(KvService service, PagedScan lists, @Nullable Throttle throttle) {
    this.service = service;
    this.lists = lists;
    this.throttle = throttle;
  }

  /**
   * Sends batches to all groups in parallel. That would overrun watchers, so it is throttled while
   * the groups report any. Below level 7 a group may not report them, so nothing is batched.
   */
  public static RangeDelete batched(
      KvService router, RouterEnvironment.Ticker ticker, RouterEnvironment.Timer timer) {
    return new RangeDelete(
        router, new MergingScan(router, ticker, timer), new Throttle(ticker, timer));
  }

  private record Throttle(RouterEnvironment.Ticker ticker, RouterEnvironment.Timer timer) {
    /** Delays the end of a step until a watcher has had the time to read its messages. */
    CompletableFuture<Progress> delay(Progress after, KvAnswer.Keys page, long startNanos) {
      long messages = (long) page.keys().size() * page.messagesPerDelete();
      long stepNanos = TimeUnit.SECONDS.toNanos(messages) / WATCHED_MESSAGES_PER_SECOND;
      long leftNanos = stepNanos - (ticker.nanoTime() - startNanos);
      if (leftNanos <= 0 || after.isOver()) {
        return CompletableFuture.completedFuture(after);
      }
      CompletableFuture<Progress> delayed = new CompletableFuture<>();
      timer.after(leftNanos, () -> delayed.complete(after));
      return delayed;
    }
  }

  /**
   * @param deleted keys that existed and were deleted, in all steps so far
   * @param rest the keys that have not been looked at; null = done
   * @param failure why it cannot go on; null = it can. It is "not applied" only if nothing was
   *     deleted
   */
  public record Progress(
      long deleted, @Nullable KeyInterval rest, KvAnswer.@Nullable Failed failure) {
    public static Progress start(KeyInterval range) {
      return new Progress(0, range, null);
    }

    public boolean isOver() {
      return rest == null || failure != null;
    }

    /** Ends the delete. Once it has had an effect, no error may claim that it had none. */
    public Progress failed(KvAnswer.Failed cause) {
      if (deleted == 0 && !cause.outcome().isUnknown()) {
        return new Progress(0, rest, cause);
      }
      String message =
          "at least %d keys were deleted and more may remain, so repeat the request: %s"
              .formatted(deleted, cause.message());
      return new Progress(
          deleted,
          rest,
          new KvAnswer.Failed(
              cause.group(), cause.term(), FailureCode.TIMEOUT, OutcomeCode.UNKNOWN, message));
    }
  }

  /**
   * Deletes the next keys. The future always completes normally.
   *
   * @param limit 1 to {@link #MAX_STEP_KEYS}
   * @param timeoutNanos of each request; 0 = the router's default
   */
  public CompletableFuture<Progress> step(Progress before, int limit, long timeoutNanos) {
    KeyInterval range = before.rest;
    if (range == null || before.failure != null) {
      return CompletableFuture.completedFuture(before);
    }
    CallOptions options = new CallOptions(timeoutNanos, null);
    long startNanos = throttle == null ? 0 : throttle.ticker.nanoTime();
    return lists
        .page(KvRequest.Scan.names(range, limit), options)
        .thenCompose(answer -> {
          if (answer instanceof KvAnswer.Failed failed) {
            return CompletableFuture.completedFuture(before.failed(failed));
          }
          KvAnswer.Keys page = (KvAnswer.Keys) answer;
          ByteString next = page.next();
          KeyInterval rest = next == null ? null : range.startingAt(next);
          Progress listed = new Progress(before.deleted, rest, null);
          if (throttle == null || service.layout().level() < Levels.V0_6) {
            return delete(page.keys(), false, options).thenApply(deleted -> deleted.addTo(listed));
          }
          return deleteByGroup(page.keys(), options)
              .thenCompose(deleted -> throttle.delay(deleted.addTo(listed), page, startNanos));
        });
  }

  private CompletableFuture<Deleted> deleteByGroup(List<KvAnswer.Key> keys, CallOptions options) {
    SlotTable slots = service.slots();
    Map<Integer, List<KvAnswer.Key>> byGroup = new TreeMap<>();
    for (KvAnswer.Key key : keys) {
      byGroup
          .computeIfAbsent(slots.groupOf(Slots.of(key.name())), unused -> new ArrayList<>())
          .add(key);
    }
    CompletableFuture<Deleted> all = CompletableFuture.completedFuture(Deleted.NONE);
    for (List<KvAnswer.Key> ofGroup : byGroup.values()) {
      all = all.thenCombine(delete(ofGroup, true, options), Deleted::plus);
    }
    return all;
  }

  /**
   * The limit on deletes in flight holds for batches too, since a move or a full disk splits them.
   */
  private CompletableFuture<Deleted> delete(
      List<KvAnswer.Key> keys, boolean batches, CallOptions options) {
    List<KvRequest.Write> deletes =
        keys.stream()
            .limit(MAX_IN_FLIGHT)
            .map(key -> Command.newBuilder().setDelete(Delete.newBuilder().setKey(key.name())))
            .map(KvRequest.Write::new)
            .toList();
    List<CompletableFuture<KvAnswer>> answers =
        batches
            ? service.executeAll(deletes, options)
            : deletes.stream().map(delete -> service.execute(delete, options)).toList();
    List<KvAnswer.Key> rest = keys.subList(deletes.size(), keys.size());
    return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
        .thenCompose(ignored -> {
          Deleted first =
              answers.stream()
                  .map(answer -> Deleted.of(answer.join()))
                  .reduce(Deleted.NONE, Deleted::plus);
          return rest.isEmpty() || first.failure != null
              ? CompletableFuture.completedFuture(first)
              : delete(rest, batches, options).thenApply(first::plus);
        });
  }

  /** The result of some deletes. A failure with an unknown outcome takes precedence over others. */
  private record Deleted(long keys, KvAnswer.@Nullable Failed failure) {
    static final Deleted NONE = new Deleted(0, null);

    static Deleted of(KvAnswer answer) {
      return new Deleted(
          answer instanceof KvAnswer.Written written && written.existed() ? 1 : 0,
          answer instanceof KvAnswer.Failed failed ? failed : null);
    }

    Deleted plus(Deleted other) {
      boolean otherWins =
          failure == null || (other.failure != null && other.failure.outcome().isUnknown());
      return new Deleted(keys + other.keys, otherWins ? other.failure : failure);
    }

    Progress addTo(Progress before) {
      Progress after = new Progress(before.deleted + keys, before.rest, null);
      return failure == null ? after : after.failed(failure);
    }
  }
}
