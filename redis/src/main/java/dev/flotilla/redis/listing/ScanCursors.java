package dev.flotilla.redis.listing;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.redis.runtime.Patience;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Gives SCAN's positions numbers, which every balancer can look up for an hour. Thread-safe. The
 * futures complete normally.
 */
final class ScanCursors {
  /** JavaScript's numbers hold no more. */
  private static final long LIMIT = 1L << 53;

  private static final long TTL_MILLIS = TimeUnit.HOURS.toMillis(1);
  private static final int MAX_UNSTORED = 1024;

  private final KvService router;
  private final RandomGenerator random;

  /** Those that no group has taken, as on a full disk. They work at this balancer only. */
  private final SequencedMap<Long, ByteString> unstored = new LinkedHashMap<>();

  ScanCursors(KvService router, RandomGenerator random) {
    this.router = router;
    this.random = random;
  }

  CompletableFuture<Long> store(ByteString nextKey) {
    long number = random.nextLong(1, LIMIT);
    Put.Builder put =
        Put.newBuilder().setKey(name(number)).setValue(nextKey).setTtlMillis(TTL_MILLIS);
    return router
        .execute(new KvRequest.Write(Command.newBuilder().setPut(put)), Patience.CALL)
        .thenApply(answer -> {
          if (!(answer instanceof KvAnswer.Written)) {
            keep(number, nextKey);
          }
          return number;
        });
  }

  /** The next key is the value of a {@link KvAnswer.Found}. */
  CompletableFuture<KvAnswer> find(long number) {
    ByteString kept = kept(number);
    if (kept != null) {
      return CompletableFuture.completedFuture(
          new KvAnswer.Found(0, 0, 0, kept, kept.size(), 0, 0));
    }
    return router.execute(
        KvRequest.Read.ofValue(
            name(number).toByteArray(), KvRequest.INLINE_BYTES, KvRequest.Consistency.LINEARIZABLE),
        Patience.CALL);
  }

  private static ByteString name(long number) {
    return ByteString.copyFromUtf8("redis/cursors/" + number);
  }

  private synchronized void keep(long number, ByteString nextKey) {
    unstored.put(number, nextKey);
    if (unstored.size() > MAX_UNSTORED) {
      unstored.pollFirstEntry();
    }
  }

  private synchronized @Nullable ByteString kept(long number) {
    return unstored.get(number);
  }
}
