package dev.flotilla.history;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Searches for a linearization of one key's operations, using Wing and Gong's depth-first search
 * with Lowe's memoization of (operations placed, state reached).
 *
 * <p>An operation can be placed next if no other unplaced operation returned before it was called.
 * All completed operations must be placed. Indeterminate operations, whose outcome is unknown, may
 * be placed at any time after their call or not at all. They are tried last, because most histories
 * do not need them.
 *
 * <p>Two pruning rules apply, and neither loses a solution. First, a state has a rank, a number
 * that no operation decreases, such as the key's revision. A state is abandoned if the response of
 * an unplaced operation shows a lower rank. Second, an indeterminate operation is not placed
 * directly before an operation that is possible without it, because leaving it out allows at least
 * the same continuations, including placing it later.
 *
 * @param <S> the type of the model's state
 */
final class LinearizationSearch<S> {
  enum Result {
    LINEARIZABLE,
    NOT_LINEARIZABLE,
    BUDGET_EXCEEDED
  }

  private record MemoKey<S>(BitSet operations, S state) {}

  /**
   * A state on the search path.
   *
   * @param last the index of the operation that led to this state, or -1 for the initial state
   * @param lowest the position of the first unplaced operation in rank order
   * @param candidates the operations that can be placed next and have not been tried
   */
  private record Frame<S>(S state, int last, int lowest, Iterator<Integer> candidates) {}

  /** A completed operation and the rank of its response. */
  private record Ranked(int operation, long rank) {}

  private final Model<S> model;

  /** The completed operations followed by the indeterminate ones, each in invocation order. */
  private final List<RecordedOperation> operations = new ArrayList<>();

  private final int completedCount;
  private final BitSet placed = new BitSet();
  private final Set<MemoKey<S>> memo = new HashSet<>();

  /** The completed operations, sorted by rank. Responses without a rank come last. */
  private final List<Ranked> ranked = new ArrayList<>();

  private final List<Frame<S>> path = new ArrayList<>();
  private long steps;

  LinearizationSearch(Model<S> model, List<RecordedOperation> ordered) {
    this.model = model;
    ordered.stream().filter(operation -> !operation.isIndeterminate()).forEach(operations::add);
    this.completedCount = operations.size();
    ordered.stream().filter(RecordedOperation::isIndeterminate).forEach(operations::add);
    for (int i = 0; i < completedCount; i++) {
      if (operations.get(i).completion() instanceof Completion.Ok ok) {
        ranked.add(new Ranked(i, model.rank(ok.answer())));
      }
    }
    ranked.sort(Comparator.comparingLong(Ranked::rank));
  }

  long steps() {
    return steps;
  }

  /** Runs the search. Call once. */
  Result run(long maxSteps) {
    path.add(new Frame<>(model.initial(), -1, 0, candidates()));
    while (placed.nextClearBit(0) < completedCount) {
      Frame<S> top = path.getLast();
      if (!top.candidates.hasNext()) {
        path.removeLast();
        if (path.isEmpty()) {
          return Result.NOT_LINEARIZABLE;
        }
        placed.clear(top.last);
        continue;
      }
      if (++steps > maxSteps) {
        return Result.BUDGET_EXCEEDED;
      }
      int candidate = top.candidates.next();
      S state = apply(top.state, operations.get(candidate));
      if (state != null && !isLastStepRedundant(top, candidate, state)) {
        placed.set(candidate);
        int lowest = lowestRanked(top.lowest);
        boolean rankTooHigh = lowest < ranked.size() && model.rank(state) > ranked.get(lowest).rank;
        if (!rankTooHigh && memo.add(new MemoKey<>((BitSet) placed.clone(), state))) {
          path.add(new Frame<>(state, candidate, lowest, candidates()));
        } else {
          placed.clear(candidate);
        }
      }
    }
    return Result.LINEARIZABLE;
  }

  private @Nullable S apply(S state, RecordedOperation operation) {
    return switch (operation.completion()) {
      case Completion.Ok ok -> model.applyCompleted(state, operation.action(), ok.answer());
      case Completion.Indeterminate _ -> model.applyIndeterminate(state, operation.action());
      case Completion.Refused _ -> throw new IllegalArgumentException("refused: " + operation);
    };
  }

  /**
   * Returns whether the frame was reached by an indeterminate operation that the candidate does not
   * need. One state subsumes another if it allows every continuation that the other allows.
   */
  private boolean isLastStepRedundant(Frame<S> top, int candidate, S state) {
    if (top.last < completedCount) {
      return false;
    }
    S without = apply(path.get(path.size() - 2).state, operations.get(candidate));
    return without != null && model.subsumes(without, state);
  }

  private int lowestRanked(int from) {
    int lowest = from;
    while (lowest < ranked.size() && placed.get(ranked.get(lowest).operation)) {
      lowest++;
    }
    return lowest;
  }

  /** Returns the unplaced operations that were called before any unplaced operation returned. */
  private Iterator<Integer> candidates() {
    List<Integer> found = new ArrayList<>();
    long firstReturn = RecordedOperation.NEVER;
    for (int i = placed.nextClearBit(0); i < operations.size(); i = placed.nextClearBit(i + 1)) {
      RecordedOperation operation = operations.get(i);
      if (operation.callNanos() <= firstReturn) {
        firstReturn = Math.min(firstReturn, operation.returnNanos());
        found.add(i);
      } else if (i < completedCount) {
        i =
            completedCount
                - 1; // Skip the remaining completed operations, which were called even later.
      }
    }
    return found.iterator();
  }
}
