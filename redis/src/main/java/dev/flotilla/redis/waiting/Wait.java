package dev.flotilla.redis.waiting;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.view.KeyType;
import java.util.List;

/**
 * What a command waits for.
 *
 * @param keys as they are stored, with their database's prefix
 * @param type that one of them must get
 * @param timeoutMillis 0 = no limit
 */
public record Wait(List<ByteString> keys, KeyType type, long timeoutMillis) {}
