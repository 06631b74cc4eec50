package dev.flotilla.launcher.cluster;

import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.launcher.ExitCode;
import dev.flotilla.launcher.Version;
import dev.flotilla.launcher.config.ClusterConfig;
import dev.flotilla.launcher.config.ConfigException;
import dev.flotilla.launcher.node.StopSignals;
import dev.flotilla.launcher.terminal.Terminal;
import dev.flotilla.proto.admin.v1.NodeStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the processes of a local cluster: reports starts and exits, and keeps {@code cluster.json}
 * up to date. Also tracks manually started processes, such as joining or restarted nodes, and stops
 * them with the cluster.
 */
public final class Supervisor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Supervisor.class);
  private static final long POLL_MILLIS = 400;

  /** The reason to stop when no process is left. */
  public static final String ALL_ENDED = "every process ended";

  private final DataDirectory directory;
  private final RunningCluster cluster;
  private final Terminal terminal;
  private final StopSignals signals;
  private final @Nullable String etcdProblem;
  private final long startedMillis = System.currentTimeMillis();
  private final ClusterConnection connection;

  /** Process ids of manually started processes, by name. */
  private final Map<String, Long> pids = new ConcurrentHashMap<>();

  private final ScheduledExecutorService watch =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("external-processes").factory());

  /** Includes the nodes that joined since the start. */
  private volatile ClusterConfig config;

  private @Nullable Object lastSeen;
  private boolean closed;

  /**
   * @param etcdProblem why the etcd port could not be opened; null = no problem
   */
  public Supervisor(
      DataDirectory directory,
      ClusterConfig config,
      RunningCluster cluster,
      Terminal terminal,
      StopSignals signals,
      @Nullable String etcdProblem) {
    this.directory = directory;
    this.config = config;
    this.cluster = cluster;
    this.terminal = terminal;
    this.signals = signals;
    this.etcdProblem = etcdProblem;
    this.connection = new ClusterConnection(config, Duration.ofSeconds(1), false);
  }

  public void start() throws IOException {
    writeFile();
    if (cluster instanceof ProcessCluster children) {
      children.onExit((name, child) -> childEnded(name, child, children.command(name)));
    }
    watch.scheduleWithFixedDelay(this::poll, POLL_MILLIS, POLL_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void poll() {
    try {
      readIfChanged();
      pids.forEach((name, pid) -> {
        if (!isRunning(pid) && pids.remove(name, pid)) {
          externalEnded(name, pid);
        }
      });
      for (ClusterConfig.Node node : config.nodes()) {
        if (pidOf(node.name()) == 0) {
          add(node.name(), pidAt(node));
        }
      }
      if (pidOf(RunningCluster.BALANCER) == 0
          && HttpProbe.isReady(config.balancer().advertise().toString())) {
        PortOwner.of(config.balancer().listen().port())
            .ifPresent(owner -> add(RunningCluster.BALANCER, owner.pid()));
      }
    } catch (IOException | RuntimeException e) {
      // An exception would cancel all later polls; the next one may succeed.
      LOG.warn("event=external-processes-not-seen", e);
    }
  }

  private void add(String name, long pid) {
    if (pid > 0) {
      pids.put(name, pid);
      LOG.info("event=process-found name={} pid={}", name, pid);
      terminal.line(terminal.green(name + " runs") + ", pid " + pid);
      changed();
    }
  }

  private void externalEnded(String name, long pid) {
    LOG.warn("event=process-ended name={} pid={}", name, pid);
    String advice =
        name.equals(RunningCluster.BALANCER) ? "" : ". Start it again with: flotilla node " + name;
    terminal.problem(terminal.red(name + " (pid " + pid + ") ended") + advice);
    changed();
  }

  private void childEnded(String name, Process child, List<String> command) {
    LOG.warn("event=child-ended name={} pid={} exit={}", name, child.pid(), child.exitValue());
    String what = name + " (pid " + child.pid() + ") " + ExitCode.describe(child.exitValue());
    Path log = config.logDirectory().resolve(name + ".log");
    terminal.problem(
        "%s. Its log: %s%n  start it again with: %s"
            .formatted(terminal.red(what), log, String.join(" ", command)));
    changed();
  }

  private void changed() {
    try {
      writeFile();
    } catch (IOException e) {
      LOG.warn("event=cluster-file-not-written", e);
      terminal.problem("warning: cluster.json could not be written: " + e.getMessage());
    }
    if (pidOf(RunningCluster.BALANCER) == 0
        && config.nodes().stream().allMatch(node -> pidOf(node.name()) == 0)) {
      signals.stop(ALL_ENDED);
    }
  }

  /** The id of the process that answers as this node; 0 = none. */
  private long pidAt(ClusterConfig.Node node) {
    return connection
        .status(node.grpcAddress())
        .filter(status -> status.getCluster().equals(config.clusterId()))
        .filter(status -> status.getNode() == node.id())
        .map(NodeStatus::getPid)
        .orElse(0L);
  }

  private void readIfChanged() throws IOException {
    BasicFileAttributes attributes =
        Files.readAttributes(directory.configFile(), BasicFileAttributes.class);
    // The file is replaced, never changed in place, so a new version has a new file key.
    Object seen = List.of(attributes.lastModifiedTime(), String.valueOf(attributes.fileKey()));
    if (seen.equals(lastSeen)) {
      return;
    }
    lastSeen = seen;
    try {
      for (ClusterConfig.Node node : directory.stored().orElse(config).nodes()) {
        if (config.known(node.id()).isEmpty()) {
          config = config.with(node);
        }
      }
    } catch (ConfigException e) {
      LOG.warn("event=cluster-file-not-read problem=\"{}\"", e.text());
    }
  }

  private static boolean isRunning(long pid) {
    return ProcessHandle.of(pid).filter(ProcessHandle::isAlive).isPresent();
  }

  /** 0 while the node or the balancer is down. */
  private long pidOf(String name) {
    long own = cluster.pidOf(name);
    return own == 0 ? pids.getOrDefault(name, 0L) : own;
  }

  /** Returns the current state, and writes it to {@code cluster.json} unless this is closed. */
  public synchronized ProcessFile writeFile() throws IOException {
    ClusterConfig.Endpoint etcd = config.balancer().etcd();
    ClusterConfig.Tls tls = config.security().tls();
    ProcessFile file =
        new ProcessFile(
            config.clusterId(),
            Version.text(),
            ProcessHandle.current().pid(),
            cluster instanceof ProcessCluster,
            startedMillis,
            directory.configFile().toString(),
            config.groups(GroupKind.KV).stream().map(ClusterConfig.Group::name).toList(),
            config.nodes().stream().map(this::entry).toList(),
            new ProcessFile.BalancerEntry(
                pidOf(RunningCluster.BALANCER),
                config.balancer().advertise().toString(),
                etcd == null ? null : etcd.advertise().toString(),
                etcdProblem),
            cluster instanceof ProcessCluster children ? children.nodeArguments() : List.of(),
            tls == null ? null : tls.directory().toString());
    if (!closed) {
      file.write(directory.path());
    }
    return file;
  }

  private ProcessFile.NodeEntry entry(ClusterConfig.Node node) {
    return new ProcessFile.NodeEntry(
        node.id(),
        node.name(),
        ClusterConfig.Group.names(config.groupsOf(node), ","),
        pidOf(node.name()),
        node.grpcAddress(),
        node.http().advertise().toString(),
        node.directory().toString());
  }

  /**
   * Sends SIGTERM to the processes that were started by hand, one after the other, so that each can
   * transfer its leaderships.
   *
   * @return whether all ended within the budget
   */
  public boolean stopExternal(Duration budget) {
    watch.shutdownNow();
    long deadline = System.nanoTime() + budget.toNanos();
    boolean all = true;
    for (long pid : pids.values()) {
      ProcessHandle process = ProcessHandle.of(pid).orElse(null);
      if (process == null || !process.destroy()) {
        continue;
      }
      try {
        process.onExit().get(Math.max(1, deadline - System.nanoTime()), TimeUnit.NANOSECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return false;
      } catch (ExecutionException | TimeoutException e) {
        all = false;
      }
    }
    return all;
  }

  @Override
  public void close() throws IOException {
    watch.shutdownNow();
    try (connection) {
      deleteFile();
    }
  }

  private synchronized void deleteFile() throws IOException {
    closed = true;
    ProcessFile.delete(directory.path());
  }
}
