package dev.flotilla.history;

import org.jspecify.annotations.Nullable;

/**
 * The sequential specification of an object, against which a history is checked for
 * linearizability.
 *
 * @param <S> the type of the object's state, which must be immutable and have value equality
 */
sealed interface Model<S> permits RegisterModel, ListModel {

  S initial();

  /**
   * Returns the state after an operation with the given response, or null if that response is
   * impossible in this state.
   */
  @Nullable S applyCompleted(S state, Action action, Answer answer);

  /**
   * Returns the state after a write with an unknown outcome takes effect, or null if the write
   * would change nothing, which is equivalent to its never happening.
   */
  @Nullable S applyIndeterminate(S state, Action action);

  /**
   * Returns the state's rank, a number that no operation decreases, such as a key's revision. A
   * state cannot lead to a response of a lower rank, so the search for a linearization prunes the
   * state if such a response remains.
   */
  long rank(S state);

  /**
   * Returns the rank of the state at the time of the response, or {@link #UNRANKED} if the response
   * does not reveal it.
   */
  long rank(Answer answer);

  /** The rank of a response that reveals no rank. */
  long UNRANKED = Long.MAX_VALUE;

  /**
   * Returns whether every continuation that is possible from {@code other} is also possible from
   * {@code state}.
   */
  boolean subsumes(S state, S other);

  /** Returns the model of the object type to which the action belongs. */
  static Model<?> of(Action action) {
    return switch (action) {
      case Action.Put _, Action.Delete _, Action.Get _, Action.Increment _ -> new RegisterModel();
      case Action.Append _, Action.ReadList _ -> new ListModel();
    };
  }

  /**
   * Returns the exception for an action or response of the wrong object type, which indicates a bug
   * in the recording.
   */
  static IllegalArgumentException unexpected(Object what) {
    return new IllegalArgumentException("does not belong to this kind of object: " + what);
  }
}
