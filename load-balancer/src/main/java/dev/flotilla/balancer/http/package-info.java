/**
 * An HTTP/1.1 server on Netty, with connection limits, timeouts and problem documents (RFC 9457)
 * for errors. A request is dispatched to a {@link dev.flotilla.balancer.http.Routes.Route} of its
 * port, or otherwise to the port's {@link dev.flotilla.balancer.http.WebApplication}.
 */
@NullMarked
package dev.flotilla.balancer.http;

import org.jspecify.annotations.NullMarked;
