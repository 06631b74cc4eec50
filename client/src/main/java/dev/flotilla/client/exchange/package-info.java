/**
 * The client's path through balancers, {@code POST /v1/exchange}. The balancer routes each call and
 * admits it at its gate; the client needs no address of a node.
 *
 * <pre>
 * BalancerService ─► CallQueue, one per group ─► Balancers (HTTP) ─► a balancer
 * RemoteWatch ───────────────────────────────────┘
 * </pre>
 *
 * <p>The client numbers its commands itself and repeats them with the same number, at any balancer.
 * Queues and calls are confined to the client's loop. Each open HTTP request has a thread that
 * reads its answers.
 */
@NullMarked
package dev.flotilla.client.exchange;

import org.jspecify.annotations.NullMarked;
