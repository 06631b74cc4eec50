/**
 * Crash recovery: restores a node from its disk and repairs damage. Textbook Raft assumes that
 * stable storage never loses data. Here, a replica that may have lost durable data rejoins its
 * group with a new identity, and a replica that cannot determine what it has lost refuses to start.
 */
@NullMarked
package dev.flotilla.raft.recovery;

import org.jspecify.annotations.NullMarked;
