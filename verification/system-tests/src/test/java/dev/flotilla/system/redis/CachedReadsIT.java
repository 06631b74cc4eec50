package dev.flotilla.system.redis;

import static dev.flotilla.system.redis.RedisCallers.call;
import static dev.flotilla.system.redis.RedisCallers.isFault;
import static dev.flotilla.system.redis.RedisCallers.lastNumber;
import static dev.flotilla.system.redis.RedisCallers.next;
import static dev.flotilla.testing.RespSocket.command;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.flotilla.system.cluster.ClusterNetwork;
import dev.flotilla.system.cluster.HostTools;
import dev.flotilla.system.cluster.Namespaces;
import dev.flotilla.system.cluster.ProcessCluster;
import dev.flotilla.system.cluster.ServerProcess;
import dev.flotilla.testing.FreePorts;
import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.URLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * A {@link ListHistory} through two balancers while clocks jump, leaders and balancers are paused
 * or cut off, a leader is killed and a group is added.
 */
@Timeout(value = 30, unit = TimeUnit.MINUTES)
final class CachedReadsIT {
  private static final Duration JUMP = Duration.ofHours(1);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path temp;

  @AutoClose private RedisCluster cluster;
  @AutoClose private final ListHistory lists = new ListHistory();

  private final int stalePort = FreePorts.base();
  private final AtomicLong raised = new AtomicLong();
  private final AtomicLong perhapsRaised = new AtomicLong();
  private RedisCallers callers;
  private TestReporter figures;
  private long phaseNanos = System.nanoTime();

  @Test
  void readsFromCachesAreStrictlySerializableOrWithinTheBound(TestReporter reporter)
      throws Exception {
    figures = reporter;
    start();
    try (RedisCallers running = new RedisCallers(cluster)) {
      callers = running;
      for (int balancer = 0; balancer < 2; balancer++) {
        lists.startCallers(callers, cluster, balancer);
        lists.startStaleCaller(callers, stalePort + balancer);
        callers.startAt(stalePort + balancer, "counter at " + balancer, this::raiseCounter);
      }
      endPhase("the start");
      jumpClocks();
      for (int balancer = 0; balancer < 2; balancer++) {
        pauseLeader("g" + (1 + balancer));
        cutOffLeader("g" + (2 - balancer));
        pauseBalancer(balancer);
        cutOffBalancer(balancer);
      }
      cluster.node(cluster.awaitLeaderOf("g1")).kill();
      endPhase("a killed leader");
      cluster.bringBack();
      cluster.run("groups", "add", "g3");
      endPhase("a new group");
      figures.publishEntry("successes", callers.successes().toString());
    }
    cluster.awaitNoTransactions();
    cluster.assertEventLoops();
    try (RespSocket socket = cluster.connect(1)) {
      figures.publishEntry("history", lists.check(socket));
      assertThat(lastNumber(call(socket, "GET", "counter")))
          .isPositive()
          .isBetween(raised.get(), raised.get() + perhapsRaised.get());
    }
    assertHits();
  }

  private void start() throws IOException {
    assumeTrue(HostTools.fakeTime().isPresent(), "libfaketime is missing; .ci/full installs it");
    ClusterNetwork network = Namespaces.orLoopback(3);
    network.whyNotSeparate().ifPresent(why -> abort("no partition: " + why));
    setClocks(Duration.ZERO);
    Map<String, String> jumping =
        Map.of(
            "LD_PRELOAD", HostTools.fakeTime().orElseThrow().toString(),
            "FAKETIME_TIMESTAMP_FILE", temp.resolve("clock").toString(),
            "FAKETIME_CACHE_DURATION", "1",
            "FAKETIME_DONT_FAKE_MONOTONIC", "1",
            "FAKETIME_FORCE_MONOTONIC_FIX", "0");
    cluster =
        RedisCluster.start(
            RedisCluster.describe(temp, 3).network(network).with("admin: any"),
            stopped -> {
              stopped.node(1).start(jumping);
              Map<String, String> first = new HashMap<>(jumping);
              first.putAll(settings(0));
              stopped.balancers().getFirst().start(first);
              stopped.balancers().getLast().start(settings(1));
            });
  }

  private Map<String, String> settings(int balancer) {
    return Map.of("FLOTILLA_BALANCER_REDIS_STALE", "127.0.0.1:" + (stalePort + balancer));
  }

  private void assertHits() {
    long allHits = 0;
    for (int balancer = 0; balancer < 2; balancer++) {
      long hits = cluster.cachedKeys(balancer, "hit");
      long others =
          cluster.cachedKeys(balancer, "fetched") + cluster.cachedKeys(balancer, "passed_on");
      long stale = cluster.cachedKeys(balancer, "stale");
      figures.publishEntry(
          "balancer " + balancer, "%d hits, %d others, %d stale".formatted(hits, others, stale));
      assertThat(hits).isGreaterThan((hits + others) / 10);
      assertThat(stale).isPositive();
      allHits += hits;
    }
    assertThat(allHits).isGreaterThan(lists.reads() / 10);
  }

