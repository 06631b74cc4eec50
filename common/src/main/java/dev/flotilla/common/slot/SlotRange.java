package dev.flotilla.common.slot;

/** A non-empty, half-open range of slots, {@code [from, to)}. */
public record SlotRange(int from, int to) {
  public SlotRange {
    if (from < 0 || from >= to || to > Slots.COUNT) {
      throw new IllegalArgumentException("not a range of slots: [" + from + ", " + to + ")");
    }
  }

  public int size() {
    return to - from;
  }
}
