package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.job.Invocation;
import dev.flotilla.redis.resp.InputLimits;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The keys that a connection has watched, with the revisions that its next EXEC validates. */
final class WatchedKeys {
  /** The approximate heap overhead of one key. */
  private static final long KEY_BYTES = 128;

  private Map<ByteString, Long> revisions = Map.of();
  private long nameBytes;
  private boolean failed;

  /** Returns the error message if this WATCH would exceed the limits, and null otherwise. */
  @Nullable String rejectionReason(Invocation watch, InputLimits limits) {
    if (revisions.size() + watch.keys().size() > limits.maxKeys()) {
      return limits.tooManyKeys("a connection may watch");
    }
    return heapBytes() + watch.bytes() + KEY_BYTES * watch.keys().size() > limits.maxBytes()
        ? limits.tooManyBytes("a connection may watch")
        : null;
  }

  void add(ByteString key, long version) {
    if (revisions.isEmpty()) {
      revisions = new LinkedHashMap<>();
    }
    if (revisions.putIfAbsent(key, version) == null) {
      nameBytes += key.size();
    }
  }

  /** Makes the next EXEC fail, because the client may ignore a failed WATCH's error. */
  void recordFailedWatch() {
    failed = true;
  }

  int size() {
    return revisions.size();
  }

  boolean isEmpty() {
    return revisions.isEmpty() && !failed;
  }

  boolean hasFailed() {
    return failed;
  }

  /** Returns each key's {@code WatchedVersion}, as of the time it was first watched. */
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
