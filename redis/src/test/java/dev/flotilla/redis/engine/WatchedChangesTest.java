package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Touch;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.LargeJobOptions;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which writes make an EXEC fail. The expectations are those of Redis 7.4. */
class WatchedChangesTest {
  private static final String STREAM =
      "XADD s 1 a b;XADD s 2 a b;XGROUP CREATE s g 0;XREADGROUP GROUP g c COUNT 1 STREAMS s >";

  private final RedisFixture redis = new RedisFixture();
  private Client watcher = redis.connect();

  private void run(String commands) {
    assertThat(redis.pipeline(commands.split(";")))
        .doesNotHaveAnyElementsOfTypes(Reply.Failure.class);
  }

  /** Returns whether the change aborts an EXEC, both before its batch and within it. */
  private boolean aborts(String setup, String change) {
    run(setup);
    watcher.run("WATCH s");
    run(change);
    Reply after = watcher.pipeline("MULTI", "MSET x 1 y 1 z 1", "EXEC").getLast();

    run("FLUSHALL;" + setup);
    watcher.pipeline("WATCH s", "MULTI", "MSET x 1 y 1 z 1");
    redis.connect().send(change.split(";"));
    assertThat(watcher.run("EXEC")).as("directly after the change").isEqualTo(after);
    return after.equals(Reply.NULL_ARRAY);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "XGROUP CREATE s h 0",
        "XGROUP SETID s g 0",
        "XGROUP DESTROY s g",
        "XGROUP CREATECONSUMER s g d",
        "XGROUP DELCONSUMER s g c",
        "XREADGROUP GROUP g c STREAMS s >",
        "XACK s g 1",
        "XCLAIM s g d 0 1;XAUTOCLAIM s g e 0 0",
        "XSETID s 9 ENTRIESADDED 7",
        "XTRIM s MAXLEN 5;XDEL s 7;PERSIST s"
      })
  void aStreamWhoseEntriesStayIsUnchanged(String change) {
    assertThat(aborts(STREAM, change)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "XADD s 3 a b;XACK s g 1",
        "XACK s g 1;XDEL s 1",
        "XTRIM s MAXLEN 1",
        "XADD s 3 a b;XDEL s 3",
        "EXPIRE s 100",
        "EXPIRE s 100;PERSIST s;XACK s g 1",
        "RENAME s t;RENAME t s",
        "COPY s t;COPY t s REPLACE",
        "MOVE s 1;SELECT 1;MOVE s 0;SELECT 0",
        "DEL s;" + STREAM,
        "SET s text"
      })
  void aStreamHasChangedEvenIfItIsAsBefore(String change) {
    assertThat(aborts(STREAM, change)).isTrue();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          XGROUP CREATE s g 0 MKSTREAM | DEL s;XGROUP CREATE s g 0 MKSTREAM | true
          XADD s MAXLEN 0 1 a b | XADD s MAXLEN 0 2 a b;XSETID s 1 ENTRIESADDED 1 | true
          SET s 1 | SET s 1 | true
          SET s 1 | APPEND s "" | true
          SET s 1 | SETRANGE s 0 1 | true
          SET s 1 | INCRBY s 0 | true
          SET s 1 | SET s 2 NX;SETRANGE s 0 "";GETEX s;GETEX s PERSIST;RENAME s s | false
          SET s 1 | SETBIT s 0 0 | false
          SET s 1 | BITFIELD s SET u1 0 0;BITFIELD s INCRBY u1 0 0 | false
          HSET s a 1 | HSET s a 1 | true
          HSET s a 1 | HINCRBY s a 0 | true
          HSET s a 1 | HDEL s b;HSETNX s a 2;HPERSIST s FIELDS 1 a | false
          SADD s a | SADD s a;SREM s b;SMOVE s s a;SPOP s 0;SMOVE s t b | false
          ZADD s 1 a | ZADD s 1 a;ZINCRBY s 0 a;ZREM s b;ZREMRANGEBYSCORE s 5 6;ZPOPMIN s 0 | false
          RPUSH s a | LTRIM s 0 -1 | true
          RPUSH s a | LSET s 0 a | true
          RPUSH s a | RPOPLPUSH s s | true
          RPUSH s a | LREM s 0 b;LPOP s 0;LINSERT s BEFORE x y | false
          PFADD s a | PFMERGE s | true
          PFADD s a | PFADD s a | false
          """)
  void aWriteThatLeavesTheContentCountsAsInRedis(String setup, String change, boolean aborts) {
    assertThat(aborts(setup, change)).isEqualTo(aborts);
  }

  @Test
  void anExpiryThatAnotherProtocolSetsChangesAStream() {
    run(STREAM);
    watcher.run("WATCH s");
    Touch.Builder touch =
        Touch.newBuilder().setKey(ByteString.copyFromUtf8("redis/0/s")).setTtlMillis(100_000);
    CompletableFuture<KvAnswer> touched =
        redis
            .balancer()
            .router
            .execute(
                new KvRequest.Write(Command.newBuilder().setTouch(touch)), CallOptions.DEFAULT);
    redis.loop.runUntil(touched::isDone);

    assertThat(watcher.pipeline("MULTI", "SET x 1", "EXEC").getLast()).isEqualTo(Reply.NULL_ARRAY);
  }

  @Test
  void aLargeMultiWatchesAStreamWithManyPagesInTheSameWay() {
    redis.largeJobs = new LargeJobOptions(2, 2);
    watcher = redis.addBalancer().connect();
    run(STREAM + (";XADD s * a " + "v".repeat(1_000)).repeat(100));
    for (String change : new String[] {"XREADGROUP GROUP g c STREAMS s >", "XDEL s 2"}) {
      watcher.run("WATCH s");
      run(change);

      assertThat(watcher.pipeline("MULTI", "MSET x 1 y 1 z 1", "EXEC").getLast())
          .isEqualTo(change.startsWith("XDEL") ? Reply.NULL_ARRAY : Reply.array(Reply.OK));
    }
  }
}
