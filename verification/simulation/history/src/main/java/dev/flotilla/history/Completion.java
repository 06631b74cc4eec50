package dev.flotilla.history;

/**
 * The outcome of an operation as its client observed it. The three cases correspond to Jepsen's
 * {@code :ok}, {@code :fail} and {@code :info}.
 */
public sealed interface Completion {
  Completion REFUSED = new Refused();
  Completion INDETERMINATE = new Indeterminate();

  /** The operation took effect exactly once, with this response. */
  record Ok(Answer answer) implements Completion {}

  /** The operation had no effect and never will have one. */
  record Refused() implements Completion {}

  /**
   * The outcome is unknown: the operation may have taken effect, may do so at any later time, or
   * may never do so.
   */
  record Indeterminate() implements Completion {}
}
