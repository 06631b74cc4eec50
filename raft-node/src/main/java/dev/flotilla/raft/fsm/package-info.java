/**
 * The interface between consensus and a replicated state machine. All calls for one replica come
 * from one thread, the applier's. On a node with several {@code applyThreads} they come from
 * changing threads, one after the other.
 *
 * <p>This package is public: programs that use it keep working in later releases.
 */
@NullMarked
package dev.flotilla.raft.fsm;

import org.jspecify.annotations.NullMarked;
