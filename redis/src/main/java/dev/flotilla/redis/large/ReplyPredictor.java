package dev.flotilla.redis.large;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;

/**
 * Value prediction for one run of a large script. A loop over jobs often fails on the first key
 * that is not read yet, and would then lock its keys one by one. With the reply that the same
 * command gave for an earlier key, it goes on and names many. Such a run is always discarded, so a
 * wrong prediction only locks keys in vain.
 */
public final class ReplyPredictor {
  private static final int MAX_CALLS = 64;

  /** Larger replies are not kept, because no limit counts their memory. */
  private static final int MAX_BYTES = 64 << 10;

  private static final int FIRST_PREDICTIONS = 1_000;

  /**
   * @param field the argument after the key
   */
  private record Call(String command, ByteString field) {}

  /** In the order of their last use, so that fields which never repeat push out only each other. */
  private final SequencedMap<Call, Reply> lastReplies = new LinkedHashMap<>(16, 0.75f, true);

  private final Map<String, Reply> byCommand = new LinkedHashMap<>();
  private int predictionsLeft;

  /**
   * The predictions grow with the keys that are read, because a loop may end only on a real reply.
   */
  public ReplyPredictor(int keysRead) {
    predictionsLeft = FIRST_PREDICTIONS + 2 * keysRead;
  }

  private static Call callOf(String command, List<ByteString> arguments) {
    return new Call(command, arguments.size() > 2 ? arguments.get(2) : ByteString.EMPTY);
  }

  /**
   * @param bytes what the command has read and written
   */
  public void learn(String command, List<ByteString> arguments, Reply reply, long bytes) {
    if (bytes <= MAX_BYTES) {
      lastReplies.putLast(callOf(command, arguments), reply);
      byCommand.put(command, reply);
      if (lastReplies.size() > MAX_CALLS) {
        lastReplies.pollFirstEntry();
      }
    }
  }

  /**
   * @param asIfAbsent the reply that the command has given without its key
   */
  public Reply predict(String command, List<ByteString> arguments, Reply asIfAbsent) {
    Reply ofAnyField = byCommand.getOrDefault(command, asIfAbsent);
    return predictionsLeft-- > 0
        ? lastReplies.getOrDefault(callOf(command, arguments), ofAnyField)
        : asIfAbsent;
  }
}
