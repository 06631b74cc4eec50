package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.lane.Invocation;
import dev.flotilla.redis.resp.InputLimits;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The keys that guard a connection's next EXEC. */
final class WatchedKeys {
  /** The approximate heap overhead of one key. */
  private static final long KEY_BYTES = 128;

  private Map<ByteString, Long> revisions = Map.of();
  private long nameBytes;
  private boolean failed;

  /** The error if this WATCH would exceed the limits on watched keys, or else null. */
  @Nullable String refusalOf(Invocation watch, InputLimits limits) {
    if (revisions.size() + watch.keys().size() > limits.maxKeys()) {
      return limits.tooManyKeys("a connection may watch");
    }
    return heapBytes() + watch.bytes() + KEY_BYTES * watch.keys().size() > limits.maxBytes()
        ? limits.tooManyBytes("a connection may watch")
        : null;
  }

  void add(ByteString key, long changeRevision) {
    if (revisions.isEmpty()) {
      revisions = new LinkedHashMap<>();
    }
    if (revisions.putIfAbsent(key, changeRevision) == null) {
      nameBytes += key.size();
    }
  }

  /** The client may ignore a WATCH's error, so its next EXEC must fail rather than run. */
  void noteFailedWatch() {
    failed = true;
  }

  boolean isEmpty() {
    return revisions.isEmpty() && !failed;
  }

  boolean hasFailed() {
    return failed;
  }

  /** The change revision of each key. */
  Map<ByteString, Long> revisions() {
    return revisions;
  }

  long heapBytes() {
    return nameBytes + KEY_BYTES * revisions.size();
  }

  void clear() {
    revisions = Map.of();
    nameBytes = 0;
    failed = false;
  }
}
