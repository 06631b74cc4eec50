package dev.flotilla.redis.waiting;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.KeyType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a blocked command waits for.
 *
 * @param keys the stored names, with their database's prefix
 * @param type the type that one of the keys must get
 * @param group the consumer group that the command reads for, or null
 * @param timeoutMillis 0 = no limit
 */
public record Wait(
    List<ByteString> keys, KeyType type, @Nullable ByteString group, long timeoutMillis) {
  public Wait withTimeout(long millis) {
    return new Wait(keys, type, group, millis);
  }
}
