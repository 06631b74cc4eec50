package dev.flotilla.redis.waiting;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.KeyType;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The condition that a blocked command, such as BLPOP, waits for: a value of this type at one of
 * the keys, which include their database prefix. The consumer {@code group} is null if there is
 * none, and a timeout of 0 means to wait indefinitely.
 */
public record Wait(
    List<ByteString> keys, KeyType type, @Nullable ByteString group, long timeoutMillis) {
  public Wait withTimeout(long millis) {
    return new Wait(keys, type, group, millis);
  }
}
