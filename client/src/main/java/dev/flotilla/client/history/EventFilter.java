package dev.flotilla.client.history;

import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.proto.mvcc.v1.ReadEvents;

/**
 * What a group with slots leaves out of its events. The markers of moves pass every filter.
 *
 * @param omitTypes has the bit {@code 1 << number} of each {@link ValueType} that is left out
 * @param withNotes adds the notes of writes and the changes of an expiry, from level 6 on
 */
public record EventFilter(
    int omitTypes, boolean omitValues, boolean onlyRemovals, boolean withNotes) {
  public static final EventFilter NONE = new EventFilter(0, false, false, false);

  /** Deletes and expiries, of all types. */
  public static final EventFilter REMOVALS = new EventFilter(0, true, true, false);

  /** All that happens to keys, without values. */
  public static final EventFilter NOTES = new EventFilter(0, true, false, true);

  /** The changes of keys of these types, without values. */
  public static EventFilter ofTypes(ValueType... types) {
    int omitted = 0;
    for (ValueType type : ValueType.values()) {
      omitted |= type == ValueType.UNRECOGNIZED ? 0 : 1 << type.getNumber();
    }
    for (ValueType type : types) {
      omitted &= ~(1 << type.getNumber());
    }
    return new EventFilter(omitted, true, false, false);
  }

  ReadEvents.Builder query() {
    return ReadEvents.newBuilder()
        .setKnowsTypes(true)
        .setOmitTypes(omitTypes)
        .setOmitValues(omitValues)
        .setOnlyRemovals(onlyRemovals)
        .setWithNotes(withNotes);
  }
}
