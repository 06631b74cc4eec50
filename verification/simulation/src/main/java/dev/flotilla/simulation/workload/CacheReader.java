package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.common.slot.Slots;
import dev.flotilla.simulation.check.KeyHistory;
import dev.flotilla.simulation.check.SlotOwnership;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * A simulated client that repeatedly reads a few of the other clients' keys from the cache of a
 * balancer (a {@link RouterProcess}), without waiting for the responses. Most reads must be
 * linearizable, and the rest allow bounded staleness. Results are checked against the history of
 * all changes that the groups have applied. A {@link CheckedLookup} is one cache read, which also
 * verifies that the cache has confirmed its hits with a quorum.
 */
final class CacheReader extends SequentialClient {
  private static final int HOT_KEYS = 4;
  private static final int MAX_KEYS = 3;
  private static final long MAX_STALENESS_NANOS = 100_000_000;

  /**
   * The threshold for distant nodes. If the round trip between balancer and nodes takes at least
   * this long, the cache may exceed {@link #MAX_STALENESS_NANOS} by one round trip.
   */
  private static final long LONG_ROUND_TRIP_NANOS = 25_000_000;

  private final KeyHistory history;

  /** Checks that a cached record comes from the group that serves its slot. */
  private final SlotOwnership slotOwnership;

  private final List<ByteString> hotKeys = new ArrayList<>();

  /** The number of changes in the history at earlier times, keyed by time. */
  private final NavigableMap<Long, Long> changeCounts = new TreeMap<>(Map.of(Long.MIN_VALUE, 0L));

  CacheReader(World world, WorkloadPlan plan, KvWorkload kv, SplittableRandom random) {
    super(world, plan, random);
    this.history = kv.keyHistory;
    this.slotOwnership = kv.slotOwnership;
  }

  @Override
  void begin() {
    scheduleNext();
    changeCounts.put(world.timeline().nowNanos(), history.changeCount());
    if (history.byKey().isEmpty()) {
      return;
    }
    if (hotKeys.size() < HOT_KEYS || random.nextInt(20) == 0) {
      List<ByteString> all = List.copyOf(history.byKey().keySet());
      hotKeys.addFirst(all.get(random.nextInt(all.size())));
    }
    if (hotKeys.size() > HOT_KEYS) {
      hotKeys.removeLast();
    }
    List<ByteString> keys =
        random
            .ints(1 + random.nextInt(MAX_KEYS), 0, hotKeys.size())
            .mapToObj(hotKeys::get)
            .toList();
    RouterProcess process =
        world.balancers().get(random.nextInt(world.balancers().size())).process();
    boolean mayBeStale = random.nextInt(3) == 0;
    process.execute(() -> {
      if (!mayBeStale || !readStale(process, keys)) {
        read(process, keys);
      }
    });
  }

  /** Reads linearizably. Coverage marks record which situations the simulation has reached. */
  private void read(RouterProcess process, List<ByteString> keys) {
    long since = history.changeCount();
    int ownershipChanges = slotOwnership.changeCount();
    new CheckedLookup(
            world,
            process,
            keys,
            found -> {
              history.checkSnapshot(keys, found.values(), since);
              for (int i = 0; i < keys.size(); i++) {
                slotOwnership.checkCachedRead(
                    found.group(i), Slots.of(keys.get(i)), ownershipChanges);
                marks.hitIf(
                    found.group(i) != found.group(0), CoverageMark.CACHED_READ_OF_SEVERAL_GROUPS);
                marks.hitIf(
                    found.group(i) != world.topology().slots().groupOf(Slots.of(keys.get(i))),
                    CoverageMark.MOVED_KEY_CACHED);
              }
            })
        .start();
  }

  private boolean readStale(RouterProcess process, List<ByteString> keys) {
    long roundTripNanos = process.router().wanRttNanos();
    long oldest =
        world.timeline().nowNanos()
            - MAX_STALENESS_NANOS
            - (roundTripNanos < LONG_ROUND_TRIP_NANOS ? 0 : roundTripNanos);
    CheckedLookup lookup = new CheckedLookup(world, process, keys, _ -> {});
    // The second argument lets a client demand fresher data than the cache's own staleness bound
    // does. Pass a time far in the past, so that the cache's bound is what gets tested.
    if (!process.openCache().readStale(lookup, oldest - 10 * MAX_STALENESS_NANOS)) {
      return false;
    }
    long since = Objects.requireNonNull(changeCounts.lowerEntry(oldest)).getValue();
    world.check(() -> {
      for (int i = 0; i < keys.size(); i++) {
        history.checkStaleRead(keys.get(i), lookup.values().get(i), since);
      }
    });
    return true;
  }
}
