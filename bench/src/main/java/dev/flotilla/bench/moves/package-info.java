/**
 * A resharding benchmark, which measures the impact on clients while a group is added, and the
 * speed of slot migration without load. Valkey hashes keys to the same slots, so it is given
 * Flotilla's slot table and migrates the same keys.
 */
@NullMarked
package dev.flotilla.bench.moves;

import org.jspecify.annotations.NullMarked;
