/**
 * A Spring Boot application on WebFlux that serves the balancer's HTTP API and dashboard. Data
 * routes read and write keys, and probes are health checks.
 *
 * <pre>
 * HttpConnection ─► BalancerWeb ─► AdmissionFilter ─► controllers of the package operator
 *       │                          (AccessTable)      router functions for data routes and probes
 *       │                                             static resources of the dashboard
 *       └─► direct data routes                        ProblemHandler for every error
 * </pre>
 *
 * <p><b>Server.</b> Instead of a standard embedded server, Spring Boot uses the balancer's own
 * Netty connections, through {@link dev.flotilla.balancer.web.ConnectionServer}. One connection may
 * carry requests both for Spring and for the direct routes, and both need the connection's limits
 * on memory and on slow clients.
 *
 * <p><b>Startup.</b> The port opens before the Spring context, which starts on a separate thread
 * when the first request needs it, or soon after the cluster is ready. Until the context is
 * running, connections call the handlers of data routes and probes directly, so writes and probes
 * never wait for Spring.
 *
 * <p><b>Direct routes.</b> A data route bypasses Spring only if that is at least 20% faster. The
 * table shows the balancer's CPU time per request in microseconds, excluding the JIT compiler's
 * threads. One process served each route alternately both ways, to wrk with 32 connections, in
 * front of three nodes on a busy machine with two cores.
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
 * Watches and {@code /v1/layout} are requested rarely, so they were not measured and Spring serves
 * them.
 */
@NullMarked
package dev.flotilla.balancer.web;

import org.jspecify.annotations.NullMarked;
