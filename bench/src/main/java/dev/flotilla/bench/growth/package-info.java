/**
 * {@code bench/run growth}: what background work costs clients, what groups give and cost, and what
 * an idle or a new cluster needs. Most parts share one warm cluster.
 *
 * <p>One group on three nodes is warmed up, and then 64 clients write as fast as they can. From
 * {@code move} on it holds {@code --keys} keys with values of 256 bytes. Speeds count the bytes of
 * keys and values, and a command's time includes the start of its JVM. The parts measure:
 *
 * <ul>
 *   <li>{@code start}: the seconds until a new cluster averages 0.9 of the warm one's rate over six
 *       seconds.
 *   <li>{@code light}: the bytes that Flotilla and etcd write for one of 1,800 writes a second, by
 *       the counters of their processes and of the disk.
 *   <li>{@code idle}: the processor time of both without requests.
 *   <li>{@code groups}: writes to 128 groups, and to one.
 *   <li>{@code move}: writes before, while and after a second group is added, and the time left
 *       that the cluster announces; then that group's removal without load, against a backup.
 *   <li>{@code backup}, {@code archive}, {@code export}: writes with and without {@code backup
 *       create} or {@code backup run}, and {@code export} against a backup.
 *   <li>{@code scale}: writes over the native stream to one, three and six groups on nodes of their
 *       own, with 64 clients for each group.
 * </ul>
 *
 * <p>{@code scale} has a cluster of its own, with six groups on 18 nodes, and holds each node to 8
 * % of a core, which its compilers use too. A turn writes only to the keys of some groups, so a
 * cost that grows with the cluster's size falls on every turn. {@code bench/run scale} starts a
 * cluster of each size instead.
 */
@NullMarked
package dev.flotilla.bench.growth;

import org.jspecify.annotations.NullMarked;
