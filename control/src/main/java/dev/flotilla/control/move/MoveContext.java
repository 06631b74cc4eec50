package dev.flotilla.control.move;

/** The settings and services shared by all moves of one {@link SlotMover}. */
record MoveContext(
    MoveSettings settings,
    Timers timers,
    MoveRateEstimator rateEstimator,
    FreezePermit freezePermit,
    MoveCalls calls,
    MoveRecords moveRecords) {}
