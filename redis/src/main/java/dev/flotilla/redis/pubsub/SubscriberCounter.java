package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.scan.MergingScan;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.redis.syntax.Integers;
import dev.flotilla.redis.syntax.PackedStrings;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Counts a channel's subscribers across all balancers, for PUBSUB NUMSUB below level 9, where
 * balancers of the previous release may be serving. The library socket.io needs the total: it
 * publishes a request, and then waits for one response per reported subscriber. Each balancer
 * stores its counts in a key with a TTL, and reads the other balancers' keys on demand. A balancer
 * without peers does neither. Thread-safe.
 */
public final class SubscriberCounter {
  /** The hash tag keeps these keys in one group. */
  private static final ByteString PREFIX = ByteString.copyFromUtf8("redis/{subscribers}/");

  private static final int MAX_BALANCERS = 256;

  /** The TTL of the stored counts, for which a dead balancer's subscribers are still counted. */
  private static final long TTL_NANOS = TimeUnit.SECONDS.toNanos(10);

  private static final long CACHE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final CallOptions CALL_OPTIONS =
      new CallOptions(TimeUnit.SECONDS.toNanos(1), null);

  private final KvService router;

  private final TaskLoop loop;
  private final Subscriptions local;

  private final MergingScan scan;

  /** The key for this balancer's counts. Empty until another balancer is known. */
  private ByteString key = ByteString.EMPTY;

  private boolean hasPeers;

  /** The value last written to {@link #key}, or null if that write may have failed. */
  private @Nullable ByteString stored = ByteString.EMPTY;

  private long storedNanos;
  private boolean writing;
  private Map<Topic, Long> remoteCounts = Map.of();
  private long readNanos;
  private @Nullable CompletableFuture<?> reading;

  SubscriberCounter(KvService router, TaskLoop loop, Subscriptions local) {
    this.router = router;
    this.loop = loop;
    this.local = local;
    this.scan = new MergingScan(router, loop.environment().ticker(), loop.environment().timer());
    this.readNanos = loop.nanoTime() - CACHE_NANOS;
  }

  /**
   * Stores this balancer's counts if they have changed or will soon expire. Must be called once per
   * second. {@code othersExist} means that another balancer is known.
   */
  public synchronized void publishCounts(boolean othersExist) {
    long now = loop.nanoTime();
    hasPeers = othersExist;
    if (now - readNanos > TTL_NANOS) {
      remoteCounts = Map.of();
    }
    if (!hasPeers || writing) {
      return;
    }
    if (key.isEmpty()) {
      key =
          PREFIX.concat(
              ByteString.copyFromUtf8(Long.toHexString(loop.environment().random().nextLong())));
    }
    // Leave out the channels that do not fit: other balancers read this key with a scan, which
    // omits values above MAX_VALUE_BYTES.
    ByteString counts = pack(local.counts(KvRequest.Scan.MAX_VALUE_BYTES));
    if (counts.equals(stored) && (counts.isEmpty() || now - storedNanos < TTL_NANOS / 3)) {
      return;
    }
    writing = true;
    storedNanos = now;
    Put.Builder put =
        Put.newBuilder()
            .setKey(key)
            .setValue(counts)
            .setTtlMillis(TimeUnit.NANOSECONDS.toMillis(TTL_NANOS));
    loop.whenDone(
        router.execute(new KvRequest.Write(Command.newBuilder().setPut(put)), CALL_OPTIONS),
        (answer, _) -> onWritten(answer instanceof KvAnswer.Written ? counts : null));
  }

  private synchronized void onWritten(@Nullable ByteString counts) {
    writing = false;
    stored = counts;
  }

  /**
   * Reads the other balancers' counts if the cached ones are stale. Returns a future that completes
   * within one second, or null if no read is needed.
   */
  public synchronized @Nullable CompletableFuture<?> refresh() {
    if (reading == null && hasPeers && loop.nanoTime() - readNanos >= CACHE_NANOS) {
      CompletableFuture<Boolean> done = new CompletableFuture<>();
      reading = done;
      loop.whenDone(
          scan.page(
              new KvRequest.Scan(
                  KeyInterval.ofPrefix(PREFIX), MAX_BALANCERS, /* withValues= */ true),
              CALL_OPTIONS),
          (answer, _) -> {
            onScanned(answer);
            done.complete(true);
          });
    }
    return reading;
  }

  /**
   * Updates the cached counts. After a failed read, the previous counts are kept for as long as
   * their keys would live.
   */
  private synchronized void onScanned(@Nullable KvAnswer answer) {
    reading = null;
    if (answer instanceof KvAnswer.Keys page) {
      Map<Topic, Long> sums = new LinkedHashMap<>();
      for (KvAnswer.Key found : page.keys()) {
        ByteString value = found.value();
        if (value != null && !found.name().equals(key)) {
          addTo(sums, value);
        }
      }
      remoteCounts = sums;
      readNanos = loop.nanoTime();
    }
  }

  synchronized long remoteCount(Topic topic) {
    return remoteCounts.getOrDefault(topic, 0L);
  }

  /** Encodes each channel name followed by its count, which is negated for a sharded channel. */
  private static ByteString pack(Map<Topic, Integer> counts) {
    List<ByteString> strings = new ArrayList<>();
    counts.forEach((topic, count) ->
        Collections.addAll(
            strings, topic.name(), Integers.format(topic.isSharded() ? -count : count)));
    return PackedStrings.pack(strings);
  }

  private static void addTo(Map<Topic, Long> sums, ByteString packed) {
    List<ByteString> strings;
    try {
      strings = PackedStrings.unpack(packed);
    } catch (IllegalArgumentException malformed) {
      return; // a client of another protocol may have written arbitrary bytes to the key
    }
    for (int i = 0; i + 1 < strings.size(); i += 2) {
      long count = Integers.parse(strings.get(i + 1)).orElse(0);
      Topic.Kind kind = count < 0 ? Topic.Kind.SHARDED_CHANNEL : Topic.Kind.CHANNEL;
      sums.merge(new Topic(strings.get(i), kind), count < 0 ? -count : count, Long::sum);
    }
  }
}
