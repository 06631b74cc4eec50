package dev.flotilla.redis.waiting;

import dev.flotilla.client.history.EventFilter;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.history.KeyWatches;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.common.range.KeyInterval;
import java.util.Optional;

/**
 * A factory for watches on key ranges, such as {@link KeyWatches}. A listener may be called on a
 * different event loop than the one that created its watch.
 */
@FunctionalInterface
public interface Watches {
  /** Creates a watch. A position holds the first unseen log index of each Raft group. */
  KeyWatch watch(
      KeyInterval range,
      Optional<WatchPosition> from,
      EventFilter filter,
      KeyWatch.Listener listener);
}
