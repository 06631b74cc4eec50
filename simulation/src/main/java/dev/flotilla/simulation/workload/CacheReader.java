package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.simulation.check.KeyHistory;
import dev.flotilla.simulation.check.SlotOwnership;
import dev.flotilla.simulation.world.Mark;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.World;
import dev.flotilla.slot.Slots;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * A simulated client that repeatedly reads a few of the other clients' keys from a balancer's
 * cache, without waiting for the responses. Most reads must be linearizable, and the rest allow
 * bounded staleness.
 */
final class CacheReader extends SequentialClient {
  private static final int FAVOURITES = 4;
  private static final int MAX_KEYS = 3;
  private static final long BOUND_NANOS = 100_000_000;

  /** The round-trip time from which the round trip is added to the staleness bound. */
  private static final long FAR_NANOS = 25_000_000;

  private final KeyHistory history;
  private final SlotOwnership owners;
  private final List<ByteString> favourites = new ArrayList<>();

  /** The number of changes in the history at earlier times, keyed by time. */
  private final NavigableMap<Long, Long> counts = new TreeMap<>(Map.of(Long.MIN_VALUE, 0L));

  CacheReader(World world, WorkloadPlan plan, KvWorkload kv, SplittableRandom random) {
    super(world, plan, random);
    this.history = kv.keys;
    this.owners = kv.owners;
  }

  @Override
  void begin() {
    think();
    counts.put(world.timeline().nowNanos(), history.count());
    if (history.byKey().isEmpty()) {
      return;
    }
    if (favourites.size() < FAVOURITES || random.nextInt(20) == 0) {
      List<ByteString> all = List.copyOf(history.byKey().keySet());
      favourites.addFirst(all.get(random.nextInt(all.size())));
    }
    if (favourites.size() > FAVOURITES) {
      favourites.removeLast();
    }
    List<ByteString> keys =
        random
            .ints(1 + random.nextInt(MAX_KEYS), 0, favourites.size())
            .mapToObj(favourites::get)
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

  private void read(RouterProcess process, List<ByteString> keys) {
    long since = history.count();
    int moves = owners.changes();
    new CheckedLookup(
            world,
            process,
            keys,
            found -> {
              history.checkSnapshot(keys, found.values(), since);
              for (int i = 0; i < keys.size(); i++) {
                owners.readFromCache(found.group(i), Slots.of(keys.get(i)), moves);
                marks.hitIf(found.group(i) != found.group(0), Mark.CACHED_READ_OF_SEVERAL_GROUPS);
                marks.hitIf(
                    found.group(i) != world.topology().slots().groupOf(Slots.of(keys.get(i))),
                    Mark.MOVED_KEY_CACHED);
              }
            })
        .start();
  }

  private boolean readStale(RouterProcess process, List<ByteString> keys) {
    long distance = process.router().distanceNanos();
    long oldest = world.timeline().nowNanos() - BOUND_NANOS - (distance < FAR_NANOS ? 0 : distance);
    CheckedLookup lookup = new CheckedLookup(world, process, keys, _ -> {});
    if (!process.openCache().readStale(lookup, oldest - 10 * BOUND_NANOS)) {
      return false;
    }
    long since = Objects.requireNonNull(counts.lowerEntry(oldest)).getValue();
    world.check(() -> {
      for (int i = 0; i < keys.size(); i++) {
        history.checkStaleRead(keys.get(i), lookup.values().get(i), since);
      }
    });
    return true;
  }
}
