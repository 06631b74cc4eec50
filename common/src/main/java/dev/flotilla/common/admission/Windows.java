package dev.flotilla.common.admission;

import dev.flotilla.common.admission.Demand.Kind;
import dev.flotilla.common.admission.WindowSize.Load;
import dev.flotilla.common.liveness.Liveness;
import dev.flotilla.common.liveness.PerGroup;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The {@linkplain Window windows} of all groups, and the priority of small requests: a group's bulk
 * window also shrinks while its small requests are late. Groups share nodes and balancers, so one
 * that has no small requests follows those of all groups. Guarded by the {@link AdmissionQueue}.
 */
final class Windows {
  /** The mean delay that bulk work may cause for small requests. */
  static final long YIELD_DELAY_NANOS = 2_000_000L;

  /** One group's windows, in the order of their kinds, and the load of its small requests. */
  private record Group(List<Window> windows, Load smallLoad) {}

  private final Liveness liveness;
  private final PerGroup<Group> groups = new PerGroup<>(this::createGroup);
  private final Load smallLoad = new Load();
  private long intervalStartNanos;

  /** The start of the last whole interval that had small requests. */
  private long lastSmallNanos;

  /** How many bulk windows were in use in the last interval. */
  private int bulkWindows;

  Windows(Liveness liveness) {
    this.liveness = liveness;
    this.intervalStartNanos = liveness.nanoTime();
    this.lastSmallNanos = intervalStartNanos - Window.IDLE_NANOS;
    // Work whose groups are unknown must find a window that has followed the small requests.
    var unused = groups.of(0);
  }

  private Group createGroup(int id) {
    return new Group(
        Stream.of(Kind.values())
            .map(kind -> new Window(kind, id, liveness, intervalStartNanos))
            .toList(),
        new Load());
  }

  Window of(int group, Kind kind) {
    return groups.of(group).windows.get(kind.ordinal());
  }

  /** Visits the windows of the groups that were in use when the call began. */
  void forEach(Consumer<Window> action) {
    for (Group group : groups.values()) {
      group.windows.forEach(action);
    }
  }

  /** Records the latency of a request in each window in which it has a place. */
  void recordAnswer(Ticket ticket, long wanRttNanos, long nowNanos) {
    long latencyNanos = nowNanos - ticket.startedNanos;
    long slowestNanos = 0;
    for (Window.Place place : ticket.places) {
      slowestNanos = place == null ? slowestNanos : Math.max(slowestNanos, roundNanos(place));
    }
    for (Window.Place place : ticket.places) {
      if (place == null) {
        continue;
      }
      Window window = place.window();
      long unloadedNanos =
          window.updateUnloadedNanos(latencyNanos, ticket.places.length, wanRttNanos);
      // A slow group must not shrink the windows of the request's other groups.
      long ownNanos = Math.max(0, latencyNanos - 2 * (slowestNanos - roundNanos(place)));
      window.recordLatency(ownNanos, unloadedNanos);
      if (window.kind != Kind.BULK) {
        groups.of(window.group).smallLoad.add(ownNanos, unloadedNanos + YIELD_DELAY_NANOS);
        smallLoad.add(ownNanos, unloadedNanos + YIELD_DELAY_NANOS);
      }
      if (!ticket.isOverdue) {
        window.pauseAfter(
            place, ticket.startedNanos, nowNanos, hasSmallRequests(nowNanos), bulkWindows);
      }
      // A request can be answered without the router, as from a cache.
      liveness.of(window.group).recordAnswerAt(nowNanos);
    }
  }

  private long roundNanos(Window.Place place) {
    return liveness.of(place.window().group).usualNanos(place.window().kind != Kind.READ);
  }

  boolean hasSmallRequests(long nowNanos) {
    return nowNanos - lastSmallNanos < Window.IDLE_NANOS;
  }

  /** Adjusts the sizes of all windows if an interval has passed. */
  void adjustIfDue(long nowNanos) {
    if (nowNanos - intervalStartNanos < Window.INTERVAL_NANOS) {
      return;
    }
    bulkWindows = 0;
    for (Group group : groups.values()) {
      bulkWindows += group.windows.get(Kind.BULK.ordinal()).isInUse() ? 1 : 0;
      double small = (group.smallLoad.isEmpty() ? smallLoad : group.smallLoad).mean();
      group.windows.forEach(each -> each.adjust(each.kind == Kind.BULK ? small : 0, nowNanos));
      group.smallLoad.clear();
    }
    lastSmallNanos = smallLoad.isEmpty() ? lastSmallNanos : intervalStartNanos;
    smallLoad.clear();
    intervalStartNanos = nowNanos;
  }
}
