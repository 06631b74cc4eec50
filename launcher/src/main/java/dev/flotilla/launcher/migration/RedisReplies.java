package dev.flotilla.launcher.migration;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.text.OneLine;
import java.util.ArrayList;
import java.util.List;

/** Takes replies apart. A reply of another shape than its command's ends the copy. */
final class RedisReplies {
  private RedisReplies() {}

  static List<? extends Reply> items(Reply reply) throws CopyException {
    if (reply instanceof Reply.Array array) {
      return array.items();
    }
    throw unexpected(reply);
  }

  static Reply item(Reply reply, int index) throws CopyException {
    List<? extends Reply> items = items(reply);
    if (index >= items.size()) {
      throw unexpected(reply);
    }
    return items.get(index);
  }

  static ByteString bytes(Reply reply) throws CopyException {
    if (reply instanceof Reply.Bulk bulk) {
      return bulk.value();
    }
    throw unexpected(reply);
  }

  static List<ByteString> strings(Reply reply) throws CopyException {
    List<ByteString> strings = new ArrayList<>();
    for (Reply item : items(reply)) {
      strings.add(bytes(item));
    }
    return strings;
  }

  static long integer(Reply reply) throws CopyException {
    if (reply instanceof Reply.Int number) {
      return number.value();
    }
    throw unexpected(reply);
  }

  /** A single value as one line that is safe to print; empty for anything else. */
  static String text(Reply reply) {
    return OneLine.printable(
        switch (reply) {
          case Reply.Status status -> status.text().toStringUtf8();
          case Reply.Failure failure -> failure.text().toStringUtf8();
          case Reply.Bulk bulk -> bulk.value().toStringUtf8();
          case Reply.Int number -> Long.toString(number.value());
          default -> "";
        });
  }

  private static CopyException unexpected(Reply reply) {
    return new CopyException(
        reply instanceof Reply.Failure
            ? "a server answered " + text(reply)
            : "a server's reply has another form than Redis's");
  }
}
