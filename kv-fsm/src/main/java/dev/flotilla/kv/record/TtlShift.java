package dev.flotilla.kv.record;

/**
 * Postpones expiry times during a restore from a backup. Times that had not yet passed on the
 * backed-up group's clock, {@code oldClockMillis}, are increased by {@code millis}.
 */
record TtlShift(long oldClockMillis, long millis) {
  long apply(long atMillis) {
    return atMillis > oldClockMillis ? atMillis + millis : atMillis;
  }
}
