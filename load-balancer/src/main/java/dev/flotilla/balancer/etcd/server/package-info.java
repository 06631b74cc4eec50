/**
 * The port for etcd's clients. {@link dev.flotilla.balancer.etcd.server.EtcdServer} serves two
 * protocols: a connection that begins with HTTP/2's preface is gRPC, any other is HTTP/1.1 with
 * JSON. JSON requests are translated and executed by the same services.
 *
 * <p>A put, a read of one key and a transaction on single keys do not become gRPC calls if they are
 * small and arrive whole: {@code DirectCalls} answers them from their HTTP/2 frames, with the same
 * gate and handlers. For a read this saves about a quarter of the balancer's processor time.
 *
 * <p>Differences from etcd's JSON gateway, all on purpose:
 *
 * <ul>
 *   <li>Cross-origin requests are not allowed. etcd allows them ({@code
 *       Access-Control-Allow-Origin: *}), so any web page opened inside the network can access the
 *       data.
 *   <li>Public host names are served only when they are configured, to prevent DNS rebinding.
 *       Addresses and private names always work.
 *   <li>There is no WebSocket. {@code /v3/watch} as a stream of lines does the same.
 * </ul>
 */
@NullMarked
package dev.flotilla.balancer.etcd.server;

import org.jspecify.annotations.NullMarked;
