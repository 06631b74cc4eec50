package dev.flotilla.history;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Searches for an order of one key's operations that explains all answers: Wing and Gong's
 * depth-first search with Lowe's memoization of (operations placed, state reached).
 *
 * <p>An operation can be next when no other unplaced operation returned before it was called.
 * Answered operations must all be placed. Open ones (outcome unknown) are optional, at any time
 * after their call. They are tried last, because most runs do not need them.
 *
 * <p>Two pruning rules keep the search complete. First, a state is skipped when its rank is above
 * that of a remaining answer. Second, an open operation is not placed directly before an operation
 * that is possible without it: leaving it out allows at least the same continuations, including
 * placing it later.
 *
 * @param <S> the model's state
 */
final class Search<S> {
  enum Result {
    EXPLAINED,
    IMPOSSIBLE,
    GIVEN_UP
  }

  private record Placed<S>(long[] bits, int hash, S state) {
    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Placed<?> that
          && hash == that.hash
          && Arrays.equals(bits, that.bits)
          && state.equals(that.state);
    }

    @Override
    public int hashCode() {
      return hash;
    }
  }

  /** A state on the search path, with the operations that can be next. */
  private static final class Frame<S> {
    private final S state;
    private final int placed;
    private final int lowest;
    private final int first;
    private final int[] candidates;
    private int next;

    /**
     * @param placed the operation that led here; -1 at the beginning
     * @param lowest position of the first unplaced operation in the order of ranks
     * @param first position of the first unplaced operation in the order of calls
     */
    Frame(S state, int placed, int lowest, int first, int[] candidates) {
      this.state = state;
      this.placed = placed;
      this.lowest = lowest;
      this.first = first;
      this.candidates = candidates;
    }
  }

  private final Model<S> model;

  /** The answered operations in the order of calls, then the open ones in the order of calls. */
  private final List<Operation> operations = new ArrayList<>();

  private final int answered;
  private final long[] bits;
  private final Set<Placed<S>> memo = new HashSet<>();

  /** The answered operations that show a rank, ascending by rank. */
  private final int[] ranked;

  private final long[] ranks;
  private final List<Frame<S>> path = new ArrayList<>();
  private int left;
  private long steps;

  Search(Model<S> model, List<Operation> ordered) {
    this.model = model;
    ordered.stream().filter(operation -> !operation.isOpen()).forEach(operations::add);
    this.answered = operations.size();
    ordered.stream().filter(Operation::isOpen).forEach(operations::add);
    this.bits = new long[(operations.size() + 63) >>> 6];
    this.left = answered;
    this.ranks = new long[answered];
    for (int i = 0; i < answered; i++) {
      ranks[i] =
          operations.get(i).completion() instanceof Completion.Ok ok
              ? model.rank(ok.answer())
              : Model.UNRANKED;
    }
    this.ranked =
        IntStream.range(0, answered)
            .filter(i -> ranks[i] != Model.UNRANKED)
            .boxed()
            .sorted(Comparator.comparingLong(i -> ranks[i]))
            .mapToInt(i -> i)
            .toArray();
  }

  long steps() {
    return steps;
  }

  /** Runs the search. Call once. */
  Result run(long maxSteps) {
    path.add(new Frame<>(model.initial(), -1, 0, 0, candidates(0)));
    while (left > 0) {
      Frame<S> top = path.getLast();
      if (top.next == top.candidates.length) {
        path.removeLast();
        if (path.isEmpty()) {
          return Result.IMPOSSIBLE;
        }
        unplace(top.placed);
        continue;
      }
      if (++steps > maxSteps) {
        return Result.GIVEN_UP;
      }
      int candidate = top.candidates[top.next++];
      S state = after(top.state, operations.get(candidate));
      if (state != null && !canDoWithout(top, candidate, state)) {
        place(candidate);
        int lowest = lowestRanked(top.lowest);
        boolean late = lowest < ranked.length && model.rank(state) > ranks[ranked[lowest]];
        if (!late && isNew(state)) {
          int first = firstLeft(top.first);
          path.add(new Frame<>(state, candidate, lowest, first, candidates(first)));
        } else {
          unplace(candidate);
        }
      }
    }
    return Result.EXPLAINED;
  }

  private @Nullable S after(S state, Operation operation) {
    return switch (operation.completion()) {
      case Completion.Ok ok -> model.answered(state, operation.action(), ok.answer());
      case Completion.Open _ -> model.unanswered(state, operation.action());
      case Completion.Refused _ -> throw new IllegalArgumentException("refused: " + operation);
    };
  }

  /** Whether the candidate is possible without the open operation that led to the frame. */
  private boolean canDoWithout(Frame<S> top, int candidate, S state) {
    if (top.placed < answered) {
      return false;
    }
    S without = after(path.get(path.size() - 2).state, operations.get(candidate));
    return without != null && model.covers(without, state);
  }

  private int lowestRanked(int from) {
    int lowest = from;
    while (lowest < ranked.length && isPlaced(ranked[lowest])) {
      lowest++;
    }
    return lowest;
  }

  private boolean isNew(S state) {
    return memo.add(
        new Placed<>(bits.clone(), 31 * Arrays.hashCode(bits) + state.hashCode(), state));
  }

  private int firstLeft(int from) {
    int first = from;
    while (first < answered && isPlaced(first)) {
      first++;
    }
    return first;
  }

  private int[] candidates(int first) {
    int[] found = new int[operations.size() - first];
    int count = 0;
    long firstReturn = Operation.NEVER;
    for (int i = first; i < answered; i++) {
      if (!isPlaced(i)) {
        Operation operation = operations.get(i);
        if (operation.callNanos() > firstReturn) {
          break; // the rest were called even later
        }
        firstReturn = Math.min(firstReturn, operation.returnNanos());
        found[count++] = i;
      }
    }
    for (int i = answered; i < operations.size(); i++) {
      if (!isPlaced(i) && operations.get(i).callNanos() <= firstReturn) {
        found[count++] = i;
      }
    }
    return Arrays.copyOf(found, count);
  }

  private boolean isPlaced(int operation) {
    return (bits[operation >>> 6] & (1L << operation)) != 0;
  }

  private void place(int operation) {
    bits[operation >>> 6] |= 1L << operation;
    if (operation < answered) {
      left--;
    }
  }

  private void unplace(int operation) {
    bits[operation >>> 6] &= ~(1L << operation);
    if (operation < answered) {
      left++;
    }
  }
}
