package dev.flotilla.control.secret;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.meta.MetaStore;
import dev.flotilla.client.meta.MetaTransaction;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.control.state.StateKeys;
import dev.flotilla.control.state.StateStore;
import dev.flotilla.proto.access.v1.AccessTable;
import dev.flotilla.proto.control.v1.NodeSpec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Begins and ends the nodes' requirement of the secret. The methods block, are safe to repeat, and
 * throw a {@code CompletionException} if the metadata group is unavailable.
 *
 * @param servers null with TLS. The requirement is then still recorded, so that the nodes stay
 *     closed if they are ever started without their certificates
 */
public record SecretRequirement(MetaStore meta, @Nullable SecretServers servers) {

  /**
   * Makes all nodes require the secret, or throws a {@link SecretException}. Until an upgrade is
   * finalized, this only creates the secret, for the operator to copy.
   */
  public void begin() {
    ClusterState state = state();
    if (state.featureLevel() < Levels.V0_8) {
      if (servers != null) {
        servers.createSecret();
      }
      return;
    }
    if (!state.requiresSecret()) {
      if (servers != null) {
        servers.requireEverywhere(nodes(state));
      }
      meta.commit(new MetaTransaction().put(StateKeys.SECRET_REQUIRED, ByteString.EMPTY)).join();
    }
    // The second read includes a node that has joined meanwhile.
    List<String> late =
        servers == null ? List.of() : servers.awaitRequired(nodes(state()), /* required= */ true);
    if (!late.isEmpty()) {
      throw new SecretException(
          ("Nodes require the cluster's secret from now on, but there is no confirmation from %s."
                  + " Repeat the command when flotilla status shows all nodes.")
              .formatted(String.join(", ", late)));
    }
  }

  /** Lets the nodes serve everybody again, unless the cluster or a balancer has access control. */
  public void end() {
    ClusterState state = state();
    Optional<MetaCopy.Entry> access = meta.get(StateKeys.ACCESS).join();
    if (state.requiresSecret() && !isEnabled(access) && !anyBalancerHasAccessFile(state)) {
      meta.commit(
              new MetaTransaction()
                  .ifRevision(StateKeys.ACCESS, access.map(MetaCopy.Entry::revision).orElse(0L))
                  .delete(StateKeys.SECRET_REQUIRED))
          .join();
      if (servers != null) {
        var _ = servers.awaitRequired(nodes(state), /* required= */ false);
      }
    }
  }

  /** Throws a {@link SecretException} if {@link #begin} would do so after an upgrade. */
  public void check() {
    ClusterState state = state();
    if (servers != null && !state.requiresSecret()) {
      servers.requireEverywhere(nodes(state));
    }
  }

  /** Returns whether access control is on, in the cluster or by a running balancer's file. */
  public boolean isAccessControlled() {
    return isEnabledInCluster() || anyBalancerHasAccessFile(state());
  }

  private boolean anyBalancerHasAccessFile(ClusterState state) {
    return servers != null && servers.anyBalancerHasAccessFile(nodes(state));
  }

  /** Returns whether the users and roles that the cluster stores are enabled. */
  public boolean isEnabledInCluster() {
    return isEnabled(meta.get(StateKeys.ACCESS).join());
  }

  private ClusterState state() {
    return StateStore.backedBy(meta).read().join();
  }

  private static boolean isEnabled(Optional<MetaCopy.Entry> access) {
    try {
      return access.isPresent() && AccessTable.parseFrom(access.get().value()).getEnabled();
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("the stored users and roles cannot be read", e);
    }
  }

  private static Map<String, String> nodes(ClusterState state) {
    Map<String, String> nodes = new TreeMap<>();
    state
        .addresses()
        .forEach((id, address) -> {
          NodeSpec node = state.nodes().get(id);
          nodes.put(node == null ? "n" + id : node.getName(), address);
        });
    return nodes;
  }
}
