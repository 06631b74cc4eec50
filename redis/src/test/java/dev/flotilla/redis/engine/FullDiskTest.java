package dev.flotilla.redis.engine;

import static dev.flotilla.redis.engine.ScriptedCommands.textOf;
import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.RedisCommands;
import dev.flotilla.redis.engine.MemoryGroups.Trouble;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** On a full disk, commands that free space succeed, and commands that add data are rejected. */
final class FullDiskTest {
  private final RedisFixture redis = filled();

  FullDiskTest() {
    for (int group = 1; group <= MemoryGroups.COUNT; group++) {
      redis.groups.set(group, Trouble.DISK_FULL);
    }
  }

  private static RedisFixture filled() {
    RedisFixture redis = new RedisFixture();
    redis.pipeline(
        "RPUSH list a b c",
        "RPUSH long " + ("e".repeat(100) + " ").repeat(300),
        "HSET hash a 1 b 2",
        "SADD set a b",
        "ZADD zset 1 a 2 b",
        "XADD stream 1 a 1",
        "XADD stream 2 a 1",
        "XGROUP CREATE stream workers 0",
        "XREADGROUP GROUP workers ann COUNT 1 STREAMS stream >",
        "SET text 1 EX 100",
        """
        FUNCTION LOAD "#!lua name=jobs\\n\
        redis.register_function('take', function() return redis.call('lpop', 'list') end)\\n\
        redis.register_function('add', function() return redis.call('rpush', 'list', 'd') end)"\
        """);
    return redis;
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "LPOP list",
        "RPOP long 100",
        "BRPOP none list 1",
        "BLMPOP 1 1 list LEFT",
        "LTRIM long 5 250",
        "LREM list 1 b",
        "RPOPLPUSH list active",
        "BLMOVE list active LEFT RIGHT 1",
        "HDEL hash a",
        "SREM set a",
        "SMOVE set other a",
        "ZREM zset a",
        "BZPOPMIN zset 1",
        "ZREMRANGEBYSCORE zset 0 1",
        "XDEL stream 1",
        "XTRIM stream MAXLEN 1",
        "XREADGROUP GROUP workers new BLOCK 1 STREAMS stream >;XACK stream workers 1 2",
        "XCLAIM stream workers new 0 1;XAUTOCLAIM stream workers other 0 0",
        "XGROUP DELCONSUMER stream workers ann;XGROUP DESTROY stream workers",
        "EXPIRE list 10",
        "PERSIST text",
        "GETEX text EX 5",
        "GETDEL text",
        "RENAME hash other",
        "MOVE text 1",
        "SORT list ALPHA",
        "FCALL take 0",
        "FUNCTION DELETE jobs",
        "FUNCTION FLUSH",
        "WATCH text;MULTI;LPOP list;HDEL hash a;EXPIRE set 5;PUBLISH news 1;GET text;EXEC",
        "EVAL 'return 1' 0",
        "EVAL \"return redis.call('lpop', 'list')\" 0",
        "EVAL \"redis.call('hset', 'job', 'id', redis.call('rpoplpush', 'list', 'active'))\" 0",
        "EVAL \"#!lua flags=allow-oom\\nreturn redis.call('incr', 'text')\" 0"
      })
  void commandsThatNeedNoSpaceSucceedOnAFullDisk(String lines) {
    String[] commands = (lines + ";KEYS *;LLEN list;LLEN long;TTL list;HLEN hash").split(";");

    assertThat(redis.pipeline(commands))
        .doesNotHaveAnyElementsOfTypes(Reply.Failure.class)
        .isEqualTo(filled().pipeline(commands));
    assertThat(redis.groups.storedKeys("redis/script")).isZero();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "RPUSH list d",
        "LSET list 0 d",
        "COPY list other",
        "XGROUP CREATE stream other 0",
        "FCALL add 0",
        "FUNCTION LOAD \"#!lua name=a\\nredis.register_function('a', function() end)\"",
        "PUBLISH news 1",
        "MULTI;LPOP list;RPUSH list d;EXEC",
        "MULTI;EVAL \"redis.call('lpop', 'list')\" 0;SET a 1;EXEC",
        "MULTI;LPOP list;EVAL \"redis.call('set', 'a', 1)\" 0;EXEC",
        "EVAL \"redis.call('incr', 'id') redis.call('lpop', 'list')\" 0"
      })
  void commandsThatNeedSpaceAreRefusedWithOom(String lines) {
    assertThat(textOf(redis.pipeline(lines.split(";")).getLast())).startsWith("OOM");
    assertThat(redis.run("LRANGE list 0 -1"))
        .isEqualTo(Reply.array(bulk("a"), bulk("b"), bulk("c")));
  }

  @Test
  void aQueueDrainsWhileItsProducerIsRefused() {
    Client producer = redis.connect();
    producer.send("RPUSH list d", "RPUSH list e");

    List<Reply> replies = redis.pipeline("LPOP list", "RPUSH list f", "LPOP list", "LLEN list");

    assertThat(List.of(replies.get(0), replies.get(2), replies.get(3)))
        .containsExactly(bulk("a"), bulk("b"), integer(1));
    assertThat(producer.await()).hasSize(2).allMatch(reply -> textOf(reply).startsWith("OOM"));
  }

  @Test
  void aLoadedScriptReachesEveryBalancer() {
    String sha = ((Reply.Bulk) redis.run("SCRIPT LOAD 'return 1'")).value().toStringUtf8();
    RedisFixture.Client other = redis.addBalancer(RedisCommands.builder().build()).connect();

    assertThat(other.pipeline("SCRIPT EXISTS " + sha, "EVALSHA " + sha + " 0"))
        .containsExactly(Reply.array(Reply.ONE), Reply.ONE);
  }

  @Test
  void aScriptIsStoredOnceThereIsRoom() {
    String sha = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db";
    redis.run("EVAL 'return 1' 0");
    for (int group = 1; group <= MemoryGroups.COUNT; group++) {
      redis.groups.set(group, Trouble.NONE);
    }
    redis.advance(Duration.ofSeconds(1));

    assertThat(redis.pipeline("EVALSHA " + sha + " 0", "SCRIPT EXISTS " + sha))
        .containsExactly(Reply.ONE, Reply.array(Reply.ONE));
  }
}
