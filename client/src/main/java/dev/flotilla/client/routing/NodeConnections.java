package dev.flotilla.client.routing;

import com.google.protobuf.ByteString;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The transport over which a client or balancer sends its requests: a channel to each node. */
public interface NodeConnections extends AutoCloseable {
  /**
   * Returns the channel to a node, whether or not the node is reachable. The channel of an unknown
   * or removed node refuses all requests.
   */
  NodeChannel to(int node);

  /** Like {@link #to}, for queries with large answers: other requests must not wait behind them. */
  default NodeChannel forLargeAnswers(int node) {
    return to(node);
  }

  /**
   * Sets the nodes in use and their addresses ({@code host:port}). Connections to other nodes close
   * once no request is in flight, or after a timeout. Called periodically and when members change;
   * never blocks.
   */
  default void setAddresses(Map<Integer, String> addresses) {}

  @Override
  void close();

  /**
   * A channel to one node. Thread-safe, never blocks.
   *
   * <p>Each call is answered exactly once, by the deadline or shortly after, with an outcome. If
   * the node does not reply, the channel creates the reply, which is {@code NOT_APPLIED} only if
   * the request certainly has no effect. The callback may run on any thread, including the calling
   * one.
   */
  interface NodeChannel {
    /** {@code background} is the kind of long work of which the request is a step, or null. */
    void command(
        int group,
        ByteString command,
        @Nullable BackgroundKind background,
        int timeoutMillis,
        Consumer<Reply> onReply);

    /** A replica serves a stale query only once it has applied the log up to {@code minIndex}. */
    void query(
        int group,
        ByteString query,
        ReadConsistency consistency,
        long minIndex,
        @Nullable BackgroundKind background,
        int timeoutMillis,
        Consumer<Reply> onReply);

    /**
     * Returns the shortest recent round-trip time to the node, excluding processing, or 0 if it is
     * unknown. A call may trigger a measurement, so call this only when the value is needed.
     */
    default long roundTripNanos() {
      return 0;
    }
  }
}
