package dev.flotilla.redis.lane;

import static dev.flotilla.redis.command.CommandFlag.WRITE;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.task.WarningLimit;
import dev.flotilla.common.text.OneLine;
import dev.flotilla.proto.kv.v1.DueKeyPage;
import dev.flotilla.proto.kv.v1.ListDueKeys;
import dev.flotilla.redis.batch.BatchContext;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.job.Invocation;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.job.JobSource;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import dev.flotilla.redis.runtime.LoopFutures;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.tree.LazyFieldExpiry;
import dev.flotilla.redis.view.KeyPermissions;
import dev.flotilla.redis.view.RedisKeys;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs active expiration of hash fields, for the hashes that no command accesses. The reclaimer
 * polls each group for due keys (hashes with expired fields), and submits an internal {@link Job}
 * for each. Every balancer does this independently, and if two of them process the same hash, one
 * commit merely fails with a conflict.
 *
 * <p>Each response says when to poll next. The poll is brought forward when a command on this
 * balancer reads or writes a field that expires soon, so an idle cluster is rarely polled.
 */
public final class FieldReclaimer {
  private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long TICK_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long IDLE_PAUSE_MILLIS = 10_000;
  private static final int KEYS_PER_PAGE = 64;
  private static final int MAX_KEYS_IN_PROGRESS = 4 * KEYS_PER_PAGE;

  /** The number of fields to remove per page of keys, divided evenly among the page's jobs. */
  private static final int FIELDS_PER_PAGE = 1_024;

  private static final ByteString NAME = ByteString.copyFromUtf8("RECLAIM");

  /** The internal command that the jobs run. Clients cannot invoke it. */
  private static final CommandSpec RECLAIM =
      CommandTable.builder()
          .group(CommandGroup.HASH)
          .define("RECLAIM key count", "Removes expired fields, and tells whether more are left.")
          .traits(WRITE)
          .runs((context, arguments) ->
              Reply.flag(
                  LazyFieldExpiry.reclaim(
                      context, arguments.get(1), (int) Arguments.integer(arguments.get(2)))));

  private static final Logger LOG = LoggerFactory.getLogger(FieldReclaimer.class);

  private final BatchContext context;
  private final WarningLimit warnings;
  private final LaneScheduler lanes;
  private final Map<Integer, GroupPoller> pollers = new ConcurrentHashMap<>();
  private long slotTableEpoch;

  public FieldReclaimer(BatchContext context, LaneScheduler lanes) {
    this.context = context;
    this.lanes = lanes;
    this.warnings = new WarningLimit(context::nanoTime);
  }

  /**
   * Updates the pollers to match the current groups, and schedules the polls that are due soon.
   * Call this method once per second.
   */
  public void tick() {

    SlotTable slots = context.router.slots();
    pollers.keySet().retainAll(slots.groups());
    for (int group : slots.groups()) {
      GroupPoller poller = pollers.computeIfAbsent(group, GroupPoller::new);
      // A new epoch means a slot migration, which may have brought in keys that are due.
      poller.pollWithin(slots.epoch() == slotTableEpoch ? Long.MAX_VALUE : 0);
    }
    slotTableEpoch = slots.epoch();
  }

  /** Reports that a key will have expired fields after the given delay. Thread-safe. */
  public void expectExpiry(ByteString key, long delayMillis) {
    GroupPoller poller =
        delayMillis > 2 * IDLE_PAUSE_MILLIS ? null : pollers.get(context.groupOf(key));
    if (poller != null
        && !poller.hasNearDeadline.get()
        && !poller.hasNearDeadline.getAndSet(true)) {
      context.environment.loop().execute(() -> poller.pollWithin(MIN_PAUSE_NANOS));
    }
  }

  private CompletableFuture<Reply> reclaim(ByteString key, int fields) {
    int database = RedisKeys.databaseOf(key);
    List<ByteString> arguments =
        List.of(NAME, key.substring(RedisKeys.prefix(database).size()), Integers.format(fields));
    Invocation command =
        new Invocation(
            RECLAIM, arguments, KeyPermissions.ALL, List.of(key), /* local= */ false, null);
    CompletableFuture<Reply> reply = new CompletableFuture<>();
    JobSource source = new JobSource();
    source.reclaimsExpiredFields = true;
    // The nulls mean that the job has no WATCHed keys and no prerequisite.
    lanes.add(
        new Job(source, List.of(command), database, null, result -> reply.complete(result.reply())),
        null);
    return reply;
  }

