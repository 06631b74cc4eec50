package dev.flotilla.history;

import java.util.List;

/** The answer that a client received. */
public sealed interface Answer {

  /**
   * A put or delete took effect.
   *
   * @param revision of the key after this write; 0 for the delete of an absent key, which changes
   *     nothing
   * @param existed whether the key was present before
   */
  record Written(long revision, boolean existed) implements Answer {}

  /**
   * An increment took effect.
   *
   * @param existed whether the key was present before
   */
  record Counted(long revision, boolean existed, long sum) implements Answer {}

  /**
   * An increment was refused, because the sum would be below the minimum. Nothing changed.
   *
   * @param revision of the key; 0 when absent
   */
  record TooLow(long revision, long value) implements Answer {}

  /**
   * The condition did not hold, and nothing changed. The answer still shows the key's state.
   *
   * @param revision of the key; 0 when absent
   */
  record ConditionFailed(long revision) implements Answer {}

  /** A value returned by a read or a delete. */
  record Found(String value, long revision) implements Answer {}

  record Absent() implements Answer {}

  record Done() implements Answer {}

  /** All elements of a list, in order. */
  record Listed(List<String> elements) implements Answer {
    public Listed {
      elements = List.copyOf(elements);
    }
  }

  /** The answer in words, for reports. */
  default String describe() {
    return switch (this) {
      case Written(long revision, boolean existed) -> "written" + change(revision, existed);
      case Counted(long revision, boolean existed, long sum) ->
          "counted " + sum + change(revision, existed);
      case TooLow(long revision, long value) ->
          "too low from " + value + (revision == 0 ? ", absent" : " @" + revision);
      case ConditionFailed(long revision) ->
          "condition failed, " + (revision == 0 ? "absent" : "is @" + revision);
      case Found(String value, long revision) -> "found " + value + " @" + revision;
      case Absent() -> "absent";
      case Done() -> "done";
      case Listed(List<String> elements) -> elements.toString();
    };
  }

  private static String change(long revision, boolean existed) {
    return " @" + revision + (existed ? ", existed" : ", was absent");
  }
}
