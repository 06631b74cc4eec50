package dev.flotilla.redis.tracking;

import com.google.protobuf.ByteString;
import java.util.NavigableSet;
import org.jspecify.annotations.Nullable;

/**
 * How a connection tracks keys.
 *
 * @param prefixes for {@link Choice#BROADCAST}; none begins with another, but for the empty one
 * @param noLoop whether it is not told of its own changes
 */
public record TrackingMode(Choice choice, NavigableSet<ByteString> prefixes, boolean noLoop) {

  /** Which keys it hears of. */
  public enum Choice {
    ALL_READS,
    OPT_IN,
    OPT_OUT,
    BROADCAST
  }

  /** The prefix that this key has, or null. */
  public @Nullable ByteString prefixOf(ByteString key) {
    ByteString below = prefixes.contains(ByteString.EMPTY) ? ByteString.EMPTY : prefixes.floor(key);
    return below != null && key.startsWith(below) ? below : null;
  }
}
