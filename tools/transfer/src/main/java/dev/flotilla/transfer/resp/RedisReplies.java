package dev.flotilla.transfer.resp;

import com.google.protobuf.ByteString;
import dev.flotilla.common.text.OneLine;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.transfer.resp.RedisServerException.Cause;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Extracts typed values from Redis replies during a migration of keys between servers. A reply of
 * an unexpected type causes a {@link RefusalException}, which aborts the migration.
 */
public final class RedisReplies {
  private RedisReplies() {}

  public static List<? extends Reply> items(Reply reply) {
    if (reply instanceof Reply.Array array) {
      return array.items();
    }
    throw unexpected(reply);
  }

  public static Reply item(Reply reply, int index) {
    List<? extends Reply> items = items(reply);
    if (index >= items.size()) {
      throw unexpected(reply);
    }
    return items.get(index);
  }

  public static ByteString bytes(Reply reply) {
    if (reply instanceof Reply.Bulk bulk) {
      return bulk.value();
    }
    throw unexpected(reply);
  }

  public static List<ByteString> strings(Reply reply) {
    List<ByteString> strings = new ArrayList<>();
    for (Reply item : items(reply)) {
      strings.add(bytes(item));
    }
    return strings;
  }

  public static long integer(Reply reply) {
    if (reply instanceof Reply.Int number) {
      return number.value();
    }
    throw unexpected(reply);
  }

  /** Returns a scalar reply as one line that is safe to print, or "" for any other reply. */
  public static String text(Reply reply) {
    return OneLine.printable(
        switch (reply) {
          case Reply.Status status -> status.text().toStringUtf8();
          case Reply.Failure failure -> failure.text().toStringUtf8();
          case Reply.Bulk bulk -> bulk.value().toStringUtf8();
          case Reply.Int number -> Long.toString(number.value());
          default -> "";
        });
  }

  /**
   * Returns whether a reply says that the server lacks the command, and so the feature. After any
   * other error, such as NOPERM, the answer is unknown.
   */
  public static boolean isUnknownCommand(Reply reply) {
    return reply instanceof Reply.Failure
        && text(reply).matches("(?i)(ERR:? )?(unknown|unsupported) (\\w+ ){0,2}(sub)?command.*");
  }

  private static RedisServerException unexpected(Reply reply) {
    return new RefusalException(
            reply instanceof Reply.Failure
                ? "a server answered " + text(reply)
                : "a server's reply has another form than Redis's")
        .with(Cause.of(reply));
  }

  /** Converts an array of alternating names and values to a map. */
  public static Map<String, Reply> fields(Reply pairs) {
    List<? extends Reply> items = items(pairs);
    Map<String, Reply> fields = new HashMap<>();
    for (int i = 0; i + 1 < items.size(); i += 2) {
      fields.put(text(items.get(i)), items.get(i + 1));
    }
    return fields;
  }

  /** Returns the fields of an INFO reply, or an empty map for an error. */
  public static Map<String, String> infoFields(Reply info) {
    Map<String, String> fields = new HashMap<>();
    if (info instanceof Reply.Bulk text) {
      text.value()
          .toStringUtf8()
          .lines()
          .map(line -> line.split(":", 2))
          .filter(parts -> parts.length == 2)
          .forEach(parts -> fields.put(parts[0], parts[1]));
    }
    return fields;
  }

  public static TreeStream.Id streamId(Reply reply) {
    String id = bytes(reply).toStringUtf8();
    int dash = Math.max(0, id.indexOf('-'));
    try {
      return new TreeStream.Id(
          Long.parseUnsignedLong(id.substring(0, dash)),
          Long.parseUnsignedLong(id.substring(dash + 1)));
    } catch (NumberFormatException e) {
      throw unexpected(reply);
    }
  }
}
