package dev.flotilla.history;

import java.util.List;

/**
 * The response that a client received for an {@link Action}, in a history that is checked for
 * linearizability.
 */
public sealed interface Answer {

  /**
   * The result of a successful put or delete.
   *
   * @param revision the key's revision after the write, or 0 for the delete of an absent key, which
   *     changes nothing
   * @param existed whether the key was present before
   */
  record Written(long revision, boolean existed) implements Answer {}

  /**
   * The result of a successful increment.
   *
   * @param existed whether the key was present before
   */
  record Incremented(long revision, boolean existed, long sum) implements Answer {}

  /**
   * The result of an increment that had no effect, because the sum would have been below the
   * minimum.
   *
   * @param revision the key's revision, or 0 if the key is absent
   */
  record BelowMinimum(long revision, long value) implements Answer {}

  /**
   * The result of a write that had no effect, because its condition did not hold.
   *
   * @param revision the key's revision, or 0 if the key is absent
   */
  record ConditionFailed(long revision) implements Answer {}

  /** A value returned by a read or a delete. */
  record Found(String value, long revision) implements Answer {}

  record Absent() implements Answer {}

  /** The result of a successful append. */
  record Appended() implements Answer {}

  /** All elements of a list, in order. */
  record Listed(List<String> elements) implements Answer {
    public Listed {
      elements = List.copyOf(elements);
    }
  }

  /** Returns a description for reports. */
  default String describe() {
    return switch (this) {
      case Written(long revision, boolean existed) -> "written" + describeChange(revision, existed);
      case Incremented(long revision, boolean existed, long sum) ->
          "counted " + sum + describeChange(revision, existed);
      case BelowMinimum(long revision, long value) ->
          "too low from " + value + (revision == 0 ? ", absent" : " @" + revision);
      case ConditionFailed(long revision) ->
          "condition failed, " + (revision == 0 ? "absent" : "is @" + revision);
      case Found(String value, long revision) -> "found " + value + " @" + revision;
      case Absent() -> "absent";
      case Appended() -> "done";
      case Listed(List<String> elements) -> elements.toString();
    };
  }

  private static String describeChange(long revision, boolean existed) {
    return " @" + revision + (existed ? ", existed" : ", was absent");
  }
}
