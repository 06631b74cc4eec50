/**
 * Scalability and interference benchmarks ({@code bench/run growth}): the impact of background work
 * on clients, the benefit and cost of more groups, idle resource usage, and warm-up time. Most
 * parts of the benchmark share one warm cluster.
 *
 * <p>One group on three nodes is warmed up, and then 64 clients write in a closed loop. From the
 * {@code move} part on, the cluster holds {@code --keys} keys with values of 256 bytes. Transfer
 * rates count the bytes of keys and values, and a command's time includes its JVM startup. The
 * parts measure:
 *
 * <ul>
 *   <li>{@code start}: the time until a new cluster averages 90% of the warm cluster's throughput
 *       over six seconds.
 *   <li>{@code light}: the bytes that Flotilla and etcd write to disk per request at 1,800 writes
 *       per second, according to both process and device counters.
 *   <li>{@code idle}: the CPU time of Flotilla and etcd without requests.
 *   <li>{@code groups}: write throughput with 128 groups and with one.
 *   <li>{@code move}: writes before, during and after the slot migration to a second group, and the
 *       accuracy of the cluster's estimate of the remaining time; then the speed of removing that
 *       group without load, compared with a backup.
 *   <li>{@code backup}, {@code archive}, {@code export}: writes with and without {@code backup
 *       create} or {@code backup run}, and the speed of {@code export} compared with a backup.
 *   <li>{@code scale}: writes over the Java client's native gRPC stream to one, three and six
 *       groups on dedicated nodes, with 64 clients per group.
 * </ul>
 *
 * <p>{@code scale} uses a separate cluster of six groups on 18 nodes, and limits each node,
 * including its JIT compilers, to 8% of a core. The measurements for one and three groups write
 * only to those groups' keys, while all six groups keep running. The comparison therefore does not
 * show overhead that grows with the cluster's size. {@code bench/run scale} starts a cluster of
 * each size instead.
 */
@NullMarked
package dev.flotilla.bench.growth;

import org.jspecify.annotations.NullMarked;
