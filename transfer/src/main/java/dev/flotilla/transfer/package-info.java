/**
 * Import and export. A {@link dev.flotilla.transfer.Copier} moves keys from a {@link
 * dev.flotilla.transfer.KeySource} to a {@link dev.flotilla.transfer.KeyTarget}. Every value is a
 * stream of {@link dev.flotilla.redis.dump.Element}s, so no key has to fit in memory.
 *
 * <p>The packages {@code cluster}, {@code jsonl}, {@code rdb} and {@code resp} each have a source
 * and a target. The package {@code live} adds change data capture and comparison for a running
 * Redis, and {@code etcd} does the same for an etcd, whose keys have revisions instead of types.
 */
@NullMarked
package dev.flotilla.transfer;

import org.jspecify.annotations.NullMarked;
