package dev.flotilla.client.routing.scan;

import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A scatter-gather query whose responses, of type {@code A}, are consistent with one layout. A
 * group is queried until it responds at the epoch that the slot table lists for it. Otherwise a
 * slot that migrates between two responses would be in both, or in neither.
 *
 * <p>A response is kept for as long as it matches the newest table, so only the groups of a running
 * migration are queried again. Thread-safe.
 */
public final class EpochRound<A> {
  private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  public interface GroupQuery<A> {
    /** Returns the groups that must respond under this layout. */
    List<Integer> groups(Layout layout);

    /** Queries one group. The future must complete normally. */
    CompletableFuture<A> send(int group);

    /** Returns whether the response is valid at its group's epoch in the slot table. */
    boolean isValidAt(A answer, long epoch);

    /** Returns whether an invalid response ends the round. If not, the group is queried again. */
    boolean isFailure(A answer);
  }

  /**
   * The result of a round.
   *
   * @param answers the responses that are valid under the layout, by group
   * @param failure the response that ended the round early, or null if there was none
   */
  public record Result<A>(Layout layout, SortedMap<Integer, A> answers, @Nullable A failure) {}

  private final Supplier<Layout> layouts;
  private final RouterEnvironment.Timer timer;
  private final GroupQuery<A> query;
  private final CompletableFuture<Result<A>> result = new CompletableFuture<>();

  // Guarded by this.
  private final Map<Integer, A> answers = new HashMap<>();
  private final Map<Integer, Long> pausesNanos = new HashMap<>();

  /** The groups with a query in flight or scheduled. */
  private final Set<Integer> pending = new HashSet<>();

  private EpochRound(Supplier<Layout> layouts, RouterEnvironment.Timer timer, GroupQuery<A> query) {
    this.layouts = layouts;
    this.timer = timer;
    this.query = query;
  }

  public static <A> EpochRound<A> start(
      Supplier<Layout> layouts, RouterEnvironment.Timer timer, GroupQuery<A> query) {
    EpochRound<A> round = new EpochRound<>(layouts, timer, query);
    round.evaluate();
    return round;
  }

  /** Completes normally: with all groups' responses, with a failure, or at {@link #stop}. */
  public CompletableFuture<Result<A>> result() {
    return result;
  }

  /** Ends the round with the valid responses received so far. */
  public void stop() {
    result.complete(currentResult());
  }

  private synchronized Result<A> currentResult() {
    Layout layout = layouts.get();
    SortedMap<Integer, A> valid = new TreeMap<>();
    A failure = null;
    for (int group : query.groups(layout)) {
      A answer = answers.get(group);
      if (answer != null && query.isValidAt(answer, layout.slots().epochOf(group))) {
        valid.put(group, answer);
      } else if (answer != null && failure == null && query.isFailure(answer)) {
        failure = answer;
      }
    }
    return new Result<>(layout, valid, failure);
  }

  private void evaluate() {
    Result<A> current;
    List<Integer> missing;
    List<Runnable> requests = new ArrayList<>();
    synchronized (this) {
      if (result.isDone()) {
        return;
      }
      current = currentResult();
      missing = new ArrayList<>(query.groups(current.layout));
      missing.removeAll(current.answers.keySet());
      for (int group : missing) {
        if (current.failure == null && pending.add(group)) {
          requests.add(answers.containsKey(group) ? delayedResend(group) : () -> send(group));
        }
      }
    }
    if (missing.isEmpty() || current.failure != null) {
      result.complete(current);
    }
    requests.forEach(Runnable::run);
  }

  private Runnable delayedResend(int group) {
    long pauseNanos =
        pausesNanos.merge(
            group,
            FIRST_PAUSE_NANOS,
            (last, ignored) -> Math.min(MAX_PAUSE_NANOS, last + last / 4));
    return () -> timer.after(pauseNanos, () -> resend(group));
  }

  private void resend(int group) {
    // The group's last response may have been ahead of the local slot table. If the table has
    // caught up during the pause, that response is now valid and may complete the round.
    evaluate();
    if (!result.isDone()) {
      send(group);
    }
  }

  private void send(int group) {
    var unused =
        query
            .send(group)
            .thenAccept(answer -> {
              synchronized (this) {
                answers.put(group, answer);
                pending.remove(group);
              }
              evaluate();
            })
            .exceptionally(error -> {
              result.completeExceptionally(error);
              return null;
            });
  }
}
