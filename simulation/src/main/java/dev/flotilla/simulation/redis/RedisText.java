package dev.flotilla.simulation.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import java.util.List;
import java.util.stream.Stream;

/**
 * Short text for commands and replies. A word that begins with {@code ~} is sent with padding, so
 * that a few elements fill a page.
 */
final class RedisText {
  private static final String PADDING = ".".repeat(400);

  private RedisText() {}

  /** Words are parted by spaces. Within a word, {@code ^} stands for a space. */
  static List<ByteString> command(String line) {
    return Stream.of(line.split(" ", -1))
        .map(word -> word.startsWith("~") ? word + PADDING : word.replace('^', ' '))
        .map(ByteString::copyFromUtf8)
        .toList();
  }

  static String of(ByteString value) {
    String text = value.toStringUtf8();
    if (!text.startsWith("~")) {
      return text;
    }
    return text.endsWith(PADDING)
        ? text.substring(0, text.length() - PADDING.length())
        : "damaged " + text;
  }

  /** As Java prints the model's values and lists. */
  static String of(Reply reply) {
    return switch (Reply.in(RespVersion.RESP2, reply)) {
      case Reply.Status status -> status.text().toStringUtf8();
      case Reply.Failure failure -> "-" + failure.text().toStringUtf8();
      case Reply.Int number -> String.valueOf(number.value());
      case Reply.Bulk bulk -> of(bulk.value());
      case Reply.Null _ -> "null";
      case Reply.Array array -> array.items().stream().map(RedisText::of).toList().toString();
      default -> reply.toString();
    };
  }
}
