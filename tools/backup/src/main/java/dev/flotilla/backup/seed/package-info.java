/**
 * Bootstrapping of a Raft group from a snapshot. A restore or recovery sends the snapshot, called a
 * seed, to the group's initial voters, which then start their replicas from it.
 */
@NullMarked
package dev.flotilla.backup.seed;

import org.jspecify.annotations.NullMarked;
