/**
 * Process management for the benchmarks: starts and stops the servers of each measured system. Each
 * server is a separate process on the loopback address, with its data in a directory that is
 * deleted afterwards.
 */
@NullMarked
package dev.flotilla.bench.server;

import org.jspecify.annotations.NullMarked;
