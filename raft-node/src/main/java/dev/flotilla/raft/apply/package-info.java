/**
 * Asynchronous apply and snapshotting, which keep slow work off the Raft event loop so that it
 * cannot delay heartbeats (H26 in docs/internals/hazards.md). {@link
 * dev.flotilla.raft.apply.Applier} calls the state machines, and {@link
 * dev.flotilla.raft.apply.SnapshotWorker} stores and transfers snapshots. The event loop submits
 * work, and the workers report {@link dev.flotilla.raft.apply.ApplyEvent}s. The threads share
 * nothing else.
 *
 * <p>With several apply threads, each group has a separate applier ({@code ParallelAppliers}), and
 * {@code ApplyScheduler} decides which thread runs it. "The applier's thread" then means the thread
 * that is currently running that applier.
 */
@NullMarked
package dev.flotilla.raft.apply;

import org.jspecify.annotations.NullMarked;
