package dev.flotilla.history;

/** How an operation ended for its client. */
public sealed interface Completion {
  Completion REFUSED = new Refused();
  Completion OPEN = new Open();

  /** The operation took effect once, with this answer. */
  record Ok(Answer answer) implements Completion {}

  /** The operation had no effect and never will have one. */
  record Refused() implements Completion {}

  /** Unknown: the operation may have taken effect, may do so at any later time, or never. */
  record Open() implements Completion {}
}
