package dev.flotilla.redis.engine;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.redis.view.KeyPermissions;
import java.util.List;
import java.util.stream.Stream;

/** Permissions to read and write the stored keys with the given prefixes. */
public record PrefixRights(List<KeyInterval> granted) implements KeyPermissions {
  public static PrefixRights of(String... prefixes) {
    return new PrefixRights(
        Stream.of(prefixes).map(ByteString::copyFromUtf8).map(KeyInterval::ofPrefix).toList());
  }

  @Override
  public boolean mayRead(ByteString key) {
    return mayRead(KeyInterval.ofKey(key));
  }

  @Override
  public boolean mayRead(KeyInterval keys) {
    return granted.stream().anyMatch(prefix -> prefix.covers(keys));
  }

  @Override
  public boolean mayWrite(ByteString key) {
    return mayRead(key);
  }

  @Override
  public boolean mayWrite(KeyInterval keys) {
    return mayRead(keys);
  }
}
