/**
 * A gRPC server and JSON gateway for etcd's clients, multiplexed on one port. {@link
 * dev.flotilla.balancer.etcd.server.EtcdServer} treats a connection that begins with the HTTP/2
 * preface as gRPC, and any other as HTTP/1.1 with JSON. JSON requests are translated and executed
 * by the same services.
 *
 * <p>Puts, single-key reads and transactions on single keys bypass grpc-java if they are small and
 * arrive in one piece. {@code GrpcFastPath} serves them directly from their HTTP/2 frames, with the
 * same admission control and handlers. For a read, this saves about a quarter of the balancer's CPU
 * time.
 *
 * <p>The gateway deliberately differs from etcd's in these ways:
 *
 * <ul>
 *   <li>Cross-origin requests are not allowed. etcd allows them ({@code
 *       Access-Control-Allow-Origin: *}), so any web page opened inside the network can access its
 *       data.
 *   <li>Public host names are served only if they are configured, to prevent DNS rebinding. IP
 *       addresses and private names always work.
 *   <li>WebSocket is not supported. {@code /v3/watch} provides the same events as a stream of
 *       lines.
 * </ul>
 */
@NullMarked
package dev.flotilla.balancer.etcd.server;

import org.jspecify.annotations.NullMarked;
