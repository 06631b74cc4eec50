package dev.flotilla.bench.testbed;

import dev.flotilla.bench.client.LoadClient;
import dev.flotilla.bench.client.LocalLoadClient;
import dev.flotilla.bench.server.BenchEnvironment;
import dev.flotilla.bench.server.CompetitorServers;
import dev.flotilla.bench.server.ControlGroups;
import dev.flotilla.bench.server.FlotillaStarter;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.server.ServerStarter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import tools.jackson.databind.json.JsonMapper;

/**
 * Manages the systems that a benchmark runs for one Flotilla build. Each system is started on first
 * use and runs until it is discarded. All processes are started through the testbed, so that
 * closing it kills them all.
 */
public final class Testbed implements AutoCloseable {

  /** The systems that may run at the same time, each on separate ports. */
  public enum Kind {
    FLOTILLA(300),
    /** A Flotilla cluster that is loaded with a large data set. */
    LARGE_DATA(310),
    MANY_GROUPS(320),
    /** A Flotilla cluster that runs an old commit, for comparison. */
    BASELINE(330),
    ETCD(0),
    RHEAKV(0),
    MONGODB(0),
    POSTGRESQL(0),
    VALKEY(250),
    KVROCKS(260),
    SECOND_BALANCER(270),
    /** An additional Flotilla balancer with a small heap. */
    SMALL_BALANCER(280),
    KUBERNETES_ON_FLOTILLA(340),
    KUBERNETES_ON_ETCD(341),
    /** An arbitrary system, for benchmarks that choose its options or starter themselves. */
    SERVERS(0);

    /**
     * The offset of the system's ports from the base port, or 0 if its starter chooses the offset.
     */
    public final int portOffset;

    Kind(int portOffset) {
      this.portOffset = portOffset;
    }
  }

  public final BenchEnvironment environment;
  public final RunLog log;

  /**
   * The cgroups that limit the processes' resources. The cgroups are removed after the testbed's
   * last process is killed.
   */
  public final ControlGroups cgroups = new ControlGroups();

  /**
   * The paths of the directory for all data ({@code work}), and of the checkout that {@link
   * Kind#BASELINE} runs.
   */
  private final BenchWorkspace workspace;

  private final int memoryMib;

  // These are concurrent, because the shutdown hook and other builds read them from other threads.
  private final Map<Kind, Deployment> running = new ConcurrentSkipListMap<>();
  private final Queue<Processes> started = new ConcurrentLinkedQueue<>();
  private volatile boolean closed;

  Testbed(BenchEnvironment environment, BenchWorkspace workspace, int memoryMib, RunLog log) {
    this.environment = environment;
    this.workspace = workspace;
    this.memoryMib = memoryMib;
    this.log = log;
  }

  public Deployment get(Kind kind) throws IOException, InterruptedException {
    Deployment existing = running.get(kind);
    return existing == null ? start(kind, starter(kind)) : existing;
  }

  private ServerStarter starter(Kind kind) {
    return switch (kind) {
      case FLOTILLA, LARGE_DATA, BASELINE -> flotilla(kind, "--groups=1");
      case MANY_GROUPS -> flotilla(kind, "--groups=128", "--nodes=3");
      case ETCD -> new CompetitorServers.Etcd();
      case RHEAKV -> CompetitorServers.Java.RHEAKV;
      case MONGODB,
          POSTGRESQL,
          VALKEY,
          KVROCKS,
          SECOND_BALANCER,
          SMALL_BALANCER,
          KUBERNETES_ON_FLOTILLA,
          KUBERNETES_ON_ETCD,
          SERVERS ->
          throw new IllegalArgumentException(kind + " needs a starter");
    };
  }

  private ServerStarter flotilla(Kind kind, String... options) {
    return new FlotillaStarter(kind.portOffset, List.of(options), serverVariables());
  }

  /** Runs {@code flotilla up} with the given options, with the balancer on the base port. */
  public Deployment startFlotilla(String... options) throws IOException, InterruptedException {
    return start(Kind.SERVERS, flotilla(Kind.SERVERS, options));
  }

  /** Returns the environment with the checkout from which the system runs. */
  public BenchEnvironment environmentFor(Kind kind) {
    return kind == Kind.BASELINE
        ? new BenchEnvironment(environment.root(), workspace.baseline(), environment.basePort())
        : environment;
  }

  /** Returns a {@code flotilla} command line that addresses the given cluster. */
  public List<String> command(Deployment cluster, String... arguments) {
    List<String> command = environment.flotilla(arguments);
    command.add("--cluster=" + cluster.dataDirectory());
    return command;
  }

  /** Returns the environment variables for Flotilla's servers. */
  public Map<String, String> serverVariables() {
    return Map.of("FLOTILLA_MEMORY", memoryMib + "MiB");
  }

  public Deployment start(Kind kind, ServerStarter starter)
      throws IOException, InterruptedException {
    log.print("starting %s", RunLog.label(kind));
    Processes processes = newProcesses(RunLog.label(kind));
    try {
      Deployment deployment =
          new Deployment(processes, starter, starter.start(environmentFor(kind), processes), log);
      running.put(kind, deployment);
      return deployment;
    } catch (IOException | RuntimeException e) {
      log.print("%s", processes.logTails());
      discard(processes);
      throw e;
    }
  }

  /**
   * Starts a load generator process with the given class path. The process is killed together with
   * the system's servers.
   */
  public LoadClient startClient(Deployment system, String classPath, LocalLoadClient.Config config)
      throws IOException {
    List<String> command = environment.clientJvm(classPath);
    command.addAll(
        List.of(LoadClient.class.getName(), JsonMapper.shared().writeValueAsString(config)));
    return LoadClient.forProcess(system.processes.startPiped("client", command));
  }

  /** Returns a new process set with an empty working directory. */
  public synchronized Processes newProcesses(String name) throws IOException {
    if (closed) {
      throw new IOException("the run is shutting down");
    }
    Path work = workspace.work();
    Processes processes =
        new Processes(Files.createTempDirectory(work, name), work.resolve("pids"));
    started.add(processes);
    return processes;
  }

  /** Kills every system that is not listed or has lost a process, and deletes its data. */
  public void discardAllExcept(Set<Kind> wanted) throws IOException {
    for (Map.Entry<Kind, Deployment> each : List.copyOf(running.entrySet()).reversed()) {
      if (!wanted.contains(each.getKey()) || !each.getValue().allProcessesAlive()) {
        discard(each.getValue().processes);
        running.remove(each.getKey());
      }
    }
    if (started.isEmpty()) {
      cgroups.close();
    }
  }

  /** Kills the processes and deletes their directory. A graceful stop would only cost time. */
  public void discard(Processes processes) throws IOException {
    processes.kill();
    started.remove(processes);
    Processes.deleteTree(processes.directory());
  }

  List<Deployment> systems() {
    return List.copyOf(running.values());
  }

  /** Returns the last lines of all logs. */
  public String logTails() throws IOException {
    StringBuilder text = new StringBuilder();
    for (Processes processes : started) {
      text.append(processes.logTails());
    }
    return text.toString();
  }

  /**
   * Returns whether the testbed was closed, as when the user interrupts the run. Later failures are
   * caused by the shutdown, not by a system.
   */
  public boolean isClosed() {
    return closed;
  }

  void killAll() {
    started.forEach(Processes::kill);
  }

  @Override
  public synchronized void close() {
    closed = true;
    killAll();
    try {
      cgroups.close();
    } catch (IOException e) {
      log.print("warning: a control group is left: %s", String.valueOf(e.getMessage()));
    }
  }
}
