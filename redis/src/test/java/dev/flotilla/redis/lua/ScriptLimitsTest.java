package dev.flotilla.redis.lua;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.RedisCommands;
import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.RedisFixture.Client;
import dev.flotilla.redis.engine.ReplyText;
import dev.flotilla.redis.resp.Reply;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A script that loops, recurses or allocates ends at a limit, even under pcall, without effect. */
@Tag("slow")
final class ScriptLimitsTest {
  private static final String STEPS = "10000000 steps";
  private static final String MEMORY = "64 MiB";
  private static final String LARGE = "local s = ('a'):rep(2^20); ";

  private RedisFixture redis =
      new RedisFixture(RedisCommands.builder(/* maxScriptSteps= */ 10_000_000).build());
  private RedisFixture.Client client = redis.connect();

  @ParameterizedTest
  @ValueSource(
      strings = {
        "while true do end",
        "local function f() return f() end; f()",
        "while true do pcall(error) end",
        "while true do redis.call('get', 'absent') end",
        "while true do xpcall(function() local t; t.x = 1 end, error) end",
        "local c = coroutine.wrap(function() while true do coroutine.yield() end end); while true do c() end",
        "('a'):rep(40):find(('a*'):rep(40) .. 'b')",
        "while true do loadstring('return 1') end",
        "while true do loadstring(('a,'):rep(50000) .. 'a = 1') end",
        "while true do local x = 1e308 .. '' end",
        "while true do local x = ('%.99f'):format(5e-324) end",
        "table.insert({}, -2^31, 1)",
        "local t = {}; for i = 1, 1e5 do table.insert(t, 1, i) end",
        "local t = {}; for i = 1, 1e5 do t[i] = -i end; while true do table.sort(t) end",
        "local t = {}; for i = 1, 1e5 do t[i] = i end; for i = 1, 1e5 do t[i] = nil end; while true do next(t) end",
        "local t = {}; for i = 1, 16 do t = {t, t, t, t} end; cmsgpack.pack(t)",
        "local j = cjson.new(); j.encode_sparse_array(false, 0); j.encode({[2^30] = 1})",
        "local t = {}; for i = 0, 2^15 do local k = ''; for b = 0, 15 do k = k .. (bit.band(i, 2^b) > 0 and 'Aa' or 'BB') end; t[k] = 1 end",
        LARGE + "s:find(s:sub(2^19) .. 'b', 1, true)",
        LARGE + "s:find('.-b')",
        LARGE + "s:find('%bab')",
        LARGE + "s:find('[' .. s .. ']b')",
        LARGE + "local t = s:upper():lower(); while s == t do end",
        LARGE + "local t = {[s:upper():lower()] = 1}; while t[s] do end",
        LARGE + "while true do redis.sha1hex(s) end",
        LARGE + "while true do tonumber(s) end",
        LARGE + "while true do pcall(error, s) end"
      })
  void endlessWorkEnds(String script) {
    assertEndsAt(STEPS, script);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "local s = 'a'; while true do s = s .. s end",
        "('a'):rep(2^31 - 1)",
        "local t = {}; while true do t = {t} end",
        "local f; while true do local g = f; f = function() return g end end",
        LARGE
            + "local t = {}; for i = 1, 100 do t[i] = s end; struct.pack(('c0'):rep(100), unpack(t))",
        "local function f(...) f(...) end; f(unpack({}, 1, 7000))",
        LARGE + "local t = {}; for i = 1, 100 do t[i] = s .. i end",
        LARGE + "local t = {}; for i = 1, 100 do t[i] = s end; table.concat(t)",
        LARGE + "local t = {}; for i = 1, 100 do t[i] = s end; cmsgpack.pack(t)",
        LARGE + "local t = {}; for i = 1, 100 do t[i] = s:gmatch(s .. i) end",
        LARGE
            + "local t = {}; for i = 1, 100 do t[i] = coroutine.wrap(function() local x = s .. i; coroutine.yield() end); t[i]() end",
        LARGE
            + "local t = {}; for i = 1, 100 do pcall(function() local x, y = s .. i, 1; t[i] = function() return y end; error() end) end",
        LARGE + "s:gsub('.', {a = s})",
        LARGE + "local function f(c) return c == 'a' and s or ('aab'):gsub('.', f) end; f()",
        LARGE + "load(function() return s end)",
        "cjson.decode('[' .. ('[],'):rep(2^20) .. '1]')"
      })
  void growingMemoryEnds(String script) {
    redis = new RedisFixture();
    redis.limitCommandMemory(64 << 20);
    client = redis.connect();
    assertThat(error("redis.call('set', 'written', 1); " + script)).contains(MEMORY, "-Xmx");
    assertThat(redis.run("EXISTS written")).isEqualTo(Reply.ZERO);
  }

  @Test
  void aScriptThatNeedsMoreMemoryRunsAsALargeJob() {
    String script = LARGE + "local t = {}; for i = 1, %d do t[i] = s .. i end; return #t";
    assertThat(redis.call("EVAL", script.formatted(100), "0")).isEqualTo(Reply.integer(100));
    assertThat(error("redis.call('set', 'written', 1); " + script.formatted(200)))
        .contains("192 MiB", "-Xmx");
    assertThat(redis.run("EXISTS written")).isEqualTo(Reply.ZERO);
  }

  @Test
  void theBytesThatCommandsReadCostSteps() {
    redis.call("SET", "big", "a".repeat(1 << 20));
    assertEndsAt(STEPS, "for i = 1, 1000 do redis.call('bitcount', 'big') end");
  }

  @Test
  void aUserMayLoadALimitedNumberOfScripts() {
    client.run("MULTI");
    for (int i = 0; i < 100_000; i++) {
      client.send("SCRIPT LOAD 'return " + i + "'");
    }
    client.await();
    assertThat(((Reply.Array) client.run("EXEC")).items()).hasOnlyElementsOfType(Reply.Bulk.class);

    assertThat(ReplyText.of(client.run("SCRIPT LOAD 'return -1'")))
        .contains("at most 100000 scripts");
    assertThat(client.run("SCRIPT LOAD 'return 1'")).isInstanceOf(Reply.Bulk.class);
    Client other = redis.connect();
    other.rights = RedisFixture.reader("other");
    assertThat(other.run("SCRIPT LOAD 'return -2'")).isInstanceOf(Reply.Bulk.class);
    client.run("SCRIPT FLUSH");
    assertThat(client.run("SCRIPT LOAD 'return -1'")).isInstanceOf(Reply.Bulk.class);
  }

  @Test
  void argumentsAreNotHeldTwice() {
    String script =
        "local n = #table.remove(ARGV); for _, v in pairs(ARGV) do n = n + #v end; return n";
    List<ByteString> words = new ArrayList<>();
    Stream.of("EVAL", script, "0").map(ByteString::copyFromUtf8).forEach(words::add);
    words.addAll(Collections.nCopies(100, ByteString.copyFrom(new byte[1 << 20])));
    assertThat(redis.run(words)).isEqualTo(Reply.integer(100 << 20));
  }

  @Test
  void recursionEnds() {
    assertEndsAt("20000 nested calls", "local function f() f() end; f()");
    String nested = "200 nested calls through libraries or metamethods";
    assertEndsAt(nested, "local function f() pcall(f) end; f()");
    assertEndsAt(nested, "local function f() coroutine.wrap(f)() end; f()");
    assertEndsAt(nested, "local function f() table.sort({1, 2}, f) end; f()");
    assertEndsAt(nested, "local function f() ('a'):gsub('a', f) end; f()");
    assertEndsAt(nested, "return setmetatable({}, {__index = function(t) return t.x end}).x");
    assertEndsAt("400 repetitions and captures in a pattern", "(''):find(('a*'):rep(1e5))");
    assertEndsAt("1000 levels in MessagePack", "cmsgpack.unpack(('\\145'):rep(1e5))");
  }

  @Test
  void aReplyCountsAsMemory() {
    redis.limitCommandMemory(64 << 20);
    client = redis.connect();
    assertThat(error(LARGE + "local t = {}; for i = 1, 100 do t[i] = s end; return t"))
        .contains(MEMORY);
    assertThat(error("local t = {}; t[1] = t; t[2] = t; return t")).contains(MEMORY);
  }

  @Test
  void garbageDoesNotCount() {
    String script = "local s = ''; for i = 1, 6000 do s = s .. '0123456789' end; return #s";
    assertThat(redis.call("EVAL", script, "0")).isEqualTo(Reply.integer(60_000));
  }

  @Test
  void aLargeBitmapCanBeCounted() {
    String script =
        "redis.call('set', 'b', ('\\7'):rep(2^20)); return {redis.call('bitcount', 'b'),"
            + " redis.call('bitcount', 'b', 7, 8 * 100 + 5, 'bit')}";
    assertThat(redis.call("EVAL", script, "0"))
        .isEqualTo(Reply.array(Reply.integer(3 << 20), Reply.integer(1 + 3 * 99 + 1)));
  }

  @Test
  void theCompilerHasLimits() {
    assertThat(error(" ".repeat((1 << 20) + 1))).contains("more than 1048576 bytes");
    assertThat(error("return {" + "1,".repeat(125_000) + "}")).contains("more than 250000 tokens");
    assertThat(error("return a" + " or a".repeat(5001))).contains("more than 5000 of 'and', 'or'");
    assertThat(error("return " + "(".repeat(100_000))).contains("too many syntax levels");
    assertThat(error("do ".repeat(100_000))).contains("too many syntax levels");
    assertThat(error("local a ".repeat(201))).contains("more than 200 local variables");
    assertThat(error("a,".repeat(100_000) + "a = 1")).contains("too complex");
  }

  private void assertEndsAt(String limit, String script) {
    assertThat(error("redis.call('set', 'written', 1); pcall(function() " + script + " end)"))
        .startsWith("ERR the script passed the limit of " + limit + " and had no effect.");
    assertThat(redis.run("EXISTS written")).isEqualTo(Reply.ZERO);
  }

  private String error(String script) {
    Reply reply = client.call("EVAL", script, "0");
    assertThat(reply).isInstanceOf(Reply.Failure.class);
    return ((Reply.Failure) reply).text().toStringUtf8();
  }
}
