package dev.flotilla.client.routing.call;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.LatencyPhase;
import dev.flotilla.client.routing.RetryPolicy;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The queue for the single-key writes of all protocols. It combines them into batches, which need
 * one deduplication record and one request per group instead of one per write. Thread-safe.
 */
final class CombinedWrites {
  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);

  private record Pending(
      KvRequest.Write write,
      CallOptions options,
      long startNanos,
      CompletableFuture<KvAnswer> answer) {}

  /** Consults and informs the retry policy of each unanswered write of a batch. */
  private record SharedPolicy(List<Pending> writes) implements RetryPolicy {
    /**
     * One caller can stop a batch that has had no effect, because a retry would apply its write
     * too. A batch in doubt continues as long as any caller wants to learn the outcome.
     */
    @Override
    public boolean mayRetry(boolean inDoubt) {
      List<Boolean> votes = unanswered().map(policy -> policy.mayRetry(inDoubt)).toList();
      return inDoubt ? votes.contains(true) : !votes.contains(false);
    }

    @Override
    public void onWait(LatencyPhase phase, int group, long fromNanos, long toNanos) {
      unanswered().forEach(policy -> policy.onWait(phase, group, fromNanos, toNanos));
    }

    @Override
    public void onRetry() {
      unanswered().forEach(RetryPolicy::onRetry);
    }

    private Stream<RetryPolicy> unanswered() {
      return writes.stream()
          .filter(each -> !each.answer.isDone())
          .map(each -> each.options.retryPolicy());
    }
  }

  private final Router router;
  private final GroupCommit<Pending> queue;

  CombinedWrites(Router router, RouterEnvironment environment) {
    this.router = router;
    this.queue = new GroupCommit<>(environment, router::wanRttNanos, this::sendByTimeout);
  }

  /** Returns whether the write may join a batch. A write that returns a value is not combinable. */
  static boolean accepts(KvRequest.Write write) {
    return write.combinable() && BatchCall.sizeOf(write) <= BatchCall.MAX_BYTES;
  }

  CompletableFuture<KvAnswer> add(
      KvRequest.Write write, CallOptions options, Consumer<Runnable> sender) {
    CompletableFuture<KvAnswer> answer = new CompletableFuture<>();
    queue.add(new Pending(write, options, router.now(), answer), answer, sender);
    return answer;
  }

  /** Sends a batch for each timeout, in whole seconds. The batches still share a Raft round. */
  private void sendByTimeout(List<Pending> writes) {
    Map<Long, List<Pending>> bySeconds = new LinkedHashMap<>();
    for (Pending write : writes) {
      long seconds = Math.ceilDiv(write.options.timeoutNanos(), SECOND_NANOS);
      bySeconds.computeIfAbsent(seconds, unused -> new ArrayList<>()).add(write);
    }
    bySeconds.values().forEach(this::send);
  }

  private void send(List<Pending> writes) {
    long timeoutNanos = 0;
    for (Pending write : writes) {
      timeoutNanos = Math.max(timeoutNanos, router.timeoutNanos(write.options));
    }
    try {
      List<CompletableFuture<KvAnswer>> answers =
          new BatchCall(
                  router,
                  new CallOptions(timeoutNanos, null, new SharedPolicy(writes)),
                  writes.getFirst().startNanos)
              .start(writes.stream().map(Pending::write).toList());
      for (int i = 0; i < writes.size(); i++) {
        var unused = answers.get(i).thenAccept(writes.get(i).answer::complete);
      }
    } catch (RuntimeException error) {
      // An exception would reach only the thread that happens to send the batch, and the writes'
      // futures would never complete.
      KvAnswer failed =
          new KvAnswer.Failed(
              0,
              0,
              FailureCode.INTERNAL,
              KvAnswer.OutcomeCode.UNKNOWN,
              "sending the write failed: " + error);
      writes.forEach(each -> each.answer.complete(failed));
    }
  }
}
