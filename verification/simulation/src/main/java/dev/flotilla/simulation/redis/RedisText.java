package dev.flotilla.simulation.redis;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespVersion;
import dev.flotilla.redis.view.ValueSizes;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A compact text notation for the Redis commands and replies of simulated clients. An argument that
 * begins with {@code ~} is sent with padding, so that a few elements fill a page of a collection's
 * B+tree.
 */
final class RedisText {
  private static final String PADDING = ".".repeat(400);

  static final ValueSizes LARGE_VALUES = new ValueSizes(2048, 1500, 1 << 20);

  private static final int LARGE_BYTES = 2600;

  /** The generated values and messages that become large. */
  private static final Pattern ENLARGED = Pattern.compile("v\\d{5}[0-4]|~v\\d{5}[05]");

  /** An array of the key names that {@link DatabaseSteps} lists. */
  private static final Pattern LISTING = Pattern.compile("(?<=\\[)k\\d(, k\\d)+(?=])");

  private RedisText() {}

  /** Sorts the names in each reply of KEYS, which has no order. */
  static String withSortedListings(String reply) {
    return LISTING
        .matcher(reply)
        .replaceAll(
            names -> String.join(", ", Stream.of(names.group().split(", ", -1)).sorted().toList()));
  }

  /** Like {@link #command}, but repeats the text of some values, so that mixed versions show. */
  static List<ByteString> commandWithLargeValues(String line) {
    List<ByteString> arguments = new ArrayList<>(command(line));
    String[] words = line.split(" ", -1);
    for (int i = 0; i < words.length; i++) {
      boolean isMessage = i == 2 && words[0].endsWith("PUBLISH") && line.hashCode() % 2 == 0;
      if (isMessage || ENLARGED.matcher(words[i]).matches()) {
        arguments.set(i, ByteString.copyFromUtf8(enlarged(words[i])));
      }
    }
    return arguments;
  }

  private static String enlarged(String text) {
    return ("!" + text).repeat(LARGE_BYTES / (text.length() + 1));
  }

  /** Splits a line into arguments at spaces. Within an argument, {@code ^} stands for a space. */
  static List<ByteString> command(String line) {
    return Stream.of(line.split(" ", -1))
        .map(argument -> argument.startsWith("~") ? argument + PADDING : argument.replace('^', ' '))
        .map(ByteString::copyFromUtf8)
        .toList();
  }

  static String of(ByteString value) {
    String text = value.toStringUtf8();
    if (text.startsWith("!") && text.indexOf('!', 1) > 0) {
      String original = text.substring(1, text.indexOf('!', 1));
      return text.equals(enlarged(original)) ? original : "damaged " + original;
    }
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
