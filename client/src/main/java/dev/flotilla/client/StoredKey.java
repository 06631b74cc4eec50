package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.common.operation.ValueTypes;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Optional;

/**
 * A key found by a scan.
 *
 * {@snippet :
 * for (StoredKey key : client.scan("user:").toList()) {
 *   System.out.println(key.text() + " has " + key.valueBytes() + " bytes");
 * }
 * }
 */
public final class StoredKey {
  private final KvAnswer.Key key;

  StoredKey(KvAnswer.Key key) {
    this.key = key;
  }

  /**
   * Returns the key as UTF-8 text, unlike {@link StoredValue#text}. The value is {@link #value}.
   *
   * {@snippet :
   * List<String> names = client.scan("user:").map(StoredKey::text).toList();
   * }
   */
  public String text() {
    return key.name().toString(StandardCharsets.UTF_8);
  }

  /**
   * Returns a copy of the key's bytes.
   *
   * {@snippet :
   * List<byte[]> names = client.scan("user:").map(StoredKey::bytes).toList();
   * }
   */
  public byte[] bytes() {
    return key.name().toByteArray();
  }

  /**
   * Returns the key's revision, which grows with every write of the key.
   *
   * {@snippet :
   * List<Long> revisions = client.scan("user:").map(StoredKey::revision).toList();
   * }
   */
  public long revision() {
    return key.revision();
  }

  /**
   * Returns {@code string}, or for a Redis collection {@code hash}, {@code list}, {@code set},
   * {@code zset} or {@code stream}, or {@code large_string} for a Redis string of more than 4 MiB.
   * This client can replace or delete such a key and set its TTL, but not read it.
   *
   * {@snippet :
   * long hashes = client.scan("redis/").filter(key -> key.type().equals("hash")).count();
   * }
   */
  public String type() {
    return ValueTypes.name(key.type());
  }

  /**
   * Returns the size of the value in bytes, or 0 for a collection.
   *
   * {@snippet :
   * long total = client.scan("user:").mapToLong(StoredKey::valueBytes).sum();
   * }
   */
  public long valueBytes() {
    return key.sizeBytes();
  }

  /**
   * Returns the total size of the name, the value and the pages that store a collection's elements,
   * as {@code flotilla du} counts it.
   *
   * {@snippet :
   * long total = client.scan("redis/0/").mapToLong(StoredKey::storedBytes).sum();
   * }
   */
  public long storedBytes() {
    return key.isCollection() ? key.collectionBytes() : key.name().size() + key.sizeBytes();
  }

  /**
   * Returns the value if the scan used {@link Request.Scan#withValues}. The result is empty for a
   * {@linkplain #type collection}.
   *
   * {@snippet :
   * StoredKey key = client.scan(Request.scan("user:").withValues()).findFirst().orElseThrow();
   * Optional<byte[]> value = key.value();
   * }
   */
  public Optional<byte[]> value() {
    return Optional.ofNullable(key.value()).map(ByteString::toByteArray);
  }

  /**
   * Returns the expiry time according to the servers' clocks, not this client's, or empty if the
   * key never expires.
   *
   * {@snippet :
   * long expiring = client.scan("session:").filter(key -> key.expiresAt().isPresent()).count();
   * }
   */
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
