package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.cache.CachedRecord;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.Writes;
import dev.flotilla.common.operation.Conditions;
import dev.flotilla.simulation.world.CoverageMark;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A simulated client that writes one short-lived key at a time and reads it through all balancers
 * until it expires. Reads go either to the leader or, with a {@link CheckedLookup}, only to the
 * balancer's linearizable read cache. No read may see the key in an earlier {@link Stage} than a
 * previously completed read did. Coverage marks count the situations that a run has reached.
 */
final class ExpiryReader extends SequentialClient {
  /**
   * Forces a read from the leader. The balancer's router (its client for the groups) skips the
   * cache for timeouts below 500 ms, which leave no time to try the cache and then fall back to the
   * leader.
   */
  private static final CallOptions UNCACHED = new CallOptions(400_000_000, null);

  private static final long KEY_TIMEOUT_NANOS = 1_500_000_000;
  private static final int READS_AFTER_EXPIRY = 5;
  private static final int MAX_TTL_MILLIS = 140;

  /** The stages of a key, in order: not yet written, without a TTL, with a TTL, and expired. */
  private enum Stage {
    UNWRITTEN,
    LASTING,
    EXPIRING,
    GONE
  }

  private static final class TrackedKey {
    final byte[] key;
    final long createdNanos;
    Stage seen = Stage.UNWRITTEN;

    /** Whether a request that adds a TTL has been sent. */
    boolean isTouched;

    /** Whether a request that extends the TTL has been sent. */
    boolean isRenewed;

    long deadlineMillis;
    int readsAfterExpiry;

    TrackedKey(byte[] key, long createdNanos) {
      this.key = key;
      this.createdNanos = createdNanos;
    }

    void advanceTo(Stage stage) {
      seen = stage.compareTo(seen) > 0 ? stage : seen;
    }
  }

  private final LongSupplier loggedMillis;
  private @Nullable TrackedKey tracked;
  private int keyCount;

  /**
   * Creates the client.
   *
   * @param loggedMillis supplies the latest timestamp of any applied log entry
   */
  ExpiryReader(World world, WorkloadPlan plan, LongSupplier loggedMillis, SplittableRandom random) {
    super(world, plan, random);
    this.loggedMillis = loggedMillis;
  }

  @Override
  void begin() {
    scheduleNext();
    RouterProcess process =
        world.balancers().get(random.nextInt(world.balancers().size())).process();
    long now = world.timeline().nowNanos();
    TrackedKey current = tracked;
    if (current == null
        || current.readsAfterExpiry == READS_AFTER_EXPIRY
        || now - current.createdNanos > KEY_TIMEOUT_NANOS) {
      TrackedKey next = new TrackedKey(Operations.bytes("brief-" + ++keyCount), now);
      tracked = next;
      long ttl = random.nextBoolean() ? 0 : ttlMillis();
      Stage first = ttl == 0 ? Stage.LASTING : Stage.EXPIRING;
      write(process, next, Writes.put(next.key, next.key, Conditions.NONE, ttl), first);
    } else if (current.seen == Stage.LASTING && !current.isTouched && random.nextInt(6) == 0) {
      current.isTouched = true;
      write(
          process,
          current,
          Writes.touch(current.key, Conditions.NONE, ttlMillis(), /* returnValue= */ true),
          Stage.EXPIRING);
    } else if (current.seen == Stage.EXPIRING && !current.isRenewed && random.nextInt(6) == 0) {
      // A renewal that is slow to commit must either find the key expired, or keep it from
      // expiring.
      current.isRenewed = true;
      write(
          process,
          current,
          Writes.touch(current.key, Conditions.NONE, MAX_TTL_MILLIS, /* returnValue= */ true),
          Stage.EXPIRING);
    } else if (current.seen != Stage.UNWRITTEN) {
      current.readsAfterExpiry += current.seen == Stage.GONE ? 1 : 0;
      boolean isCached = random.nextBoolean();
      process.execute(() -> read(process, current, isCached));
    }
  }

  private long ttlMillis() {
    return random.nextInt(20, MAX_TTL_MILLIS);
  }

  private static void write(
      RouterProcess process, TrackedKey tracked, KvRequest write, Stage stage) {
    var _ =
        process
            .router()
            .execute(write, CallOptions.DEFAULT)
            .thenAccept(response ->
                tracked.advanceTo(response instanceof KvAnswer.Failed ? tracked.seen : stage));
  }

  private void read(RouterProcess process, TrackedKey tracked, boolean isCached) {
    Stage before = tracked.seen;
    if (isCached) {
      List<ByteString> keys = List.of(ByteString.copyFrom(tracked.key));
      new CheckedLookup(
              world, process, keys, found -> checkCached(tracked, before, found.record(0)))
          .start();
      return;
    }
    KvRequest get = KvRequest.Read.ofValue(tracked.key, 100, KvRequest.Consistency.LINEARIZABLE);
    var _ =
        process
            .router()
            .execute(get, UNCACHED)
            .thenAccept(response -> {
              if (response instanceof KvAnswer.Found found) {
                checkPresent(tracked, before, found.expiresAtMillis());
              } else if (response instanceof KvAnswer.Absent) {
                tracked.advanceTo(Stage.GONE);
              }
            });
  }

  private void checkCached(TrackedKey tracked, Stage before, CachedRecord record) {
    if (record.isPresent()) {
      checkPresent(tracked, before, record.expiresAtMillis());
      return;
    }
    marks.hit(CoverageMark.EXPIRED_KEY_CACHED_AS_ABSENT);
    tracked.advanceTo(Stage.GONE);
    // The cache may report the key as expired only once a log entry's timestamp has reached the
    // deadline. If it relied on one machine's clock, a later leader with a slower clock could serve
    // the key again.
    if (loggedMillis.getAsLong() < tracked.deadlineMillis) {
      throw new Violation(
          "only the time of an entry lets a cached key expire",
          "%s ends at %d, and the logs are at %d"
              .formatted(nameOf(tracked), tracked.deadlineMillis, loggedMillis.getAsLong()));
    }
  }

  private void checkPresent(TrackedKey tracked, Stage before, long deadlineMillis) {
    Stage stage = deadlineMillis == 0 ? Stage.LASTING : Stage.EXPIRING;
    tracked.deadlineMillis = Math.max(tracked.deadlineMillis, deadlineMillis);
    tracked.advanceTo(stage);
    if (stage.compareTo(before) < 0) {
      world.report(
          new Violation(
              "an expiring key never comes back",
              "%s was %s, and then %s".formatted(nameOf(tracked), before, stage)));
    }
  }

  private static String nameOf(TrackedKey tracked) {
    return new String(tracked.key, StandardCharsets.UTF_8);
  }
}
