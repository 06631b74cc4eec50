package dev.flotilla.launcher.chaos;

import dev.flotilla.balancer.operator.LocalNodes;
import dev.flotilla.balancer.operator.LocalNodes.RefusedException;
import dev.flotilla.common.net.ClusterSecret;
import dev.flotilla.launcher.cluster.FlotillaProcess;
import dev.flotilla.launcher.cluster.Poller;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.cluster.SupervisorInbox;
import dev.flotilla.launcher.connect.HttpApi;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.launcher.options.TlsOptions;
import dev.flotilla.server.config.ClusterYaml;
import dev.flotilla.server.config.Overrides;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Injects faults into the nodes of a local cluster that {@code flotilla up} started and described
 * in {@code cluster.json}. A process is signalled only when its command line is that of the node,
 * because process ids are reused.
 */
public final class LocalCluster implements LocalNodes {
  private static final Duration HTTP_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration SIGNAL_TIMEOUT = Duration.ofSeconds(5);

  /** How long to wait for a node to stop, and then for the supervisor to start it again. */
  private static final Duration RESTART_TIMEOUT = Duration.ofSeconds(10);

  private static final long POLL_MILLIS = 20;

  private final Path dataDirectory;

  public LocalCluster(Path dataDirectory) {
    this.dataDirectory = dataDirectory;
  }

  @Override
  public String perform(Action action, String node) throws RefusedException {
    ProcessFile cluster =
        ProcessFile.read(dataDirectory)
            .orElseThrow(() -> new RefusedException("no cluster runs from " + dataDirectory));
    ProcessFile.NodeEntry entry =
        cluster
            .node(node)
            .orElseThrow(() -> new RefusedException("the cluster has no node of this name"));
    try {
      return switch (action) {
        case PARTITION ->
            setNetworkFault(cluster, entry, "partition", " is cut off from the other nodes");
        case HEAL -> setNetworkFault(cluster, entry, "heal", " reaches the other nodes again");
        case RESTART -> restart(cluster, entry);
        case KILL -> signal(cluster, entry, "KILL", "killed");
        case PAUSE -> signal(cluster, entry, "STOP", "paused");
        case RESUME -> signal(cluster, entry, "CONT", "resumed");
      };
    } catch (IOException e) {
      throw new RefusedException("cannot %s %s: %s".formatted(action.text(), node, e.getMessage()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new RefusedException("interrupted");
    }
  }

  @Override
  public List<Action> processActions(String node) {
    return ProcessFile.read(dataDirectory)
        .filter(ProcessFile::processes)
        .flatMap(cluster -> cluster.node(node))
        .map(entry ->
            FlotillaProcess.find(entry.pid(), "node", node).isPresent()
                ? List.of(Action.KILL, Action.PAUSE, Action.RESUME, Action.RESTART)
                : List.of(Action.RESTART))
        .orElse(List.of());
  }

  /** Returns the node's process, or empty if the node is not running. */
  private static Optional<ProcessHandle> findProcess(
      ProcessFile cluster, ProcessFile.NodeEntry node) throws RefusedException {
    if (!cluster.processes()) {
      throw new RefusedException(
          "all nodes share one process; start the cluster with --processes to do that");
    }
    return FlotillaProcess.find(node.pid(), "node", node.name());
  }

  private static String signal(
      ProcessFile cluster, ProcessFile.NodeEntry node, String signal, String resultText)
      throws RefusedException, IOException, InterruptedException {
    ProcessHandle process =
        findProcess(cluster, node)
            .orElseThrow(() -> new RefusedException(node.name() + " does not run"));
    if (!(signal.equals("KILL") ? process.destroyForcibly() : sendSignal(signal, process))) {
      throw new RefusedException(node.name() + " could not be " + resultText);
    }
    return "%s (pid %d) was %s".formatted(node.name(), node.pid(), resultText);
  }

  /** Sends a signal with {@code kill}, because Java has no API for SIGSTOP and SIGCONT. */
  private static boolean sendSignal(String signal, ProcessHandle process)
      throws IOException, InterruptedException {
    Process kill =
        new ProcessBuilder("kill", "-" + signal, Long.toString(process.pid()))
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    return kill.waitFor(SIGNAL_TIMEOUT) && kill.exitValue() == 0;
  }

  /** Stops the node and has the supervisor restart it, so that it terminates with the cluster. */
  private String restart(ProcessFile cluster, ProcessFile.NodeEntry node)
      throws RefusedException, IOException, InterruptedException {
    Optional<ProcessHandle> old = findProcess(cluster, node);
    if (FlotillaProcess.find(cluster.launcherPid(), "up").isEmpty()) {
      throw new RefusedException("no cluster runs from " + dataDirectory);
    }
    if (old.isPresent()) {
      stopGracefully(node, old.get());
    }
    SupervisorInbox inbox = new SupervisorInbox(dataDirectory, cluster.launcherPid());
    // The process id 0 asks the supervisor for a new process.
    SupervisorInbox.Request start = new SupervisorInbox.Request(0, node.name());
    inbox.add(start);
    try {
      long pid =
          Poller.SYSTEM
              .poll(() -> restartedPid(node), Optional::isPresent, RESTART_TIMEOUT, POLL_MILLIS)
              .orElseThrow(() -> new RefusedException("flotilla up did not start " + node.name()));
      return node.name() + " starts again, pid " + pid;
    } finally {
      inbox.remove(start);
    }
  }

  private Optional<Long> restartedPid(ProcessFile.NodeEntry before) {
    return ProcessFile.read(dataDirectory)
        .flatMap(cluster -> cluster.node(before.name()))
        .map(ProcessFile.NodeEntry::pid)
        .filter(pid -> pid != 0 && pid != before.pid());
  }

  /** Sends SIGTERM and waits for the node to shut down gracefully. */
  private static void stopGracefully(ProcessFile.NodeEntry node, ProcessHandle process)
      throws RefusedException, IOException, InterruptedException {
    sendSignal("CONT", process); // A paused process does not handle SIGTERM.
    process.destroy();
    if (!FlotillaProcess.awaitExit(process, RESTART_TIMEOUT)) {
      throw new RefusedException(
          "%s (pid %d) did not stop within %d s; kill it first"
              .formatted(node.name(), process.pid(), RESTART_TIMEOUT.toSeconds()));
    }
  }

  private static String setNetworkFault(
      ProcessFile cluster, ProcessFile.NodeEntry node, String operation, String resultText)
      throws RefusedException {
    Path secretFile =
        ClusterYaml.read(
                Path.of(cluster.configuration()),
                Overrides.of(List.of(), System.getenv()).inherit(cluster.activeOverrides()))
            .secretFile();
    ClusterSecret.Key secret = ClusterSecret.follow(secretFile).current();
    HttpApi.Response reply;
    try {
      reply =
          new HttpApi(
                  URI.create(cluster.url(node.http())),
                  HTTP_TIMEOUT,
                  new TlsOptions().context(cluster.adminFiles()),
                  secret == null ? null : secret.httpToken())
              .postToNode("/chaos/" + operation);
    } catch (CommandFailure e) {
      throw new RefusedException(node.name() + " does not answer at " + node.http());
    }
    return switch (reply.status()) {
      case 200 -> node.name() + resultText;
      case 404 ->
          throw new RefusedException(
              node.name() + " was started without --enable-chaos and cannot be partitioned");
      default ->
          throw new RefusedException(
              "%s answered HTTP %d: %s".formatted(node.name(), reply.status(), reply.detail()));
    };
  }
}
