package dev.flotilla.history;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The sequential specification of an append-only list, for the linearizability check. Each element
 * is appended by exactly one operation, and each read is a prefix of every later read. The rank, a
 * value that never decreases and that the search for a linearization uses for pruning, is the
 * list's length.
 */
final class ListModel implements Model<List<String>> {
  @Override
  public List<String> initial() {
    return List.of();
  }

  /**
   * Returns the state after an action, or null if the observed answer is impossible in this state.
   */
  @Override
  public @Nullable List<String> applyCompleted(List<String> state, Action action, Answer answer) {
    return switch (answer) {
      case Answer.Appended _ -> applyIndeterminate(state, action);
      case Answer.Listed listed when action instanceof Action.ReadList ->
          listed.elements().equals(state) ? state : null;
      default -> throw Model.unexpected(action + " -> " + answer);
    };
  }

  /** Returns the state after an action without a known response has taken effect. */
  @Override
  public List<String> applyIndeterminate(List<String> state, Action action) {
    if (action instanceof Action.Append(String element)) {
      return Stream.concat(state.stream(), Stream.of(element)).toList();
    }
    throw Model.unexpected(action);
  }

  @Override
  public long rank(List<String> state) {
    return state.size();
  }

  @Override
  public long rank(Answer answer) {
    return answer instanceof Answer.Listed listed ? listed.elements().size() : UNRANKED;
  }

  /**
   * Returns whether {@code state} allows every continuation of {@code other}, which only an equal
   * list does.
   */
  @Override
  public boolean subsumes(List<String> state, List<String> other) {
    return state.equals(other);
  }
}
