package dev.flotilla.system.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.RespSocket;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;

/**
 * The keys that {@code typed-keys.sh} in {@code formats} has written, from release 0.4 on.
 *
 * @param folder where the recording is unpacked
 * @param port the Redis port of the cluster that has its data
 */
record RecordedRedisKeys(Path folder, int port) {
  /** Whether a key was written after the release had listed its keys. */
  static boolean isWrittenAfterListing(String key) {
    return key.contains("txn-") || key.startsWith("redis/12/after-flush");
  }

  /**
   * Returns whether listings truncate the key's value, so that only Redis replies show all of it.
   */
  static boolean isLarge(String key) {
    return key.equals("redis/0/large-string");
  }

  static boolean isOfRedis(String key) {
    return key.startsWith("redis/");
  }

  /** The undecided transactions are dropped, and the committed ones completed. */
  void assertSameReplies() throws IOException {
    List<String> lines = Files.readAllLines(folder.resolve("redis.txt"));
    assertThat(lines).hasSizeGreaterThan(30).anyMatch(line -> line.contains("txn-copy"));
    for (String line : lines) {
      String[] sides = line.split(" => ", 2);
      assertThat(comparable(sides[0], ask(sides[0])))
          .as(sides[0])
          .isEqualTo(comparable(sides[0], sides[1]));
    }
  }

  /** Normalizes replies by sorting the elements of hashes and sets, whose order is not stable. */
  private static List<String> comparable(String commands, String replies) {
    List<String> words = List.of(replies.split(" ", -1));
    if (commands.equals("HGETALL hash")) {
      return sorted(words, 4);
    }
    return commands.equals("SMEMBERS set") ? sorted(words, 2) : words;
  }

  private static List<String> sorted(List<String> words, int wordsPerElement) {
    return words.stream()
        .skip(1) // the element count
        .gather(Gatherers.windowFixed(wordsPerElement))
        .map(String::valueOf)
        .sorted()
        .toList();
  }

  /** Each collection gets an element that needs a new page, and keeps its others. */
  void assertTheyGrow() throws IOException {
    for (String commands :
        List.of(
            "HSET hash @ 1; HDEL hash @",
            "SADD set @; SREM set @",
            "ZADD zset 99 @; ZREM zset @",
            "LINSERT {pages}list AFTER changed @; LREM {pages}list 0 @")) {
      assertThat(ask(commands.replace("@", "x".repeat(3_000)))).matches(":[1-9]\\d* :1 \\+OK");
    }
    assertSameReplies();
    assertThat(ask("XADD stream 100-1 a b")).as("the id of a deleted entry").startsWith("-ERR");
    assertThat(ask("XADD stream 100-* a b; XLEN stream")).isEqualTo("$5 100-2 :90 +OK");
  }

  /**
   * Checks every byte of the values in overflow pages, which are too large for a recorded reply.
   */
  void assertPagedValues() throws IOException {
    String value =
        IntStream.rangeClosed(1, 500)
            .mapToObj(run -> Integer.toString(10_000 + run).substring(1).repeat(2_500))
            .collect(Collectors.joining());
    assertLongReply("HGET paged-hash field", value);
    StringBuilder changed = new StringBuilder(value).replace(3_000_000, 3_000_005, "patch");
    assertLongReply("GET paged-string", changed.append("end").toString());
  }

  /** Reports only the position of a difference, because a failure would print megabytes. */
  private void assertLongReply(String command, String value) throws IOException {
    String expected = RedisOrders.bulk(value) + " +OK";
    assertThat(Arrays.mismatch(ask(command).toCharArray(), expected.toCharArray()))
        .as("the first wrong character in the reply to %s", command)
        .isEqualTo(-1);
  }

  /** Sends commands that have {@code "; "} between them, and then QUIT. */
  String ask(String commands) throws IOException {
    try (RespSocket redis = new RespSocket(new Socket(), port)) {
      return String.join(
          " ", redis.write(commands.replace("; ", "\r\n") + "\r\nQUIT\r\n").readAll());
    }
  }
}
