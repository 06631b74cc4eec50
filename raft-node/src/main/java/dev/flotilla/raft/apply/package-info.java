/**
 * The slow work, kept off the loop's thread so that it delays no heartbeat (H26): {@link
 * dev.flotilla.raft.apply.Applier} calls the state machines, {@link
 * dev.flotilla.raft.apply.SnapshotWorker} stores and transfers snapshots. The loop submits work;
 * they report {@link dev.flotilla.raft.apply.ApplyEvent}s. The threads share nothing else.
 *
 * <p>With several threads for state machines, each group has an applier of its own ({@code
 * ParallelAppliers}), and {@code ApplyScheduler} decides which thread runs it. "The applier's
 * thread" is then the one whose turn it is.
 */
@NullMarked
package dev.flotilla.raft.apply;

import org.jspecify.annotations.NullMarked;
