package dev.flotilla.redis.waiting;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.KeyType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The condition that a blocked command, such as BLPOP, waits for.
 *
 * @param keys the awaited keys, including their database prefix
 * @param type the type of value that must be written to one of the keys
 * @param group the consumer group that the command reads for, or null if there is none
 * @param timeoutMillis the timeout, or 0 to wait indefinitely
 */
public record Wait(
    List<ByteString> keys, KeyType type, @Nullable ByteString group, long timeoutMillis) {
  public Wait withTimeout(long millis) {
    return new Wait(keys, type, group, millis);
  }
}
