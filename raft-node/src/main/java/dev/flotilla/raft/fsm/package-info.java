/**
 * The replicated state machine interface, through which Raft applies committed entries. All calls
 * for one replica come from a single apply thread. On a node with several {@code applyThreads}, the
 * thread may vary, but the calls never overlap.
 *
 * <p>This package is public API, and stays backward compatible in later releases.
 */
@NullMarked
package dev.flotilla.raft.fsm;

import org.jspecify.annotations.NullMarked;
