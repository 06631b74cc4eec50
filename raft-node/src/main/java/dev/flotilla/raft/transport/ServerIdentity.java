package dev.flotilla.raft.transport;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;

/**
 * Cancels an outgoing gRPC call before its first response is delivered, unless the server's
 * certificate is that of the dialed node. Otherwise a node could take another one's address and
 * vote in its place.
 */
record ServerIdentity(String cluster, int node) implements ClientInterceptor {

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<A> listener, Metadata headers) {
        super.start(
            new SimpleForwardingClientCallListener<>(listener) {
              private boolean wrongNode;

              @Override
              public void onHeaders(Metadata responseHeaders) {
                wrongNode = !MethodAccess.isNode(getAttributes(), cluster, node);
                if (wrongNode) {
                  cancel("the certificate there is not that of node " + node, null);
                } else {
                  super.onHeaders(responseHeaders);
                }
              }

              @Override
              public void onMessage(A message) {
                if (!wrongNode) {
                  super.onMessage(message);
                }
              }
            },
            headers);
      }
    };
  }
}
