package dev.flotilla.simulation.redis;

import dev.flotilla.simulation.redis.Shelf.Sent;
import dev.flotilla.simulation.world.Violation;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks a history of Redis operations for linearizability, by a memoized backtracking search in
 * the style of Wing and Gong. Looks for a total order of the steps (commands, MULTIs or scripts)
 * that respects real time and pipeline order, and in which {@link RedisModel} produces every
 * recorded reply. A step without a reply may take effect at any time after its start, or never.
 */
final class OrderSearch {
  private static final int MAX_TRIES = 3_000_000;

  private record Visit(BitSet placed, RedisModel model) {}

  /**
   * All steps. Steps with a reply come first, because most histories can be linearized without the
   * others.
   */
  private final List<Sent> steps = new ArrayList<>();

  private final int answered;

  /** The completed steps that must precede each step. */
  private final List<BitSet> earlier = new ArrayList<>();

  private final Set<Visit> visited = new LinkedHashSet<>();
  private Visit furthest = new Visit(new BitSet(), new RedisModel());
  private int tries;

  OrderSearch(List<Sent> history) {
    history.stream().sorted(Comparator.comparingLong(sent -> sent.endedNanos)).forEach(steps::add);
    answered = (int) steps.stream().filter(sent -> sent.reply != null).count();
    for (Sent step : steps) {
      BitSet before = new BitSet();
      for (int i = 0; i < answered; i++) {
        before.set(
            i, steps.get(i).endedNanos < step.beganNanos || step.after.contains(steps.get(i)));
      }
      earlier.add(before);
    }
  }

  void requireOrder() {
    if (!completes(furthest)) {
      List<Sent> next = candidates(furthest.placed).stream().map(steps::get).toList();
      throw new Violation(
          "Redis commands take effect as in one Redis",
          "the longest order leads to %s, and cannot go on with %s"
              .formatted(furthest.model.keys(), next));
    }
  }

  private boolean completes(Visit visit) {
    if (visit.placed.nextClearBit(0) >= answered) {
      return true;
    }
    if (!visited.add(visit)) {
      return false;
    }
    if (answeredIn(visit) > answeredIn(furthest)) {
      furthest = visit;
    }
    List<Integer> candidates = candidates(visit.placed);
    for (int step : candidates) {
      Visit next = writes(step) ? null : place(visit, step);
      if (next != null) {
        // A matching read does not change the state, so no backtracking is needed.
        return completes(next);
      }
    }
    for (int step : candidates) {
      Visit next = writes(step) ? place(visit, step) : null;
      if (next != null && completes(next)) {
        return true;
      }
    }
    return false;
  }

  private int answeredIn(Visit visit) {
    return visit.placed.get(0, answered).cardinality();
  }

  private boolean writes(int step) {
    return steps.get(step).step.kind() == RedisStep.Kind.WRITE;
  }

  private List<Integer> candidates(BitSet placed) {
    BitSet unplaced = new BitSet();
    unplaced.set(0, steps.size());
    unplaced.andNot(placed);
    return unplaced.stream().filter(i -> !earlier.get(i).intersects(unplaced)).boxed().toList();
  }

  /**
   * Appends a step to the order. Returns null if the model gives a different reply, or if a step
   * without a reply would change nothing.
   */
  private @Nullable Visit place(Visit visit, int step) {
    if (++tries > MAX_TRIES) {
      throw new Violation("a history can be checked", "no order was found for " + steps);
    }
    Sent sent = steps.get(step);
    RedisModel model = visit.model.copy();
    String reply = String.valueOf(sent.step.effect().apply(model));
    if (sent.reply == null ? model.equals(visit.model) : !sent.reply.equals(reply)) {
      return null;
    }
    BitSet placed = (BitSet) visit.placed.clone();
    placed.set(step);
    return new Visit(placed, model);
  }
}
