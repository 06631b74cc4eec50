package dev.flotilla.system.core;

import dev.flotilla.client.Change;
import dev.flotilla.client.FlotillaClient;
import dev.flotilla.client.FlotillaException;
import dev.flotilla.client.Keyspace;
import dev.flotilla.client.Watch;
import dev.flotilla.system.cluster.SuiteSecurity;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.TestReporter;

/**
 * Tests elections and watches while their group's leader is killed repeatedly, every 5 s if the
 * node restarts that quickly.
 */
final class EtcdFailover {
  private static final Duration APART = Duration.ofSeconds(5);

  private final SharedCluster cluster;
  private final int kills;

  EtcdFailover(SharedCluster cluster, int kills) {
    this.cluster = cluster;
    this.kills = kills;
  }

  /**
   * Each kill hits a node that leads both the ordered keyspace and the sharded keys. One round also
   * kills the balancer.
   */
  void underWatchers(TestReporter figures) throws InterruptedException {
    List<String> nodes = cluster.addresses();
    try (FlotillaClient client =
            SuiteSecurity.client(nodes.toArray(new String[0]))
                .timeout(Duration.ofSeconds(20))
                .connect();
        Candidates candidates = new Candidates(10, nodes)) {
      Watch history = client.keyspace().watch("events/");
      try (EtcdWatchers watchers = new EtcdWatchers(20, cluster.etcdAddress(), history.revision());
          ShardedWatchers sharded = new ShardedWatchers(client, cluster.balancerAddress())) {
        AtomicBoolean stop = new AtomicBoolean();
        Thread writer =
            Thread.ofPlatform().name("writer").start(() -> write(client.keyspace(), stop));
        try {
          figures.publishEntry(killLeaders(sharded));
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
                kills, elections, written.size()));
      }
    }
  }

  /** Without the load of watchers a node is back in time for the next kill. */
  void atFullRate(TestReporter figures) throws InterruptedException {
    try (Candidates candidates = new Candidates(10, cluster.addresses())) {
      long beginNanos = System.nanoTime();
      for (int kill = 1; kill <= kills; kill++) {
        String leader = cluster.awaitLeaderOf("etcd");
        cluster.node(leader).kill();
        cluster.bringBack(leader);
        Thread.sleep(APART.multipliedBy(kill).minusNanos(System.nanoTime() - beginNanos));
      }
      long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - beginNanos);
      figures.publishEntry("%d kills in %d s: %s".formatted(kills, seconds, candidates.finish()));
    }
  }

  /** Kills the leaders and returns a one-line summary of the intervals between kills. */
  private String killLeaders(ShardedWatchers sharded) throws InterruptedException {
    List<Long> roundsMillis = new ArrayList<>();
    sharded.awaitProgress();
    String leader = cluster.awaitLeaderOfBoth();
    for (int kill = 1; kill <= kills; kill++) {
      long beginNanos = System.nanoTime();
      cluster.node(leader).kill();
      if (kill == kills / 2) {
        cluster.balancer().kill();
        cluster.balancer().start();
      }
      cluster.bringBack(leader);
      // A restart shortens a replica's event history, so no watcher may stay disconnected while all
      // replicas restart.
      sharded.awaitProgress();
      Thread.sleep(APART.minusNanos(System.nanoTime() - beginNanos)); // the rate of kills
      leader = cluster.awaitLeaderOfBoth();
      roundsMillis.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beginNanos));
    }
    Collections.sort(roundsMillis);
    return String.format(
        "a kill every %d ms (median), %d ms (worst)",
        roundsMillis.get(kills / 2), roundsMillis.getLast());
  }

  private static void write(Keyspace keyspace, AtomicBoolean stop) {
    for (long i = 0; !stop.get(); i++) {
      try {
        keyspace.put("events/" + i % 10, Long.toString(i));
      } catch (FlotillaException e) {
        // The event history shows whether the write was applied.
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
