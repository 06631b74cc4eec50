/**
 * Streaming import and export. A {@link dev.flotilla.transfer.Copier} copies keys from a {@link
 * dev.flotilla.transfer.KeySource} to a {@link dev.flotilla.transfer.KeyTarget}. Every value is a
 * stream of {@link dev.flotilla.redis.dump.Element}s, so no value has to fit in memory.
 *
 * <p>The packages {@code cluster}, {@code jsonl}, {@code rdb} and {@code resp} each have a source
 * and a target. The package {@code live} adds change data capture and comparison for a running
 * Redis server, and {@code etcd} does the same for an etcd cluster, whose keys have revisions
 * instead of types.
 */
@NullMarked
package dev.flotilla.transfer;

import org.jspecify.annotations.NullMarked;
