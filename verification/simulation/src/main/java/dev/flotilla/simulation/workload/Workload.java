package dev.flotilla.simulation.workload;

import dev.flotilla.simulation.check.CommandChecker;
import dev.flotilla.simulation.world.Balancer;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * All clients and watchers of a simulation run, and the checks of what they observed. {@link
 * KvWorkload} uses the hash-sharded store, {@link MvccWorkload} the etcd-compatible store, and
 * {@link ElasticWorkload} both while slots migrate.
 */
public abstract sealed class Workload permits ElasticWorkload, KvWorkload, MvccWorkload {
  private static final int MAX_BURST_WRITES = 90;

  final World world;

  /**
   * The clients that each follow one group's change events, and check that every event arrives once
   * and in order.
   */
  final List<GroupWatcher> watchers = new ArrayList<>();

  private int bursts;

  Workload(World world) {
    this.world = world;
  }

  abstract List<? extends SequentialClient> clients();

  /** Returns the checker for the results of a group's state machines. */
  public abstract CommandChecker checker(int group);

  /** Adds clients that check the balancers' caches. */
  public void addCacheReaders() {
    throw new IllegalStateException("only sharded keys are cached");
  }

  public void start() {
    clients().forEach(SequentialClient::scheduleNext);
    watchers.forEach(GroupWatcher::read);
  }

  /** Lets the clients finish their current operations, and starts no new ones. */
  public final void stop() {
    clients().forEach(SequentialClient::stop);
  }

  public final boolean isIdle() {
    return clients().stream().noneMatch(client -> client.busy);
  }

  /**
   * Describes the transactions and cleanup work that are still outstanding, or returns an empty
   * list if there are none.
   */
  public List<String> pendingWork() {
    return List.of();
  }

  /**
   * Sends many writes through a balancer for a few seconds, so that the log of an isolated leader
   * grows quickly. The writes are not part of the checked history.
   */
  public final void burst(Balancer balancer) {
    // The arbitrary id keeps these generators independent of the simulation's others.
    SplittableRandom random = world.randomStream(8_000, ++bursts);
    int writes = 1 + random.nextInt(MAX_BURST_WRITES);
    long everyMillis = 5L + random.nextInt(30);
    for (int i = 0; i < writes; i++) {
      world.afterMillis(i * everyMillis, balancer.unlessRestarted(burstWrite(balancer, i, random)));
    }
  }

  /** Generates one write of a burst, and returns a task that sends it. */
  abstract Runnable burstWrite(Balancer balancer, int number, SplittableRandom random);

  /** Starts the final read, which reads all keys once more at the end of the run. */
  public void beginFinalRead() {
    watchers.forEach(GroupWatcher::beginFinalRead);
  }

  public abstract boolean isFinalReadComplete();

  /** Describes the progress of the final read, for failure reports. */
  public abstract String finalReadProgress();

  /** Checks the recorded history of the clients' operations, and returns their number. */
  public abstract int checkHistory();
}
