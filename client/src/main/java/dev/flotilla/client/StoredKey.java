package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.KvAnswer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Optional;

/** A key found by a scan. */
public final class StoredKey {
  private final KvAnswer.Key key;

  StoredKey(KvAnswer.Key key) {
    this.key = key;
  }

  /** The key as UTF-8 text. */
  public String text() {
    return key.name().toString(StandardCharsets.UTF_8);
  }

  /** A copy of the key's bytes. */
  public byte[] bytes() {
    return key.name().toByteArray();
  }

  /** Grows with every write of the key. */
  public long revision() {
    return key.revision();
  }

  /** Size of the value in bytes. */
  public long valueBytes() {
    return key.sizeBytes();
  }

  /**
   * The value; empty unless the scan used {@link Request.Scan#withValues}, or above 64 KiB: read it
   * with {@link FlotillaClient#get}.
   */
  public Optional<byte[]> value() {
    return Optional.ofNullable(key.value()).map(ByteString::toByteArray);
  }

  /** Expiry time on the cluster's clock; empty = never. */
  public Optional<Instant> expiresAt() {
    return key.expiresAtMillis() == 0
        ? Optional.empty()
        : Optional.of(Instant.ofEpochMilli(key.expiresAtMillis()));
  }

  @Override
  public String toString() {
    return text();
  }
}
