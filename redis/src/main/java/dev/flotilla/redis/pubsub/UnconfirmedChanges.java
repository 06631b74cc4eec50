package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the latest unconfirmed SUBSCRIBE or UNSUBSCRIBE of each topic, so that PUBLISH can wait
 * for it. Libraries such as redis-py do not wait for the confirmation, and assume that a later
 * PUBLISH on another connection cannot overtake the change.
 */
final class UnconfirmedChanges {
  private record Pending(Predicate<ByteString> matcher, CompletableFuture<Boolean> done) {}

  private final Map<ByteString, Pending> channels = new HashMap<>();
  private final Map<ByteString, Pending> patterns = new LinkedHashMap<>();

  private final Map<ByteString, Pending> sharded = new HashMap<>();

  /** Registers a pending change, and returns the action that marks it as finished. */
  Runnable begin(List<Topic> topics) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    for (Topic topic : topics) {
      mapOf(topic).put(topic.name(), new Pending(topic.matcher(), done));
    }
    return () -> {
      done.complete(true);
      for (Topic topic : topics) {
        mapOf(topic)
            .computeIfPresent(topic.name(), (_, latest) -> latest.done.isDone() ? null : latest);
      }
    };
  }

  private Map<ByteString, Pending> mapOf(Topic topic) {
    return switch (topic.kind()) {
      case CHANNEL -> channels;
      case PATTERN -> patterns;
      case SHARDED_CHANNEL -> sharded;
    };
  }

  /** Returns a future for the end of a channel's currently pending changes, or null if none. */
  @Nullable CompletableFuture<?> pendingFor(ByteString channel) {
    Pending direct = channels.get(channel);
    CompletableFuture<?> all = direct == null ? null : direct.done;
    Pending shardedChange = sharded.get(channel);
    if (shardedChange != null) {
      all = all == null ? shardedChange.done : CompletableFuture.allOf(all, shardedChange.done);
    }
    for (Pending pending : patterns.values()) {
      if (pending.matcher.test(channel)) {
        all = all == null ? pending.done : CompletableFuture.allOf(all, pending.done);
      }
    }
    return all;
  }
}
