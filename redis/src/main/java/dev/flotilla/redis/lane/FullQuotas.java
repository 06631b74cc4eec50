package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.proto.operation.QuotaLimits;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The quotas for which groups have lately refused a commit of these lanes. A group cannot tell the
 * commands of a batch apart, so it refuses whatever may add bytes. The lanes then judge each job
 * themselves for a second, and ask again by sending a commit as usual.
 */
final class FullQuotas {
  private static final long TRUSTED_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** By prefix, the oldest first. */
  private final LinkedHashMap<ByteString, Long> refusedNanos = new LinkedHashMap<>();

  private final LongSupplier nanoTime;

  FullQuotas(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** The prefix of the quota that the answer to a commit names; null for any other answer. */
  static @Nullable ByteString refusing(KvAnswer answer) {
    KvAnswer cause = answer instanceof KvAnswer.OpFailed failed ? failed.cause() : answer;
    return cause instanceof KvAnswer.Failed failed && failed.code() == FailureCode.QUOTA_EXCEEDED
        ? QuotaLimits.prefixIn(failed.message())
        : null;
  }

  void add(ByteString prefix) {
    refusedNanos.putLast(prefix, nanoTime.getAsLong());
  }

  /** Those that are known to be full, and these too. */
  Set<ByteString> with(Set<ByteString> others) {
    while (!refusedNanos.isEmpty()
        && nanoTime.getAsLong() - refusedNanos.firstEntry().getValue() >= TRUSTED_NANOS) {
      refusedNanos.pollFirstEntry();
    }
    if (refusedNanos.isEmpty()) {
      return others;
    }
    Set<ByteString> all = new LinkedHashSet<>(others);
    all.addAll(refusedNanos.keySet());
    return all;
  }
}
