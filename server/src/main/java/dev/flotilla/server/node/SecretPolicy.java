package dev.flotilla.server.node;

import dev.flotilla.common.level.Levels;
import dev.flotilla.common.net.ClusterSecret;
import dev.flotilla.common.net.Network;
import dev.flotilla.common.text.Failures;
import dev.flotilla.control.state.ClusterState;
import dev.flotilla.proto.client.v1.ClusterLayout;
import dev.flotilla.raft.transport.SecretCheck;
import dev.flotilla.raft.transport.SecretCheck.Mode;
import java.io.IOException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whom a node without TLS serves without the cluster's secret. Thread-safe.
 *
 * <p>A stored state that requires the secret is obeyed at once. One that does not may be outdated,
 * and a new or wiped node has none. So if there is any sign of access control, the node stays
 * closed until a linearizable read has shown that the secret is not required. A cluster that never
 * had access control has no such sign, and waits for nothing.
 */
final class SecretPolicy {
  private static final Logger LOG = LoggerFactory.getLogger(SecretPolicy.class);

  private final Network network;
  private final SecretCheck check;
  private final boolean hasStoredState;

  // Guarded by this.
  private boolean required;
  private boolean peerRequires;

  /** Whether {@code required} has been current at some time since the node started. */
  private boolean confirmed;

  /**
   * Sets the check's first mode.
   *
   * @param format the format of the node's directory, which finalizing an upgrade raises first
   */
  SecretPolicy(Network network, SecretCheck check, Optional<ClusterState> stored, int format) {
    this.network = network;
    this.check = check;
    this.hasStoredState = stored.isPresent();
    ClusterSecret secret = network.secret();
    confirmed = secret == null || (hasStoredState && format < Levels.V0_8);
    if (secret != null) {
      secret.onChange(this::apply);
    }
    stored.ifPresent(this::onState);
    apply();
  }

  /** Takes the newest state, after it has been stored. May block on the disk. */
  void onState(ClusterState state) {
    synchronized (this) {
      required = state.requiresSecret();
      confirmed |= required;
      apply();
    }
    ClusterSecret secret = network.secret();
    if (state.requiresSecret() && secret != null && secret.current() == null) {
      // The nodes of one machine share the file, so a new one lets them work together again.
      try {
        secret.createIfAbsent();
        LOG.warn("event=secret-created file={} every server needs the same file", secret.file());
      } catch (IOException e) {
        LOG.error("event=secret-missing file={} why=\"{}\"", secret.file(), Failures.describe(e));
      }
    }
  }

  /** Returns whether {@link #onCurrentState} is still awaited. */
  synchronized boolean needsConfirmation() {
    return !confirmed;
  }

  /** Takes a state that was read linearizably. One that requires the secret arrives later again. */
  synchronized void onCurrentState(ClusterState state) {
    confirmed |= !state.requiresSecret();
    apply();
  }

  /** Takes another node's layout, which is all that a node without the right secret can read. */
  synchronized void onPeerLayout(ClusterLayout layout) {
    ClusterSecret secret = network.secret();
    if (layout.getSecretRequired() && !confirmed && !peerRequires && secret != null) {
      peerRequires = true;
      apply();
      if (secret.current() == null) {
        LOG.error(
            "event=secret-missing access control is on: copy {} from another server to {}",
            ClusterSecret.FILE_NAME,
            secret.file());
      }
    }
  }

  private synchronized void apply() {
    ClusterSecret secret = network.secret();
    if (secret != null) {
      network.requireSecret(required);
      check.setMode(mode(secret.current() != null));
    }
  }

  private Mode mode(boolean hasSecret) {
    if (required) {
      return Mode.REQUIRED;
    }
    if (confirmed || !(hasSecret || peerRequires)) {
      return Mode.OPEN;
    }
    // A refused attempt to enable access control leaves the secret on some machines. Their nodes
    // must still elect a leader with the others after all have restarted.
    return hasStoredState && !peerRequires ? Mode.PEERS_ONLY : Mode.UNDECIDED;
  }
}
