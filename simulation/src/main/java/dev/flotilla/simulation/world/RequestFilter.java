package dev.flotilla.simulation.world;

import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import java.util.function.Consumer;

/** Stands between every router and its connections. */
@FunctionalInterface
public interface RequestFilter {
  RequestFilter NONE = (_, _, _, onReply, send) -> send.accept(onReply);

  /**
   * @param request must not be changed
   * @param send passes the request on, and its reply to the given consumer
   */
  void pass(
      RouterProcess from,
      int node,
      Request.Builder request,
      Consumer<Reply> onReply,
      Consumer<Consumer<Reply>> send);
}
