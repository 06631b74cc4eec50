package dev.flotilla.redis.waiting;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * The blocked commands that wait for the same keys. They share one entry in each key's wait queue,
 * so adding or removing a waiter costs the same for one key as for hundreds.
 */
final class WaitingGroup {
  /** The condition that all these waiters share, with the timeout removed. */
  final Wait condition;

  final List<WaitQueue> queues = new ArrayList<>(1);
  final NavigableSet<Waiter> waiters = new TreeSet<>(Waiter.BY_ARRIVAL);

  WaitingGroup(Wait condition) {
    this.condition = condition;
  }
}
