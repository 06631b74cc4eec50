package dev.flotilla.system.e2e;

import dev.flotilla.client.Change;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaException;
import dev.flotilla.client.Keyspace;
import dev.flotilla.client.Watch;
import dev.flotilla.launcher.cluster.ProcessFile;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Elections and watches while the leader of their group is killed again and again, and once the
 * balancer too. Each kill hits the leader of the ordered keyspace and of the sharded keys at once.
 *
 * <p>The build kills twice. {@code -Dflotilla.etcd.kills=60} kills that often, 5 s apart if a node
 * is back that soon.
 */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class EtcdFailoverIT {
  private static final int KILLS = Integer.getInteger("flotilla.etcd.kills", 2);
  private static final Duration APART = Duration.ofSeconds(5);

  @TempDir private Path temp;

  @Test
  void thereIsOneLeaderAndNoEventIsLost(TestReporter figures) throws Exception {
    try (TestCluster cluster =
        TestCluster.start(temp.resolve("data"), "--processes", "--groups", "1")) {
      List<String> nodes =
          cluster.file().nodes().stream().map(ProcessFile.NodeEntry::grpc).toList();
      String etcd = cluster.file().balancer().etcd();
      try (FlotillaClient client =
              SuiteSecurity.client(nodes.toArray(new String[0]))
                  .timeout(Duration.ofSeconds(20))
                  .connect();
          Candidates candidates = new Candidates(10, nodes)) {
        Watch history = client.keyspace().watch("events/");
        try (EtcdWatchers watchers = new EtcdWatchers(20, etcd, history.revision());
            ShardedWatchers sharded = new ShardedWatchers(client, cluster.balancer())) {
          AtomicBoolean stop = new AtomicBoolean();
          Thread writer =
              Thread.ofPlatform().name("writer").start(() -> write(client.keyspace(), stop));
          try {
            figures.publishEntry(killLeaders(cluster, sharded));
          } finally {
            stop.set(true);
          }
          writer.join();
          figures.publishEntry(sharded.finish());
          List<Long> written = readBack(history, client.keyspace().put("events/last", "x"));
          watchers.expect(written);
          String elections = candidates.finish();
          figures.publishEntry(
              String.format(
                  "%d kills of the leader: %s; 20 watchers saw %d events each, all once and in order",
                  KILLS, elections, written.size()));
        }
      }
    }
  }

  /** Without the load of watchers a node is back in time for the next kill. */
  @Test
  @EnabledIfSystemProperty(named = "flotilla.etcd.kills", matches = "[1-9][0-9]*")
  void thereIsOneLeaderThroughAKillEveryFiveSeconds(TestReporter figures) throws Exception {
    try (TestCluster cluster =
            TestCluster.start(temp.resolve("data"), "--processes", "--groups", "1");
        Candidates candidates =
            new Candidates(
                10, cluster.file().nodes().stream().map(ProcessFile.NodeEntry::grpc).toList())) {
      long beginNanos = System.nanoTime();
      for (int kill = 1; kill <= KILLS; kill++) {
        String leader = cluster.awaitLeaderOf("etcd");
        cluster.kill(leader);
        cluster.startNode(leader);
        cluster.awaitCaughtUp();
        Thread.sleep(APART.multipliedBy(kill).minusNanos(System.nanoTime() - beginNanos));
      }
      long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - beginNanos);
      figures.publishEntry("%d kills in %d s: %s".formatted(KILLS, seconds, candidates.finish()));
    }
  }

  /** Says how far apart the kills were, in a line. */
  private static String killLeaders(TestCluster cluster, ShardedWatchers sharded)
      throws IOException, InterruptedException {
    List<Long> roundsMillis = new ArrayList<>();
    sharded.awaitProgress();
    String leader = cluster.awaitLeaderOfBoth("g1", "etcd");
    for (int kill = 1; kill <= KILLS; kill++) {
      long beginNanos = System.nanoTime();
      cluster.kill(leader);
      if (kill == KILLS / 2) {
        cluster.killBalancer();
        cluster.startBalancer();
      }
      cluster.startNode(leader);
      cluster.awaitCaughtUp();
      // A restart shortens a replica's history: no watcher may be away while all of them restart.
      sharded.awaitProgress();
      Thread.sleep(APART.minusNanos(System.nanoTime() - beginNanos)); // the rate of kills
      leader = cluster.awaitLeaderOfBoth("g1", "etcd");
      roundsMillis.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beginNanos));
    }
    Collections.sort(roundsMillis);
    return String.format(
        "a kill every %d ms (median), %d ms (worst)",
        roundsMillis.get(KILLS / 2), roundsMillis.getLast());
  }

  private static void write(Keyspace keyspace, AtomicBoolean stop) {
    for (long i = 0; !stop.get(); i++) {
      try {
        keyspace.put("events/" + i % 10, Long.toString(i));
      } catch (FlotillaException e) {
        // The history tells what became of it.
      }
    }
  }

  private static List<Long> readBack(Watch history, long last) {
    List<Long> revisions = new ArrayList<>();
    while (revisions.isEmpty() || revisions.getLast() < last) {
      revisions.addAll(
          history.next(Duration.ofSeconds(60)).stream().map(Change::revision).toList());
    }
    return revisions;
  }
}
