/**
 * Counts what a leader has under way, and limits it. These classes know only bytes, indexes and
 * times, and nothing of consensus.
 */
@NullMarked
package dev.flotilla.raft.core.flow;

import org.jspecify.annotations.NullMarked;
