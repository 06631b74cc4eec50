package dev.flotilla.transfer.resp;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Reads the expiry times of hash fields, which HSCAN does not return, and converts them to the
 * clock of a migration's target.
 *
 * @param isEnabled whether both servers support field expiry
 * @param offsetMillis how far the target's clock is ahead of the server being read. The offset is
 *     fixed for a whole migration, so that expiry times can be compared exactly
 * @param targetMillis the target's clock
 */
public record FieldExpiryReader(boolean isEnabled, long offsetMillis, LongSupplier targetMillis) {
  public static final FieldExpiryReader IGNORED =
      new FieldExpiryReader(/* isEnabled= */ false, 0, () -> 0);

  /**
   * Returns an instance that preserves absolute expiry times if both clocks agree, and otherwise
   * the remaining TTLs.
   */
  public static FieldExpiryReader between(LongSupplier sourceMillis, LongSupplier targetMillis) {
    long offset = targetMillis.getAsLong() - sourceMillis.getAsLong();
    return new FieldExpiryReader(
        /* isEnabled= */ true,
        Math.abs(offset) < RespKey.EXPIRY_TOLERANCE_MILLIS / 2 ? 0 : offset,
        targetMillis);
  }

  /** Returns an instance for reading hashes from the target, which needs no offset. */
  public FieldExpiryReader forTarget() {
    return new FieldExpiryReader(isEnabled, 0, targetMillis);
  }

  /** Returns the time up to which an expiring field may rightly be missing on either server. */
  long expiringSoonCutoffMillis() {
    return targetMillis.getAsLong() + RespKey.EXPIRY_TOLERANCE_MILLIS;
  }

  static List<ByteString> request(ByteString key, ElementPage page) {
    List<ByteString> command =
        RedisLink.command("HPEXPIRETIME", key, "FIELDS", page.elements().size());
    page.elements().forEach(field -> command.add(((Element.Field) field).name()));
    return command;
  }

  /** Adds the times of an HPEXPIRETIME reply to a page, and drops the fields that are gone. */
  ElementPage addTo(ElementPage page, Reply reply) {
    List<Element> fields = new ArrayList<>(page.elements().size());
    for (int i = 0; i < page.elements().size(); i++) {
      long expiresAt = RedisReplies.integer(RedisReplies.item(reply, i));
      if (expiresAt >= -1) {
        fields.add(onTargetClock(((Element.Field) page.elements().get(i)).withExpiry(expiresAt)));
      }
    }
    return new ElementPage(fields, page.next());
  }

  Element onTargetClock(Element element) {
    return element instanceof Element.Field field && field.expiresAtMillis() != 0
        ? field.withExpiry(isEnabled ? Math.max(1, field.expiresAtMillis() + offsetMillis) : 0)
        : element;
  }
}
