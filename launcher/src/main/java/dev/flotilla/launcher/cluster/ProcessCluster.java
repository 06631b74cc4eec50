package dev.flotilla.launcher.cluster;

import dev.flotilla.launcher.config.ClusterConfig;
import dev.flotilla.launcher.node.PrivateDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;

/**
 * Runs every node and the balancer as a child process. A child that ends unexpectedly is reported,
 * not restarted, because users kill nodes to observe the cluster.
 *
 * <p>Children end when this process ends, however it ends: they read from a pipe whose other end
 * only this process holds. See {@link dev.flotilla.launcher.node.StopSignals}.
 */
public final class ProcessCluster implements RunningCluster {

  private final ClusterConfig config;
  private final Path configFile;
  private final List<String> extraArguments;
  private final List<String> balancerArguments;
  private final Path script;
  private final Map<String, Process> children = new ConcurrentHashMap<>();
  private final AtomicBoolean stopping = new AtomicBoolean();

  /**
   * @param configFile the cluster file for the children
   * @param extraArguments passed to each child, as in {@code --set x=y}
   * @param balancerArguments additional arguments for the balancer
   * @param script the start script, which sets the JVM options
   */
  public ProcessCluster(
      ClusterConfig config,
      Path configFile,
      List<String> extraArguments,
      List<String> balancerArguments,
      Path script) {
    this.config = config;
    this.configFile = configFile;
    this.extraArguments = List.copyOf(extraArguments);
    this.balancerArguments = List.copyOf(balancerArguments);
    this.script = script;
  }

  /** Starts every child. When one cannot be started, kills the others. */
  public void start() throws IOException {
    PrivateDirectory.create(config.logDirectory());
    try {
      for (ClusterConfig.Node node : config.nodes()) {
        spawn(node.name());
      }
      spawn(BALANCER);
    } catch (IOException e) {
      stopping.set(true);
      children.values().forEach(Process::destroyForcibly);
      throw e;
    }
  }

  private void spawn(String name) throws IOException {
    List<String> command = command(name);
    command.add("--supervised");
    ProcessBuilder builder = StartScript.process(command);
    builder.environment().put("FLOTILLA_SUPERVISED", "1");
    builder.redirectOutput(config.logDirectory().resolve(name + ".out").toFile());
    children.put(name, builder.start());
  }

  /** The command that starts a child. */
  List<String> command(String name) {
    List<String> command = new ArrayList<>(List.of(script.toString()));
    if (name.equals(BALANCER)) {
      command.addAll(List.of("balancer", "--cluster", configFile.toString()));
      command.addAll(extraArguments);
      command.addAll(balancerArguments);
    } else {
      command.addAll(List.of("node", "--cluster", configFile.toString(), "--name", name));
      command.addAll(extraArguments);
    }
    return command;
  }

  /** Reports, on any thread, each child that ends unexpectedly or has ended already. */
  void onExit(BiConsumer<String, Process> listener) {
    for (Map.Entry<String, Process> child : children.entrySet()) {
      Process process = child.getValue();
      // Report a dead child synchronously, because the start fails right after this call.
      CompletableFuture<Process> exit =
          process.isAlive() ? process.onExit() : CompletableFuture.completedFuture(process);
      exit.thenAccept(ended -> {
        if (!stopping.get()) {
          listener.accept(child.getKey(), ended);
        }
      });
    }
  }

  List<String> nodeArguments() {
    return extraArguments;
  }

  @Override
  public long pidOf(String name) {
    Process child = children.get(name);
    return child != null && child.isAlive() ? child.pid() : 0;
  }

  /** Whether any child has ended. A starting cluster then cannot become ready. */
  public boolean anyEnded() {
    return children.values().stream().anyMatch(child -> !child.isAlive());
  }

  @Override
  public boolean stop(Duration budget) {
    stopping.set(true);
    boolean orderly = end(BALANCER, budget);
    orderly &= StopOrder.end(config, budget, this::end);
    children.values().forEach(Process::destroyForcibly);
    return orderly;
  }

  private boolean end(String name, Duration budget) {
    Process child = children.get(name);
    if (child == null || !child.isAlive()) {
      return true;
    }
    child.destroy();
    try {
      return child.waitFor(budget) && child.exitValue() == 0;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
