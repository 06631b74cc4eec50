package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespEncoder;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.view.RedisKeys;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Estimates how many bytes a Lua script reads from each key, for the load statistics. A script's
 * own request and reply can be tiny however much it reads, so this class measures the replies of
 * the commands that the script calls. Not thread-safe.
 */
final class ScriptReads {
  /** The total at which counting by key begins, so that small scripts do not pay for the map. */
  private static final int MIN_TOTAL_BYTES = 4 << 10;

  private static final int MAX_REPORTED_KEYS = 16;

  /** The number of keys beyond which all but the largest are dropped, to bound the memory. */
  private static final int MAX_COUNTED_KEYS = 256;

  private Map<ByteString, Long> bytesByKey = new LinkedHashMap<>();
  private long totalBytes;

  /** Divides the size of a called command's reply equally among that command's keys. */
  void add(ByteString databasePrefix, CommandSpec spec, List<ByteString> arguments, Reply reply) {
    if (reply instanceof Reply.Failure) {
      return;
    }
    long bytes = RespEncoder.heapBytes(RespVersion.RESP2, reply);
    totalBytes += bytes;
    if (totalBytes >= MIN_TOTAL_BYTES) {
      List<ByteString> keys = spec.keys(arguments);
      for (ByteString key : keys) {
        if (key.size() <= RedisKeys.MAX_KEY_BYTES) {
          bytesByKey.merge(databasePrefix.concat(key), bytes / keys.size(), Long::sum);
        }
        if (bytesByKey.size() > MAX_COUNTED_KEYS) {
          bytesByKey = largest();
        }
      }
    }
  }

  /** Returns the keys with the most bytes. The names include their database prefix. */
  Map<ByteString, Long> largest() {
    if (bytesByKey.size() <= MAX_REPORTED_KEYS) {
      return bytesByKey;
    }
    Map<ByteString, Long> largest = new LinkedHashMap<>();
    bytesByKey.entrySet().stream()
        .sorted(Map.Entry.<ByteString, Long>comparingByValue().reversed())
        .limit(MAX_REPORTED_KEYS)
        .forEachOrdered(entry -> largest.put(entry.getKey(), entry.getValue()));
    return largest;
  }
}
