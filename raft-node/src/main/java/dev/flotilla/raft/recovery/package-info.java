/**
 * Crash recovery: restores a node from its disk and repairs damage. Textbook Raft assumes that
 * stable storage never loses data. Here, a replica that may have lost durable data rejoins its
 * group under a new random id, so that the group no longer relies on its earlier votes and
 * acknowledgements. A replica that cannot determine what it has lost refuses to start.
 */
@NullMarked
package dev.flotilla.raft.recovery;

import org.jspecify.annotations.NullMarked;
