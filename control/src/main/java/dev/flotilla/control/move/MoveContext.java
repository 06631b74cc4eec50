package dev.flotilla.control.move;

/**
 * The settings and services shared by all moves (slot migrations) of one {@link Mover}.
 *
 * @param freezePermit lets only one move at a time freeze (block requests for) its slots
 * @param steps sends a move's commands to the groups
 * @param records stores each move's state in the metadata group
 */
record MoveContext(
    MoveSettings settings,
    Timers timers,
    Throttle throttle,
    MoveRateEstimator rateEstimator,
    FreezePermit freezePermit,
    GroupSteps steps,
    MoveRecords records) {}
