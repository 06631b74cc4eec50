package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.load.OperationRecorder;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.CommandOutcome;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.List;

/** Reports a connection's answered commands to the metrics, slow log and load statistics. */
final class CommandRecords {
  /** The record of an EXEC names the first few keys of its MULTI. */
  private static final int MAX_MULTI_KEYS = 8;

  private final OperationRecorder recorder;
  private final RedisMetrics metrics;
  private final List<ByteString> multiKeys = new ArrayList<>();
  private long lastReplyNanos;

  /** When the connection was last blocked. Time before that does not make a command slow. */
  long resumedNanos;

  CommandRecords(OperationRecorder recorder, RedisMetrics metrics, long nowNanos) {
    this.recorder = recorder;
    this.metrics = metrics;
    this.resumedNanos = nowNanos;
    this.lastReplyNanos = nowNanos;
  }

  void answered(ReceivedCommand received, Reply sent, long sentBytes, long nowNanos) {
    CommandOutcome outcome = received.commandOutcome();
    boolean rejected = outcome == CommandOutcome.REJECTED || outcome.isRefusal();
    metrics.answered(received.command, sent, rejected, nowNanos - received.sinceNanos);
    if (OperationRecorder.ON) {
      long nanos = Math.min(nowNanos - received.sinceNanos, nowNanos - resumedNanos);
      received.answered(sent, sentBytes, nanos, nowNanos, nowNanos - lastReplyNanos < nanos / 2);
      lastReplyNanos = nowNanos;
      followMulti(received, sent);
      recorder.record(received);
    }
  }

  @SuppressWarnings("ReferenceEquality") // the session's own reply, not a script's
  private void followMulti(ReceivedCommand received, Reply reply) {
    if (reply == Reply.QUEUED) {
      for (int i = 0; i < received.keyCount() && multiKeys.size() < MAX_MULTI_KEYS; i++) {
        if (received.key(i).size() <= RedisKeys.MAX_KEY_BYTES) {
          multiKeys.add(received.keyPrefix().concat(received.key(i)));
        }
      }
    } else if (!multiKeys.isEmpty()) {
      if (received.spec != null && received.spec.action() == SessionAction.EXEC) {
        received.repeat(multiKeys.stream().distinct().toList());
      }
      multiKeys.clear();
    }
  }
}
