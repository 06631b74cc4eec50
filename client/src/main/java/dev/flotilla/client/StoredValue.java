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
  /** The change revision of a value that a write has returned, or that is not written yet. */
  static final long UNKNOWN = -1;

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

  /**
   * @param millisLeft -1 = no expiry
   */
  StoredValue(ByteString bytes, long revision, long changeRevision, long millisLeft) {
    this.bytes = bytes;
    this.revision = revision;
    this.changeRevision = changeRevision;
    this.millisLeft = millisLeft;
  }

  StoredValue touched(long ttlMillis) {
    return new StoredValue(bytes, revision, UNKNOWN, ttlMillis);
  }

  /**
   * The value as a number, or empty if it is not one. Programs rely on reading every spelling that
   * {@link Long#parseLong(String)} accepts, such as {@code +5}, although replicas refuse to add to
   * some of them.
   */
  OptionalLong asCounter() {
    try {
      return OptionalLong.of(Long.parseLong(text()));
    } catch (NumberFormatException e) {
      return OptionalLong.empty();
    }
  }

  /**
   * The value as UTF-8 text.
   *
   * {@snippet :
   * String name = client.get("user:1").orElseThrow().text();
   * }
   */
  public String text() {
    return bytes.toString(StandardCharsets.UTF_8);
  }

  /**
   * A copy of the value's bytes.
   *
   * {@snippet :
   * byte[] image = client.get("avatar:1").orElseThrow().bytes();
   * }
   */
  public byte[] bytes() {
    return bytes.toByteArray();
  }

  /**
   * Grows with every write of the key, deletes included; for {@link Request.Put#ifRevision}, and as
   * a fencing token.
   *
   * {@snippet :
   * long revision = client.get("user:1").orElseThrow().revision();
   * }
   */
  public long revision() {
    return revision;
  }

  /**
   * Like the revision, but a new time to live raises it too; for {@link Request#ifChangeRevision}.
   *
   * {@snippet :
   * long seen = client.get("user:1").map(StoredValue::changeRevision).orElse(0L);
   * }
   *
   * @throws IllegalStateException unless the value is the result of a plain get, and is stored
   */
  public long changeRevision() {
    if (changeRevision == UNKNOWN) {
      throw new IllegalStateException("only a get of a stored value has its change revision");
    }
    return changeRevision;
  }

  /**
   * Remaining time to live at the time of the read; empty = no expiry.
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
