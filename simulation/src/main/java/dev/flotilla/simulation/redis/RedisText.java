package dev.flotilla.simulation.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import java.util.List;
import java.util.stream.Stream;

/**
 * A compact text notation for the Redis commands and replies of simulated clients. An argument that
 * begins with {@code ~} is sent with padding, so that a few elements fill a page of a collection's
 * B+tree.
 */
final class RedisText {
  private static final String PADDING = ".".repeat(400);

  private RedisText() {}

  /** Splits a line into arguments at spaces. Within an argument, {@code ^} stands for a space. */
  static List<ByteString> command(String line) {
    return Stream.of(line.split(" ", -1))
        .map(argument -> argument.startsWith("~") ? argument + PADDING : argument.replace('^', ' '))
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

  /**
   * Formats a reply to match the {@code toString} form of the values and lists of {@link
   * RedisModel}.
   */
  static String of(Reply reply) {
    return switch (Reply.forVersion(RespVersion.RESP2, reply)) {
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
