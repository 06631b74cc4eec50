package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Remembers the storage quotas, by key prefix, for which a group has recently rejected a commit of
 * this balancer. The group cannot tell a batch's commands apart, so under a full quota it rejects
 * every commit that may add bytes. For the next second the balancer itself checks each command
 * against the quota, and flags its commits as checked, which the group then accepts. After that,
 * the next unchecked commit shows whether the quota is still full.
 *
 * <p>The balancer's check lets a command add data if the command also removes some. At 1.5 times
 * its limit a quota is <i>overfull</i>, and the group rejects such commits although they are
 * checked. The balancer then stops making that exception.
 */
final class FullQuotas {
  private static final long REJECTION_TTL_NANOS = TimeUnit.SECONDS.toNanos(1);

  enum QuotaState {
    FULL,
    OVERFULL
  }

  private record Rejection(QuotaState state, long nanos) {}

  /** The latest rejection for each quota prefix, oldest first. */
  private final LinkedHashMap<ByteString, Rejection> rejections = new LinkedHashMap<>();

  private final LongSupplier nanoTime;

  FullQuotas(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Returns the prefix of the quota that rejected a commit, or null if none did. */
  static @Nullable ByteString rejectingQuota(KvAnswer answer) {
    KvAnswer cause = answer instanceof KvAnswer.OpFailed failed ? failed.cause() : answer;
    return cause instanceof KvAnswer.Failed failed
            && failed.cause() instanceof KvAnswer.Cause.QuotaFull(ByteString prefix)
        ? prefix
        : null;
  }

  /**
   * Records that a quota rejected a commit which had been checked against the given quotas, and
   * returns the quotas to check the next attempt against.
   */
  Map<ByteString, QuotaState> recordRejection(
      ByteString prefix, Map<ByteString, QuotaState> checkedQuotas) {
    QuotaState state = checkedQuotas.containsKey(prefix) ? QuotaState.OVERFULL : QuotaState.FULL;
    rejections.putLast(prefix, new Rejection(state, nanoTime.getAsLong()));
    return mergeWith(checkedQuotas);
  }

  /** Returns the quotas known to be full, merged with the given ones. Overfull takes precedence. */
  Map<ByteString, QuotaState> mergeWith(Map<ByteString, QuotaState> others) {
    while (!rejections.isEmpty()
        && nanoTime.getAsLong() - rejections.firstEntry().getValue().nanos >= REJECTION_TTL_NANOS) {
      rejections.pollFirstEntry();
    }
    if (rejections.isEmpty()) {
      return others;
    }
    Map<ByteString, QuotaState> all = new LinkedHashMap<>(others);
    rejections.forEach((prefix, last) ->
        all.merge(prefix, last.state, (a, b) -> a == QuotaState.OVERFULL ? a : b));
    return all;
  }
}
