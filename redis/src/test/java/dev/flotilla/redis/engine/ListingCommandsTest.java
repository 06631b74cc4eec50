package dev.flotilla.redis.engine;

import static dev.flotilla.redis.engine.ScriptedCommands.textOf;
import static dev.flotilla.redis.resp.Reply.NULL;
import static dev.flotilla.redis.resp.Reply.OK;
import static dev.flotilla.redis.resp.Reply.array;
import static dev.flotilla.redis.resp.Reply.bulk;
import static dev.flotilla.redis.resp.Reply.integer;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.command.Errors;
import dev.flotilla.redis.engine.MemoryGroups.Trouble;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.resp.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class ListingCommandsTest {
  private static final int MAX_CURSORS = 2_048;

  private final RedisFixture redis = ScriptedCommands.fixture();

  private static List<String> names(Reply keys) {
    return ((Reply.Array) keys)
        .items().stream().map(key -> ((Reply.Bulk) key).value().toStringUtf8()).toList();
  }

  /** Scans to the end, using the clients round-robin. */
  private static List<String> scan(String options, Client... clients) {
    List<String> all = new ArrayList<>();
    String cursor = "0";
    int calls = 0;
    do {
      Reply reply = clients[calls++ % clients.length].run("SCAN " + cursor + " " + options);
      List<? extends Reply> page = ((Reply.Array) reply).items();
      cursor = ((Reply.Bulk) page.getFirst()).value().toStringUtf8();
      assertThat(Long.parseLong(cursor)).isBetween(0L, 1L << 53);
      all.addAll(names(page.getLast()));
    } while (!cursor.equals("0"));
    return all;
  }

  @Test
  void aCursorWorksAtEveryBalancerAndEachKeyComesOnce() {
    redis.pipeline("FILL k 250 0", "HSET hash f v", "SELECT 1", "SET other 1");
    Client[] clients = {redis.connect(), redis.addBalancer().connect()};
    assertThat(scan("", clients)).hasSize(251).doesNotHaveDuplicates();
    assertThat(scan("MATCH *49 COUNT 1", clients)).containsExactly("k149", "k249", "k49");
    assertThat(scan("TYPE HASH", clients)).containsExactly("hash");
    assertThat(scan("TYPE nothing", clients)).isEmpty();
  }

  @Test
  void aScriptThatDeletesWhatItScansIsRepeatedOnlyAFewTimes() {
    RedisFixture lua = new RedisFixture();
    lua.run("EVAL \"for i = 1, 2500 do redis.call('SET', 'k' .. i, 1) end\" 0");
    String script =
        """
        local cursor, deleted = 0, 0
        repeat
          local page = redis.call('SCAN', cursor, 'MATCH', 'k*')
          cursor = tonumber(page[1])
          deleted = deleted + redis.call('DEL', unpack(page[2]))
        until cursor == 0
        return deleted
        """;
    int before = lua.balancer().runs;
    assertThat(lua.call("EVAL", script, "0")).isEqualTo(integer(2500));
    assertThat(lua.balancer().runs - before).isLessThan(10);
    assertThat(lua.run("DBSIZE")).isEqualTo(integer(0));
  }

  private static String step(Client client, String cursor) {
    Reply next = ((Reply.Array) client.run("SCAN " + cursor)).items().getFirst();
    return ((Reply.Bulk) next).value().toStringUtf8();
  }

  @Test
  void aUsersOldestCursorsAreForgottenButNotThoseOfOthers() {
    redis.run("FILL k 101 0");
    Client ann = redis.connect();
    ann.rights = RedisFixture.reader("ann");
    Client other = redis.connect();
    String ofOther = step(other, "0");
    String oldest = step(ann, "0");
    String newest = oldest;
    for (int i = 0; i < MAX_CURSORS + 10; i++) {
      newest = step(ann, "0");
    }

    assertThat(redis.groups.storedKeys("redis/cursors/")).isBetween(1_000L, MAX_CURSORS + 1L);
    assertThat(textOf(ann.run("SCAN " + oldest))).isEqualTo("ERR invalid cursor");
    assertThat(step(ann, newest)).isEqualTo("0");
    assertThat(step(other, ofOther)).isEqualTo("0");
  }

  @Test
  void aSlowScanOutlastsTheFastOnesOfItsUser() {
    redis.run("FILL k 301 0");
    Client here = redis.connect();
    Client there = redis.addBalancer().connect();
    String slow = step(here, "0");
    for (int i = 0; i < MAX_CURSORS / 2 + 10; i++) {
      assertThat(scan("", here, there, here, here)).hasSize(301);
    }

    assertThat(redis.groups.storedKeys("redis/cursors/")).isLessThanOrEqualTo(2 * MAX_CURSORS);
    assertThat(step(here, slow)).isNotEqualTo("0");
  }

  @Test
  void aCursorLastsAnHourAndShowsNoOtherDatabase() {
    redis.run("FILL k 150 0");
    Reply first = ((Reply.Array) redis.run("SCAN 0")).items().getFirst();
    String next = "SCAN " + ((Reply.Bulk) first).value().toStringUtf8();
    assertThat(redis.pipeline("SELECT 1", next).getLast())
        .isEqualTo(array(bulk("0"), Reply.EMPTY_ARRAY));
    redis.advance(Duration.ofMinutes(61));
    assertThat(textOf(redis.run(next))).isEqualTo("ERR invalid cursor");
  }

  @Test
  void onFullDisksKeysCanStillBeScannedAndFlushed() {
    redis.run("FILL k 250 0");
    for (int group = 1; group <= MemoryGroups.COUNT; group++) {
      redis.groups.set(group, Trouble.DISK_FULL);
    }
    assertThat(scan("", redis.connect())).hasSize(250);
    assertThat(redis.pipeline("FLUSHDB", "DBSIZE")).containsExactly(OK, integer(0));
  }

  @Test
  void badArgumentsGetRedisErrors() {
    assertThat(textOf(redis.run("SCAN x"))).isEqualTo("ERR invalid cursor");
    assertThat(redis.run("SCAN -0")).isEqualTo(redis.run("SCAN 0"));
    assertThat(textOf(redis.run("SCAN 0 COUNT x"))).isEqualTo(Errors.NOT_AN_INTEGER);
    for (String line : List.of("SCAN 0 COUNT 0", "SCAN 0 MATCH", "SCAN 0 A B", "FLUSHDB NOW")) {
      assertThat(textOf(redis.run(line))).isEqualTo("ERR syntax error");
    }
  }

  @Test
  void keysAndDbsizeGoOverSeveralPagesAndLeaveOutExpiredKeys() {
    redis.pipeline("FILL k 1100 0", "SET gone 1 PX 5", "SET '' empty");
    redis.loop.advance(Duration.ofMillis(6));
    assertThat(redis.run("DBSIZE")).isEqualTo(integer(1101));
    assertThat(names(redis.run("KEYS *"))).hasSize(1101).contains("");
    assertThat(names(redis.run("KEYS k109?"))).hasSize(10);
  }

  @Test
  void flushdbEmptiesOneDatabaseAndFlushallAll() {
    String elements = String.join(" ", Collections.nCopies(100, "x".repeat(50)));
    redis.pipeline("RPUSH list " + elements, "SELECT 1", "SET a 1", "SELECT 10", "SET a 10");
    assertThat(redis.pipeline("SELECT 1", "FLUSHDB ASYNC", "GET a", "SELECT 10", "GET a"))
        .containsExactly(OK, OK, NULL, OK, bulk("10"));
    assertThat(redis.pipeline("FLUSHALL", "GET a", "SELECT 0", "DBSIZE"))
        .containsExactly(OK, NULL, OK, integer(0));
    assertThat(redis.storedParts()).isZero();
  }

  @Test
  void aMultiOrScriptListsItsOwnWrites() {
    redis.run("MSET a 1 b 2");
    assertThat(redis.run("CALLS 'DEL a' 'SET c 3' 'SET b 4' 'KEYS *' DBSIZE 'SCAN 0 MATCH c'"))
        .isEqualTo(
            array(
                integer(1),
                OK,
                OK,
                array(bulk("b"), bulk("c")),
                integer(2),
                array(bulk("0"), array(bulk("c")))));
    assertThat(redis.pipeline("MULTI", "SET d 1", "FLUSHDB", "SET e 1", "DBSIZE", "EXEC").getLast())
        .isEqualTo(array(OK, OK, OK, integer(1)));
    assertThat(names(redis.run("KEYS *"))).containsExactly("e");
  }
}
