/**
 * Raft snapshot storage and transfer (InstallSnapshot). A snapshot is a directory with a state
 * machine's checkpoint files and a manifest of their sizes and checksums. Unlike the textbook RPC,
 * a transfer between nodes is resumable and rate-limited, and verifies every chunk.
 */
@NullMarked
package dev.flotilla.raft.snapshot;

import org.jspecify.annotations.NullMarked;
