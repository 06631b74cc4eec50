/**
 * {@code POST /v1/exchange}, the route of the Java client. {@code exchange.proto} has its format.
 *
 * <p>It only translates: each call passes the gate like a request of the other APIs. It passes on
 * what the client needs and refuses everything else. A call never reaches the group {@code meta},
 * another user's session, or another user's lease.
 */
@NullMarked
package dev.flotilla.balancer.exchange;

import org.jspecify.annotations.NullMarked;