  /** Works through the due keys of one group, a page at a time. */
  private final class GroupPoller {
    /** Whether a command has met a field that expires soon, since the last pass began. */
    final AtomicBoolean hasNearDeadline = new AtomicBoolean();

    private final int group;

    /** The keys whose jobs are still running, or have failed within the last second. */
    private final Set<ByteString> busyKeys = new HashSet<>();

    private ByteString cursor = ByteString.EMPTY;
    private long pollAtNanos = context.nanoTime();
    private boolean isBusy;

    /** Whether a key of this pass still has expired fields. */
    private boolean hasBacklog;

    GroupPoller(int group) {
      this.group = group;
    }

    /**
     * Ensures that the next poll happens within the given time. Timers cannot be cancelled, and
     * would pile up as polls are rescheduled. So a timer is set only for a poll within the next
     * second, and {@code tick()} calls this method again for later ones.
     */
    void pollWithin(long nanos) {
      long now = context.nanoTime();
      long delayNanos = Math.clamp(pollAtNanos - now, 0, nanos);
      long atNanos = now + delayNanos;
      pollAtNanos = atNanos;
      if (!isBusy && delayNanos <= TICK_NANOS) {
        context.schedule(
            delayNanos,
            () -> {
              if (!isBusy && pollAtNanos == atNanos && equals(pollers.get(group))) {
                poll();
              }
            });
      }
    }

    private void poll() {
      long startNanos = context.nanoTime();
      isBusy = true;
      pollAtNanos = startNanos + TimeUnit.MILLISECONDS.toNanos(IDLE_PAUSE_MILLIS);
      if (cursor.isEmpty()) {
        hasNearDeadline.set(false);
        hasBacklog = false;
      }
      ListDueKeys list = ListDueKeys.newBuilder().setFrom(cursor).setLimit(KEYS_PER_PAGE).build();
      LoopFutures.thenAccept(
          context.router.execute(
              new KvRequest.ExpiredFieldKeys(group, list),
              ClusterTimeouts.callOptions(context.router)),
          context.environment.loop(),
          answer -> {
            if (answer instanceof KvAnswer.ExpiredFieldKeys due) {
              reclaimAll(due.page());
            } else {
              pause(TICK_NANOS);
            }
          });
    }

    /**
     * Starts a job for each key of the page. The poller waits at most one second for the jobs,
     * because a long-running transaction may lock a key for minutes.
     */
    private void reclaimAll(DueKeyPage page) {
      List<ByteString> keys =
          page.getKeysList().stream()
              .filter(key -> !busyKeys.contains(key))
              .limit(MAX_KEYS_IN_PROGRESS - busyKeys.size())
              .toList();
      busyKeys.addAll(keys);
      CompletableFuture<Boolean> done =
          CompletableFuture.allOf(
                  keys.stream()
                      .map(key ->
                          reclaim(key, FIELDS_PER_PAGE / keys.size())
                              .thenAccept(reply -> onJobFinished(key, reply)))
                      .toArray(CompletableFuture<?>[]::new))
              .thenApply(_ -> true);
      if (!keys.isEmpty()) {
        context.schedule(TICK_NANOS, () -> done.complete(false));
      }
      LoopFutures.thenAccept(
          done,
          context.environment.loop(),
          _ -> {
            cursor = page.getNext();
            pause(pauseAfter(page));
          });
    }

    private void onJobFinished(ByteString key, Reply reply) {
      hasBacklog |= reply.equals(Reply.ONE);
      if (!(reply instanceof Reply.Failure failure)) {
        busyKeys.remove(key);
        return;
      }
      context.schedule(TICK_NANOS, () -> busyKeys.remove(key));
      if (failure.isError("ERR") && warnings.isDue()) {
        LOG.warn(
            "the expired fields of {} cannot be removed: {}",
            OneLine.ofBytes(key.toByteArray()),
            failure.text().toStringUtf8());
      }
    }

    private long pauseAfter(DueKeyPage page) {
      if (hasBacklog || !cursor.isEmpty()) {
        return 0; // the leader holds the next poll back while clients wait
      }
      if (hasNearDeadline.get() || page.getKeysCount() > 0) {
        return MIN_PAUSE_NANOS;
      }
      long millis =
          page.getNextDueMillis() == 0
              ? IDLE_PAUSE_MILLIS
              : Math.min(IDLE_PAUSE_MILLIS, page.getNextDueMillis());
      // The jitter lets one balancer finish before the others poll.
      return TimeUnit.MILLISECONDS.toNanos(millis) + context.random.nextLong(MIN_PAUSE_NANOS);
    }

    private void pause(long nanos) {
      isBusy = false;
      pollWithin(nanos);
    }
  }
}
