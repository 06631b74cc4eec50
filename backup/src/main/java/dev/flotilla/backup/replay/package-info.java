/**
 * Replays checkpoints and logs through the real state machines, and compares the state hashes with
 * those that replicas had. It has no thread or clock, and works on any disk and engine.
 */
@NullMarked
package dev.flotilla.backup.replay;

import org.jspecify.annotations.NullMarked;
