package dev.flotilla.simulation.redis;

import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Checks a history of Redis operations for linearizability, by a memoized backtracking search in
 * the style of Wing and Gong. Looks for a total order of the steps (commands, MULTIs or scripts)
 * that respects real time and pipeline order, and in which {@link RedisModel} produces every
 * recorded reply. Two more rules hold within one balancer:
 *
 * <ul>
 *   <li>A step that timed out may take effect at any later time or never, but not after a later
 *       step on one of the keys that it changes.
 *   <li>No step changes a list that has an element for a blocked client.
 * </ul>
 */
final class RedisLinearizabilityChecker {
  private static final int MAX_TRIES = 3_000_000;

  private record SearchState(BitSet placed, RedisModel model) {}

  /**
   * All steps. Steps with a reply come first, because most histories can be linearized without the
   * others.
   */
  private final List<SentStep> steps = new ArrayList<>();

  private final int completedCount;

  /** The completed steps that must precede each step. */
  private final List<BitSet> predecessors = new ArrayList<>();

  /** The steps that each step's balancer got after that step had timed out. */
  private final List<BitSet> afterTimeout = new ArrayList<>();

  /** The steps that were blocked at each step's balancer while that step ran. */
  private final List<BitSet> waiters = new ArrayList<>();

  private final Set<SearchState> visited = new LinkedHashSet<>();
  private SearchState furthest = new SearchState(new BitSet(), new RedisModel());
  private int tries;

  RedisLinearizabilityChecker(List<SentStep> history) {
    history.stream().sorted(Comparator.comparingLong(sent -> sent.endedNanos)).forEach(steps::add);
    completedCount = (int) steps.stream().filter(sent -> sent.reply != null).count();
    for (SentStep step : steps) {
      BitSet before = new BitSet();
      for (int i = 0; i < completedCount; i++) {
        before.set(
            i,
            steps.get(i).endedNanos < step.beganNanos
                || step.pipelinePredecessors.contains(steps.get(i)));
      }
      predecessors.add(before);
      afterTimeout.add(select(other -> other.followsTimeoutOf(step)));
      waiters.add(select(other -> other.reply != null && other.isBlockedDuring(step)));
    }
  }

  private BitSet select(Predicate<SentStep> test) {
    BitSet selected = new BitSet();
    for (int i = 0; i < steps.size(); i++) {
      selected.set(i, test.test(steps.get(i)));
    }
    return selected;
  }

  /**
   * Throws if no valid order exists, reporting the keys and values after the longest partial order.
   */
  void requireLinearizable() {
    if (!canComplete(furthest)) {
      List<SentStep> next = candidates(furthest.placed).stream().map(steps::get).toList();
      throw new Violation(
          "Redis commands take effect as in one Redis",
          "the longest order leads to %s, and cannot go on with %s"
              .formatted(furthest.model.keys(), next));
    }
  }

  private boolean canComplete(SearchState state) {
    if (state.placed.nextClearBit(0) >= completedCount) {
      return true;
    }
    if (!visited.add(state)) {
      return false;
    }
    if (completedIn(state) > completedIn(furthest)) {
      furthest = state;
    }
    List<Integer> candidates = candidates(state.placed);
    for (int step : candidates) {
      SearchState next = restrictsOthers(state, step) ? null : place(state, step);
      if (next != null) {
        // A matching read does not change the state, so no backtracking is needed.
        return canComplete(next);
      }
    }
    for (int step : candidates) {
      SearchState next = restrictsOthers(state, step) ? place(state, step) : null;
      if (next != null && canComplete(next)) {
        return true;
      }
    }
    return false;
  }

  private int completedIn(SearchState state) {
    return state.placed.get(0, completedCount).cardinality();
  }

  /** Returns whether the step is a write, or may rule out a write that timed out. */
  private boolean restrictsOthers(SearchState state, int step) {
    return steps.get(step).step.kind() == RedisStep.Kind.WRITE
        || IntStream.range(completedCount, steps.size())
            .anyMatch(open -> !state.placed.get(open) && afterTimeout.get(open).get(step));
  }

  private boolean comesTooLate(SearchState state, int step, RedisModel after) {
    return afterTimeout.get(step).stream()
        .filter(state.placed::get)
        .anyMatch(later ->
            steps.get(later).step.keys().stream()
                .anyMatch(key -> after.differsIn(key, state.model)));
  }

  private boolean passesWaiter(SearchState state, int step, RedisModel after) {
    return waiters.get(step).stream()
        .filter(waiter -> !state.placed.get(waiter))
        .mapToObj(waiter -> Objects.requireNonNull(steps.get(waiter).step.awaited()).key())
        .anyMatch(key -> !state.model.elements(key).isEmpty() && after.differsIn(key, state.model));
  }

  private List<Integer> candidates(BitSet placed) {
    BitSet unplaced = new BitSet();
    unplaced.set(0, steps.size());
    unplaced.andNot(placed);
    return unplaced.stream()
        .filter(i -> !predecessors.get(i).intersects(unplaced))
        .boxed()
        .toList();
  }

  /**
   * Appends a step to the order. Returns null if the model gives a different reply, if a step
   * without a reply would change nothing, or if the step breaks a rule of its balancer.
   */
  private @Nullable SearchState place(SearchState state, int step) {
    if (++tries > MAX_TRIES) {
      throw new Violation("a history can be checked", "no order was found for " + steps);
    }
    SentStep sent = steps.get(step);
    RedisModel model = state.model.copy();
    String reply = String.valueOf(sent.step.effect().apply(model));
    if (sent.reply == null ? model.equals(state.model) : !sent.reply.equals(reply)) {
      return null;
    }
    if (comesTooLate(state, step, model) || passesWaiter(state, step, model)) {
      return null;
    }
    BitSet placed = (BitSet) state.placed.clone();
    placed.set(step);
    return new SearchState(placed, model);
  }
}
