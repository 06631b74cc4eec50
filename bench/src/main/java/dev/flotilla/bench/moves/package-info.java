/**
 * What clients notice while a cluster gains a group, and how fast slots move without load. Valkey
 * hashes keys to the same slots, so it starts with Flotilla's table and moves the same keys.
 */
@NullMarked
package dev.flotilla.bench.moves;

import org.jspecify.annotations.NullMarked;
