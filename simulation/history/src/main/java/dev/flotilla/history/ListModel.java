package dev.flotilla.history;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A list that only grows. Every element is added by one operation. The list keeps the order of
 * appends, so that each answer is a prefix of every later one.
 */
final class ListModel implements Model<List<String>> {
  @Override
  public List<String> initial() {
    return List.of();
  }

  @Override
  public @Nullable List<String> answered(List<String> state, Action action, Answer answer) {
    return switch (answer) {
      case Answer.Done _ -> unanswered(state, action);
      case Answer.Listed listed when action instanceof Action.Elements ->
          listed.elements().equals(state) ? state : null;
      default -> throw Model.unexpected(action + " -> " + answer);
    };
  }

  @Override
  public List<String> unanswered(List<String> state, Action action) {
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

  @Override
  public boolean covers(List<String> state, List<String> other) {
    return state.equals(other);
  }
}
