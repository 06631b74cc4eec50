package dev.flotilla.launcher.connect;

import dev.flotilla.control.cluster.ClusterView;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.options.ClusterOption;
import dev.flotilla.launcher.options.OutputOption;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.ProcessCredentials;
import java.time.Duration;
import picocli.CommandLine.Mixin;

/** Options of commands that contact the nodes directly, including {@link ClusterOption}. */
public final class ClusterOptions {
  @Mixin private ClusterOption cluster = new ClusterOption();

  @Mixin private OutputOption output = new OutputOption();

  public ClusterOption cluster() {
    return cluster;
  }

  public boolean json() {
    return output.json();
  }

  public void print(Terminal terminal, Object document, String... text) {
    output.print(terminal, document, text);
  }

  /**
   * Connects to the cluster's nodes.
   *
   * @param timeout the timeout of one {@link ClusterConnection#fetchView}
   * @param stateHash whether replicas report a hash of their state, which requires a full scan
   * @throws CommandFailure if no cluster is running in the data directory
   */
  public ClusterConnection connect(Duration timeout, boolean stateHash) {
    return requireRunning(new ClusterConnection(cluster.config(), timeout, stateHash));
  }

  /**
   * Like {@link #connect}, for a command that changes nothing. A server has no admin certificate,
   * so the command uses that of the server's node.
   */
  public ClusterConnection observe(Duration timeout, boolean stateHash) {
    ClusterConfig config = cluster.config();
    return requireRunning(
        new ClusterConnection(config, timeout, stateHash, ProcessCredentials.observer(config)));
  }

  private ClusterConnection requireRunning(ClusterConnection connection) {
    if (cluster.file().isEmpty()
        && ProcessFile.read(cluster.directory()).isEmpty()
        && connection.fetchView().nodes().stream().noneMatch(ClusterView.Node::answers)) {
      connection.close();
      throw cluster.noCluster();
    }
    return connection;
  }
}
