package dev.flotilla.redis.listing;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.redis.listing.UserCursors.Cursor;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Maps the numeric cursors of SCAN to the keys at which the scans resume. Cursors are stored in the
 * cluster for an hour, so that any balancer can resolve them. When a user exceeds the cursor limit,
 * the issuing balancer deletes that user's old cursors. This class is thread-safe, and its futures
 * always complete normally.
 *
 * <p>The upper bits of a cursor identify its scan, and are inherited from the previous cursor. A
 * balancer can therefore tell which of its cursors a scan has moved past, even if another balancer
 * served the calls in between. Those cursors are deleted first.
 */
final class ScanCursors {
  /** The width of a cursor, limited to the integers that JavaScript represents exactly. */
  private static final int CURSOR_BITS = 53;

  private static final int RANDOM_BITS = 33;
  private static final Duration LIFETIME = Duration.ofHours(1);

  private final KvService router;

  private final RouterEnvironment environment;

  /** The cursors of each user, ordered by the time of the user's latest cursor. */
  private final SequencedMap<String, UserCursors> users = new LinkedHashMap<>();

  ScanCursors(KvService router, RouterEnvironment environment) {
    this.router = router;
    this.environment = environment;
  }

  /**
   * Issues and stores a cursor that resumes at {@code nextKey}, after the client's {@code previous}
   * one. If the write fails, the cursor works only on this balancer.
   */
  CompletableFuture<Long> store(String user, long previous, ByteString nextKey) {
    RandomGenerator random = environment.random();
    long scanId =
        previous == 0 ? random.nextLong(1L << (CURSOR_BITS - RANDOM_BITS)) : scanIdOf(previous);
    long number = scanId << RANDOM_BITS | random.nextLong(1, 1L << RANDOM_BITS);
    Put.Builder put =
        Put.newBuilder()
            .setKey(storageKey(number))
            .setValue(nextKey)
            .setTtlMillis(LIFETIME.toMillis());
    return write(Command.newBuilder().setPut(put))
        .thenCompose(answer -> {
          Cursor evicted = add(user, number, answer instanceof KvAnswer.Written ? null : nextKey);
          if (evicted == null || hasExpired(evicted.issuedNanos())) {
            return CompletableFuture.completedFuture(number);
          }
          Delete.Builder delete = Delete.newBuilder().setKey(storageKey(evicted.number()));
          return write(Command.newBuilder().setDelete(delete)).thenApply(_ -> number);
        });
  }

  /** Looks up a cursor. The value of a {@link KvAnswer.Found} is the key to resume at. */
  CompletableFuture<KvAnswer> find(String user, long number) {
    ByteString localResumeKey = findLocalResumeKey(user, number);
    // A cursor whose write failed exists only in memory, so its metadata is all 0.
    if (localResumeKey != null) {
      return CompletableFuture.completedFuture(
          new KvAnswer.Found(0, 0, 0, localResumeKey, localResumeKey.size(), 0, 0));
    }
    return router.execute(
        KvRequest.Read.ofValue(
            storageKey(number).toByteArray(),
            KvRequest.SMALL_RESPONSE_BYTES,
            KvRequest.Consistency.LINEARIZABLE),
        ClusterTimeouts.callOptions(router));
  }

  /** Records that this cursor's call has ended its scan, whose last cursor is then superseded. */
  synchronized void end(String user, long number) {
    UserCursors cursors = users.get(user);
    if (cursors != null && number != 0) {
      cursors.supersede(scanIdOf(number));
    }
  }

  private synchronized @Nullable Cursor add(
      String user, long number, @Nullable ByteString localResumeKey) {
    UserCursors cursors = users.computeIfAbsent(user, _ -> new UserCursors());
    users.putLast(user, cursors);
    Cursor evicted = cursors.add(new Cursor(number, scanIdOf(number), nanoTime()), localResumeKey);
    while (users.size() > 1 && hasExpired(users.sequencedValues().getFirst().lastIssuedNanos())) {
      users.pollFirstEntry();
    }
    return evicted;
  }

  private synchronized @Nullable ByteString findLocalResumeKey(String user, long number) {
    UserCursors cursors = users.get(user);
    return cursors == null ? null : cursors.localResumeKey(number);
  }

  private CompletableFuture<KvAnswer> write(Command.Builder command) {
    return router.execute(new KvRequest.Write(command), ClusterTimeouts.callOptions(router));
  }

  private boolean hasExpired(long issuedNanos) {
    return nanoTime() - issuedNanos > LIFETIME.toNanos();
  }

  private long nanoTime() {
    return environment.ticker().nanoTime();
  }

  private static long scanIdOf(long number) {
    return number >>> RANDOM_BITS;
  }

  private static ByteString storageKey(long number) {
    return ByteString.copyFromUtf8("redis/cursors/" + number);
  }
}
