package dev.flotilla.simulation.world;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.SplittableRandom;

/**
 * Delays some roll calls (the ReadIndex-style quorum checks that validate a balancer's read cache)
 * so that they arrive in the middle of a pass (an iteration of a node's event loop), when the node
 * sends a message or syncs. A real node handles roll calls on its network threads, concurrently
 * with the event loop.
 */
final class DelayedRollCalls {
  private static final long MAX_DELAY_NANOS = 3_000_000;

  private final World world;
  private final SplittableRandom random;
  private final Deque<Runnable> delayed = new ArrayDeque<>();

  DelayedRollCalls(World world, int node) {
    this.world = world;
    // The arbitrary id keeps these random numbers independent of the simulation's others.
    this.random = world.randomStream(26_000 + node, /* sequence= */ 0);
  }

  /**
   * Delivers a roll call, either immediately or after a delay.
   *
   * @param arrival passes the roll call to the node
   */
  void deliver(Runnable arrival) {
    if (!world.hasReadCaches() || random.nextInt(3) > 0) {
      arrival.run();
      return;
    }
    delayed.add(arrival);
    world
        .timeline()
        .after(
            MAX_DELAY_NANOS,
            () -> {
              if (delayed.remove(arrival)) {
                arrival.run();
              }
            });
  }

  /**
   * Delivers the delayed roll calls. Called when a thread of the node is about to wait for the
   * disk, or has just sent a message to a peer.
   */
  void release() {
    while (!delayed.isEmpty()) {
      world.coverage().hitOnce(CoverageMark.ROLL_CALL_INSIDE_A_PASS);
      delayed.remove().run();
    }
  }
}
