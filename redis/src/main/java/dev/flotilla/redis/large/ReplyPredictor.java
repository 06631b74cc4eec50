package dev.flotilla.redis.large;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;

/**
 * Value prediction for one run of a script that executes under two-phase locking. Keys that have
 * not been read appear absent to the script. A run that uses such keys is discarded, and repeated
 * after they are locked and read. A script that loops over many keys often fails at the first
 * unexpected nil reply, so each run would discover only one more key. Given the reply that the same
 * command produced for an earlier key, the script continues and reveals many keys instead.
 *
 * <p>A run with predicted replies is always discarded, so a misprediction only locks keys
 * unnecessarily.
 */
public final class ReplyPredictor {
  private static final int MAX_CALLS = 64;

  /** Larger replies are not remembered, because this memory counts against no limit. */
  private static final int MAX_REPLY_BYTES = 64 << 10;

  private static final int BASE_PREDICTIONS = 1_000;

  /** The signature by which replies are remembered. {@code field} is the argument after the key. */
  private record Call(String command, ByteString field) {}

  /** In LRU order, so that fields which never repeat evict only each other. */
  private final SequencedMap<Call, Reply> lastReplies = new LinkedHashMap<>(16, 0.75f, true);

  private final Map<String, Reply> byCommand = new LinkedHashMap<>();
  private int predictionsLeft;

  /**
   * Creates a predictor. The number of predictions is limited, because a loop may terminate only on
   * a real reply, and the limit grows with the number of keys already read.
   */
  public ReplyPredictor(int keysRead) {
    predictionsLeft = BASE_PREDICTIONS + 2 * keysRead;
  }

  private static Call callOf(String command, List<ByteString> arguments) {
    return new Call(command, arguments.size() > 2 ? arguments.get(2) : ByteString.EMPTY);
  }

  /** Remembers the real reply of a command, and the bytes that it read and wrote. */
  public void learn(String command, List<ByteString> arguments, Reply reply, long bytes) {
    if (bytes <= MAX_REPLY_BYTES) {
      lastReplies.putLast(callOf(command, arguments), reply);
      byCommand.put(command, reply);
      if (lastReplies.size() > MAX_CALLS) {
        lastReplies.pollFirstEntry();
      }
    }
  }

  /**
   * Returns the predicted reply of a command whose key has not been read. The fallback is {@code
   * asIfAbsent}, which the command produced by treating the key as absent.
   */
  public Reply predict(String command, List<ByteString> arguments, Reply asIfAbsent) {
    Reply lastCommandReply = byCommand.getOrDefault(command, asIfAbsent);
    return predictionsLeft-- > 0
        ? lastReplies.getOrDefault(callOf(command, arguments), lastCommandReply)
        : asIfAbsent;
  }
}
