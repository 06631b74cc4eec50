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
  record Written(long revision, boolean existed) implements Answer {
    @Override
    public String toString() {
      return "written @" + revision + (existed ? ", existed" : ", was absent");
    }
  }

  /**
   * An increment took effect.
   *
   * @param existed whether the key was present before
   */
  record Counted(long revision, boolean existed, long sum) implements Answer {
    @Override
    public String toString() {
      return "counted " + sum + " @" + revision + (existed ? ", existed" : ", was absent");
    }
  }

  /**
   * An increment was refused, because the sum would be below the minimum. Nothing changed.
   *
   * @param revision of the key; 0 when absent
   */
  record TooLow(long revision, long value) implements Answer {
    @Override
    public String toString() {
      return "too low from " + value + (revision == 0 ? ", absent" : " @" + revision);
    }
  }

  /**
   * The condition did not hold, and nothing changed. The answer still shows the key's state.
   *
   * @param revision of the key; 0 when absent
   */
  record ConditionFailed(long revision) implements Answer {
    @Override
    public String toString() {
      return revision == 0 ? "condition failed, absent" : "condition failed, is @" + revision;
    }
  }

  /** A value returned by a read or a delete. */
  record Found(String value, long revision) implements Answer {
    @Override
    public String toString() {
      return "found " + value + " @" + revision;
    }
  }

  record Absent() implements Answer {
    @Override
    public String toString() {
      return "absent";
    }
  }

  record Done() implements Answer {
    @Override
    public String toString() {
      return "done";
    }
  }

  /** All elements: those of a list in order, those of a set in any order. */
  record Listed(List<String> elements) implements Answer {
    public Listed {
      elements = List.copyOf(elements);
    }

    @Override
    public String toString() {
      return elements.toString();
    }
  }
}
