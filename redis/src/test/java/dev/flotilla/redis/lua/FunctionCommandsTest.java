package dev.flotilla.redis.lua;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.RedisCommands;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.rdb.RdbPayload;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class FunctionCommandsTest {
  private final RedisFixture redis =
      new RedisFixture(RedisCommands.builder(/* maxScriptSteps= */ 10_000_000).build());

  private static String library(String name, String function, String body) {
    return "#!lua name=%s\nredis.register_function('%s', function(keys, args) %s end)"
        .formatted(name, function, body);
  }

  private String load(String code) {
    return ReplyText.of(redis.call("FUNCTION", "LOAD", "REPLACE", code));
  }

  private String run(String line) {
    return ReplyText.of(redis.run(line));
  }

  private RedisFixture.Client atAnotherBalancer() {
    return redis.addBalancer(RedisCommands.builder().build()).connect();
  }

  @Test
  void everyBalancerSeesAChangeAtOnce() {
    RedisFixture.Client other = atAnotherBalancer();
    load(library("shop", "price", "return 1"));
    assertThat(other.run("FCALL PRICE 0")).isEqualTo(Reply.ONE);

    load(library("shop", "price", "return 0"));
    assertThat(other.run("FCALL price 0")).isEqualTo(Reply.ZERO);

    run("FUNCTION DELETE shop");
    assertThat(ReplyText.of(other.run("FCALL price 0"))).isEqualTo("-ERR Function not found");
  }

  @Test
  void librariesOutlastScriptsAndKeys() {
    load(library("shop", "price", "return 1"));

    redis.pipeline("FLUSHALL", "SCRIPT FLUSH");
    redis.advance(Duration.ofDays(40));

    assertThat(atAnotherBalancer().run("FCALL price 0")).isEqualTo(Reply.ONE);
  }

  @Test
  void ofTwoLibrariesThatRaceForOneFunctionOneIsStored() {
    List<RedisFixture.Client> clients = List.of(redis.connect(), atAnotherBalancer());
    for (int i = 0; i < 2; i++) {
      String code = library("lib" + i, "price", "return " + i).replace("\n", "\\n");
      clients.get(i).send("FUNCTION LOAD \"" + code + "\"");
    }

    assertThat(clients.stream().map(client -> ReplyText.of(client.await().getFirst())))
        .containsOnlyOnce("-ERR Function price already exists");
    assertThat(run("FUNCTION STATS")).contains("libraries_count, :1, functions_count, :1");
  }

  @Test
  void aFailedChangeKeepsTheOldLibrary() {
    load(library("shop", "price", "return 1"));
    load(library("bank", "pay", "return 2"));

    assertThat(load(library("shop", "pay", "return 3"))).contains("Function pay already exists");
    assertThat(load("#!lua name=shop\nwhile true do end")).contains("FUNCTION LOAD timeout");
    assertThat(load("#!lua name=shop\nredis.call('set', 'a', 1)")).contains("variable 'call'");

    assertThat(run("FCALL price 0")).isEqualTo(":1");
  }

  @Test
  void aCallLeavesNothingForTheNext() {
    load(
        """
        #!lua name=a
        local calls = 0
        local loading = redis
        redis.register_function('count', function() calls = calls + 1 return calls end)
        redis.register_function('late', function() loading.register_function('b', tostring) end)
        redis.register_function('spin', function() redis.call('set', 'k', 1) while true do end end)
        """);

    assertThat(ReplyText.of(redis.pipeline("FCALL count 0", "FCALL count 0"))).containsOnly(":1");
    assertThat(run("FCALL late 0")).contains("can only be called on FUNCTION LOAD");
    assertThat(run("FCALL spin 0")).contains("had no effect");
    assertThat(run("GET k")).isEqualTo("nil");
  }

  @Test
  void aCallReadsItsLibraryTogetherWithItsKeys() {
    load(
        library(
            "shop", "price", "return redis.call('get', keys[1]) --" + "x".repeat(100_000) + "\n"));
    run("SET a 5");
    run("FCALL price 1 a");
    redis.balancer().runs = 0;
    redis.groups.answeredBytes = 0;

    assertThat(run("FCALL price 1 a")).isEqualTo("5");

    assertThat(redis.balancer().runs).isOne();
    assertThat(redis.groups.answeredBytes).isLessThan(10_000);
  }

  @Test
  void aUserOfSomeKeysMayCallButNotChangeALibrary() {
    load(library("shop", "store", "return redis.pcall('set', 'a', 1)"));
    ByteString payload = ((Reply.Bulk) redis.run("FUNCTION DUMP")).value();
    RedisFixture.Client reader = redis.connect();
    reader.rights = RedisFixture.reader("ann");

    assertThat(
            ReplyText.of(
                List.of(
                    reader.run("FCALL store 0"),
                    reader.call("FUNCTION", "LOAD", library("a", "a", "")),
                    reader.run(restore(payload, "FLUSH")),
                    reader.run("FUNCTION DELETE shop"),
                    reader.run("FUNCTION FLUSH"))))
        .allMatch(reply -> reply.startsWith("-NOPERM"));
    assertThat(ReplyText.of(reader.run("FUNCTION LIST"))).contains("store");
  }

  @Test
  void asManyLibrariesAsFitCanBeRestored() {
    String filling = "return 1 --" + "x".repeat(300_000) + "\n";
    for (int i = 0; i < 6; i++) {
      assertThat(load(library("lib" + i, "f" + i, filling))).isEqualTo("lib" + i);
    }
    assertThat(load(library("more", "more", filling))).contains("at most 2 MiB");
    ByteString payload = ((Reply.Bulk) redis.run("FUNCTION DUMP")).value();

    assertThat(redis.run(restore(payload, "FLUSH"))).isEqualTo(Reply.OK);

    assertThat(atAnotherBalancer().run("FCALL f5 0")).isEqualTo(Reply.ONE);
    assertThat(run("FUNCTION FLUSH")).isEqualTo("+OK");
    assertThat(redis.storedParts()).isZero();
  }

  @Test
  void aWrongPayloadFlushesNothing() {
    load(library("shop", "price", "return 1"));
    ByteString good = ByteString.copyFromUtf8(library("a", "a", ""));
    List<ByteString> payloads =
        List.of(
            good,
            RdbPayload.write(out -> out.u8(RdbPayload.OPCODE_FUNCTION2).u8(63)),
            RdbPayload.write(out -> out.u8(0).string(good)),
            RdbPayload.write(
                out -> out.u8(RdbPayload.OPCODE_FUNCTION2).string(good.substring(0, 20))),
            RdbPayload.write(out ->
                out.u8(RdbPayload.OPCODE_FUNCTION2)
                    .string(good)
                    .u8(RdbPayload.OPCODE_FUNCTION2)
                    .string(good)));

    for (ByteString payload : payloads) {
      assertThat(ReplyText.of(redis.run(restore(payload, "FLUSH"))))
          .startsWith("-ERR")
          .doesNotContain("internal");
    }

    assertThat(run("FCALL price 0")).isEqualTo(":1");
  }

  private static List<ByteString> restore(ByteString payload, String policy) {
    return List.of(
        ByteString.copyFromUtf8("FUNCTION"),
        ByteString.copyFromUtf8("RESTORE"),
        payload,
        ByteString.copyFromUtf8(policy));
  }
}
