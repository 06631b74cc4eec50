package dev.flotilla.client;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The value of a key at the time of the call.
 *
 * {@snippet :
 * StoredValue value = client.get("user:1").orElseThrow();
 * System.out.println(value.text() + " at revision " + value.revision());
 * }
 */
public final class StoredValue {
  /** The change revision of a value that was returned by a write or is not yet committed. */
  static final long UNKNOWN_CHANGE_REVISION = -1;

  private final ByteString bytes;
  private final long revision;
  private final long changeRevision;
  private final long millisLeft;

  StoredValue(KvAnswer.Found found) {
    this(
        found.value(),
        found.revision(),
        found.changeRevision(),
        found.expiresAtMillis() == 0
            ? -1
            : Math.max(0, found.expiresAtMillis() - found.clockMillis()));
  }

  /** {@code millisLeft} is the remaining time to live, or -1 if the key never expires. */
  StoredValue(ByteString bytes, long revision, long changeRevision, long millisLeft) {
    this.bytes = bytes;
    this.revision = revision;
    this.changeRevision = changeRevision;
    this.millisLeft = millisLeft;
  }

  StoredValue withTtl(long ttlMillis) {
    return new StoredValue(bytes, revision, UNKNOWN_CHANGE_REVISION, ttlMillis);
  }

  /**
   * Returns the value as a number, or empty if it is not one. Programs rely on reading every
   * spelling that {@link Long#parseLong(String)} accepts, such as {@code +5}, although the server's
   * increment operation rejects some of them.
   */
  OptionalLong asCounter() {
    try {
      return OptionalLong.of(Long.parseLong(text()));
    } catch (NumberFormatException e) {
      return OptionalLong.empty();
    }
  }

  /**
   * Returns the value as UTF-8 text.
   *
   * {@snippet :
   * String name = client.get("user:1").orElseThrow().text();
   * }
   */
  public String text() {
    return bytes.toString(StandardCharsets.UTF_8);
  }

  /**
   * Returns a copy of the value's bytes.
   *
   * {@snippet :
   * byte[] image = client.get("avatar:1").orElseThrow().bytes();
   * }
   */
  public byte[] bytes() {
    return bytes.toByteArray();
  }

  /**
   * Returns the key's revision, which grows with every write of the key, including deletes, but not
   * when only the time to live changes. Use it for {@link Request.Put#ifRevision} or as a fencing
   * token.
   *
   * {@snippet :
   * long revision = client.get("user:1").orElseThrow().revision();
   * }
   */
  public long revision() {
    return revision;
  }

  /**
   * Returns the revision of the last change to the value or its time to live, for use with {@link
   * Request#ifChangeRevision}.
   *
   * {@snippet :
   * long seen = client.get("user:1").map(StoredValue::changeRevision).orElse(0L);
   * }
   *
   * @throws IllegalStateException if this value is not committed yet, or was returned by a write
   *     instead of a get
   */
  public long changeRevision() {
    if (changeRevision == UNKNOWN_CHANGE_REVISION) {
      throw new IllegalStateException("only a get of a stored value has its change revision");
    }
    return changeRevision;
  }

  /**
   * Returns the remaining time to live as of the read, or empty if the key never expires.
   *
   * {@snippet :
   * Optional<Duration> left = client.get("session:1").orElseThrow().timeToLive();
   * }
   */
  public Optional<Duration> timeToLive() {
    return millisLeft < 0 ? Optional.empty() : Optional.of(Duration.ofMillis(millisLeft));
  }

  @Override
  public String toString() {
    return "revision " + revision + ", " + bytes.size() + " bytes";
  }
}
