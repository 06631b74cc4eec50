package dev.flotilla.redis.batch;

import dev.flotilla.proto.kv.v1.DatabaseCount;
import dev.flotilla.redis.job.MultiPosition;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Collects the {@link MultiPosition} of each local command during one run of a MULTI. */
final class MultiPositions {
  /** How many keys the run's writes have added to each database. */
  private record Growth(int[] keys, int[] keysWithTtl) {
    void add(int database, @Nullable Item item, long ttlMillis, int sign) {
      if (item != null) {
        keys[database] += sign;
        keysWithTtl[database] += item.expiresAtMillis() != 0 || ttlMillis != 0 ? sign : 0;
      }
    }

    List<DatabaseCount> since(Growth earlier) {
      return IntStream.range(0, keys.length)
          .mapToObj(database ->
              DatabaseCount.newBuilder()
                  .setDatabase(database)
                  .setKeys(keys[database] - earlier.keys[database])
                  .setKeysWithTtl(keysWithTtl[database] - earlier.keysWithTtl[database])
                  .build())
          .toList();
    }
  }

  private record Place(int database, @Nullable Growth growth) {}

  private final BatchWorkspace workspace;
  private final List<Place> places = new ArrayList<>();

  MultiPositions(BatchWorkspace workspace) {
    this.workspace = workspace;
  }

  /** Records the place of the next local command. */
  void add(int database, boolean countsKeys) {
    places.add(new Place(database, countsKeys ? growth() : null));
  }

  /** Returns the positions in order. Call this method after the last command. */
  List<MultiPosition> finish() {
    Growth total = places.stream().anyMatch(place -> place.growth != null) ? growth() : null;
    return places.stream()
        .map(place ->
            new MultiPosition(
                place.database,
                total == null || place.growth == null ? List.of() : total.since(place.growth)))
        .toList();
  }

  private Growth growth() {
    Growth growth =
        new Growth(new int[CommandContext.DATABASES], new int[CommandContext.DATABASES]);
    for (BatchKey key : workspace.reads.keys()) {
      int database = RedisKeys.databaseOf(key.name);
      if (key.version != null && database >= 0) {
        workspace.requireLoaded(key);
        growth.add(database, key.current(), key.version.ttlMillis(), 1);
        growth.add(database, key.stored, 0, -1);
      }
    }
    return growth;
  }
}
