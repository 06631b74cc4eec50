package dev.flotilla.history;

/** The precondition of a put or delete in a recorded history. */
public sealed interface Condition {
  Condition NONE = new None();
  Condition ABSENT = new Absent();
  Condition PRESENT = new Present();

  record None() implements Condition {}

  record Absent() implements Condition {}

  record Present() implements Condition {}

  /** The key is present with exactly this revision. */
  record RevisionIs(long revision) implements Condition {}

  /** Returns the suffix for the action's description in reports, such as {@code " if absent"}. */
  default String describe() {
    return switch (this) {
      case None() -> "";
      case Absent() -> " if absent";
      case Present() -> " if present";
      case RevisionIs(long revision) -> " if @" + revision;
    };
  }
}
