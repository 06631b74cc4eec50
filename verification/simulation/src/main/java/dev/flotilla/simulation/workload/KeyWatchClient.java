package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.DirectFeeds;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.history.KeyWatches;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.client.routing.call.Router;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.simulation.check.KeyHistory;
import dev.flotilla.simulation.check.KeyHistory.Change;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.Protobufs;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * A simulated client that watches the keys recorded in {@link KeyHistory} across all groups, using
 * the production {@link KeyWatches}. The client occasionally disconnects and resumes from its
 * position (the next log index of each group) through a random balancer. Each key's changes must
 * arrive once and in order, unless the watch reports a gap. Coverage marks count the situations
 * that a simulation run has reached.
 */
final class KeyWatchClient implements KeyWatch.Listener {
  private static final String RULE = "a watch has each change of a key once, in order";
  private static final long POLL_MILLIS = 100;
  private static final int RESUME_EVERY_POLLS = 8;
  private static final int MAX_RECONNECT_DELAY_MILLIS = 700;

  private final World world;
  private final KeyHistory history;
  private final SplittableRandom random;

  /** The number of each key's changes that precede the watch's position. */
  private final Map<ByteString, Integer> seen = new TreeMap<>(RangeOrder.BYTES);

  private Optional<WatchPosition> position = Optional.empty();

  /**
   * Whether the watch has reported its start position. Until then, a key's first event may be any
   * of its changes.
   */
  private boolean hasStartPosition;

  private boolean staysConnected;

  KeyWatchClient(World world, KeyHistory history, SplittableRandom random) {
    this.world = world;
    this.history = history;
    this.random = random;
  }

  void connect() {
    RouterProcess process =
        world.balancers().get(random.nextInt(world.balancers().size())).process();
    Router router = process.router();
    TaskLoop loop = new TaskLoop(process, process.environment());
    // DirectFeeds polls each group's changes separately for each watch. The router sends those
    // requests to the groups.
    KeyWatches watches =
        new KeyWatches(
            router,
            router,
            new DirectFeeds(router, loop, CallOptions.DEFAULT),
            loop,
            CallOptions.DEFAULT);
    world.coverage().hitIf(position.isPresent(), CoverageMark.WATCH_RESUMED);
    // The history records only the keys with this prefix.
    KeyWatch watch = watches.watch(KeyInterval.ofPrefix(KeyHistory.CHECKED_PREFIX), position, this);
    watch.start();
    poll(
        process,
        () -> {
          watch.close();
          watches.close();
        });
  }

  private void poll(RouterProcess process, Runnable close) {
    world.afterMillis(
        POLL_MILLIS,
        () -> {
          // Stay connected if a simulated fault has paused the balancer. Closing the watch would be
          // delayed, so it could still deliver events after the next watch has started.
          boolean mayDisconnect = !staysConnected && !process.mayHaveDelayedTasks();
          if (process.hasEnded() || (mayDisconnect && random.nextInt(RESUME_EVERY_POLLS) == 0)) {
            close.run();
            world.afterMillis(1 + random.nextInt(MAX_RECONNECT_DELAY_MILLIS), this::connect);
          } else {
            poll(process, close);
          }
        });
  }

  /** Stops the random disconnects. */
  void stayConnected() {
    staysConnected = true;
  }

  boolean hasCaughtUp() {
    return hasStartPosition
        && history.byKey().entrySet().stream()
            .allMatch(key -> seen.getOrDefault(key.getKey(), 0) == key.getValue().size());
  }

  @Override
  public String toString() {
    return "a watch at " + position;
  }

  @Override
  public boolean isReady() {
    return true;
  }

  @Override
  public void onChanges(List<Event> events, WatchPosition next) {
    position = Optional.of(next);
    events.forEach(event -> world.check(() -> check(event)));
  }

  private void check(Event event) {
    ByteString key = event.getKv().getKey();
    Event normalized = event.toBuilder().setKv(event.getKv().toBuilder().clearVersion()).build();
    List<Change> changes = history.byKey().getOrDefault(key, List.of());
    int expectedIndex =
        hasStartPosition || seen.containsKey(key)
            ? seen.getOrDefault(key, 0)
            : changes.stream().map(Change::event).toList().indexOf(normalized);
    if (expectedIndex < 0
        || expectedIndex >= changes.size()
        || !changes.get(expectedIndex).event().equals(normalized)) {
      throw new Violation(
          RULE,
          "{%s} is not change %d of %d"
              .formatted(Protobufs.oneLine(event), expectedIndex + 1, changes.size()));
    }
    // Record whether the watch has followed a key whose slot migrated to another group.
    world
        .coverage()
        .hitIf(
            expectedIndex > 0
                && changes.get(expectedIndex - 1).group() != changes.get(expectedIndex).group(),
            CoverageMark.WATCH_FOLLOWED_KEY);
    seen.put(key, expectedIndex + 1);
  }

  @Override
  public void onProgress(WatchPosition next) {
    position = Optional.of(next);
    history
        .byKey()
        .forEach((key, changes) -> {
          int before = countBefore(changes, next);
          if (!hasStartPosition) {
            seen.putIfAbsent(key, before);
          } else if (before != seen.getOrDefault(key, 0)) {
            world.report(
                new Violation(
                    RULE,
                    "%s: %s is after %d changes, and %s came"
                        .formatted(key.toStringUtf8(), next, before, seen.get(key))));
          }
        });
    hasStartPosition = true;
  }

  @Override
  public void onResumedAfterLoss(WatchPosition next) {
    world.coverage().hit(CoverageMark.WATCH_MISSED_CHANGES);
    seen.clear();
    hasStartPosition = false;
    onProgress(next);
  }

  /** Returns the number of changes up to and including the last one before the position. */
  private static int countBefore(List<Change> changes, WatchPosition position) {
    int count = changes.size();
    while (count > 0
        && changes.get(count - 1).index()
            >= position.entries().getOrDefault(changes.get(count - 1).group(), 0L)) {
      count--;
    }
    return count;
  }

  @Override
  public void onEnded() {
    world.report(new Violation("a watch lasts until it is closed", toString()));
  }
}
