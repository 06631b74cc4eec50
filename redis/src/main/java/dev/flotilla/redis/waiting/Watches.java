package dev.flotilla.redis.waiting;

import dev.flotilla.client.history.EventFilter;
import dev.flotilla.client.history.KeyWatch;
import dev.flotilla.client.history.KeyWatches;
import dev.flotilla.client.routing.WatchPosition;
import dev.flotilla.range.KeyInterval;
import java.util.Optional;

/** Creates watches, as {@link KeyWatches} does. Their listeners may be called on another loop. */
@FunctionalInterface
public interface Watches {
  KeyWatch watch(
      KeyInterval range,
      Optional<WatchPosition> from,
      EventFilter filter,
      KeyWatch.Listener listener);
}
