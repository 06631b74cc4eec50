/**
 * Abstractions of the clock, disk, network and randomness, which allow deterministic simulation
 * testing. One contract test covers both the real and the simulated implementation of each. Code
 * that runs in the simulator uses no time, files, sockets or randomness directly.
 */
@NullMarked
package dev.flotilla.raft.env;

import org.jspecify.annotations.NullMarked;
