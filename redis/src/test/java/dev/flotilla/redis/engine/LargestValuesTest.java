package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.operation.ValueLimits;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * In commands and replies, A and B stand for two values of the maximum size that a new cluster
 * allows.
 */
@Tag("slow")
class LargestValuesTest {
  private static final ByteString A = ByteString.copyFromUtf8("a".repeat(ValueLimits.MAX_BYTES));
  private static final ByteString B = ByteString.copyFromUtf8("b".repeat(ValueLimits.MAX_BYTES));

  private final RedisFixture redis = new RedisFixture();
  private final Client client = redis.connect();

  @BeforeEach
  void raise() {
    redis.raiseValueLimit();
  }

  private static String run(Client at, String line) {
    return text(
        at.run(
            Stream.of(line.split(" "))
                .map(word ->
                    word.equals("A") ? A : word.equals("B") ? B : ByteString.copyFromUtf8(word))
                .toList()));
  }

  private static String text(Reply reply) {
    return switch (reply) {
      case Reply.Array array ->
          array.items().stream().map(LargestValuesTest::text).toList().toString();
      case Reply.Push push ->
          push.items().stream().map(LargestValuesTest::text).toList().toString();
      case Reply.Versioned versioned -> text(versioned.resp2());
      default ->
          reply.equals(Reply.bulk(A))
              ? "A"
              : reply.equals(Reply.bulk(B)) ? "B" : ReplyText.of(reply);
    };
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "SET k A; GETSET k B; RENAME k l | GET l | B",
        "HSET k a A; HSET k b B; HSET k c A; HSET k d B; HSET k e 1 | HMGET k a d e | [A, B, 1]",
        "RPUSH k A; LPUSH k B; RPUSH k 1; LINSERT k AFTER B A | LRANGE k 0 -1 | [B, A, A, 1]",
        "SADD k A; SADD k B; SREM k A | SPOP k | B",
        "XADD k 1 f A g 1; XADD k 2 f B | XRANGE k - + | [[1-0, [f, A, g, 1]], [2-0, [f, B]]]",
        "XADD k 1 f A; XGROUP CREATE k g 0 | XREADGROUP GROUP g c STREAMS k > | [[k, [[1-0, [f, A]]]]]",
        "HSET k a A b B; RENAME k l; MSET a A b B | HMGET l a b | [A, B]",
        "HSET k f A; RENAME k l | HGET l f | A",
        "MULTI; SET k A; HSET h f 1; INCR n; EXEC | MGET k n | [A, 1]",
        "MULTI; INCR n; XADD k 1 f A; EXEC | XRANGE k - + | [[1-0, [f, A]]]",
        "EVAL return(redis.call('hset',KEYS[1],'f',ARGV[1])) 1 k A | HGET k f | A"
      })
  void oneIsWrittenAtATimeAndReadAtAnotherBalancer(String writes, String read, String expected) {
    for (String write : writes.split("; ")) {
      assertThat(run(client, write)).as(write).doesNotContain("ERR");
    }

    assertThat(run(redis.addBalancer().connect(), read)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"SET k A", "HSET k f A", "XADD k 1 field A"})
  void itsDumpIsRestored(String write) {
    run(client, write);
    ByteString dump = ((Reply.Bulk) client.run("DUMP k")).value();

    List<ByteString> restore =
        Stream.concat(Stream.of("RESTORE", "l", "0").map(ByteString::copyFromUtf8), Stream.of(dump))
            .toList();
    assertThat(text(client.run(restore))).doesNotContain("ERR");
    assertThat(client.run("DUMP l").equals(Reply.bulk(dump))).isTrue();
  }

  @Test
  void messagesReachASubscriberWhoIsBehind() {
    Client subscriber = redis.addBalancer().connect();
    subscriber.run("SUBSCRIBE c");
    redis.groups.holdEvents(true);

    for (String line : List.of("PUBLISH c A", "MULTI", "INCR n", "PUBLISH c B", "EXEC")) {
      assertThat(run(client, line)).as(line).doesNotContain("ERR");
    }
    redis.groups.holdEvents(false);
    redis.advance(Duration.ofMillis(100));

    assertThat(subscriber.take().stream().map(LargestValuesTest::text))
        .containsExactly("[message, c, A]", "[message, c, B]");
  }

  @Test
  void twoInOneStreamEntryAreRefused() {
    assertThat(run(client, "XADD k 1 a A b B")).contains("limits.value-bytes");

    assertThat(client.run("EXISTS k")).isEqualTo(Reply.integer(0));
  }
}
