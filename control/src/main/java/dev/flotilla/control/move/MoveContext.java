package dev.flotilla.control.move;

/**
 * The settings and services shared by all moves (slot migrations) of one {@link SlotMover}.
 *
 * @param throttle slows the moves down while their groups serve clients
 * @param freezePermit lets only one move at a time freeze (block requests for) its slots
 * @param calls sends a move's commands to the groups
 * @param moveRecords stores each move's state in the metadata group
 */
record MoveContext(
    MoveSettings settings,
    Timers timers,
    Throttle throttle,
    MoveRateEstimator rateEstimator,
    FreezePermit freezePermit,
    MoveCalls calls,
    MoveRecords moveRecords) {}
