package dev.flotilla.balancer.redis;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Keeps one loop's PUBLISH commands behind the subscriptions that have reached other loops before.
 * Libraries such as redis-py do not wait for the confirmation of a SUBSCRIBE, and then publish on
 * another connection. So a PUBLISH starts only after all other loops have read their sockets again.
 */
final class PublishOrder {
  private final ConnectionLoop home;
  private final List<ConnectionLoop> others;
  private List<RedisConnection> waiting = new ArrayList<>();
  private boolean asking;

  PublishOrder(ConnectionLoop home, List<ConnectionLoop> all) {
    this.home = home;
    this.others = all.stream().filter(loop -> loop != home).toList();
  }

  /** False if there is nothing to wait for. Otherwise it calls {@link RedisConnection#release}. */
  boolean hold(RedisConnection publisher) {
    if (others.isEmpty()) {
      return false;
    }
    waiting.add(publisher);
    ask();
    return true;
  }

  private void ask() {
    if (asking || waiting.isEmpty()) {
      return;
    }
    asking = true;
    List<RedisConnection> held = waiting;
    waiting = new ArrayList<>();
    var _ =
        CompletableFuture.allOf(
                others.stream().map(ConnectionLoop::nextRead).toArray(CompletableFuture[]::new))
            .thenRunAsync(() -> release(held), home::execute);
  }

  private void release(List<RedisConnection> held) {
    asking = false;
    held.forEach(publisher -> publisher.act(RedisConnection::release));
    ask();
  }
}
