package dev.flotilla.raft.transport;

import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.client.v1.Request;
import org.jspecify.annotations.Nullable;

/**
 * What the program around a node decides about calls, because it knows the state machines. Called
 * on the network's threads; must not block.
 */
public interface CallRules {
  CallRules NONE = new CallRules() {};

  /**
   * Why a client may not make this request; null if it may.
   *
   * @param level that the client has declared; 0 = none
   * @param privileged whether its certificate is a node's, a balancer's or an operator's. Always
   *     true without TLS
   */
  default @Nullable String refusal(Request request, int level, boolean privileged) {
    return null;
  }

  /** Why a request cannot be served yet, so that its client should retry; null if it can. */
  default @Nullable String postponement(Request request) {
    return null;
  }

  /**
   * Whether the control plane has ordered changes of members. A caller that is otherwise not
   * trusted may then ask for those for which {@link #isOrdered} holds.
   */
  default boolean hasOrders() {
    return false;
  }

  default boolean isOrdered(ChangeMembersRequest change) {
    return false;
  }
}
