package dev.flotilla.redis.engine;

import static dev.flotilla.redis.resp.Reply.NULL_ARRAY;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.level.Levels;
import dev.flotilla.common.operation.CommandOperation;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.redis.engine.MemoryGroups.Trouble;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** WATCH of an absent key notices that the key was created, even if it is gone again. */
class WatchAbsentKeyTest {
  private final RedisFixture redis = new RedisFixture();
  private final Client client = redis.connect();
  private final Client other = redis.addBalancer().connect();

  private Reply exec(String command) {
    return client.pipeline("MULTI", command, "EXEC").getLast();
  }

  /** A bar separates round trips, and a semicolon the commands of a pipeline. */
  private static void run(Client connection, String script) {
    for (String trip : script.split("\\|", -1)) {
      assertThat(connection.pipeline(trip.split(";", -1)))
          .noneMatch(Reply.Failure.class::isInstance);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SET {t}w 1|DEL {t}w",
        "SET {t}w 1;DEL {t}w",
        "RPUSH {t}w 1;LPOP {t}w",
        "MULTI;SADD {t}w 1;SREM {t}w 1;EXEC",
        "MULTI;SET a 1;SET b 1;SET c 1;INCR {t}w;DEL {t}w;EXEC",
        "EVAL \"redis.call('SET','{t}w',1) redis.call('DEL','{t}w')\" 0",
        "MSET a 1 b 1 c 1 {t}w 1|DEL a b c {t}w",
        "SET a 1|RENAME a {t}w|RENAME {t}w a",
        "SET {t}w 1|FLUSHALL",
        "MULTI;SET {t}w 1;FLUSHDB;EXEC",
        "SET {t}w 1 PX 10",
        "HSETEX {t}w PX 10 FIELDS 1 f v",
        "SET {t}w 1|DEL {t}w|WATCH {t}w|UNWATCH"
      })
  void aCreationAbortsTheExec(String script) {
    for (Client writer : List.of(other, redis.connect(), client)) {
      for (String command : List.of("SET {t}w 2", "INCR n", "GET {t}w", "GET n")) {
        client.run("WATCH {t}w");
        if (writer.equals(client) && (script.contains("MULTI") || script.contains("WATCH"))) {
          continue; // these would end its watch
        }
        run(writer, script);
        redis.advance(Duration.ofMillis(20));
        assertThat(exec(command)).as(command).isEqualTo(NULL_ARRAY);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SET {t}x 1|DEL {t}x",
        "INCR {t}x|DEL {t}w|LPOP {t}w|EXPIRE {t}w 1|SET {t}w 1 XX|SINTERSTORE {t}w none",
        "INCR {t}x|FLUSHALL",
        "INCR {t}x|MULTI;FLUSHDB;INCR {t}x;EXEC",
        "INCR {t}x|WATCH {t}w|MULTI;INCR {t}x;EXEC"
      })
  void nothingElseDoes(String script) {
    for (String command : List.of("INCR n", "GET {t}w", "SET {t}w 2")) {
      client.run("WATCH {t}w");
      run(other, script);
      redis.advance(Duration.ofSeconds(1));
      assertThat(exec(command)).as(command).isInstanceOf(Reply.Array.class);
    }
  }

  @Test
  void aCreationBetweenTheReadAndTheCommitOfTheExecAbortsIt() {
    List<Runnable> held = new ArrayList<>();
    redis.balancer().scripts = held::add;
    client.run("WATCH w");
    client.send("MULTI", "EVAL \"redis.call('SET',KEYS[1],1)\" 1 a", "EXEC");
    redis.loop.runUntil(() -> !held.isEmpty());
    redis.balancer().scripts = redis.loop;
    run(other, "SET w 1|DEL w");
    held.getFirst().run();

    assertThat(client.await().getLast()).isEqualTo(NULL_ARRAY);
  }

  @Test
  void largeTransactionsCreateAndCheckToo() {
    redis.groups.recording = true;
    client.run("WATCH {t}w");
    // A listing makes a transaction run as a large one.
    run(other, "MULTI;KEYS x*;INCR {t}w;DEL {t}w;EXEC");
    assertThat(client.pipeline("MULTI", "KEYS x*", "INCR n", "EXEC").getLast())
        .isEqualTo(NULL_ARRAY);

    client.run("WATCH {t}w");
    assertThat(client.pipeline("MULTI", "KEYS x*", "INCR {t}w", "EXEC").getLast())
        .isEqualTo(Reply.array(Reply.EMPTY_ARRAY, Reply.ONE));
    assertThat(redis.groups.commands).anyMatch(Command::hasLargeStep);
  }

  @Test
  void aKeyWithAFreshMarkIsWatchedWithoutACommit() {
    redis.groups.recording = true;
    client.run("WATCH w");
    assertThat(redis.groups.commands).singleElement().matches(Command::hasMarkAbsent);

    run(other, "WATCH w|UNWATCH|WATCH w");

    assertThat(redis.groups.commands).hasSize(1);
  }

  @Test
  void aFullDiskOrQuotaDoesNotStopAWatch() {
    redis.run("MSET {t}a 1 {t}b 1");
    redis.groups.setQuota("redis/0/", 60_000);
    IntStream.rangeClosed(1, MemoryGroups.COUNT)
        .forEach(group -> redis.groups.set(group, Trouble.DISK_FULL));

    assertThat(client.run("WATCH {t}v {t}w")).isEqualTo(Reply.OK);
    other.run("DEL {t}a");

    assertThat(exec("DEL {t}b")).isEqualTo(Reply.array(Reply.ONE));
  }

  @Test
  void eachOfManyKeysIsMarked() {
    String watch =
        "WATCH " + String.join(" ", IntStream.range(0, 1_100).mapToObj(i -> "{t}" + i).toList());
    client.run(watch);
    other.run("INCR {t}x");
    assertThat(exec("INCR n")).isEqualTo(Reply.array(Reply.ONE));

    client.run(watch);
    run(other, "SET {t}1099 1|DEL {t}1099");
    assertThat(exec("INCR n")).isEqualTo(NULL_ARRAY);
  }

  @Test
  void nothingNewIsSentBeforeTheUpgradeIsFinalized() {
    redis.level = Levels.MINIMUM;
    Client old = redis.addBalancer().connect();
    redis.groups.recording = true;

    run(old, "WATCH w|RPUSH q 1;LPOP q|SET r 1;DEL r");

    assertThat(old.pipeline("MULTI", "SET w 1", "EXEC").getLast()).isEqualTo(Reply.array(Reply.OK));
    assertThat(redis.groups.commands)
        .allMatch(command -> CommandOperation.of(command).level(command) == Levels.MINIMUM);
  }
}
