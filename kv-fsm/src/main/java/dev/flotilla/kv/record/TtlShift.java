package dev.flotilla.kv.record;

/** How a restore postpones the deadlines that had not passed on the old group's clock. */
record TtlShift(long oldClockMillis, long millis) {
  long apply(long atMillis) {
    return atMillis > oldClockMillis ? atMillis + millis : atMillis;
  }
}