  /** The first GET makes sure that the cache has a value which may be old. */
  private boolean raiseCounter(RespSocket socket) throws IOException {
    boolean failed = isFault(call(socket, "GET", "counter"));
    failed |= isFault(call(socket, "WATCH", "counter"));
    String value = call(socket, "GET", "counter");
    if (failed || isFault(value)) {
      assertThat(call(socket, "UNWATCH")).isEqualTo("+OK");
      return false;
    }
    socket.write(
        command("MULTI") + command("SET", "counter", Long.toString(lastNumber(value) + 1)));
    assertThat(List.of(next(socket), next(socket))).containsExactly("+OK", "+QUEUED");
    perhapsRaised.incrementAndGet();
    String reply = call(socket, "EXEC");
    perhapsRaised.addAndGet(reply.startsWith("-TIMEOUT") ? 0 : -1);
    raised.addAndGet(reply.equals("*1 +OK") ? 1 : 0);
    return !isFault(reply);
  }

  /** Waits until every caller has made progress, and prints how long the phase took. */
  private void endPhase(String name) {
    callers.awaitProgress();
    long now = System.nanoTime();
    figures.publishEntry(name, name + ": " + (now - phaseNanos) / 1_000_000 + " ms");
    phaseNanos = now;
  }

  private static ConditionFactory await(String what) {
    return Awaitility.await(what)
        .atMost(RedisCluster.PATIENCE)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10));
  }

  // ---- faults of nodes ----

  private void setClocks(Duration ahead) throws IOException {
    Files.writeString(temp.resolve("clock"), "%+d\n".formatted(ahead.toSeconds()));
  }

  /**
   * Moves the wall clocks of a leader and a balancer an hour ahead, then an hour behind, and then
   * resets them.
   */
  private void jumpClocks() throws IOException {
    cluster.makeLeader("g1", 1, RedisCluster.PATIENCE);
    for (Duration ahead : List.of(JUMP, JUMP.negated(), Duration.ZERO)) {
      setClocks(ahead);
      await("the jump")
          .until(() -> {
            URLConnection node =
                URI.create("http://" + cluster.httpAddress(1) + "/livez").toURL().openConnection();
            long off = node.getDate() - ahead.toMillis() - System.currentTimeMillis();
            return Math.abs(off) < JUMP.toMillis() / 2;
          });
      endPhase("clocks at " + ahead);
    }
  }

  private void pauseLeader(String group) {
    ServerProcess leader = cluster.node(cluster.awaitLeaderOf(group));
    leader.signal("STOP");
    endPhase("a paused leader");
    leader.signal("CONT");
    cluster.awaitHealthy();
  }

  /**
   * Partitions the leader from the other nodes. The balancers still reach it, so it can respond to
   * their roll calls after it is deposed.
   */
  private void cutOffLeader(String group) {
    Namespaces network = cluster.namespaces();
    int leader = ProcessCluster.id(cluster.awaitLeaderOf(group));
    for (int other : cluster.ids()) {
      if (other != leader) {
        network.dropFrom(other, network.address(leader), 100);
        network.dropFrom(leader, network.address(other), 100);
      }
    }
    endPhase("a leader that is cut off");
    assertThat(network.dropped(leader)).as("packets dropped").isPositive();
    cluster.ids().forEach(network::letThrough);
    cluster.awaitHealthy();
  }

  // ---- faults of balancers ----

  /** A connection to the port for stale reads, whose cache has the key. */
  private RespSocket warm(int balancer, String key) throws IOException {
    set(balancer, key, "old");
    RespSocket stale = new RespSocket(new Socket(), stalePort + balancer);
    await("the old value").until(() -> call(stale, "GET", key), "$3 old"::equals);
    return stale;
  }

  /** Sets the key, and waits until the write is older than the staleness bound. */
  private void set(int balancer, String key, String value) throws IOException {
    try (RespSocket socket = cluster.connect(balancer)) {
      await("a write").until(() -> call(socket, "SET", key, value), "+OK"::equals);
    }
    long writtenNanos = System.nanoTime();
    await("the bound").until(() -> System.nanoTime() - writtenNanos > ListHistory.BOUND.toNanos());
  }

  private static void assertNotOld(String reply) {
    assertThat(isFault(reply) || reply.equals("$3 new")).as(reply).isTrue();
  }

  /**
   * Pauses the balancer while a key changes. A read of that key is already pending when the
   * balancer resumes.
   */
  private void pauseBalancer(int balancer) throws IOException {
    ServerProcess process = cluster.balancers().get(balancer);
    try (RespSocket stale = warm(balancer, "paused")) {
      process.signal("STOP");
      set(1 - balancer, "paused", "new");
      stale.write(command("GET", "paused"));
      process.signal("CONT");
      assertNotOld(next(stale));
    }
    endPhase("a paused balancer");
  }

  private void cutOffBalancer(int balancer) throws IOException {
    Namespaces network = cluster.namespaces();
    try (RespSocket stale = warm(balancer, "cut")) {
      network.dropConnectionsOf(cluster.balancers().get(balancer));
      set(1 - balancer, "cut", "new");
      assertNotOld(call(stale, "GET", "cut"));
    }
    assertThat(cluster.ids()).anyMatch(node -> network.dropped(node) > 0);
    cluster.ids().forEach(network::letThrough);
    endPhase("a balancer that was cut off");
  }
}
