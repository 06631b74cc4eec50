package dev.flotilla.history;

/**
 * An operation that a client requested, in a history that is checked for linearizability. All
 * actions on one key belong to one kind of object: a register ({@link Put}, {@link Delete}, {@link
 * Get}, {@link Increment}) or a list ({@link Append}, {@link ReadList}).
 */
public sealed interface Action {
  /** Writes a value that no other operation on the key writes. */
  record Put(String value, Condition condition) implements Action {}

  record Delete(Condition condition) implements Action {}

  /** Adds to a register that holds a number, unless the sum would be below {@code min}. */
  record Increment(long delta, long min) implements Action {}

  record Get() implements Action {}

  /** Appends an element that no other operation appends to the list. */
  record Append(String element) implements Action {}

  /** Reads the whole list. */
  record ReadList() implements Action {}

  /**
   * Returns whether the action is read-only. A read that got no response places no constraint on
   * the history.
   */
  default boolean isRead() {
    return this instanceof Get || this instanceof ReadList;
  }

  /** Returns a description for reports. */
  default String describe() {
    return switch (this) {
      case Put(String value, Condition condition) -> "put " + value + condition.describe();
      case Delete(Condition condition) -> "delete" + condition.describe();
      case Increment(long delta, long min) ->
          "increment by " + delta + (min == Long.MIN_VALUE ? "" : ", not below " + min);
      case Get() -> "get";
      case Append(String element) -> "append " + element;
      case ReadList() -> "elements";
    };
  }
}
