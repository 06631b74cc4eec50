package dev.flotilla.bench.targets;

import dev.flotilla.bench.compare.server.BenchEnvironment;
import dev.flotilla.bench.compare.server.FlotillaStarter;
import dev.flotilla.bench.compare.server.PlainServers;
import dev.flotilla.bench.compare.server.Processes;
import dev.flotilla.bench.compare.server.Starter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Starts each system when a part first asks for it, and keeps it for the parts that follow. */
final class Testbed implements AutoCloseable {

  /** The systems that may run at the same time, each on ports of its own. */
  enum Kind {
    FLOTILLA(300),
    LARGE_DATA(310),
    MANY_GROUPS(320),
    BASELINE(330),
    ETCD(0),
    RHEAKV(0),
    KUBERNETES_ON_FLOTILLA(340),
    KUBERNETES_ON_ETCD(341);

    /** From the base port; 0 if the system's starter has its own. */
    final int portOffset;

    Kind(int portOffset) {
      this.portOffset = portOffset;
    }
  }

  final BenchEnvironment environment;

  private final Path work;
  private final Path baseline;
  private final String memory;
  private final RunLog log;
  private final Map<Kind, Deployment> running = new EnumMap<>(Kind.class);

  /** For the shutdown hook, which has another thread. */
  private final Queue<Processes> started = new ConcurrentLinkedQueue<>();

  /**
   * @param baseline a built checkout of the earlier commit
   */
  Testbed(BenchEnvironment environment, Path work, Path baseline, String memory, RunLog log) {
    this.environment = environment;
    this.work = work;
    this.baseline = baseline;
    this.memory = memory;
    this.log = log;
  }

  Deployment get(Kind kind) throws IOException, InterruptedException {
    Deployment known = running.get(kind);
    return known == null ? start(kind, starter(kind)) : known;
  }

  private Starter starter(Kind kind) {
    return switch (kind) {
      case FLOTILLA, LARGE_DATA, BASELINE -> flotilla(kind, "--groups=1");
      case MANY_GROUPS -> flotilla(kind, "--groups=128", "--nodes=3");
      case ETCD -> new PlainServers.Etcd();
      case RHEAKV -> PlainServers.Java.RHEAKV;
      case KUBERNETES_ON_FLOTILLA, KUBERNETES_ON_ETCD ->
          throw new IllegalArgumentException(kind + " needs a store");
    };
  }

  private Starter flotilla(Kind kind, String... options) {
    return new FlotillaStarter(kind.portOffset, List.of(options), variables());
  }

  /** The checkout that a system runs from. */
  BenchEnvironment sources(Kind kind) {
    return kind == Kind.BASELINE
        ? new BenchEnvironment(baseline, environment.basePort())
        : environment;
  }

  /** For Flotilla's servers. */
  Map<String, String> variables() {
    return Map.of("FLOTILLA_MEMORY", memory);
  }

  Deployment start(Kind kind, Starter starter) throws IOException, InterruptedException {
    log.print("starting %s", RunLog.label(kind));
    Processes processes =
        new Processes(Files.createTempDirectory(work, RunLog.label(kind)), work.resolve("pids"));
    started.add(processes);
    try {
      Deployment deployment = new Deployment(processes, starter.start(sources(kind), processes));
      running.put(kind, deployment);
      return deployment;
    } catch (IOException | RuntimeException e) {
      log.print("%s", processes.tails());
      discard(processes);
      throw e;
    }
  }

  /** Ends all other systems, and those that have lost a process, and deletes their data. */
  void keepOnly(Set<Kind> wanted) throws IOException {
    for (Map.Entry<Kind, Deployment> each : List.copyOf(running.entrySet()).reversed()) {
      if (!wanted.contains(each.getKey()) || !each.getValue().isWhole()) {
        discard(each.getValue().processes);
        running.remove(each.getKey());
      }
    }
  }

  /** The data is not needed any more, so a clean stop would only cost time. */
  private void discard(Processes processes) throws IOException {
    processes.kill();
    started.remove(processes);
    Processes.deleteTree(processes.directory());
  }

  /** Of all servers. */
  List<Long> pids() {
    return running.values().stream().flatMap(deployment -> deployment.pids().stream()).toList();
  }

  /** The last lines of all logs. */
  String tails() throws IOException {
    StringBuilder text = new StringBuilder();
    for (Deployment deployment : running.values()) {
      text.append(deployment.processes.tails());
    }
    return text.toString();
  }

  @Override
  public void close() {
    started.forEach(Processes::kill);
  }
}
