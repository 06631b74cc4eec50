package dev.flotilla.raft.transport;

import dev.flotilla.proto.admin.v1.ChangeMembersRequest;
import dev.flotilla.proto.client.v1.Request;
import org.jspecify.annotations.Nullable;

/**
 * Request validation and authorization hooks for the application that embeds a Raft node, since
 * only the application understands the state machines' requests. The methods are called on the
 * network threads, and must not block.
 */
public interface CallRules {
  CallRules NONE = new CallRules() {};

  /**
   * Returns the reason why a client may not make this request, or null if it may.
   *
   * @param level the feature level that the client has declared, or 0 if it declared none
   * @param privileged whether the client's certificate is that of a node, a balancer or an
   *     operator; always true without TLS
   */
  default @Nullable String rejectionReason(Request request, int level, boolean privileged) {
    return null;
  }

  /** Returns why a request cannot be served yet and should be retried, or null if it can. */
  default @Nullable String retryReason(Request request) {
    return null;
  }

  /**
   * Returns whether the cluster's automatic replica placement has planned any membership changes.
   * Without TLS, a node by default accepts membership changes only from its own machine, but
   * accepts those for which {@link #isPlanned} returns true from anywhere.
   */
  default boolean hasPlannedChanges() {
    return false;
  }

  default boolean isPlanned(ChangeMembersRequest change) {
    return false;
  }
}
