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
 * A scatter-gather query whose responses are consistent with one layout (the groups, their members
 * and the owner of each slot). A group is queried until it responds at the epoch that the slot
 * table lists for it, which is the table's version at the group's last slot migration. Otherwise a
 * slot that migrates between two responses would be in both, or in neither.
 *
 * <p>A response is kept for as long as it matches the newest table, so only the groups of a running
 * migration are queried again. Thread-safe.
 *
 * @param <A> the type of one group's response
 */
public final class EpochRound<A> {
  private static final long FIRST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  public interface Question<A> {
    /** Returns the groups that must respond under this layout. */
    List<Integer> groups(Layout layout);

    /** Queries one group. The future must complete normally. */
    CompletableFuture<A> ask(int group);

    /**
     * Returns whether the response is valid at the epoch that the slot table lists for its group.
     */
    boolean counts(A answer, long epoch);

    /**
     * Returns whether a response that is not valid ends the round. If not, the group is queried
     * again.
     */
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
  private final Question<A> question;
  private final CompletableFuture<Result<A>> result = new CompletableFuture<>();

  // Guarded by this.
  private final Map<Integer, A> answers = new HashMap<>();
  private final Map<Integer, Long> pausesNanos = new HashMap<>();

  /** The groups with a query in flight or scheduled. */
  private final Set<Integer> pending = new HashSet<>();

  private EpochRound(
      Supplier<Layout> layouts, RouterEnvironment.Timer timer, Question<A> question) {
    this.layouts = layouts;
    this.timer = timer;
    this.question = question;
  }

  public static <A> EpochRound<A> start(
      Supplier<Layout> layouts, RouterEnvironment.Timer timer, Question<A> question) {
    EpochRound<A> round = new EpochRound<>(layouts, timer, question);
    round.evaluate();
    return round;
  }

  /**
   * Returns a future that completes normally: with all groups' responses, with a failure, or at
   * {@link #stop}.
   */
  public CompletableFuture<Result<A>> result() {
    return result;
  }

  /** Ends the round with the valid responses received so far. */
  public void stop() {
    result.complete(soFar());
  }

  private synchronized Result<A> soFar() {
    Layout layout = layouts.get();
    SortedMap<Integer, A> counted = new TreeMap<>();
    A failure = null;
    for (int group : question.groups(layout)) {
      A answer = answers.get(group);
      if (answer != null && question.counts(answer, layout.slots().epochOf(group))) {
        counted.put(group, answer);
      } else if (answer != null && failure == null && question.isFailure(answer)) {
        failure = answer;
      }
    }
    return new Result<>(layout, counted, failure);
  }

  private void evaluate() {
    Result<A> now;
    List<Integer> missing;
    List<Runnable> requests = new ArrayList<>();
    synchronized (this) {
      if (result.isDone()) {
        return;
      }
      now = soFar();
      missing = new ArrayList<>(question.groups(now.layout));
      missing.removeAll(now.answers.keySet());
      for (int group : missing) {
        if (now.failure == null && pending.add(group)) {
          requests.add(answers.containsKey(group) ? afterPause(group) : () -> ask(group));
        }
      }
    }
    if (missing.isEmpty() || now.failure != null) {
      result.complete(now);
    }
    requests.forEach(Runnable::run);
  }

  private Runnable afterPause(int group) {
    long pauseNanos =
        pausesNanos.merge(
            group,
            FIRST_PAUSE_NANOS,
            (last, ignored) -> Math.min(MAX_PAUSE_NANOS, last + last / 4));
    return () -> timer.after(pauseNanos, () -> askAgain(group));
  }

  private void askAgain(int group) {
    // The table that the last answer belongs to may have arrived during the pause.
    evaluate();
    if (!result.isDone()) {
      ask(group);
    }
  }

  private void ask(int group) {
    var unused =
        question
            .ask(group)
            .thenAccept(answer -> {
              synchronized (this) {
                answers.put(group, answer);
                pending.remove(group);
              }
              evaluate();
            })
            .exceptionally(bug -> {
              result.completeExceptionally(bug);
              return null;
            });
  }
}
