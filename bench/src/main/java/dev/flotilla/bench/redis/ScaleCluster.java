package dev.flotilla.bench.redis;

import dev.flotilla.bench.client.Reading;
import dev.flotilla.bench.report.Experiment;
import dev.flotilla.bench.report.Sample;
import dev.flotilla.bench.report.ScalePage;
import dev.flotilla.bench.report.Subject;
import dev.flotilla.bench.server.FlotillaStarter;
import dev.flotilla.bench.server.LocalHttp;
import dev.flotilla.bench.server.Loopback;
import dev.flotilla.bench.server.ProcessUsage;
import dev.flotilla.bench.testbed.Deployment;
import dev.flotilla.bench.testbed.Testbed;
import dev.flotilla.bench.testbed.Testbed.Kind;
import dev.flotilla.bench.testbed.ThreadCpu;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** A cluster of {@link ScaleBenchmark}, which measures what its processes and threads use. */
final class ScaleCluster {
  private static final Path PROC = Path.of("/proc");
  private static final int REPLICAS = 3;

  /** The time for work that follows the last reply, such as releasing a transaction's locks. */
  private static final Duration SETTLING_TIME = Duration.ofMillis(100);

  private final Testbed testbed;
  private final Deployment deployment;
  private final Map<String, String> variables;
  private final List<Long> nodes;
  private final List<Long> balancers = new ArrayList<>();
  private final List<Integer> redisPorts = new ArrayList<>();
  private int activeBalancers = 1;

  /** Cumulative usage. Threads' CPU times are in nanoseconds, and the lists have one per node. */
  private record Usage(
      ProcessUsage all, long jit, long engine, List<Long> raft, List<Long> apply) {}

