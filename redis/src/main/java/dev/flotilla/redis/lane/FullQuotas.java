package dev.flotilla.redis.lane;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.proto.operation.QuotaLimits;
import dev.flotilla.redis.quota.QueueFlows;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The quotas for which groups have lately refused a commit of these lanes. A group cannot tell the
 * commands of a batch apart, so it refuses whatever may add bytes. The lanes then judge each job
 * themselves for a second, and ask again by sending a commit as usual. A quota that also refuses
 * the judged commit is overfull.
 */
final class FullQuotas {
  private static final long TRUSTED_NANOS = TimeUnit.SECONDS.toNanos(1);

  enum Fill {
    FULL,
    OVERFULL
  }

  private record Refusal(Fill fill, long nanos) {}

  final QueueFlows flows;

  /** By prefix, the oldest first. */
  private final LinkedHashMap<ByteString, Refusal> refusals = new LinkedHashMap<>();

  private final LongSupplier nanoTime;

  FullQuotas(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.flows = new QueueFlows(nanoTime);
  }

  /** The prefix of the quota that the answer to a commit names; null for any other answer. */
  static @Nullable ByteString refusing(KvAnswer answer) {
    KvAnswer cause = answer instanceof KvAnswer.OpFailed failed ? failed.cause() : answer;
    return cause instanceof KvAnswer.Failed failed && failed.code() == FailureCode.QUOTA_EXCEEDED
        ? QuotaLimits.prefixIn(failed.message())
        : null;
  }

  /**
   * Notes a refusal of a commit that was judged by these quotas, and returns those for the next.
   */
  Map<ByteString, Fill> afterRefusal(ByteString prefix, Map<ByteString, Fill> judgedBy) {
    Fill fill = judgedBy.containsKey(prefix) ? Fill.OVERFULL : Fill.FULL;
    refusals.putLast(prefix, new Refusal(fill, nanoTime.getAsLong()));
    return with(judgedBy);
  }

  /** The quotas that are known to be full, merged with the given ones. The higher fill wins. */
  Map<ByteString, Fill> with(Map<ByteString, Fill> others) {
    while (!refusals.isEmpty()
        && nanoTime.getAsLong() - refusals.firstEntry().getValue().nanos >= TRUSTED_NANOS) {
      refusals.pollFirstEntry();
    }
    if (refusals.isEmpty()) {
      return others;
    }
    Map<ByteString, Fill> all = new LinkedHashMap<>(others);
    refusals.forEach(
        (prefix, last) -> all.merge(prefix, last.fill, (a, b) -> a == Fill.OVERFULL ? a : b));
    return all;
  }
}
