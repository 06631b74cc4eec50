package dev.flotilla.launcher.chaos;

import dev.flotilla.balancer.LocalNodes;
import dev.flotilla.balancer.LocalNodes.RefusedException;
import dev.flotilla.launcher.CommandFailure;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.launcher.cluster.RunningLauncher;
import dev.flotilla.launcher.cluster.StartScript;
import dev.flotilla.launcher.data.HttpApi;
import dev.flotilla.launcher.options.TlsOptions;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The cluster that {@code cluster.json} describes. A process is signalled only when its command
 * line is that of the node, because process ids are reused.
 */
public final class LocalCluster implements LocalNodes {
  private static final Duration HTTP_TIMEOUT = Duration.ofSeconds(3);
  private static final long SIGNAL_SECONDS = 5;
  private static final long END_SECONDS = 10;

  private final Path dataDirectory;

  public LocalCluster(Path dataDirectory) {
    this.dataDirectory = dataDirectory;
  }

  @Override
  public String act(Action action, String node) throws RefusedException {
    ProcessFile cluster =
        ProcessFile.read(dataDirectory)
            .orElseThrow(() -> new RefusedException("no cluster runs from " + dataDirectory));
    ProcessFile.NodeEntry entry =
        cluster.nodes().stream()
            .filter(known -> known.name().equals(node))
            .findFirst()
            .orElseThrow(() -> new RefusedException("the cluster has no node of this name"));
    String label = node + " (pid " + entry.pid() + ")";
    return switch (action) {
      case PARTITION -> network(cluster, entry, "partition", " is cut off from the other nodes");
      case HEAL -> network(cluster, entry, "heal", " reaches the other nodes again");
      case RESTART -> restart(cluster, entry);
      case KILL -> {
        ProcessHandle process = process(cluster, entry);
        // On Unix the JDK sends SIGKILL, which also ends a stopped process.
        if (!process.destroyForcibly()) {
          throw new RefusedException(node + " could not be killed");
        }
        yield label + " was killed";
      }
      case PAUSE -> {
        send("-STOP", process(cluster, entry));
        yield label + " was paused";
      }
      case RESUME -> {
        send("-CONT", process(cluster, entry));
        yield label + " was resumed";
      }
    };
  }

  private static void requireProcesses(ProcessFile cluster) throws RefusedException {
    if (!cluster.processes()) {
      throw new RefusedException(
          "all nodes share one process; start the cluster with --processes to do that");
    }
  }

  private static ProcessHandle process(ProcessFile cluster, ProcessFile.NodeEntry node)
      throws RefusedException {
    requireProcesses(cluster);
    return running(node).orElseThrow(() -> new RefusedException(node.name() + " does not run"));
  }

  /** Java has no API for SIGSTOP and SIGCONT. */
  private static void send(String signal, ProcessHandle process) throws RefusedException {
    try {
      Process kill =
          new ProcessBuilder("kill", signal, Long.toString(process.pid()))
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.DISCARD)
              .start();
      if (!kill.waitFor(SIGNAL_SECONDS, TimeUnit.SECONDS) || kill.exitValue() != 0) {
        throw new RefusedException("kill " + signal + " " + process.pid() + " did not succeed");
      }
    } catch (IOException e) {
      throw new RefusedException("cannot run kill: " + e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new RefusedException("interrupted");
    }
  }

  private String restart(ProcessFile cluster, ProcessFile.NodeEntry node) throws RefusedException {
    requireProcesses(cluster);
    String script = StartScript.path();
    if (script == null) {
      throw new RefusedException("starting a node requires the start script");
    }
    Optional<ProcessHandle> old = running(node);
    if (old.isPresent()) {
      end(node, old.get());
    }
    List<String> command =
        new ArrayList<>(
            List.of(script, "node", "--cluster", cluster.configuration(), "--name", node.name()));
    command.addAll(cluster.nodeArguments());
    Path output = dataDirectory.resolve("logs").resolve(node.name() + ".restarted.out");
    try {
      Process started =
          StartScript.process(command)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(output.toFile()))
              .start();
      started.getOutputStream().close();
      return node.name() + " starts again, pid " + started.pid();
    } catch (IOException e) {
      throw new RefusedException(node.name() + " could not be started: " + e.getMessage());
    }
  }

  /**
   * Sends SIGTERM: the node transfers its leaderships, completes requests in flight and flushes.
   */
  private static void end(ProcessFile.NodeEntry node, ProcessHandle process)
      throws RefusedException {
    send("-CONT", process); // a paused process does not handle SIGTERM
    process.destroy();
    try {
      process.onExit().get(END_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      // A zombie counts as alive, but has no command line: the node has ended.
      if (running(node).isPresent()) {
        throw new RefusedException(
            "%s (pid %d) did not stop within %d s; kill it first"
                .formatted(node.name(), process.pid(), END_SECONDS));
      }
    } catch (ExecutionException e) {
      throw new RefusedException(node.name() + " cannot be waited for: " + e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new RefusedException("interrupted");
    }
  }

  /** The node's process, unless its id now belongs to another program. */
  private static Optional<ProcessHandle> running(ProcessFile.NodeEntry node) {
    return node.pid() == 0
        ? Optional.empty()
        : ProcessHandle.of(node.pid())
            .filter(ProcessHandle::isAlive)
            .filter(process -> isNode(process.info(), node.name()));
  }

  static boolean isNode(ProcessHandle.Info info, String name) {
    List<String> words = info.arguments().map(Arrays::asList).orElse(List.of());
    return words.contains(RunningLauncher.MAIN) && words.contains("node") && words.contains(name);
  }

  private static String network(
      ProcessFile cluster, ProcessFile.NodeEntry node, String what, String done)
      throws RefusedException {
    HttpApi.Response reply;
    try {
      reply =
          new HttpApi(
                  URI.create(cluster.url(node.http())),
                  HTTP_TIMEOUT,
                  new TlsOptions().context(cluster.adminFiles()))
              .post("/chaos/" + what, Map.of());
    } catch (CommandFailure e) {
      throw new RefusedException(node.name() + " does not answer at " + node.http());
    }
    return switch (reply.status()) {
      case 200 -> node.name() + done;
      case 404 ->
          throw new RefusedException(
              node.name() + " was started without --enable-chaos and cannot be partitioned");
      default ->
          throw new RefusedException(
              "%s answered HTTP %d: %s".formatted(node.name(), reply.status(), reply.detail()));
    };
  }
}
