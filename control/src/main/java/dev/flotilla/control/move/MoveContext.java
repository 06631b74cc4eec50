package dev.flotilla.control.move;

/** What all moves of one mover share. */
record MoveContext(
    MoveSettings settings,
    Timers timers,
    Throttle throttle,
    MovePace pace,
    FreezeTurns turns,
    GroupSteps steps,
    MoveRecords records) {}
