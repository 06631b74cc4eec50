/**
 * An HTTP/1.1 server on Netty, with connection limits, timeouts and problem documents (RFC 9457). A
 * request goes to one of its port's {@link Routes}, or else to its {@link WebApplication}.
 */
@NullMarked
package dev.flotilla.balancer.http;

import org.jspecify.annotations.NullMarked;
