package dev.flotilla.simulation.backup;

import dev.flotilla.proto.source.v1.Cut;

/** A cut that the agent has received, and when it had asked for it. */
record TakenCut(Cut cut, long beganNanos, long endedNanos) {}
