package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.client.routing.scan.MergingScan;
import dev.flotilla.common.range.KeyInterval;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Finds the stored counts of ended balancers, which readers ignore, and has them removed. It also
 * finds wrong counts of this balancer, as a group's recovery from a backup may leave. Confined to
 * the engine loop.
 */
final class CountSweep {
  private static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(10);
  private static final int PAGE_KEYS = 1_000;

  private final MergingScan scan;
  private final TaskLoop loop;
  private final Subscriptions subscriptions;
  private final CountWriter writer;

  /** The balancers that were alive when the last sweep started, or null before the first. */
  private @Nullable Set<Long> alive;

  private long startNanos;

  /** The start of the next page, or null between sweeps. */
  private @Nullable ByteString next;

  private boolean isReading;

  CountSweep(KvService router, TaskLoop loop, Subscriptions subscriptions, CountWriter writer) {
    this.scan = new MergingScan(router, loop.environment().ticker(), loop.environment().timer());
    this.loop = loop;
    this.subscriptions = subscriptions;
    this.writer = writer;
  }

  /**
   * Starts a sweep if one is due, and reads its next page once the last one's counts are stored.
   */
  void step(Roster roster) {
    if (isReading || !writer.isIdle()) {
      return;
    }
    if (next == null
        && (!roster.alive().equals(alive) || loop.nanoTime() - startNanos > INTERVAL_NANOS)) {
      alive = roster.alive();
      startNanos = loop.nanoTime();
      next = CountRecords.ALL.start();
    }
    if (next == null) {
      return;
    }
    isReading = true;
    KeyInterval rest = new KeyInterval(next, CountRecords.ALL.end());
    loop.whenDone(
        scan.page(new KvRequest.Scan(rest, PAGE_KEYS, /* withValues= */ true), CallOptions.DEFAULT),
        (answer, _) -> {
          isReading = false;
          if (answer instanceof KvAnswer.Keys page) {
            next = page.next();
            page.keys().forEach(key -> check(key, roster));
          }
        });
  }

  /** A value that is too large for a scan is cleaned by its next update. */
  private void check(KvAnswer.Key key, Roster roster) {
    ByteString value = key.value();
    for (Topic.Kind kind : Topic.Kind.values()) {
      if (value == null || !CountRecords.keysOf(kind).contains(key.name())) {
        continue;
      }
      for (CountRecords.Entry entry : CountRecords.decode(value)) {
        Topic topic = new Topic(entry.name(), kind);
        if (entry.balancer() == roster.self()
            ? entry.count() != subscriptions.count(topic)
            : roster.hasEnded(entry.balancer(), entry.since())) {
          writer.repair(topic);
        }
      }
    }
  }
}
