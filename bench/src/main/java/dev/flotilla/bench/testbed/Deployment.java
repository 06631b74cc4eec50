package dev.flotilla.bench.testbed;

import dev.flotilla.bench.client.EtcdDrivers;
import dev.flotilla.bench.client.Trial;
import dev.flotilla.bench.client.TurnClient;
import dev.flotilla.bench.server.Await;
import dev.flotilla.bench.server.FlotillaStarter;
import dev.flotilla.bench.server.LocalHttp;
import dev.flotilla.bench.server.Processes;
import dev.flotilla.bench.server.Starter;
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

/** The running servers of one system, and what has been done to them. */
public final class Deployment {
  private static final Duration ELECTION_LIMIT = Duration.ofMinutes(1);

  public final Processes processes;
  public final Starter.Servers servers;

  /** The loads and warm-ups that need not be repeated. */
  public final Set<String> done = new HashSet<>();

  /** Set by whoever first needs it. */
  public @Nullable TurnClient client;

  private final Starter starter;
  private final RunLog log;
  private Starter.Recovery recovery = () -> true;
  private boolean paused;
  private boolean unsettled;

  Deployment(Processes processes, Starter starter, Starter.Servers servers, RunLog log) {
    this.processes = processes;
    this.starter = starter;
    this.servers = servers;
    this.log = log;
  }

  public List<Long> pids() {
    return servers.pids();
  }

  public boolean isWhole() {
    return pids().stream().allMatch(pid -> ProcessHandle.of(pid).isPresent());
  }

  /** The processor time that the servers' optimising compilers have used so far. */
  public long compilerNanos() {
    return WarmUp.of(Path.of("/proc"), pids()).compilerNanos().getAsLong();
  }

  /** Stops the processes where they are, but none that the run has not started. */
  public void pause() throws IOException, InterruptedException {
    if (!paused) {
      recovery = starter.beforePause(servers);
      paused = true;
      unsettled = true;
      processes.pause();
    }
  }

  boolean isPaused() {
    return paused;
  }

  /** Whether it has been paused since this was last asked. */
  boolean takeUnsettled() {
    boolean was = unsettled;
    unsettled = false;
    return was;
  }

  /** Lets them go on. */
  public void proceed() throws IOException, InterruptedException {
    processes.proceed();
    paused = false;
  }

  /** Undoes what the last pause has changed. */
  void recover() throws InterruptedException {
    if (!recovery.run()) {
      log.print("warning: the leaders from before the pause have not all come back");
    }
  }

  /** Lets Flotilla's processes go on, and waits until every group has a leader again. */
  public void resume() throws IOException, InterruptedException {
    proceed();
    recover();
    for (String address : nodeAddresses()) {
      Await.until(address + " is ready", ELECTION_LIMIT, () -> LocalHttp.isReady(address));
    }
  }

  /** Sends a signal, such as STOP, to some of this system's processes. */
  public void signal(String name, List<Long> some) throws IOException, InterruptedException {
    processes.signal(name, some);
  }

  /** For a client of these servers whose first turn writes all keys. */
  public Trial.Plan plan(String drivers, int keys) {
    return new Trial.Plan(
        drivers, servers.cluster(), servers.addresses(), keys, Scale.VALUE_BYTES, true);
  }

  /** The host:port of Flotilla's balancer, or of the only server. */
  public String address() {
    return servers.addresses().getFirst();
  }

  /** Flotilla's data directory. */
  public Path data() {
    return processes.directory().resolve(FlotillaStarter.DATA);
  }

  /** Flotilla's list of its processes. */
  public JsonNode clusterFile() throws IOException {
    return JsonMapper.shared().readTree(Files.readString(data().resolve("cluster.json")));
  }

  /** The host:port at which each of Flotilla's nodes serves HTTP. */
  public List<String> nodeAddresses() throws IOException {
    return clusterFile()
        .path("nodes")
        .valueStream()
        .map(node -> node.path("http").asString())
        .toList();
  }

  /** The host:port at which Flotilla serves etcd's clients. */
  public String etcdPort() throws IOException {
    return clusterFile().path("balancer").required("etcd").asString();
  }

  /** The host:port of etcd's leader, once there is one. */
  public String etcdLeader() throws IOException, InterruptedException {
    Await.until(
        "etcd has a leader",
        ELECTION_LIMIT,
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
