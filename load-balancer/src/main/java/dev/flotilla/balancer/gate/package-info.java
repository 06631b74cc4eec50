/**
 * Admission control. Every operation of every protocol passes the gate, including each operation of
 * a batch. The gate checks permissions and sizes. Protocol packages only translate.
 *
 * <p>A request is counted against two limits, each with a share per caller: the {@link
 * dev.flotilla.balancer.gate.RequestBudget} of requests in flight, and memory.
 *
 * <p>Memory is limited in two ways. Small requests and small values, up to {@link
 * dev.flotilla.balancer.gate.Gate#SMALL_BYTES}, are limited by their number. Everything larger
 * reserves bytes in a {@link dev.flotilla.balancer.gate.MemoryBudget} first, and keeps them until
 * the response is written. So large and small requests never wait for each other.
 */
@NullMarked
package dev.flotilla.balancer.gate;

import org.jspecify.annotations.NullMarked;
