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
 * The latest unconfirmed SUBSCRIBE or UNSUBSCRIBE of each topic. Libraries such as redis-py do not
 * wait for the confirmation, and rely on a later PUBLISH of another connection not being faster.
 */
final class UnconfirmedChanges {
  private record Pending(Predicate<ByteString> matcher, CompletableFuture<Boolean> done) {}

  private final Map<ByteString, Pending> channels = new HashMap<>();
  private final Map<ByteString, Pending> patterns = new LinkedHashMap<>();

  private final Map<ByteString, Pending> sharded = new HashMap<>();

  /** Returns what ends the change. */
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

  /** Completes with the changes that concern a channel now. Null if there is none. */
  @Nullable CompletableFuture<?> of(ByteString channel) {
    Pending direct = channels.get(channel);
    CompletableFuture<?> all = direct == null ? null : direct.done;
    Pending ofSharded = sharded.get(channel);
    if (ofSharded != null) {
      all = all == null ? ofSharded.done : CompletableFuture.allOf(all, ofSharded.done);
    }
    for (Pending pending : patterns.values()) {
      if (pending.matcher.test(channel)) {
        all = all == null ? pending.done : CompletableFuture.allOf(all, pending.done);
      }
    }
    return all;
  }
}
