package dev.flotilla.redis.lua;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.memory.Account;
import dev.flotilla.memory.MemoryPlan;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.redis.RedisCommands;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.lua.library.ScriptText;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyPermissions;
import dev.flotilla.redis.view.KeyType;
import java.time.Duration;
import java.util.Locale;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ScriptCommandsTest {
  private static final String INCREMENT = "return redis.call('incr', KEYS[1])";
  private static final String SHA = sha(INCREMENT);
  private static final Reply NO_SCRIPT =
      Reply.error("NOSCRIPT No matching script. Please use EVAL.");

  private final RedisFixture redis = new RedisFixture(table());

  @Test
  void aScriptIsToldTheAnnouncedRelease() {
    assertThat(redis.call("EVAL", "return {redis.REDIS_VERSION, redis.REDIS_VERSION_NUM}", "0"))
        .isEqualTo(Reply.array(Reply.bulk("7.4.0"), Reply.integer(459_776)));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "BLPOP l 0",
        "BRPOP l 0",
        "BLMOVE l m LEFT LEFT 0",
        "BRPOPLPUSH l m 0",
        "BZPOPMIN z 0",
        "BZPOPMAX z 0"
      })
  void aBlockingCommandInAScriptTakesWhatIsThereAndDoesNotWait(String command) {
    String line = "EVAL|return redis.call(unpack(ARGV)) and 1 or 0|0|" + command.replace(' ', '|');
    redis.pipeline("RPUSH l a", "ZADD z 1 a");
    assertThat(redis.call(line.split("\\|"))).isEqualTo(Reply.ONE);
    assertThat(redis.call(line.split("\\|"))).isEqualTo(Reply.ZERO);
  }

  @Test
  void aStreamReadWithBlockInAScriptTakesWhatIsThereAndDoesNotWait() {
    redis.pipeline("XADD s 1 f v", "XGROUP CREATE s g 0");
    String call = "EVAL 'return redis.call(unpack(ARGV))' 0 ";
    String group = call + "XREADGROUP GROUP g c BLOCK 0 STREAMS s >";

    assertThat(ReplyText.of(redis.pipeline(call + "XREAD BLOCK 0 STREAMS s 0", group, group)))
        .containsExactly("[[s, [[1-0, [f, v]]]]]", "[[s, [[1-0, [f, v]]]]]", "nil");
  }

  /** The texts are those of Redis 8.8. */
  @ParameterizedTest
  @CsvSource({
    "1 / 10, 0.1",
    "1727222400.123, 1727222400.123",
    "1727222400.1234567, 1.7272224001234567e+9",
    "0.87006, 0.8700599999999999",
    "1e17, 100000000000000000",
    "2^63, 9223372036854776000",
    "-1e-5, -0.00001",
    "-1 / math.huge, 0",
    "-1 / 0, -inf"
  })
  void aNumberIsPassedToACommandAsRedisWritesIt(String number, String text) {
    String script = "redis.call('set', 'k', " + number + ") return redis.call('get', 'k')";
    assertThat(redis.call("EVAL", script, "0")).isEqualTo(Reply.bulk(text));
  }

  @Test
  void valkeysNameOfTheLibraryWorksInScriptsAndFunctions() {
    assertThat(redis.call("EVAL", "return server.call('incr', 'n')", "0")).isEqualTo(Reply.ONE);
    redis.call(
        "FUNCTION",
        "LOAD",
        "#!lua name=a\nserver.register_function('f', function() return server.call('incr', 'n') end)");
    assertThat(redis.run("FCALL f 0")).isEqualTo(Reply.integer(2));
  }

  @Test
  void theLibraryOsHasOnlyAClock() {
    String clock = "assert(next(os) == 'clock' and not next(os, 'clock')) return os.clock() * 1000";
    long before = ((Reply.Int) redis.call("EVAL", clock, "0")).value();
    redis.advance(Duration.ofSeconds(2));
    assertThat(((Reply.Int) redis.call("EVAL", clock, "0")).value() - before)
        .isBetween(1999L, 2100L);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "local s = '' for i = 1, 12000 do s = s .. '123456789,' end return #s / 10",
        "local n = 0 for i = 1, 6e6 do n = n + 1 end return n / 500",
        "local function f(n) return n == 0 and 0 or 1 + f(n - 1) end return f(12000)"
      })
  void whatRedisDoesInAFractionOfASecondIsWithinTheLimit(String script) {
    assertThat(redis.call("EVAL", script, "0")).isEqualTo(Reply.integer(12_000));
  }

  @Test
  void aScriptGivenToOneBalancerRunsAtAnother() {
    RedisFixture.Client other = newBalancer();
    assertThat(other.call("EVALSHA", SHA, "1", "n")).isEqualTo(NO_SCRIPT);
    assertThat(redis.call("EVAL", INCREMENT, "1", "n")).isEqualTo(Reply.ONE);
    assertThat(other.call("EVALSHA", SHA.toUpperCase(Locale.ROOT), "1", "n"))
        .isEqualTo(Reply.integer(2));

    assertThat(redis.call("SCRIPT", "LOAD", "return 7")).isEqualTo(Reply.bulk(sha("return 7")));
    assertThat(other.call("SCRIPT", "EXISTS", sha("return 7"), sha("return 8"), "x"))
        .isEqualTo(Reply.array(Reply.ONE, Reply.ZERO, Reply.ZERO));
    assertThat(other.call("EVALSHA_RO", sha("return 7"), "0")).isEqualTo(Reply.integer(7));
  }

  @Test
  void scriptFlushDoesNotWaitAtTheOnlyBalancer() {
    long start = redis.now();
    assertThat(redis.run("SCRIPT FLUSH")).isEqualTo(Reply.OK);
    assertThat(redis.now() - start).isLessThan(ScriptStore.TRUST_MILLIS);
  }

  @ParameterizedTest
  @ValueSource(strings = {"SCRIPT FLUSH ASYNC", "MULTI;SCRIPT FLUSH;EXEC"})
  void noBalancerRunsAScriptAfterTheReplyOfItsFlush(String flush) {
    RedisFixture.Client other = newBalancer();
    redis.call("SCRIPT", "LOAD", INCREMENT);
    redis.advance(Duration.ofSeconds(1));
    redis.call("EVALSHA", SHA, "1", "n");
    other.call("EVALSHA", SHA, "1", "n");

    assertThat(redis.pipeline(flush.split(";")).getLast()).isIn(Reply.OK, Reply.array(Reply.OK));
    assertThat(redis.call("EVALSHA", SHA, "1", "n")).isEqualTo(NO_SCRIPT);
    assertThat(other.call("SCRIPT", "EXISTS", SHA)).isEqualTo(Reply.array(Reply.ZERO));
    assertThat(other.call("EVALSHA", SHA, "1", "n")).isEqualTo(NO_SCRIPT);

    other.call("EVAL", INCREMENT, "1", "n");
    assertThat(redis.call("EVALSHA", SHA, "1", "n")).isEqualTo(Reply.integer(4));
  }

  @Test
  void unusedScriptsOfEvalExpireAndOthersStay() {
    redis.call("EVAL", "return 'generated'", "0");
    redis.call("SCRIPT", "LOAD", "return 'loaded'");
    redis.call("EVAL", INCREMENT, "1", "n");
    redis.call("EVALSHA", SHA, "1", "n");
    redis.advance(Duration.ofDays(13));
    assertThat(redis.run("RECORD " + sha("return 'generated'"))).isNotEqualTo(Reply.NULL);
    redis.advance(Duration.ofDays(2));
    assertThat(redis.run("RECORD " + sha("return 'generated'"))).isEqualTo(Reply.NULL);

    for (int i = 0; i < 3; i++) {
      redis.advance(Duration.ofDays(12));
      assertThat(newBalancer().call("EVALSHA", SHA, "1", "n")).isEqualTo(Reply.integer(3 + i));
    }
    assertThat(redis.run("RECORD " + sha("return 'loaded'"))).isEqualTo(Reply.NULL);
    assertThat(newBalancer().call("EVALSHA", sha("return 'loaded'"), "0"))
        .isEqualTo(Reply.bulk("loaded"));
  }

  @Test
  void aFlushByThePreviousReleaseEndsLoadedScriptsToo() {
    redis.call("SCRIPT", "LOAD", INCREMENT);
    redis.call("RECORD", "generation", "--0123456789abcdef\n");
    assertThat(newBalancer().call("EVALSHA", SHA, "1", "n")).isEqualTo(NO_SCRIPT);

    redis.call("SCRIPT", "LOAD", "return 7");
    redis.advance(Duration.ofDays(400));

    assertThat(redis.call("SCRIPT", "EXISTS", SHA, sha("return 7")))
        .isEqualTo(Reply.array(Reply.ZERO, Reply.ONE));
  }

  @Test
  void aBalancerStoresAnExpiredScriptAgain() {
    redis.call("EVAL", INCREMENT, "1", "n");
    redis.advance(Duration.ofDays(400));
    assertThat(newBalancer().call("EVALSHA", SHA, "1", "n")).isEqualTo(NO_SCRIPT);
    assertThat(redis.call("EVALSHA", SHA, "1", "n")).isEqualTo(Reply.integer(2));
    assertThat(newBalancer().call("EVALSHA", SHA, "1", "n")).isEqualTo(Reply.integer(3));
  }

  @Test
  void aBusyScriptRunsOnceForEachCall() {
    redis.call("SCRIPT", "LOAD", INCREMENT);
    redis.advance(Duration.ofSeconds(1));
    redis.call("EVALSHA", SHA, "1", "n");
    int runs = redis.balancer().runs;
    redis.call("EVALSHA", SHA, "1", "n");
    redis.call("EVAL", INCREMENT, "1", "n");
    assertThat(redis.balancer().runs - runs).isEqualTo(2);
  }

  @Test
  void aScriptIsStoredAlthoughItsBatchRunsSeveralTimes() {
    String eval = "EVAL \"" + INCREMENT + "\" 1 n";
    String chain = "EVAL \"redis.call('get', 'k' .. (redis.call('get', 'link') or ''))\" 0";
    redis.run("SET link 1");
    redis.pipeline(eval, eval, chain);
    assertThat(newBalancer().call("EVALSHA", SHA, "1", "n")).isEqualTo(Reply.integer(3));
  }

  @Test
  void aRecordWithAnotherTextIsNotRun() {
    redis.call("EVAL", INCREMENT, "1", "other");
    String record = ((Reply.Bulk) redis.run("RECORD " + SHA)).value().toStringUtf8();
    redis.call("RECORD", SHA, record.replace("incr", "decr"));
    assertThat(newBalancer().call("EVALSHA", SHA, "1", "n")).isEqualTo(NO_SCRIPT);
    redis.call("SCRIPT", "LOAD", INCREMENT);
    assertThat(newBalancer().call("EVALSHA", SHA, "1", "n")).isEqualTo(Reply.ONE);
  }

  @Test
  void aCallerWithOnePrefixUsesScriptsOnlyOnItsKeys() {
    RedisFixture.Client tenant = redis.connect();
    tenant.rights = only("redis/0/mine:");
    redis.run("SET secret 1");
    assertThat(tenant.call("SCRIPT", "LOAD", INCREMENT)).isEqualTo(Reply.bulk(SHA));
    assertThat(tenant.call("EVALSHA", SHA, "1", "mine:n")).isEqualTo(Reply.ONE);
    assertThat(error(tenant.call("EVAL", "return redis.call('get', 'secret')", "0")))
        .startsWith("NOPERM");
    String check = "return {redis.acl_check_cmd('get', 'mine:a'), redis.acl_check_cmd('get', 'a')}";
    assertThat(tenant.call("EVAL", check, "0")).isEqualTo(Reply.array(Reply.ONE, Reply.NULL));
    assertThat(error(tenant.run("SCRIPT FLUSH"))).startsWith("NOPERM");
    assertThat(redis.call("SCRIPT", "EXISTS", SHA)).isEqualTo(Reply.array(Reply.ONE));
  }

  @Test
  void scriptsWorkInsideMulti() {
    String call = "EVALSHA " + SHA + " 1 n";
    String load = "SCRIPT LOAD \"" + INCREMENT + "\"";
    assertThat(redis.pipeline("MULTI", load, call, "GET n", "SCRIPT FLUSH", call, "EXEC").getLast())
        .isEqualTo(Reply.array(Reply.bulk(SHA), Reply.ONE, Reply.bulk("1"), Reply.OK, NO_SCRIPT));
  }

  @Test
  void writesBeforeAnErrorStay() {
    assertThat(error(redis.call("EVAL", "redis.call('set', 'a', 1); error('late')", "0")))
        .startsWith("ERR user_script:1: late script: ");
    assertThat(redis.run("GET a")).isEqualTo(Reply.bulk("1"));
  }

  @Test
  void speculativeRunsOnUnfetchedKeysLeaveNoWrites() {
    redis.run("MSET first second second third third end");
    String script =
        """
        local key = 'first'
        while key ~= 'end' do
          local found = redis.call('get', key)
          if found then key = found else redis.call('incr', 'misses') end
        end
        return key
        """;
    assertThat(redis.call("EVAL", script, "0")).isEqualTo(Reply.bulk("end"));
    assertThat(redis.run("GET misses")).isEqualTo(Reply.NULL);
  }

  @Test
  void aRepeatedRunDrawsTheSameNumbersAndTheNextCallOthers() {
    String script = "local k = math.random() .. tostring({}); redis.call('incr', k); return k";
    Reply first = redis.call("EVAL", script, "0");
    assertThat(redis.call("EVAL", script, "0")).isInstanceOf(Reply.Bulk.class).isNotEqualTo(first);
  }

  @Test
  void noScriptChangesWhatAnotherSees() {
    for (String change :
        new String[] {
          "getmetatable('').__index = {}",
          "getmetatable('').__index.len = nil",
          "rawset(string, 'len', 1)",
          "setmetatable(redis, {})",
          "table.insert(cjson, 1)",
          "_G.x = 1"
        }) {
      assertThat(error(redis.call("EVAL", change, "0"))).contains("readonly table");
    }
    String settings = "cjson.encode_number_precision(1); redis.setresp(3); KEYS.x = 1";
    assertThat(redis.call("EVAL", settings, "0")).isEqualTo(Reply.NULL);
    assertThat(redis.call("EVAL", "return {cjson.encode(1.25), true, KEYS.x}", "0"))
        .isEqualTo(Reply.array(Reply.bulk("1.25"), Reply.ONE));
  }

  @Test
  void wrongCallsAreRefused() {
    assertThat(error(redis.call("EVAL_RO", INCREMENT, "1", "n")))
        .startsWith("ERR Write commands are not allowed from read-only scripts.");
    assertThat(error(redis.call("EVAL_RO", "#!lua\nreturn 1", "0"))).contains("write flag");
    assertThat(error(redis.run("EVAL 'return 1' -1"))).contains("can't be negative");
    assertThat(error(redis.run("EVAL 'return 1' 2 a"))).contains("can't be greater");
    assertThat(error(redis.run("SCRIPT FLUSH NOW"))).contains("SYNC|ASYNC");
    assertThat(error(redis.run("SCRIPT LOAD 'return +'"))).startsWith("ERR Error compiling");
    assertThat(redis.run("EVALSHA short 0")).isEqualTo(NO_SCRIPT);
    assertThat(error(redis.call("SCRIPT", "LOAD", " ".repeat(RedisFixture.MAX_VALUE_BYTES))))
        .contains("limits.value-bytes");
  }

  @Test
  void theCacheStaysWithinItsShareAndKeepsWhatIsUsed() {
    MemoryPool memory = new MemoryPool(MemoryPlan.SMALLEST);
    long bytes = MemoryPlan.SMALLEST.limit(Account.SCRIPT_CACHE) / 10;
    ScriptCache<Integer> cache = new ScriptCache<>(memory, Runnable::run, _ -> bytes);
    cache.put("used", 0);
    for (int i = 0; i < 100; i++) {
      assertThat(cache.get("used")).isNotNull();
      cache.put("once " + i, i);
    }
    long kept = 1 + IntStream.range(0, 100).filter(i -> cache.get("once " + i) != null).count();
    assertThat(kept).isBetween(2L, 10L);
    assertThat(memory.usedBytes(Account.SCRIPT_CACHE)).isEqualTo(kept * bytes);
  }

  /** Connects to a new balancer, which shares the groups but has an empty script cache. */
  private RedisFixture.Client newBalancer() {
    return redis.addBalancer(table()).connect();
  }

  /**
   * Returns the command table plus RECORD, a test command that reads or replaces a stored script.
   */
  private static CommandTable table() {
    CommandTable.Builder table = RedisCommands.builder();
    table
        .define("RECORD sha [text]", "")
        .runs((context, arguments) -> {
          ByteString key = ByteString.copyFromUtf8("scripts/").concat(arguments.get(1));
          if (arguments.size() == 3) {
            context.internalKeys().put(key, KeyType.STRING, arguments.get(2), 0);
          }
          Item item = context.internalKeys().get(key);
          return Reply.bulk(item == null ? null : item.value());
        });
    return table.build();
  }

  private static String sha(String source) {
    return ScriptText.sha1(ByteString.copyFromUtf8(source));
  }

  private static String error(Reply reply) {
    assertThat(reply).isInstanceOf(Reply.Failure.class);
    return ((Reply.Failure) reply).text().toStringUtf8();
  }

  private static KeyPermissions only(String prefix) {
    return new KeyPermissions() {
      @Override
      public boolean mayRead(ByteString key) {
        return key.toStringUtf8().startsWith(prefix);
      }

      @Override
      public boolean mayRead(KeyInterval keys) {
        return false;
      }

      @Override
      public boolean mayWrite(ByteString key) {
        return mayRead(key);
      }

      @Override
      public boolean mayWrite(KeyInterval keys) {
        return false;
      }
    };
  }
}
