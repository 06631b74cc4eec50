package dev.flotilla.simulation.world;

import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import java.util.function.Consumer;

/**
 * Intercepts the requests that simulated balancers and nodes send to Raft groups, so that faults
 * can be injected.
 */
@FunctionalInterface
public interface RequestFilter {
  RequestFilter NONE = (_, _, _, onReply, send) -> send.accept(onReply);

  /**
   * Intercepts one request.
   *
   * @param from the simulated balancer or node that sends the request
   * @param request the request, which must not be modified
   * @param send forwards the request to the node, and passes the reply to the given consumer
   */
  void intercept(
      RouterProcess from,
      int node,
      Request.Builder request,
      Consumer<Reply> onReply,
      Consumer<Consumer<Reply>> send);
}
