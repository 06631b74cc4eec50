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
 * <p><b>Direct routes.</b> The form API and the routes for one key bypass Spring.
 */
@NullMarked
package dev.flotilla.balancer.web;

import org.jspecify.annotations.NullMarked;
