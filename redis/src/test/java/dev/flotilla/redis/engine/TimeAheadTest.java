package dev.flotilla.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Put;
import dev.flotilla.proto.kv.v1.ValueType;
import dev.flotilla.redis.dump.CollectionReader;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Commands take and give times of the wall clock, while groups are ahead by different amounts. */
class TimeAheadTest {
  private static final long DAY = 86_400_000;

  private final RedisFixture redis = new RedisFixture();
  private final List<String> keys =
      Stream.of(1, 2, 3).map(group -> redis.groups.keyIn(group, "k")).toList();
  private long deadline;

  @BeforeEach
  void correctTheClocksAfterAJump() {
    redis.advance(Duration.ofMillis(1_000 - redis.now() % 1_000));
    redis.groups.knowsAhead = true;
    redis.groups.aheadMillis[1] = DAY;
    redis.groups.aheadMillis[2] = 2 * DAY;
    deadline = redis.now() + 60_000;
  }

  private String run(String line) {
    return ReplyText.of(
        redis.run(line.replace("$MS", "" + deadline).replace("$S", "" + deadline / 1_000)));
  }

  /** The deadline is a minute away. A bar separates commands. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "SET $K v|EXPIREAT $K $S",
        "SET $K v|PEXPIREAT $K $MS",
        "SET $K v|EXPIRE $K 60",
        "SET $K v EXAT $S",
        "SET $K v PXAT $MS NX",
        "SET $K v EX 60",
        "SET $K v EX 60|SET $K w KEEPTTL|APPEND $K x",
        "SET $K v EX 30|EXPIREAT $K $S GT",
        "SET $K v|GETEX $K EXAT $S",
        "MSETEX 1 $K v PXAT $MS",
        "RPUSH $K a|EXPIREAT $K $S|RPUSH $K b",
        "SET other v EXAT $S|RENAME other $K",
        "SADD other a|EXPIREAT other $S|COPY other $K REPLACE",
        "EVAL \"redis.call('SET','$K','v','EXAT',$S)\" 0",
        "EVAL \"redis.call('SET','$K','v','EX',60) redis.call('APPEND','$K','x')\" 0",
        "MULTI|SET $K v|EXPIRE $K 60|EXEC",
        "MULTI|SET $K v EX 60|APPEND $K x|EXEC"
      })
  void aKeyExpiresOnTime(String script) {
    for (String key : keys) {
      Stream.of(script.replace("$K", key).split("\\|", -1)).forEach(this::run);
    }
    for (String key : keys) {
      assertThat(run("PEXPIRETIME " + key)).as(key).isEqualTo(":" + deadline);
      assertThat(run("TTL " + key)).isEqualTo(":60");
    }
    assertExpireAtTheDeadline();
  }

  private void assertExpireAtTheDeadline() {
    redis.advance(Duration.ofMillis(deadline - redis.now() - 1));
    assertThat(run("EXISTS " + String.join(" ", keys))).isEqualTo(":3");
    redis.advance(Duration.ofMillis(1));
    assertThat(run("EXISTS " + String.join(" ", keys))).isEqualTo(":0");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "HSET $K f v|HEXPIREAT $K $S FIELDS 1 f",
        "HSET $K f v|HEXPIRE $K 60 FIELDS 1 f",
        "HSET $K f v|HGETEX $K PXAT $MS FIELDS 1 f",
        "HSETEX $K EXAT $S FIELDS 1 f v",
        "HSETEX other EXAT $S FIELDS 1 f v|RENAME other $K",
        "HSETEX $K EXAT $S FIELDS 1 f v|RENAME $K other|RENAME other $K"
      })
  void aFieldExpiresOnTime(String script) {
    for (String key : keys) {
      Stream.of(script.replace("$K", key).split("\\|", -1)).forEach(this::run);
      assertThat(run("HPEXPIRETIME " + key + " FIELDS 1 f"))
          .as(key)
          .isEqualTo("[:" + deadline + "]");
      assertThat(run("HTTL " + key + " FIELDS 1 f")).isEqualTo("[:60]");
    }
    assertExpireAtTheDeadline();
  }

  @Test
  void aDumpHasTheWallClocksTimes() {
    run("HSETEX " + keys.getFirst() + " EXAT $S FIELDS 1 f v");
    Reply dump = redis.run("DUMP " + keys.getFirst());

    for (String key : keys) {
      List<ByteString> restore =
          List.of(
              ByteString.copyFromUtf8("RESTORE"),
              ByteString.copyFromUtf8(key),
              ByteString.copyFromUtf8("" + (deadline + 1_000)),
              ((Reply.Bulk) dump).value(),
              ByteString.copyFromUtf8("ABSTTL"),
              ByteString.copyFromUtf8("REPLACE"));
      assertThat(redis.run(restore)).isEqualTo(Reply.OK);
      assertThat(run("PTTL " + key)).isEqualTo(":61000");
      assertThat(redis.run("DUMP " + key)).isEqualTo(dump);
    }
    assertExpireAtTheDeadline();
  }

  @Test
  void importsAndExportsUseTheWallClock() {
    run("HSETEX " + keys.getLast() + " EXAT $S FIELDS 1 f v");
    Put.Builder put =
        Put.newBuilder()
            .setType(ValueType.VALUE_TYPE_HASH)
            .setValue(((KvAnswer.Committed) read(keys.getLast())).results().getFirst().getValue())
            .setExpiresAtMillis(deadline + 1_000)
            .setUnixTime(true);

    for (String key : keys) {
      call(new KvRequest.Write(Command.newBuilder().setPut(put.setKey(stored(key)))));
      CollectionReader reader =
          CollectionReader.open(this::call, stored(key), read(key)).orElseThrow();

      assertThat(reader.expiresAtMillis()).isEqualTo(deadline + 1_000);
      assertThat(((Element.Field) reader.next().getFirst()).expiresAtMillis()).isEqualTo(deadline);
    }
    assertExpireAtTheDeadline();
  }

  private static ByteString stored(String key) {
    return ByteString.copyFromUtf8("redis/0/" + key);
  }

  private KvAnswer read(String key) {
    return call(CollectionReader.request(stored(key)));
  }

  private KvAnswer call(KvRequest request) {
    CompletableFuture<KvAnswer> answer =
        redis.balancer().router.execute(request, CallOptions.DEFAULT);
    redis.loop.runUntil(answer::isDone);
    return answer.join();
  }

  @Test
  void streamsUseTheWallClock() {
    for (String key : keys) {
      assertThat(run("XADD " + key + " * f v")).isEqualTo(redis.now() + "-0");
      run("XGROUP CREATE " + key + " g 0");
      run("XREADGROUP GROUP g a STREAMS " + key + " >");
      run("XCLAIM %s g b 0 %d-0 TIME %d".formatted(key, redis.now(), redis.now() - 5_000));

      assertThat(run("XPENDING " + key + " g - + 1")).contains("b, :5000,");
    }
  }

  @Test
  void aPastTimeStillDeletes() {
    for (String key : keys) {
      run("SET " + key + " v");
      assertThat(run("PEXPIREAT " + key + " " + redis.now())).isEqualTo(":1");
      assertThat(run("EXISTS " + key)).isEqualTo(":0");
    }
  }
}
