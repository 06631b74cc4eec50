package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.syntax.Glob;
import java.util.function.Predicate;

/** What one subscription names: a channel, or a pattern of channels. */
record Topic(ByteString name, boolean isPattern) {
  static final int MAX_NAME_BYTES = 4096;

  /** About what a subscription takes beyond its name. */
  private static final int OVERHEAD_BYTES = 256;

  Predicate<ByteString> matcher() {
    return isPattern ? Glob.of(name)::matches : name::equals;
  }

  long bytes() {
    return OVERHEAD_BYTES + (long) name.size();
  }
}
