/**
 * A larger-than-memory benchmark ({@code bench/run beyond}), in which each node of a replicated
 * cluster stores ten times its memory. The memory limit of each process includes its page cache.
 * All workloads choose their keys uniformly, so nearly every read goes to disk.
 *
 * <ul>
 *   <li>{@code compare}: 64 connections send GET, and then SET, in a closed loop. The baseline is a
 *       single Kvrocks server under the same limit, which syncs each write.
 *   <li>{@code maintenance}: commands are sent at a fixed rate. Of every ten, four read a string,
 *       one reads a hash, one overwrites a string, one overwrites a field, one writes a new key
 *       that expires after a minute, one pushes to a queue and one pops from it. Meanwhile a backup
 *       is taken, a node is killed and replaced, and a fourth group is added. At the end the backup
 *       is restored into a new cluster.
 * </ul>
 */
@NullMarked
package dev.flotilla.bench.beyond;

import org.jspecify.annotations.NullMarked;
