package dev.flotilla.client.history;

import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.proto.mvcc.v1.ReadEvents;

/**
 * A server-side filter on the watch events of a group that owns slots. When slots migrate to the
 * group, it announces them to watchers with a special event, which passes every filter.
 *
 * @param omitTypes a mask with the bit {@code 1 << number} set for each omitted {@link ValueType}
 * @param withNotes whether to add events for expiry changes and for notes (opaque bytes that a
 *     writer attaches to a write for watchers).
 */
public record EventFilter(
    int omitTypes, boolean omitValues, boolean onlyRemovals, boolean withNotes) {
  public static final EventFilter NONE =
      new EventFilter(
          /* omitTypes= */ 0,
          /* omitValues= */ false,
          /* onlyRemovals= */ false,
          /* withNotes= */ false);

  /** Selects the deletes and expiries of keys of all types. */
  public static final EventFilter REMOVALS =
      new EventFilter(
          /* omitTypes= */ 0,
          /* omitValues= */ true,
          /* onlyRemovals= */ true,
          /* withNotes= */ false);

  /** Selects the {@link #REMOVALS} and the notes of all writes. It needs level 9. */
  public static final EventFilter REMOVALS_AND_NOTES =
      new EventFilter(
          /* omitTypes= */ 0,
          /* omitValues= */ true,
          /* onlyRemovals= */ true,
          /* withNotes= */ true);

  /** Selects all events, including notes and expiry changes, without values. */
  public static final EventFilter NOTES =
      new EventFilter(
          /* omitTypes= */ 0,
          /* omitValues= */ true,
          /* onlyRemovals= */ false,
          /* withNotes= */ true);

  /**
   * Returns a filter for the changes of keys of these types, without values, and for large flushes.
   */
  public static EventFilter ofTypes(ValueType... types) {
    int omitted = 0;
    for (ValueType type : ValueType.values()) {
      omitted |= type == ValueType.UNRECOGNIZED ? 0 : 1 << type.getNumber();
    }
    for (ValueType type : types) {
      omitted &= ~(1 << type.getNumber());
    }
    return new EventFilter(
        omitted, /* omitValues= */ true, /* onlyRemovals= */ false, /* withNotes= */ true);
  }

  /** Starts a query with this filter. */
  ReadEvents.Builder query() {
    return ReadEvents.newBuilder()
        .setKnowsTypes(true)
        .setOmitTypes(omitTypes)
        .setOmitValues(omitValues)
        .setOnlyRemovals(onlyRemovals)
        .setWithNotes(withNotes);
  }
}
