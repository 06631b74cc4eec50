package dev.flotilla.redis.tracking;

import com.google.protobuf.ByteString;
import java.util.NavigableSet;
import org.jspecify.annotations.Nullable;

/**
 * The CLIENT TRACKING options of a connection.
 *
 * @param prefixes the key prefixes for {@link Scope#BROADCAST}; apart from the empty prefix, none
 *     is a prefix of another
 * @param noLoop whether the connection's own changes cause no invalidations for it
 */
public record TrackingMode(Scope scope, NavigableSet<ByteString> prefixes, boolean noLoop) {

  /** Selects the keys for which the connection receives invalidations. */
  public enum Scope {
    ALL_READS,
    OPT_IN,
    OPT_OUT,
    BROADCAST
  }

  /** Returns the registered prefix that matches the key, or null if there is none. */
  public @Nullable ByteString prefixOf(ByteString key) {
    ByteString candidate =
        prefixes.contains(ByteString.EMPTY) ? ByteString.EMPTY : prefixes.floor(key);
    return candidate != null && key.startsWith(candidate) ? candidate : null;
  }
}
