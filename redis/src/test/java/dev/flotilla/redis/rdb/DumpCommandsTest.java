package dev.flotilla.redis.rdb;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.resp.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DumpCommandsTest {
  private final RedisFixture redis = new RedisFixture();

  static List<ByteString> restore(String key, long ttl, ByteString payload, String... options) {
    List<ByteString> command = new ArrayList<>();
    Stream.of("RESTORE", key, "" + ttl).map(ByteString::copyFromUtf8).forEach(command::add);
    command.add(payload);
    Stream.of(options).map(ByteString::copyFromUtf8).forEach(command::add);
    return command;
  }

  private ByteString dump(String key) {
    return ((Reply.Bulk) redis.call("DUMP", key)).value();
  }

  private String error(List<ByteString> command) {
    return ((Reply.Failure) redis.run(command)).text().toStringUtf8();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ('rpush', 'k', i)                | LRANGE %s 0 -1
          ('sadd', 'k', 'm' .. i)           | SINTERCARD 2 k %s
          ('hset', 'k', 'f' .. i, i)        | HMGET %s f1 f1700 f3000 f3001
          ('zadd', 'k', i / 7, 'm' .. i)    | ZRANGE %s 0 -1 WITHSCORES
          ('xadd', 'k', i .. '-1', 'n', i)  | XRANGE %s - +
          """)
  void aCollectionOfManyPagesIsRestoredOverAnotherKey(String add, String read) {
    redis.call("EVAL", "for i = 1, 3000 do redis.call" + add + " end", "0");
    redis.run("SET copy old EX 100");
    Reply dumped = redis.addBalancer().connect().run("DUMP k");

    assertThat(redis.run(restore("copy", 0, ((Reply.Bulk) dumped).value(), "REPLACE")))
        .isEqualTo(Reply.OK);
    assertThat(redis.run(read.formatted("copy"))).isEqualTo(redis.run(read.formatted("k")));
    assertThat(redis.run("TTL copy")).isEqualTo(Reply.integer(-1));
  }

  @ParameterizedTest
  @CsvSource({
    "1d 01 01 0161 0b 0b000000 0200 0501 0101 ff",
    "1f 00 0a 0a000000 0100 816102 ff 0131"
  })
  void aHashWithItsOwnTemplateIsRestored(String hex) {
    ByteString body = ByteString.fromHex(hex.replace(" ", ""));
    ByteString payload = RdbPayload.write(15, out -> body.forEach(each -> out.u8(each & 0xff)));

    assertThat(redis.run(restore("k", 0, payload))).isEqualTo(Reply.OK);
    assertThat(redis.run("HGET k a")).isEqualTo(Reply.bulk("1"));
  }

  @Test
  void aStreamKeepsItsCountersAndGroups() {
    RecordedFiles.commands().forEach(redis::run);
    for (String key : List.of("log", "drained", "jobs", "unused")) {
      redis.run(restore("copy", 0, dump(key), "REPLACE"));

      assertThat(dump("copy")).isEqualTo(dump(key));
      assertThat(redis.run("XINFO GROUPS copy")).isEqualTo(redis.run("XINFO GROUPS " + key));
    }
    redis.run(restore("copy", 0, dump("jobs"), "REPLACE"));
    assertThat(redis.run("XACK copy workers 1-0 2-0 9-0")).isEqualTo(Reply.integer(2));
  }

  @Test
  void theTimeIsRelativeOrAbsoluteAndOneThatHasPassedDeletes() {
    redis.run("RPUSH k a");
    ByteString payload = dump("k");

    redis.run(restore("a", 50_000, payload, "IDLETIME", "5"));
    redis.run(restore("b", 4_102_444_800_123L, payload, "absttl", "FREQ", "255"));
    assertThat(redis.run(restore("k", 1, payload, "ABSTTL", "REPLACE"))).isEqualTo(Reply.OK);

    assertThat(redis.run("TTL a")).isEqualTo(Reply.integer(50));
    assertThat(redis.run("PEXPIRETIME b")).isEqualTo(Reply.integer(4_102_444_800_123L));
    assertThat(redis.run("DUMP k")).isEqualTo(Reply.NULL);
  }

  @Test
  void badArgumentsGetTheErrorsOfRedis() {
    redis.run("SET k v");
    ByteString payload = dump("k");

    assertThat(error(restore("k", 0, payload))).startsWith("BUSYKEY");
    assertThat(error(restore("n", -1, payload))).contains("Invalid TTL");
    assertThat(error(restore("n", Long.MAX_VALUE, payload))).contains("invalid expire time");
    assertThat(error(restore("n", 0, payload, "IDLETIME", "-1"))).contains("Invalid IDLETIME");
    assertThat(error(restore("n", 0, payload, "FREQ", "256"))).contains("Invalid FREQ");
    assertThat(error(restore("n", 0, payload, "FREQ", "1", "IDLETIME", "1"))).contains("syntax");
    assertThat(error(restore("n", 0, payload.substring(2))))
        .isEqualTo("ERR DUMP payload version or checksum are wrong");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0200                             | Bad data format: it has no elements, at byte 2
          020201610161                     | Bad data format: an element comes twice
          00016100                         | Bad data format: more follows its end, at byte 3
          01807fffffff0161                 | Bad data format: a length of 2147483647 passes the end, at byte 6
          0781bde72da2bb1eb40000           | the value cannot be restored: it has the type vectorset, which belongs to a module
          """)
  void aPayloadThatIsRefusedLeavesTheKeyAsItWas(String hex, String error) {
    redis.run("SET k old");

    assertThat(error(restore("k", 0, RecordedFiles.sealed(ByteString.fromHex(hex)), "REPLACE")))
        .isEqualTo("ERR " + error);
    assertThat(redis.run("GET k")).isEqualTo(Reply.bulk(ByteString.copyFromUtf8("old")));
  }

  @Test
  void aValueAboveALimitIsRefused() {
    redis.limitCommandMemory(4 << 20);
    ByteString most = ByteString.copyFrom(new byte[RedisFixture.MAX_VALUE_BYTES]);
    ByteString tooLong = RdbPayload.write(out -> out.u8(0).string(most.concat(most)));
    ByteString tooMany =
        RdbPayload.write(out -> {
          out.u8(1).number(7);
          IntStream.range(0, 7).forEach(_ -> out.string(most));
        });

    assertThat(redis.run(restore("k", 0, RdbPayload.write(out -> out.u8(0).string(most)))))
        .isEqualTo(Reply.OK);
    assertThat(error(restore("n", 0, tooLong))).contains("more than 1,048,576 bytes");
    assertThat(error(restore("n", 0, tooMany))).contains("4 MiB");
    assertThat(redis.run("EXISTS n")).isEqualTo(Reply.integer(0));
  }

  @Test
  void aLargeRestoreCountsItsDecodedElements() {
    RedisFixture small = new RedisFixture();
    small.heapBytes = 32 << 20;
    ByteString payload =
        RdbPayload.write(out -> {
          out.u8(RdbCodes.LIST).number(700);
          for (int i = 0; i < 700; i++) {
            out.string(ByteString.copyFrom(new byte[10_000]));
          }
        });
    ByteString zero = ByteString.copyFromUtf8("0");
    List<ByteString> restore = List.of(ByteString.copyFromUtf8("RESTORE"), zero, zero, payload);
    assertThat(ReplyText.of(small.addBalancer().connect().run(restore))).contains("16 MiB");
    assertThat(small.run(restore)).isEqualTo(Reply.OK);
  }
}
