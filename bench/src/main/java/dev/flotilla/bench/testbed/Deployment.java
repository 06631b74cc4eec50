package dev.flotilla.bench.testbed;

import dev.flotilla.bench.client.EtcdDrivers;
import dev.flotilla.bench.client.LoadClient;
import dev.flotilla.bench.client.LocalLoadClient;
import dev.flotilla.bench.server.Await;
import dev.flotilla.bench.server.FlotillaStarter;
import dev.flotilla.bench.server.LocalHttp;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.server.ServerStarter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * The running servers of one benchmarked system, which can be paused while another system is
 * measured.
 */
public final class Deployment {
  private static final Duration ELECTION_TIMEOUT = Duration.ofMinutes(1);

  public final Processes processes;
  public final ServerStarter.Servers servers;

  /** The names of the data loads and warm-ups that have already run on these servers. */
  public final Set<String> completedWarmUps = new HashSet<>();

  /** The shared load generator, or null until its first user creates it. */
  public @Nullable LoadClient client;

  private final ServerStarter starter;
  private final RunLog log;
  private ServerStarter.ResumeAction recovery = () -> true;
  private boolean paused;
  private boolean recentlyPaused;

  Deployment(
      Processes processes, ServerStarter starter, ServerStarter.Servers servers, RunLog log) {
    this.processes = processes;
    this.starter = starter;
    this.servers = servers;
    this.log = log;
  }

  public List<Long> pids() {
    return servers.pids();
  }

  public boolean allProcessesAlive() {
    return pids().stream().allMatch(pid -> ProcessHandle.of(pid).isPresent());
  }

  /** Returns the cumulative CPU time of the servers' C2 compiler threads. */
  public long compilerNanos() {
    return WarmUp.of(Path.of("/proc"), pids()).compilerNanos().getAsLong();
  }

  /**
   * Suspends the servers with SIGSTOP. Processes that the benchmark did not start are not affected.
   */
  public void pause() throws IOException, InterruptedException {
    if (!paused) {
      recovery = starter.beforePause(servers);
      paused = true;
      recentlyPaused = true;
      processes.pause();
    }
  }

  boolean isPaused() {
    return paused;
  }

  /** Returns whether the servers have been paused since the previous call. */
  boolean getAndClearRecentlyPaused() {
    boolean was = recentlyPaused;
    recentlyPaused = false;
    return was;
  }

  /** Lets the suspended processes continue, without waiting until they are ready. */
  public void unpause() throws IOException, InterruptedException {
    processes.resume();
    paused = false;
  }

  /** Restores the state, such as leadership, that the last pause changed. */
  void recover() throws InterruptedException {
    if (!recovery.run()) {
      log.print("warning: the leaders from before the pause have not all come back");
    }
  }

  /** Resumes Flotilla's processes, and waits until every group has a leader again. */
  public void resume() throws IOException, InterruptedException {
    unpause();
    recover();
    for (String address : nodeAddresses()) {
      Await.until(address + " is ready", ELECTION_TIMEOUT, () -> LocalHttp.isReady(address));
    }
  }

  /** Sends a signal, such as STOP, to some of this system's processes. */
  public void signal(String name, List<Long> pids) throws IOException, InterruptedException {
    processes.signal(name, pids);
  }

  /**
   * Returns the configuration of a load generator for these servers that preloads all keys.
   *
   * @param drivers the name of the class that creates the system's clients
   */
  public LocalLoadClient.Config clientConfig(String drivers, int keys) {
    return new LocalLoadClient.Config(
        drivers,
        servers.cluster(),
        servers.addresses(),
        keys,
        Scale.VALUE_BYTES,
        /* loadsKeys= */ true);
  }

  /** Returns the host:port of Flotilla's balancer, or of another system's first server. */
  public String address() {
    return servers.addresses().getFirst();
  }

  /** Returns Flotilla's data directory. */
  public Path dataDirectory() {
    return processes.directory().resolve(FlotillaStarter.DATA);
  }

  /** Reads {@code cluster.json}, in which Flotilla lists its processes and their addresses. */
  public JsonNode processList() throws IOException {
    return JsonMapper.shared().readTree(Files.readString(dataDirectory().resolve("cluster.json")));
  }

  /** Returns the HTTP host:port of each Flotilla node. */
  public List<String> nodeAddresses() throws IOException {
    return processList()
        .path("nodes")
        .valueStream()
        .map(node -> node.path("http").asString())
        .toList();
  }

  /** Returns the host:port of Flotilla's etcd API. */
  public String etcdAddress() throws IOException {
    return processList().path("balancer").required("etcd").asString();
  }

  /** Waits until etcd has a leader, and returns the leader's host:port. */
  public String etcdLeader() throws IOException, InterruptedException {
    Await.until(
        "etcd has a leader",
        ELECTION_TIMEOUT,
        () -> {
          try {
            return !EtcdDrivers.leader(servers.addresses()).isEmpty();
          } catch (IOException e) {
            return false;
          }
        });
    return EtcdDrivers.leader(servers.addresses());
  }
}
