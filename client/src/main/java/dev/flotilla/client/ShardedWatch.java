package dev.flotilla.client;

import dev.flotilla.client.routing.WatchPosition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Watches sharded keys. Delivers each change of a key once and in order, including deletes and
 * expiry. Changes of different keys may be reordered. Closing is optional, because pending polls
 * time out. Not thread-safe.
 *
 * {@snippet :
 * ShardedWatch watch = client.watch("user:");
 * while (true) {
 *   for (Change change : watch.next(Duration.ofMinutes(1))) {
 *     System.out.println(change);
 *   }
 * }
 * }
 */
public final class ShardedWatch implements AutoCloseable {
  /** Limits how long a poll continues after the last call of {@link #next}. */
  private static final Duration POLL_TIMEOUT = Duration.ofSeconds(30);

  private static final class GroupWatch {
    final Watch watch;

    /** The position after the last returned change. */
    long next;

    /** The pending poll for the group's next changes; null = none. */
    @Nullable CompletableFuture<List<Change>> poll;

    GroupWatch(Watch watch) {
      this.watch = watch;
      this.next = watch.revision();
    }

    CompletableFuture<List<Change>> ensurePolling(Executor polls) {
      if (poll == null) {
        poll = CompletableFuture.supplyAsync(() -> watch.next(POLL_TIMEOUT), polls);
      }
      return poll;
    }
  }

  private final Map<Integer, GroupWatch> parts = new TreeMap<>();
  private final ExecutorService polls = Executors.newVirtualThreadPerTaskExecutor();

  /**
   * @param groups requests to the groups, by id
   * @param from where to begin; groups without a position begin now
   */
  ShardedWatch(Map<Integer, KeyspaceCalls> groups, String prefix, Map<Integer, Long> from) {
    groups.forEach((group, calls) -> {
      Long given = from.get(group);
      long next = given == null ? calls.revision() + 1 : given;
      parts.put(group, new GroupWatch(Watch.ofPrefix(calls, prefix, next, /* sharded= */ true)));
    });
  }

  /**
   * The position after the last returned change. Pass it to {@link FlotillaClient#watch(String,
   * String)} to resume, in any process.
   *
   * {@snippet :
   * String position = client.watch("user:").position();
   * }
   */
  public String position() {
    TreeMap<Integer, Long> entries = new TreeMap<>();
    parts.forEach((group, part) -> entries.put(group, part.next));
    return new WatchPosition(entries).toString();
  }

  /**
   * Waits for changes, unless there are some already.
   *
   * {@snippet :
   * List<Change> changes = client.watch("user:").next(Duration.ofSeconds(10));
   * }
   *
   * @return empty when none was seen in time
   * @throws NotAppliedException with the reason {@code INVALID} when changes since {@link
   *     #position} have been compacted: start a new watch, then list the keys. With {@code
   *     UNAVAILABLE} when the thread is interrupted, or the watch or the client is closed
   */
  public List<Change> next(Duration timeout) {
    if (polls.isShutdown()) {
      throw new NotAppliedException(Outcome.Reason.UNAVAILABLE, "the watch is closed");
    }
    long startNanos = System.nanoTime();
    while (true) {
      CompletableFuture<?>[] pending =
          parts.values().stream()
              .map(part -> part.ensurePolling(polls))
              .toArray(CompletableFuture[]::new);
      long leftNanos = timeout.toNanos() - (System.nanoTime() - startNanos);
      try {
        CompletableFuture.anyOf(pending).get(Math.max(0, leftNanos), TimeUnit.NANOSECONDS);
      } catch (TimeoutException e) {
        return List.of();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new NotAppliedException(Outcome.Reason.UNAVAILABLE, "interrupted while waiting");
      } catch (ExecutionException e) {
        // Rethrown below by take().
      }
      List<Change> changes = new ArrayList<>();
      for (GroupWatch part : parts.values()) {
        if (part.poll != null
            && part.poll.isDone()
            && (changes.isEmpty() || !part.poll.isCompletedExceptionally())) {
          changes.addAll(take(part, part.poll));
        }
      }
      if (!changes.isEmpty()) {
        return changes;
      }
    }
  }

  /**
   * Stops polling the groups now, instead of up to 30 s later. {@link #position} stays valid.
   *
   * {@snippet :
   * try (ShardedWatch watch = client.watch("user:")) {
   *   System.out.println(watch.next(Duration.ofSeconds(10)));
   * }
   * }
   */
  @Override
  public void close() {
    polls.shutdownNow();
  }

  private static List<Change> take(GroupWatch part, CompletableFuture<List<Change>> poll) {
    part.poll = null;
    if (poll.isCompletedExceptionally()) {
      throw poll.exceptionNow() instanceof FlotillaException failure
          ? failure
          : new IllegalStateException("a watch failed", poll.exceptionNow());
    }
    part.next = part.watch.revision();
    return poll.resultNow();
  }
}
