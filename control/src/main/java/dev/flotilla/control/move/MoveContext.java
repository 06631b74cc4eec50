package dev.flotilla.control.move;

/**
 * The settings and services shared by all moves (slot migrations) of one {@link SlotMover}.
 *
 * @param freezePermit lets only one move at a time freeze (block requests for) its slots
 * @param calls sends a move's commands to the groups
 * @param moveRecords stores each move's state in the metadata group
 */
record MoveContext(
    MoveSettings settings,
    Timers timers,
    ClientLoad load,
    MoveRateEstimator rateEstimator,
    FreezePermit freezePermit,
    MoveCalls calls,
    MoveRecords moveRecords) {}
