package dev.flotilla.transfer.resp;

import static dev.flotilla.transfer.resp.RedisLink.command;
import static dev.flotilla.transfer.resp.RedisReplies.bytes;
import static dev.flotilla.transfer.resp.RedisReplies.item;
import static dev.flotilla.transfer.resp.RedisReplies.strings;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Floats;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.view.KeyType;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * One page of a Redis key's elements, as read by a single command. {@code next} is the cursor,
 * index or stream id of the next page, or null if this page is the last.
 */
record ElementPage(List<Element> elements, @Nullable String next) {
  /** The first position in a key of any type. */
  static final String START = "0";

  /**
   * Returns the command that reads a page. A stream is read only up to {@code lastId}, so that the
   * entries match the metadata that the caller has read, even if the stream grows.
   */
  static List<ByteString> request(
      KeyType type, ByteString key, String from, int count, TreeStream.Id lastId) {
    return switch (type) {
      case STRING, LARGE_STRING, UNKNOWN -> command("GET", key);
      case LIST -> command("LRANGE", key, from, Long.parseLong(from) + count - 1);
      case ZSET -> command("ZRANGE", key, from, Long.parseLong(from) + count - 1, "WITHSCORES");
      case SET, HASH -> scan(type, key, ByteString.copyFrom(from, ISO_8859_1), count);
      case STREAM -> command("XRANGE", key, from, lastId, "COUNT", count);
    };
  }

  static List<ByteString> scan(KeyType type, ByteString key, ByteString cursor, int count) {
    return command(
        type == KeyType.SET ? "SSCAN" : type == KeyType.HASH ? "HSCAN" : "ZSCAN",
        key,
        cursor,
        "COUNT",
        count);
  }

  /** Parses the reply to {@link #request} with these arguments. */
  static ElementPage of(KeyType type, Reply reply, String from, int count) {
    return switch (type) {
      case STRING, LARGE_STRING, UNKNOWN ->
          new ElementPage(
              reply instanceof Reply.Null ? List.of() : List.of(new Element.Value(bytes(reply))),
              null);
      case LIST -> fromRange(values(reply), from, count);
      case ZSET -> fromRange(pairs(reply, ElementPage::scored), from, count);
      case SET, HASH -> ofScan(type, reply, 0);
      case STREAM -> entries(reply, count);
    };
  }

  private static ElementPage fromRange(List<Element> elements, String from, int count) {
    return new ElementPage(
        elements, elements.size() < count ? null : Long.toString(Long.parseLong(from) + count));
  }

  /** Parses the reply to {@link #scan}, without its first {@code skipped} elements. */
  static ElementPage ofScan(KeyType type, Reply reply, int skipped) {
    List<Element> all =
        type == KeyType.SET
            ? values(item(reply, 1))
            : pairs(
                item(reply, 1), type == KeyType.HASH ? Element.Field::new : ElementPage::scored);
    String cursor = bytes(item(reply, 0)).toString(ISO_8859_1);
    return new ElementPage(all.subList(skipped, all.size()), cursor.equals(START) ? null : cursor);
  }

  private static List<Element> values(Reply reply) {
    return strings(reply).stream().<Element>map(Element.Value::new).toList();
  }

  private static <T> List<T> pairs(Reply reply, BiFunction<ByteString, ByteString, T> pair) {
    List<ByteString> items = strings(reply);
    List<T> pairs = new ArrayList<>();
    for (int i = 0; i + 1 < items.size(); i += 2) {
      pairs.add(pair.apply(items.get(i), items.get(i + 1)));
    }
    return pairs;
  }

  private static Element scored(ByteString member, ByteString score) {
    return new Element.Scored(
        member,
        Floats.parseBound(score)
            .orElseThrow(() -> new RefusalException("a server sent a score that is not a number")));
  }

  private static ElementPage entries(Reply reply, int count) {
    List<Element> entries = new ArrayList<>();
    TreeStream.Id last = TreeStream.Id.MIN;
    for (Reply entry : RedisReplies.items(reply)) {
      last = RedisReplies.streamId(item(entry, 0));
      entries.add(new Element.Entry(last, pairs(item(entry, 1), Element.Field::new)));
    }
    return new ElementPage(entries, entries.size() < count ? null : after(last));
  }

  /**
   * Returns the id that follows {@code id}, or null if there is none. Needed because Redis before
   * 6.2 has no exclusive ranges.
   */
  static @Nullable String after(TreeStream.Id id) {
    return id.equals(TreeStream.Id.MAX) ? null : id.next().toString();
  }
}
