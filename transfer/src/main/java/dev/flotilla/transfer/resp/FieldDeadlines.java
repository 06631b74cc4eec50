package dev.flotilla.transfer.resp;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * Adds the deadlines of a hash's fields to the pages of HSCAN, which does not tell them.
 *
 * @param areCopied false unless both servers of a copy support them
 * @param offsetMillis how far the target's clock is ahead of the server that is read. It is the
 *     same for a whole copy, so that deadlines can be compared exactly
 * @param targetMillis the target's clock
 */
public record FieldDeadlines(boolean areCopied, long offsetMillis, LongSupplier targetMillis) {
  public static final FieldDeadlines IGNORED = new FieldDeadlines(false, 0, () -> 0);

  /** Copies the same instants if both clocks agree, and otherwise the same times to live. */
  public static FieldDeadlines between(LongSupplier sourceMillis, LongSupplier targetMillis) {
    long offset = targetMillis.getAsLong() - sourceMillis.getAsLong();
    return new FieldDeadlines(
        true, Math.abs(offset) < RespKey.EXPIRY_TOLERANCE_MILLIS / 2 ? 0 : offset, targetMillis);
  }

  /** Returns the reader for the target's own hashes. */
  public FieldDeadlines ofTarget() {
    return new FieldDeadlines(areCopied, 0, targetMillis);
  }

  /** A field with a deadline up to this time may rightly be missing at either server. */
  long horizonMillis() {
    return targetMillis.getAsLong() + RespKey.EXPIRY_TOLERANCE_MILLIS;
  }

  static List<ByteString> request(ByteString key, ElementPage page) {
    List<ByteString> command =
        RedisLink.command("HPEXPIRETIME", key, "FIELDS", page.elements().size());
    page.elements().forEach(field -> command.add(((Element.Field) field).name()));
    return command;
  }

  /** Leaves out the fields that have gone since the page was read. */
  ElementPage addTo(ElementPage page, Reply reply) {
    List<Element> fields = new ArrayList<>(page.elements().size());
    for (int i = 0; i < page.elements().size(); i++) {
      long at = RedisReplies.integer(RedisReplies.item(reply, i));
      if (at >= -1) {
        fields.add(onTargetClock(((Element.Field) page.elements().get(i)).withExpiry(at)));
      }
    }
    return new ElementPage(fields, page.next());
  }

  Element onTargetClock(Element element) {
    return element instanceof Element.Field field && field.expiresAtMillis() != 0
        ? field.withExpiry(areCopied ? Math.max(1, field.expiresAtMillis() + offsetMillis) : 0)
        : element;
  }
}
