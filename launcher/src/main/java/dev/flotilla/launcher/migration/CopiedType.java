package dev.flotilla.launcher.migration;

import static dev.flotilla.launcher.migration.RedisLink.command;
import static dev.flotilla.launcher.migration.RedisReplies.bytes;
import static dev.flotilla.launcher.migration.RedisReplies.item;
import static dev.flotilla.launcher.migration.RedisReplies.strings;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Floats;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** How each type of Redis is read in pages, and written. */
enum CopiedType {
  STRING("GET", "SET"),
  LIST("LRANGE", "RPUSH"),
  SET("SSCAN", "SADD"),
  HASH("HSCAN", "HSET"),
  ZSET("ZRANGE", "ZADD"),
  STREAM("XRANGE", "XADD");

  /** The first position in a key of any type. */
  static final String START = "0";

  /** With one more element of any size, a command stays within the limit on one write. */
  private static final int COMMAND_BYTES = 256 << 10;

  private static final int COMMAND_WORDS = 1_000;

  /**
   * @param elements each as the words that write it, such as a score and a member
   * @param next null after the last page
   */
  record Page(List<List<ByteString>> elements, @Nullable String next) {}

  private final String reader;
  private final String writer;

  CopiedType(String reader, String writer) {
    this.reader = reader;
    this.writer = writer;
  }

  /** Empty for the type of a module. */
  static Optional<CopiedType> named(String name) {
    return Arrays.stream(values()).filter(type -> type.name().equalsIgnoreCase(name)).findFirst();
  }

  boolean isOrdered() {
    return this == LIST || this == STREAM;
  }

  /** A stream is read up to {@code lastId}, so that its entries fit its counters while it grows. */
  List<ByteString> read(ByteString key, String from, int count, String lastId) {
    return switch (this) {
      case STRING -> command(reader, key);
      case LIST -> command(reader, key, from, Long.parseLong(from) + count - 1);
      case ZSET -> command(reader, key, from, Long.parseLong(from) + count - 1, "WITHSCORES");
      case SET, HASH -> command(reader, key, from, "COUNT", count);
      case STREAM -> command(reader, key, from, lastId, "COUNT", count);
    };
  }

  /** The page in the reply to {@link #read} with these arguments. */
  Page page(Reply reply, String from, int count) throws CopyException {
    return switch (this) {
      case STRING ->
          new Page(reply instanceof Reply.Null ? List.of() : List.of(List.of(bytes(reply))), null);
      case LIST -> indexed(groups(reply, 1), from, count);
      case ZSET -> indexed(scoresFirst(groups(reply, 2)), from, count);
      case SET, HASH -> {
        String cursor = RedisReplies.text(item(reply, 0));
        yield new Page(
            groups(item(reply, 1), this == SET ? 1 : 2), cursor.equals(START) ? null : cursor);
      }
      case STREAM -> entries(reply, count);
    };
  }

  /** The commands that add these elements to a key. */
  List<List<ByteString>> write(ByteString key, List<List<ByteString>> elements) {
    List<List<ByteString>> commands = new ArrayList<>();
    long bytes = 0;
    for (List<ByteString> element : elements) {
      long size = element.stream().mapToLong(ByteString::size).sum();
      if (commands.isEmpty()
          || this == STREAM
          || bytes + size > COMMAND_BYTES
          || commands.getLast().size() >= COMMAND_WORDS) {
        commands.add(command(writer, key));
        bytes = 0;
      }
      commands.getLast().addAll(element);
      bytes += size;
    }
    return commands;
  }

  private static Page indexed(List<List<ByteString>> elements, String from, int count) {
    return new Page(
        elements, elements.size() < count ? null : Long.toString(Long.parseLong(from) + count));
  }

  private static List<List<ByteString>> groups(Reply reply, int size) throws CopyException {
    List<ByteString> words = strings(reply);
    List<List<ByteString>> groups = new ArrayList<>();
    for (int i = 0; i + size <= words.size(); i += size) {
      groups.add(words.subList(i, i + size));
    }
    return groups;
  }

  /** Releases of Redis spell one score differently, and the target stores -0 as 0. */
  private static List<List<ByteString>> scoresFirst(List<List<ByteString>> members)
      throws CopyException {
    List<List<ByteString>> elements = new ArrayList<>();
    for (List<ByteString> member : members) {
      double score =
          Floats.parseBound(member.getLast())
              .orElseThrow(() -> new CopyException("a server sent a score that is no number"));
      elements.add(command(score + 0.0, member.getFirst()));
    }
    return elements;
  }

  private static Page entries(Reply reply, int count) throws CopyException {
    List<List<ByteString>> entries = new ArrayList<>();
    for (Reply entry : RedisReplies.items(reply)) {
      List<ByteString> words = command(bytes(item(entry, 0)));
      words.addAll(strings(item(entry, 1)));
      entries.add(words);
    }
    return new Page(
        entries,
        entries.size() < count ? null : after(entries.getLast().getFirst().toStringUtf8()));
  }

  /** The next id, because Redis before 6.2 has no exclusive ranges; null after the highest. */
  static @Nullable String after(String id) {
    long millis = Long.parseUnsignedLong(id.substring(0, id.indexOf('-')));
    long sequence = Long.parseUnsignedLong(id.substring(id.indexOf('-') + 1)) + 1;
    if (sequence == 0 && ++millis == 0) {
      return null;
    }
    return Long.toUnsignedString(millis) + "-" + Long.toUnsignedString(sequence);
  }
}
