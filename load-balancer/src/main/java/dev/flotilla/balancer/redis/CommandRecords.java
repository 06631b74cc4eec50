package dev.flotilla.balancer.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.load.OperationRecorder;
import dev.flotilla.client.routing.PartTimer;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.session.SessionPeer.Fate;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Makes the records of one connection's commands. Confined to its loop. */
final class CommandRecords {
  /** Of the keys of a MULTI, its EXEC names the first few. */
  private static final int MAX_MULTI_KEYS = 8;

  private final OperationRecorder recorder;
  private final RedisClient client;

  private List<ByteString> multiKeys = List.of();

  /** Of the batch that has run the command whose reply comes next; null = none has. */
  private @Nullable PartTimer timer;

  /** No command counts the time before, in which the connection was blocked. */
  private long resumedNanos;

  private long lastReplyNanos;

  CommandRecords(OperationRecorder recorder, RedisClient client, long nowNanos) {
    this.recorder = recorder;
    this.client = client;
    this.resumedNanos = nowNanos;
    this.lastReplyNanos = nowNanos;
  }

  void resumed(long nowNanos) {
    resumedNanos = nowNanos;
  }

  void ranIn(@Nullable PartTimer ofBatch) {
    timer = ofBatch;
  }

  /**
   * @param bytes of the reply
   */
  void answered(TakenCommand taken, Reply reply, Fate fate, long bytes, long nowNanos) {
    if (!OperationRecorder.ON) {
      return;
    }
    long nanos = Math.min(nowNanos - taken.sinceNanos, nowNanos - resumedNanos);
    taken.answered(client, reply, fate, bytes);
    taken.took(nanos, nowNanos, timer, nowNanos - lastReplyNanos < nanos / 2);
    timer = null;
    lastReplyNanos = nowNanos;
    followMulti(taken, reply);
    recorder.record(taken);
  }

  @SuppressWarnings("ReferenceEquality") // the session's own reply, not a script's
  private void followMulti(TakenCommand taken, Reply reply) {
    if (reply == Reply.QUEUED) {
      multiKeys = multiKeys.isEmpty() ? new ArrayList<>() : multiKeys;
      for (int i = 0; i < taken.keyCount() && multiKeys.size() < MAX_MULTI_KEYS; i++) {
        if (taken.key(i).size() <= RedisKeys.MAX_KEY_BYTES) {
          multiKeys.add(taken.keyPrefix().concat(taken.key(i)));
        }
      }
    } else if (!multiKeys.isEmpty()) {
      if (taken.command != null && taken.command.spec.action() == SessionAction.EXEC) {
        taken.repeat(multiKeys.stream().distinct().toList());
      }
      multiKeys = List.of();
    }
  }
}
