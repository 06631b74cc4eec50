/**
 * Batched RPC over HTTP through proxies: the client's transport to balancers, {@code POST
 * /v1/exchange}. The balancer applies admission control to each call and routes it, so the client
 * needs no node addresses.
 *
 * <pre>
 * BalancerService ─► CallQueue, one per group ─► Balancers (HTTP) ─► a balancer
 * RemoteWatch ───────────────────────────────────┘
 * </pre>
 *
 * <p>The client assigns sequence numbers to its commands and retries with the same number, at any
 * balancer. Queues and calls are confined to the client's event loop. Each open HTTP request has a
 * thread that reads its responses.
 */
@NullMarked
package dev.flotilla.client.exchange;

import org.jspecify.annotations.NullMarked;
