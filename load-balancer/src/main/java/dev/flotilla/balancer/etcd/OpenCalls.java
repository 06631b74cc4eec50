package dev.flotilla.balancer.etcd;

import dev.flotilla.balancer.watch.EventFeed;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import io.grpc.Status;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Tracks long-lived calls. Ends all of them on shutdown, and those that require a leader when there
 * is none. All methods must be called on the event loop.
 */
final class OpenCalls {
  private static final long TICK_NANOS = 1_000_000_000L;
  private static final CallOptions LEADER_CHECK = new CallOptions(3 * TICK_NANOS, null);

  final EtcdStore store;
  final EventFeed feed;
  final TaskLoop loop;
  private final Set<OpenCall<?>> calls = new LinkedHashSet<>();
  private boolean ticking;
  private boolean checking;
  private boolean closed;

  OpenCalls(EtcdStore store, TaskLoop loop) {
    this.store = store;
    this.feed = new EventFeed(store.service(), store.group(), loop);
    this.loop = loop;
  }

  void add(OpenCall<?> call) {
    if (closed) {
      call.fail(stopped());
      return;
    }
    calls.add(call);
    if (!ticking) {
      ticking = true;
      loop.after(TICK_NANOS, this::tick);
    }
  }

  void remove(OpenCall<?> call) {
    calls.remove(call);
  }

  private void tick() {
    if (calls.isEmpty()) {
      ticking = false;
      return;
    }
    long now = loop.nanoTime();
    List.copyOf(calls).forEach(call -> call.tick(now));
    if (!checking && calls.stream().anyMatch(OpenCall::needsLeader)) {
      checking = true;
      loop.whenDone(
          store.state(LEADER_CHECK),
          (_, error) -> {
            checking = false;
            if (error != null && EtcdErrors.statusOf(error).getCode() == Status.Code.UNAVAILABLE) {
              List.copyOf(calls).stream()
                  .filter(OpenCall::needsLeader)
                  .forEach(call -> call.fail(EtcdErrors.noLeader().getStatus()));
            }
          });
    }
    loop.after(TICK_NANOS, this::tick);
  }

  private static Status stopped() {
    return EtcdErrors.error(Status.UNAVAILABLE, "server stopped").getStatus();
  }

  /** Ends all calls and rejects new ones. */
  void close() {
    closed = true;
    List.copyOf(calls).forEach(call -> call.fail(stopped()));
  }
}
