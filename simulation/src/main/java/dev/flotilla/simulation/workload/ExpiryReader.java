package dev.flotilla.simulation.workload;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.cache.CachedRecord;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.operation.Conditions;
import dev.flotilla.simulation.world.Mark;
import dev.flotilla.simulation.world.RouterProcess;
import dev.flotilla.simulation.world.Violation;
import dev.flotilla.simulation.world.World;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A simulated client that writes one short-lived key at a time and reads it until it expires, with
 * cached and uncached reads through all balancers. No read may see the key in an earlier {@link
 * Stage} than a previously completed read did.
 */
final class ExpiryReader extends SequentialClient {
  /** A timeout so short that the router bypasses the cache. */
  private static final CallOptions ORDINARY = new CallOptions(400_000_000, null);

  private static final long PATIENCE_NANOS = 1_500_000_000;
  private static final int READS_AFTER_END = 5;

  /** The stages of a key, in order: not yet written, without a TTL, with a TTL, and expired. */
  private enum Stage {
    UNWRITTEN,
    LASTING,
    EXPIRING,
    GONE
  }

  private static final class Life {
    final byte[] key;
    final long bornNanos;
    Stage seen = Stage.UNWRITTEN;
    boolean isTouched;
    long deadlineMillis;
    int readsAfterEnd;

    Life(byte[] key, long bornNanos) {
      this.key = key;
      this.bornNanos = bornNanos;
    }

    void reach(Stage stage) {
      seen = stage.compareTo(seen) > 0 ? stage : seen;
    }
  }

  private final LongSupplier loggedMillis;
  private @Nullable Life life;
  private int lives;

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
    think();
    RouterProcess process =
        world.balancers().get(random.nextInt(world.balancers().size())).process();
    long now = world.timeline().nowNanos();
    Life current = life;
    if (current == null
        || current.readsAfterEnd == READS_AFTER_END
        || now - current.bornNanos > PATIENCE_NANOS) {
      Life next = new Life(Operations.bytes("brief-" + ++lives), now);
      life = next;
      long ttl = random.nextBoolean() ? 0 : ttlMillis();
      Stage first = ttl == 0 ? Stage.LASTING : Stage.EXPIRING;
      write(process, next, KeyWrites.put(next.key, next.key, Conditions.NONE, ttl), first);
    } else if (current.seen == Stage.LASTING && !current.isTouched && random.nextInt(6) == 0) {
      current.isTouched = true;
      write(process, current, KeyWrites.getAndTouch(current.key, ttlMillis()), Stage.EXPIRING);
    } else if (current.seen != Stage.UNWRITTEN) {
      current.readsAfterEnd += current.seen == Stage.GONE ? 1 : 0;
      boolean isCached = random.nextBoolean();
      process.execute(() -> read(process, current, isCached));
    }
  }

  private long ttlMillis() {
    return 20L + random.nextInt(120);
  }

  private static void write(RouterProcess process, Life life, KvRequest write, Stage stage) {
    var _ =
        process
            .router()
            .execute(write, CallOptions.DEFAULT)
            .thenAccept(
                answer -> life.reach(answer instanceof KvAnswer.Failed ? life.seen : stage));
  }

  private void read(RouterProcess process, Life life, boolean isCached) {
    Stage before = life.seen;
    if (isCached) {
      List<ByteString> keys = List.of(ByteString.copyFrom(life.key));
      new CheckedLookup(world, process, keys, found -> cached(life, before, found.record(0)))
          .start();
      return;
    }
    KvRequest get = KvRequest.Read.ofValue(life.key, 100, KvRequest.Consistency.LINEARIZABLE);
    var _ =
        process
            .router()
            .execute(get, ORDINARY)
            .thenAccept(answer -> {
              if (answer instanceof KvAnswer.Found found) {
                present(life, before, found.expiresAtMillis());
              } else if (answer instanceof KvAnswer.Absent) {
                life.reach(Stage.GONE);
              }
            });
  }

  private void cached(Life life, Stage before, CachedRecord record) {
    if (record.isPresent()) {
      present(life, before, record.expiresAtMillis());
      return;
    }
    marks.hit(Mark.EXPIRED_KEY_CACHED_AS_ABSENT);
    life.reach(Stage.GONE);
    // Only a committed timestamp may expire a cached key, because the next leader's clock may be
    // behind a time that no majority has seen.
    if (loggedMillis.getAsLong() < life.deadlineMillis) {
      throw new Violation(
          "only the time of an entry lets a cached key expire",
          "%s ends at %d, and the logs are at %d"
              .formatted(nameOf(life), life.deadlineMillis, loggedMillis.getAsLong()));
    }
  }

  private void present(Life life, Stage before, long deadlineMillis) {
    Stage stage = deadlineMillis == 0 ? Stage.LASTING : Stage.EXPIRING;
    life.deadlineMillis = Math.max(life.deadlineMillis, deadlineMillis);
    life.reach(stage);
    if (stage.compareTo(before) < 0) {
      world.report(
          new Violation(
              "an expiring key never comes back",
              "%s was %s, and then %s".formatted(nameOf(life), before, stage)));
    }
  }

  private static String nameOf(Life life) {
    return new String(life.key, StandardCharsets.UTF_8);
  }
}
