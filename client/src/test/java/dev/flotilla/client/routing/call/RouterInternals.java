package dev.flotilla.client.routing.call;

import dev.flotilla.client.routing.GroupView;

/** Exposes router internals to tests in other packages. */
public final class RouterInternals {
  private RouterInternals() {}

  public static void teachLeader(Router router, int group, int node) {
    router.leaders.learn(group, new GroupView.Leader(node, 1));
  }

  /** Returns the lowest sequence number that the router may still send to the slot's owner. */
  public static long lowestInFlight(Router router, int slot) {
    return router.table.ownerOf(slot).session.lowestInFlight();
  }
}
