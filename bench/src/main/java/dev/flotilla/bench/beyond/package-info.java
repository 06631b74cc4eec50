/**
 * {@code bench/run beyond}: a replicated cluster whose nodes each hold ten times their memory. The
 * cap of each process includes its page cache. All loads choose their keys uniformly, so nearly
 * every read goes to the disk.
 *
 * <ul>
 *   <li>{@code compare}: 64 connections send GET, and then SET, as fast as they are answered. The
 *       rival is one Kvrocks under the same cap, which syncs each write.
 *   <li>{@code maintenance}: of ten commands at a fixed rate, four read a string and one a hash,
 *       one overwrites a string and one a field, one writes a new key that expires after a minute,
 *       one pushes to a queue and one pops from it. Meanwhile a backup is taken, a node is killed
 *       and replaced, and a fourth group is added. At the end the backup is restored into a new
 *       cluster.
 * </ul>
 */
@NullMarked
package dev.flotilla.bench.beyond;

import org.jspecify.annotations.NullMarked;
