package dev.flotilla.history;

import org.jspecify.annotations.Nullable;

/**
 * The sequential specification of an object.
 *
 * @param <S> its state: immutable, with equality by content
 */
sealed interface Model<S> permits RegisterModel, ListModel {

  S initial();

  /**
   * The state after an operation with an answer.
   *
   * @return null when the object would not give this answer in this state
   */
  @Nullable S answered(S state, Action action, Answer answer);

  /**
   * The state after a command with an unknown outcome.
   *
   * @return null when the command would change nothing, which is the same as never having happened
   */
  @Nullable S unanswered(S state, Action action);

  /**
   * A number that no operation decreases. A state whose rank is above that of a remaining answer
   * cannot lead to that answer, so the search skips it early.
   */
  long rank(S state);

  /**
   * The rank of the state at the moment of the answer.
   *
   * @return {@link #UNRANKED} when the answer does not show it
   */
  long rank(Answer answer);

  /** The rank of answers that do not show one. */
  long UNRANKED = Long.MAX_VALUE;

  /**
   * Whether every continuation that is possible from {@code other} is also possible from {@code
   * state}.
   */
  boolean covers(S state, S other);

  /** The model of the objects that have this action. */
  static Model<?> of(Action action) {
    return switch (action) {
      case Action.Put _, Action.Delete _, Action.Get _, Action.Increment _ -> new RegisterModel();
      case Action.Append _, Action.Elements _ -> new ListModel();
    };
  }

  /** The error for an action or answer of the wrong object type, which is a recording bug. */
  static IllegalArgumentException unexpected(Object what) {
    return new IllegalArgumentException("does not belong to this kind of object: " + what);
  }
}
