/**
 * The balancer's web as a Spring Boot application on WebFlux.
 *
 * <pre>
 * HttpConnection ─► BalancerWeb ─► GateFilter ─► controllers of the package operator
 *       │                          (AccessTable)  router functions for data routes and probes
 *       │                                         static resources of the dashboard
 *       └─► direct data routes                    ProblemHandler for every error
 * </pre>
 *
 * <p><b>The server.</b> Spring Boot runs on the balancer's own Netty connections, through {@link
 * dev.flotilla.balancer.web.ConnectionServer}. One connection may carry requests for both paths,
 * and both need its limits on memory and on slow callers.
 *
 * <p><b>The start.</b> The port opens before the context, which starts on a thread of its own when
 * the first request needs it, or soon after the cluster is ready. Until it runs, the connections
 * call the handlers of data routes and probes themselves, so no write and no probe waits for it.
 *
 * <p><b>Direct routes.</b> A data route bypasses Spring only where that is at least a fifth faster.
 * The table has the balancer's processor time per request in microseconds, without the JIT's
 * threads. One process served each route both ways in turns, to wrk with 32 connections, in front
 * of three nodes on a busy machine with two cores.
 *
 * <pre>
 * route                         direct   Spring   served
 * POST /request, SET                23       48   directly
 * PUT /v1/kv/KEY                    23       43   directly, as are the other methods of this path
 * GET /v1/kv/KEY                    21       37   directly
 * POST /api/write                  420      600   directly
 * GET /v1/kv, 100 keys              93      111   by Spring
 * POST /v1/kv:batch, 100 puts      645      640   by Spring
 * </pre>
 *
 * Watches and {@code /v1/layout} are called rarely, so Spring serves them unmeasured.
 */
@NullMarked
package dev.flotilla.balancer.web;

import org.jspecify.annotations.NullMarked;
