/**
 * HTTP/1.1 on Netty: connections with their limits and timeouts, requests, responses and problem
 * documents. A request goes to a {@link dev.flotilla.balancer.http.Routes.Route} of its port, or to
 * the port's {@link dev.flotilla.balancer.http.WebApplication}.
 */
@NullMarked
package dev.flotilla.balancer.http;

import org.jspecify.annotations.NullMarked;
