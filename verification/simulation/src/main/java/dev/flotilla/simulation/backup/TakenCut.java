package dev.flotilla.simulation.backup;

import dev.flotilla.proto.source.v1.Cut;

/**
 * A consistent cut (one log position per group), with the virtual times at which the backup service
 * requested and received it.
 */
record TakenCut(Cut cut, long beganNanos, long endedNanos) {}
