package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.load.OperationRecorder;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.CommandOutcome;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.List;

/** Reports a connection's completed commands to the metrics, slow log and load statistics. */
final class RedisCommandRecorder {
  /** The maximum number of a transaction's keys that are attributed to its EXEC. */
  private static final int MAX_MULTI_KEYS = 8;

  private final OperationRecorder recorder;
  private final RedisMetrics metrics;

  /** The keys of the commands queued since MULTI, each with the prefix of its Redis database. */
  private final List<ByteString> multiKeys = new ArrayList<>();

  private long lastReplyNanos;

  /** When a blocking command last stopped waiting. Earlier time does not count as latency. */
  long resumedNanos;

  RedisCommandRecorder(OperationRecorder recorder, RedisMetrics metrics, long nowNanos) {
    this.recorder = recorder;
    this.metrics = metrics;
    this.resumedNanos = nowNanos;
    this.lastReplyNanos = nowNanos;
  }

  void onReply(ReceivedCommand received, Reply sent, long sentBytes, long nowNanos) {
    CommandOutcome outcome = received.commandOutcome();
    boolean rejected = outcome == CommandOutcome.REJECTED || outcome.isTransientFailure();
    metrics.recordReply(received.command, sent, rejected, nowNanos - received.receivedNanos);
    if (OperationRecorder.ENABLED) {
      long nanos = Math.min(nowNanos - received.receivedNanos, nowNanos - resumedNanos);
      received.recordReply(sent, sentBytes, nanos, nowNanos, nowNanos - lastReplyNanos < nanos / 2);
      lastReplyNanos = nowNanos;
      trackMultiKeys(received, sent);
      recorder.record(received);
    }
  }

  // Reference equality distinguishes MULTI's QUEUED from an equal reply that a script returns.
  @SuppressWarnings("ReferenceEquality")
  private void trackMultiKeys(ReceivedCommand received, Reply reply) {
    if (reply == Reply.QUEUED) {
      for (int i = 0; i < received.keyCount() && multiKeys.size() < MAX_MULTI_KEYS; i++) {
        if (received.key(i).size() <= RedisKeys.MAX_KEY_BYTES) {
          multiKeys.add(received.keyPrefix().concat(received.key(i)));
        }
      }
    } else if (!multiKeys.isEmpty()) {
      if (received.spec != null && received.spec.sessionHandling() == SessionAction.EXEC) {
        received.setMultiKeys(multiKeys.stream().distinct().toList());
      }
      multiKeys.clear();
    }
  }
}
