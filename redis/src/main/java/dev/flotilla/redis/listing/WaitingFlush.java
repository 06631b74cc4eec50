package dev.flotilla.redis.listing;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Delete;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.redis.runtime.ClusterTimeouts;
import dev.flotilla.redis.view.RedisKeys;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * An internal key that tells all balancers that a flush or a range lock waits for key locks. A
 * flush does not queue behind a long transaction, because its own lock would block the database for
 * as long. Overlapping transactions would therefore starve it, unless the balancers pause between
 * them. The key is only a hint, so failures to read or write it are ignored.
 */
public final class WaitingFlush {
  /** A flush outwaits shorter transactions without any help. */
  public static final long LONG_TRANSACTION_NANOS = AtomicFlush.MAX_DRAIN_NANOS;

  /** The life of the key, within which a waiting flush makes its next attempt. */
  public static final long TTL_NANOS = TimeUnit.SECONDS.toNanos(3);

  private static final long TIMEOUT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private static final ByteString KEY =
      RedisKeys.ROOT.concat(ByteString.copyFromUtf8("flush-waiting"));

  private WaitingFlush() {}

  static void announce(KvService router) {
    Put.Builder put =
        Put.newBuilder().setKey(KEY).setTtlMillis(TimeUnit.NANOSECONDS.toMillis(TTL_NANOS));
    var _ = send(router, new KvRequest.Write(Command.newBuilder().setPut(put)));
  }

  static void withdraw(KvService router) {
    Delete.Builder delete = Delete.newBuilder().setKey(KEY);
    var _ = send(router, new KvRequest.Write(Command.newBuilder().setDelete(delete)));
  }

  public static CompletableFuture<Boolean> exists(KvService router) {
    return send(router, KvRequest.Read.withoutValue(KEY, KvRequest.Consistency.LINEARIZABLE))
        .handle((answer, _) -> answer instanceof KvAnswer.Found);
  }

  private static CompletableFuture<KvAnswer> send(KvService router, KvRequest request) {
    long timeoutNanos = TIMEOUT_NANOS + ClusterTimeouts.latencyAllowanceNanos(router);
    return router.execute(request, new CallOptions(timeoutNanos, null));
  }
}