  /** Starts a cluster with one balancer, in place of the testbed's previous cluster. */
  ScaleCluster(Testbed testbed, int groups, int nodeCount, boolean usesC2)
      throws IOException, InterruptedException {
    this.testbed = testbed;
    variables = new TreeMap<>(testbed.serverVariables());
    // A balancer's only event loop is its engine loop, which has no name of its own.
    variables.put("FLOTILLA_BALANCER_EVENT_LOOPS", "1");
    if (!usesC2) {
      variables.put("FLOTILLA_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
    }
    testbed.discardAllExcept(Set.of());
    List<String> options = List.of("--groups=" + groups, "--nodes=" + nodeCount);
    deployment = testbed.start(Kind.SERVERS, new FlotillaStarter(0, options, variables));
    nodes = deployment.pids().subList(1, nodeCount + 1);
    balancers.add(deployment.pids().getFirst());
    redisPorts.add(RedisServers.port(deployment.processList().at("/balancer/redis").asString()));
  }

  /** Starts further balancers concurrently, until there are {@code count}. */
  void startBalancers(int count) throws IOException, InterruptedException {
    Kind kind = Kind.SECOND_BALANCER;
    RedisServers.SecondBalancer starter =
        new RedisServers.SecondBalancer(
            kind, deployment.dataDirectory(), variables, /* closesStalePort= */ false);
    Map<String, Process> byHttpAddress = new TreeMap<>();
    for (int i = balancers.size(); i < count; i++) {
      List<String> addresses =
          Loopback.addresses(testbed.environment.basePort() + kind.portOffset + 2 * i, 2);
      Process balancer = starter.spawn(testbed.environment, deployment.processes, addresses);
      byHttpAddress.put(addresses.getLast(), balancer);
      balancers.add(balancer.pid());
      redisPorts.add(RedisServers.port(addresses.getFirst()));
    }
    for (Map.Entry<String, Process> each : byHttpAddress.entrySet()) {
      RedisServers.awaitReady(
          each.getValue(), "a balancer", () -> LocalHttp.isReady(each.getKey()));
    }
    activeBalancers = count;
  }

  /** Pauses all but the first {@code count} balancers, so that they send the nodes nothing. */
  void useBalancers(int count) throws IOException, InterruptedException {
    deployment.signal("CONT", balancers.subList(0, count));
    Thread.sleep(SETTLING_TIME.multipliedBy(3)); // a paused balancer would keep its locks
    deployment.signal("STOP", balancers.subList(count, balancers.size()));
    activeBalancers = count;
  }

  /** Returns the Redis ports of the balancers that are not paused. */
  List<Integer> ports() {
    return List.copyOf(redisPorts.subList(0, activeBalancers));
  }

  void limitDisks(long bytesPerSecond) throws IOException {
    for (long node : nodes) {
      testbed.cgroups.limitWrites(node, deployment.dataDirectory(), bytesPerSecond);
    }
  }

  /**
   * Runs a load, and divides the usage by all its successful operations. Those in flight at the end
   * count too, because hundreds of pipelines hold a large part of a short run's operations.
   */
  Sample measure(Experiment experiment, String variant, int round, CommandLoop load, double seconds)
      throws IOException, InterruptedException {
    AtomicLong sent = new AtomicLong();
    double requestsBefore = nodeRequests();
    Usage before = usage();
    long startNanos = System.nanoTime();
    Reading reading = load.counting(sent).run(0, seconds);
    double elapsed = (System.nanoTime() - startNanos) / 1e9;
    Thread.sleep(SETTLING_TIME);
    Usage after = usage();
    double operations = (double) Math.max(1, (sent.get() - reading.failures()) * load.depth());
    ProcessUsage used = after.all.since(before.all);
    long jit = after.jit - before.jit;
    long raft = 0;
    long apply = 0;
    for (int i = 0; i < nodes.size(); i++) {
      raft = Math.max(raft, after.raft.get(i) - before.raft.get(i));
      apply += after.apply.get(i) - before.apply.get(i);
    }
    Map<String, Double> details = new TreeMap<>();
    details.put(ScalePage.REQUESTS, (nodeRequests() - requestsBefore) / operations);
    details.put(ScalePage.ENGINE, (after.engine - before.engine) / 1e3 / operations);
    details.put(ScalePage.RAFT, raft / 1e3 / operations);
    details.put(ScalePage.APPLY, apply / 1e3 / REPLICAS / operations);
    details.put(ScalePage.CORES, used.cpuNanos() / 1e9 / elapsed);
    details.put(ScalePage.WRITTEN, used.writtenBytes() / elapsed / nodes.size() / (1 << 20));
    details.put("JIT, % of a core", jit / 1e7 / elapsed);
    double cpuMicros = (used.cpuNanos() - jit) / 1e3 / operations;
    testbed.log.print(
        "%d  %,7.0f/s  %,6.0f µs  %d failed  %s",
        round, operations / elapsed, cpuMicros, reading.failures(), variant);
    return new Sample(
        experiment,
        Subject.FLOTILLA,
        round,
        elapsed,
        operations / elapsed,
        reading.p50Millis(),
        reading.p99Millis(),
        reading.failures(),
        cpuMicros,
        used.writtenBytes() / operations,
        /* idleCores= */ 0,
        variant,
        details);
  }

  private Usage usage() {
    List<Long> all = Stream.concat(nodes.stream(), balancers.stream()).toList();
    return new Usage(
        ProcessUsage.of(all),
        ThreadCpu.nanos(PROC, all, "C1 Compiler", "C2 Compiler"),
        ThreadCpu.nanos(PROC, balancers, "net-"),
        nodeThreadNanos("loop"),
        nodeThreadNanos("applier"));
  }

  private List<Long> nodeThreadNanos(String name) {
    return IntStream.range(0, nodes.size())
        .mapToObj(i -> ThreadCpu.nanos(PROC, List.of(nodes.get(i)), "n" + (i + 1) + "-" + name))
        .toList();
  }

  /** Returns the number of requests that the nodes have received, including cache checks. */
  private double nodeRequests() throws IOException, InterruptedException {
    double sum = 0;
    for (String node : deployment.nodeAddresses()) {
      sum +=
          LocalHttp.send("GET", node, "/metrics", "")
              .body()
              .lines()
              .filter(line -> line.startsWith("flotilla_node_requests_total"))
              .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
              .findFirst()
              .orElseThrow(() -> new IOException(node + " does not report its requests"));
    }
    return sum;
  }
}
