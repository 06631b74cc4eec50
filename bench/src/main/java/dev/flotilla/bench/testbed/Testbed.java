package dev.flotilla.bench.testbed;

import dev.flotilla.bench.client.FlotillaDrivers;
import dev.flotilla.bench.client.Trial;
import dev.flotilla.bench.client.TurnClient;
import dev.flotilla.bench.server.BenchEnvironment;
import dev.flotilla.bench.server.ControlGroups;
import dev.flotilla.bench.server.FlotillaStarter;
import dev.flotilla.bench.server.PlainServers;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.server.Starter;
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
 * Starts each system when a benchmark first asks for it, and keeps it until it is told otherwise.
 * Every process of a build's run is started here, so that closing the testbed ends them all.
 */
public final class Testbed implements AutoCloseable {

  /** The systems that may run at the same time, each on ports of its own. */
  public enum Kind {
    FLOTILLA(300),
    LARGE_DATA(310),
    MANY_GROUPS(320),
    BASELINE(330),
    ETCD(0),
    RHEAKV(0),
    MONGODB(0),
    VALKEY(250),
    KVROCKS(260),
    SECOND_BALANCER(270),
    SMALL_BALANCER(280),
    KUBERNETES_ON_FLOTILLA(340),
    KUBERNETES_ON_ETCD(341),
    /** Any system that has the testbed to itself. */
    SERVERS(0);

    /** From the base port; 0 if the system's starter has its own. */
    public final int portOffset;

    Kind(int portOffset) {
      this.portOffset = portOffset;
    }
  }

  public final BenchEnvironment environment;
  public final RunLog log;

  /** Their groups are removed when the last process of the testbed has been ended. */
  public final ControlGroups limits = new ControlGroups();

  private final BenchWorkspace workspace;
  private final int memoryMib;

  // The shutdown hook and the other build read these from threads of their own.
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
    Deployment known = running.get(kind);
    return known == null ? start(kind, starter(kind)) : known;
  }

  private Starter starter(Kind kind) {
    return switch (kind) {
      case FLOTILLA, LARGE_DATA, BASELINE -> flotilla(kind, "--groups=1");
      case MANY_GROUPS -> flotilla(kind, "--groups=128", "--nodes=3");
      case ETCD -> new PlainServers.Etcd();
      case RHEAKV -> PlainServers.Java.RHEAKV;
      case MONGODB,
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

  private Starter flotilla(Kind kind, String... options) {
    return new FlotillaStarter(kind.portOffset, List.of(options), variables());
  }

  /** Starts Flotilla with these options of {@code up}, and its balancer on the base port. */
  public Deployment up(String... options) throws IOException, InterruptedException {
    return start(Kind.SERVERS, flotilla(Kind.SERVERS, options));
  }

  /** The checkout that a system runs from. */
  public BenchEnvironment sources(Kind kind) {
    return kind == Kind.BASELINE
        ? new BenchEnvironment(environment.root(), workspace.baseline(), environment.basePort())
        : environment;
  }

  /** A command of Flotilla for this cluster. */
  public List<String> command(Deployment cluster, String... arguments) {
    List<String> command = environment.flotilla(arguments);
    command.add("--cluster=" + cluster.data());
    return command;
  }

  /** For Flotilla's servers. */
  public Map<String, String> variables() {
    return Map.of("FLOTILLA_MEMORY", memoryMib + "MiB");
  }

  public Deployment start(Kind kind, Starter starter) throws IOException, InterruptedException {
    log.print("starting %s", RunLog.label(kind));
    Processes processes = processes(RunLog.label(kind));
    try {
      Deployment deployment =
          new Deployment(processes, starter, starter.start(sources(kind), processes), log);
      running.put(kind, deployment);
      return deployment;
    } catch (IOException | RuntimeException e) {
      log.print("%s", processes.tails());
      discard(processes);
      throw e;
    }
  }

  /** Starts a client process with the drivers on this class path. It ends with the servers. */
  public TurnClient client(Deployment system, String classPath, Trial.Plan plan)
      throws IOException {
    List<String> command = environment.clientJvm(classPath);
    command.addAll(
        List.of(TurnClient.class.getName(), JsonMapper.shared().writeValueAsString(plan)));
    return TurnClient.in(system.processes.startToRead("client", command));
  }

  /** Starts a client process that only writes to Flotilla, and therefore loads no keys first. */
  public TurnClient writer(Deployment flotilla, int valueBytes) throws IOException {
    Starter.Servers servers = flotilla.servers;
    String drivers = FlotillaDrivers.class.getName();
    Trial.Plan plan =
        new Trial.Plan(
            drivers, servers.cluster(), servers.addresses(), Scale.KEYS, valueBytes, false);
    return client(flotilla, environment.flotillaClassPath(), plan);
  }

  /** An empty directory, for processes that the caller starts. */
  public synchronized Processes processes(String name) throws IOException {
    if (closed) {
      throw new IOException("the run is shutting down");
    }
    Path work = workspace.work();
    Processes processes =
        new Processes(Files.createTempDirectory(work, name), work.resolve("pids"));
    started.add(processes);
    return processes;
  }

  /** Ends all other systems, and those that have lost a process, and deletes their data. */
  public void keepOnly(Set<Kind> wanted) throws IOException {
    for (Map.Entry<Kind, Deployment> each : List.copyOf(running.entrySet()).reversed()) {
      if (!wanted.contains(each.getKey()) || !each.getValue().isWhole()) {
        discard(each.getValue().processes);
        running.remove(each.getKey());
      }
    }
    if (started.isEmpty()) {
      limits.close();
    }
  }

  /** Ends all systems and all other processes, and deletes their data. */
  public void discardAll() throws IOException {
    running.clear();
    for (Processes processes : started) {
      discard(processes);
    }
    limits.close();
  }

  /** The data is not needed any more, so a clean stop would only cost time. */
  public void discard(Processes processes) throws IOException {
    processes.kill();
    started.remove(processes);
    Processes.deleteTree(processes.directory());
  }

  List<Deployment> systems() {
    return List.copyOf(running.values());
  }

  /** The last lines of all logs. */
  public String tails() throws IOException {
    StringBuilder text = new StringBuilder();
    for (Processes processes : started) {
      text.append(processes.tails());
    }
    return text.toString();
  }

  /** Whether the user has ended the run. What fails after that says nothing about a system. */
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
      limits.close();
    } catch (IOException e) {
      log.print("warning: a control group is left: %s", String.valueOf(e.getMessage()));
    }
  }
}
