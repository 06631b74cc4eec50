/**
 * A batched RPC endpoint, {@code POST /v1/exchange}, which the Java client uses. An exchange is one
 * HTTP request that carries several protobuf calls, in the format that {@code exchange.proto}
 * defines.
 *
 * <p>This package only translates: each call passes admission control like a request of the other
 * APIs. Only the operations that the client needs are forwarded, and all others are rejected. A
 * call can never access the metadata group, another user's deduplication session, or another user's
 * lease.
 */
@NullMarked
package dev.flotilla.balancer.exchange;

import org.jspecify.annotations.NullMarked;
