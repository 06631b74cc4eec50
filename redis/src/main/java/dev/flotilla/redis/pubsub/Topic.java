package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.syntax.Glob;
import java.util.function.Predicate;

/** What a client subscribes to: a channel, a pattern or a sharded channel. */
record Topic(ByteString name, Kind kind) {

  enum Kind {
    CHANNEL,
    PATTERN,
    SHARDED_CHANNEL;

    static Kind of(SessionAction change) {
      return switch (change) {
        case SUBSCRIBE_TO_PATTERNS, UNSUBSCRIBE_FROM_PATTERNS -> PATTERN;
        case SUBSCRIBE_TO_SHARDED, UNSUBSCRIBE_FROM_SHARDED -> SHARDED_CHANNEL;
        default -> CHANNEL;
      };
    }
  }

  static final int MAX_NAME_BYTES = 4096;

  /** The estimated memory of a subscription, excluding its name. */
  private static final int OVERHEAD_BYTES = 256;

  boolean isPattern() {
    return kind == Kind.PATTERN;
  }

  boolean isSharded() {
    return kind == Kind.SHARDED_CHANNEL;
  }

  /** Returns the head of the {@link MessageLog} that has this topic's messages. */
  ByteString head() {
    return isSharded() ? MessageLog.shardedHead(name) : MessageLog.HEAD;
  }

  Predicate<ByteString> matcher() {
    return isPattern() ? Glob.of(name)::matches : name::equals;
  }

  long bytes() {
    return OVERHEAD_BYTES + (long) name.size();
  }
}
