package dev.flotilla.launcher.migration;

import static dev.flotilla.launcher.migration.RedisLink.command;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.syntax.Integers;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/** Replaces keys of the target by those of the source, in pipelines of a bounded size. */
final class RedisWrites {
  private static final int PIPELINE_BYTES = 1 << 20;
  private static final int PIPELINE_COMMANDS = 500;

  /** Its key follows its subcommand. */
  private static final ByteString XGROUP = ByteString.copyFromUtf8("XGROUP");

  private final RedisLink target;
  private final int maxValueBytes;
  private final List<List<ByteString>> pending = new ArrayList<>();
  private final Map<ByteString, String> problems = new LinkedHashMap<>();

  /** The streams whose groups the target is too old for. */
  private final Map<ByteString, String> withoutGroups = new LinkedHashMap<>();

  private long pendingBytes;
  private boolean hasAskedTime;
  private OptionalLong timeMillis = OptionalLong.empty();
  private long timeAtNanos;

  private RedisWrites(RedisLink target, int maxValueBytes) {
    this.target = target;
    this.maxValueBytes = maxValueBytes;
  }

  /**
   * Safe to repeat, because each key is written from its start.
   *
   * @return why keys were not copied, or not whole
   */
  static Map<ByteString, String> copy(List<ScannedKey> keys, RedisLink target, int maxValueBytes)
      throws IOException, CopyException {
    RedisWrites writes = new RedisWrites(target, maxValueBytes);
    for (ScannedKey key : keys) {
      writes.replace(key);
    }
    writes.flush();
    // Half a collection, or an earlier value, would pass for a copy.
    for (ByteString failed : List.copyOf(writes.problems.keySet())) {
      writes.add(command("DEL", failed));
    }
    writes.flush();
    writes.withoutGroups.forEach(writes.problems::putIfAbsent);
    return writes.problems;
  }

  private void replace(ScannedKey key) throws IOException, CopyException {
    ByteString name = key.name();
    CopiedType type = key.type();
    if (type != null && type != CopiedType.STRING) {
      add(command("DEL", name));
    }
    for (var page = key.nextOfGroups(); page != null; page = key.nextOfGroups()) {
      for (List<ByteString> write : page.writes()) {
        add(write);
      }
    }
    boolean isEmpty = true;
    for (var page = key.nextPage(); type != null && page != null; page = key.nextPage()) {
      if (page.stream().flatMap(List::stream).anyMatch(word -> word.size() > maxValueBytes)) {
        problems.put(
            name, "it has a value above limits.value-bytes, %,d bytes".formatted(maxValueBytes));
      }
      if (problems.containsKey(name)) {
        return;
      }
      isEmpty &= page.isEmpty();
      for (List<ByteString> write : type.write(name, page)) {
        add(write);
      }
    }
    finish(key, isEmpty);
  }

  private void finish(ScannedKey key, boolean isEmpty) throws IOException, CopyException {
    ByteString name = key.name();
    String problem = key.problem();
    if (problem != null) {
      problems.put(name, problem);
      return;
    }
    if (key.type() == CopiedType.STREAM) {
      if (isEmpty) {
        add(command("XADD", name, "MAXLEN", 0, "0-1", "", ""));
      }
      add(key.streamEnd());
    } else if (key.type() == null || isEmpty) {
      add(command("DEL", name));
      return;
    }
    if (key.expires()) {
      add(key.expiry(targetMillis()));
    }
  }

  /** The target's time now; empty if it does not tell. */
  private OptionalLong targetMillis() throws IOException, CopyException {
    if (!hasAskedTime) {
      hasAskedTime = true;
      if (target.ask("TIME") instanceof Reply.Array time && time.items().size() == 2) {
        timeMillis = OptionalLong.of(number(time, 0) * 1_000 + number(time, 1) / 1_000);
        timeAtNanos = System.nanoTime();
      }
    }
    long passed = Duration.ofNanos(System.nanoTime() - timeAtNanos).toMillis();
    return timeMillis.stream().map(millis -> millis + passed).findAny();
  }

  private static long number(Reply time, int index) throws CopyException {
    return Integers.parse(RedisReplies.bytes(RedisReplies.item(time, index))).orElse(0);
  }

  private void add(List<ByteString> write) throws IOException, CopyException {
    pending.add(write);
    pendingBytes += write.stream().mapToLong(ByteString::size).sum();
    if (pendingBytes >= PIPELINE_BYTES || pending.size() >= PIPELINE_COMMANDS) {
      flush();
    }
  }

  private void flush() throws IOException, CopyException {
    List<Reply> replies = target.pipeline(pending);
    for (int i = 0; i < replies.size(); i++) {
      if (replies.get(i) instanceof Reply.Failure failure) {
        String text = RedisReplies.text(failure);
        if (text.startsWith("NOPERM")) {
          throw new CopyException(target + " answered " + text);
        }
        List<ByteString> write = pending.get(i);
        ByteString key = write.get(write.getFirst().equals(XGROUP) ? 2 : 1);
        if (text.contains("upgrade finalize")) {
          withoutGroups.put(
              key, "its entries are copied, but consumer groups need flotilla upgrade finalize");
        } else {
          problems.putIfAbsent(key, text);
        }
      }
    }
    pending.clear();
    pendingBytes = 0;
  }
}
