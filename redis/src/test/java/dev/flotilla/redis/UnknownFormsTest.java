package dev.flotilla.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.common.level.Levels;
import dev.flotilla.kv.state.Messages;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.JournalPage;
import dev.flotilla.proto.kv.v1.PartEdit;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.QueryResult;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.redis.dump.CollectionPage;
import dev.flotilla.redis.dump.CollectionReader;
import dev.flotilla.redis.dump.DumpException;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that data in formats that a later release might write is rejected and left unchanged. */
class UnknownFormsTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("redis/0/k");

  private final RedisFixture redis = new RedisFixture();

  /**
   * Parses hex with placeholders: HEADER is a stream's 40-byte header, ID the 16 bytes of the id
   * 1-0, and GROUPS the additional trees of a stream with one consumer group.
   */
  private static ByteString hex(String spaced) {
    String digits =
        spaced
            .replace("GROUPS", "01 00 20 0167 1d 0000000001 ID ffffffffffffffff" + "0000".repeat(5))
            .replace("HEADER", "ID 0000000000000001" + "00".repeat(16))
            .replace("ID", "0000000000000001 0000000000000000")
            .replace(" ", "");
    return ByteString.copyFrom(HexFormat.of().parseHex(digits));
  }

  private KvAnswer send(KvRequest request) {
    CompletableFuture<KvAnswer> answer =
        redis.balancer().router.execute(request, CallOptions.DEFAULT);
    redis.loop.runUntil(answer::isDone);
    return answer.join();
  }

  /**
   * @param records the root, and after a slash the first part
   */
  private void store(String type, String records) {
    String[] bytes = records.split("/", -1);
    Put.Builder put =
        Put.newBuilder()
            .setKey(KEY)
            .setType(ValueType.valueOf("VALUE_TYPE_" + type))
            .setValue(hex(bytes[0]));
    if (bytes.length > 1) {
      put.addEdits(PartEdit.newBuilder().setNumber(1).setContent(hex(bytes[1])));
    }
    assertThat(send(new KvRequest.Txn(List.of(Command.newBuilder().setPut(put).build()))))
        .isInstanceOf(KvAnswer.Committed.class);
  }

  private long revision() {
    return ((KvAnswer.Committed) send(CollectionReader.request(KEY)))
        .results()
        .getFirst()
        .getChangeRevision();
  }

  private void assertRefused(String... commands) {
    long revision = revision();
    for (String command : commands) {
      List<String> replies = ReplyText.of(redis.pipeline("SET n 1", command, "INCR n"));
      assertThat(replies.get(1)).as(command).startsWith("-ERR").contains("later release");
      assertThat(replies.get(2)).as("the command after " + command).isEqualTo(":2");
    }
    assertThat(revision()).isEqualTo(revision);
    assertThat(ReplyText.of(redis.run("EXISTS other"))).isEqualTo(":0");
  }

  private void assertNotExported() {
    KvAnswer root = send(CollectionReader.request(KEY));
    assertThatThrownBy(() -> CollectionReader.open(this::send, KEY, root).orElseThrow().next())
        .isInstanceOf(DumpException.class)
        .hasMessageContaining("release");
    assertThatThrownBy(() -> CollectionPage.read(this::send, KEY, root, 0, 10))
        .isInstanceOf(DumpException.class)
        .hasMessageContaining("release");
  }

  private static String[] commandsOf(String type) {
    String own =
        switch (type) {
          case "LIST" -> "LRANGE k 0 -1;LSET k 0 x;RPUSH k x;LPOP k;BLPOP k 0";
          case "SET" -> "SMEMBERS k;SADD k x;SREM k a;SUNIONSTORE other k";
          case "HASH" -> "HGETALL k;HSET k a x;HDEL k a";
          case "ZSET" -> "ZRANGE k 0 -1;ZADD k 2 a;ZPOPMIN k;ZUNIONSTORE other 1 k";
          default -> "XRANGE k - +;XLEN k;XADD k * f v;XDEL k 1;XSETID k 9;XREAD STREAMS k 0";
        };
    return (own + ";COPY k other;RENAME k other").split(";", -1);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      textBlock =
          """
          another format,           LIST,   02 00 00 010000 00 03 000161
          a further tree,           STREAM, 01 28HEADER 00 010000 00 16 10ID 04 01660176 00 00
          a tree after the groups,  STREAM, 01 28HEADER 00 010000 00 00 GROUPS 00 00
          no group in their trees,  STREAM, 01 28HEADER 00 010000 00 00 01 0000 0000 0000 0000 0000 0000
          a longer header,          STREAM, 01 29HEADER07 00 010000 00 16 10ID 04 01660176
          a shorter header,         STREAM, 01 10ID 00 010000 00 16 10ID 04 01660176
          a header in a hash,       HASH,   01 0107 00 010000 00 04 01610131
          a longer seed,            HASH,   01 00 09010203040506070809 010000 00 04 01610131
          a key in a list,          LIST,   01 00 00 010000 00 04 0107 0161
          a value in a set,         SET,    01 00 00 010000 00 04 0161 0107
          a longer id,              STREAM, 01 28HEADER 00 010000 00 17 11ID07 04 01660176
          a longer score,           ZSET,   01 00 00 010000 00 0c 0161 093ff000000000000007 00 0b 09bff000000000000061 00
          more after a member,      ZSET,   01 00 00 010000 00 0b 0161 083ff0000000000000 00 0d 09bff000000000000061 020107
          a part of another format, LIST,   01 00 00 020100 01 1b 00 19 000000000001 0000000001 000000000003 0000000000000007 / 02 0000000000000007 00 000161
          a value in a set's part,  SET,    01 00 080102030405060708 020100 01 1b 00 19 000000000001 0000000001 000000000004 0000000000000007 / 01 0000000000000007 00 01610107
          """,
      quoteCharacter = '"')
  void aCollectionOfAnUnknownFormIsOnlyDeletedOrReplaced(String form, String type, String records) {
    store(type, records);
    assertRefused(commandsOf(type));
    assertNotExported();

    assertThat(ReplyText.of(redis.run("DEL k"))).as(form).isEqualTo(":1");
    store(type, records);
    assertThat(ReplyText.of(redis.pipeline("SET k v", "GET k"))).containsExactly("+OK", "v");
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      textBlock =
          """
          a field without a value, STREAM, XRANGE k - +,  01 28HEADER 00 010000 00 18 10ID 06 016601760167
          bytes after the fields,  STREAM, XINFO STREAM k, 01 28HEADER 00 010000 00 17 10ID 05 0166017607
          no fields,               STREAM, XREAD STREAMS k 0, 01 28HEADER 00 010000 00 12 10ID 00
          another mark of a score, ZSET,   ZPOPMIN k,     01 00 00 010000 00 0b 0161 083ff0000000000000 00 0c 09bff000000000000061 0102
          a score that is NaN,     ZSET,   ZPOPMIN k,     01 00 00 010000 00 0b 0161 087ff8000000000000 00 0b 09fff800000000000061 00
          """)
  void anElementOfAnUnknownFormIsNotRead(String form, String type, String command, String root) {
    store(type, root);
    assertRefused(command);
    assertNotExported();
    assertThat(ReplyText.of(redis.run("DEL k"))).as(form).isEqualTo(":1");
  }

  @Test
  void consumerGroupsExtendTheOldStreamFormatAndRemovingThemRestoresIt() {
    String older = "01 28HEADER 00 010000 00 16 10ID 04 01660176";
    redis.level = Levels.MINIMUM;
    RedisFixture.Client client = redis.addBalancer().connect();
    client.pipeline("XADD k 1 f v", "XGROUP CREATE k g 1");
    assertThat(root()).isEqualTo(hex(older + "GROUPS"));

    client.pipeline("XCLAIM k g c 0 1 FORCE", "XGROUP DESTROY k g");
    assertThat(root()).isEqualTo(hex(older));
  }

  @Test
  void aStreamHasItsSeedWhereTheOldFormatAllowsOne() {
    redis.run("XADD k 1 f v");
    String seed = HexFormat.of().formatHex(root().substring(43, 51).toByteArray());

    assertThat(root()).isEqualTo(hex("01 28HEADER 08" + seed + "010000 00 16 10ID 04 01660176"));
  }

  @Test
  void fieldExpiriesUseANewFormatAndRemovingThemRestoresTheOldOne() {
    redis.pipeline("HSET k a 1 b 2", "HPEXPIREAT k " + 0x200_0000_0000L + " FIELDS 1 b");
    String none = "0000000000000000";
    assertThat(root())
        .isEqualTo(
            hex(
                "02 30"
                    + none.repeat(2)
                    + "0000020000000000"
                    + none.repeat(3)
                    + "01 00 00 010000 00 04 01610131"
                    + "00 00 0c 0162 09 32 8000020000000000 00 0b 09 8000020000000000 62 00"));
    redis.run("HPERSIST k FIELDS 1 b");
    assertThat(root()).isEqualTo(hex("01 00 00 010000 00 08 01610131 01620132"));
  }

  private ByteString root() {
    return ((KvAnswer.Committed) send(CollectionReader.request(KEY)))
        .results()
        .getFirst()
        .getValue();
  }

  @Test
  void aKeyOfAnUnknownTypeIsListedAndDeletedButNotRead() {
    redis.addBalancer().connect().run("HSET k f v");
    redis.groups.queryResults = UnknownFormsTest::withHashesAsAnUnknownType;
    redis.groups.journalPages =
        page -> {
          JournalPage.Builder later = page.toBuilder();
          later.getRecordsBuilderList().stream()
              .filter(record -> record.getType() == ValueType.VALUE_TYPE_HASH)
              .forEach(record -> record.setTypeValue(17));
          return later.build();
        };

    assertRefused(
        "GET k",
        "MGET k",
        "APPEND k x",
        "TYPE k",
        "HSET k f x",
        "BLPOP k 0",
        "ZUNIONSTORE other 1 k",
        "MEMORY USAGE k",
        "RENAME k other",
        "MOVE k 1",
        "EVAL \"return redis.call('HGET', 'k', 'f')\" 0");
    assertNotExported();
    assertThat(ReplyText.of(redis.pipeline("KEYS k*", "EXPIRE k 100", "TTL k", "EXISTS k")))
        .containsExactly("[k]", ":1", ":100", ":1");
    assertThat(ReplyText.of(redis.pipeline("DEL k", "SET k v", "GET k")))
        .containsExactly(":1", "+OK", "v");
  }

  private static byte[] withHashesAsAnUnknownType(byte[] bytes) {
    int unknown = 17;
    QueryResult.Builder result = Messages.parse(QueryResult.parser(), bytes).toBuilder();
    if (result.getType() == ValueType.VALUE_TYPE_HASH) {
      result.setTypeValue(unknown);
    }
    result.getKeysBuilderList().stream()
        .filter(key -> key.getType() == ValueType.VALUE_TYPE_HASH)
        .forEach(key -> key.setTypeValue(unknown));
    if (result.hasEvaluated()) {
      result.getEvaluatedBuilder().getResultsBuilderList().stream()
          .filter(read -> read.getType() == ValueType.VALUE_TYPE_HASH)
          .forEach(read -> read.setTypeValue(unknown));
    }
    return result.build().toByteArray();
  }
}
