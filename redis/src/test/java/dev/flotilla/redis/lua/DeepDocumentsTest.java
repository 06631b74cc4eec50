package dev.flotilla.redis.lua;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.engine.RedisFixture;
import dev.flotilla.redis.engine.ReplyText;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The size of a stack frame varies between JVMs, so no reply may depend on the available stack
 * depth.
 */
class DeepDocumentsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          local t = {}; t[1] = t; return cjson.encode(t)                                  | excessive nesting (1001)
          local t = {}; t.a = t; return cjson.encode(t)                                   | excessive nesting (1001)
          return #cjson.encode(cjson.decode(('['):rep(1000) .. '1' .. (']'):rep(1000)))   | :2001
          return cjson.decode(('['):rep(1001))                                            | too many nested data structures (1001)
          return #cmsgpack.unpack(string.char(0x91):rep(999) .. string.char(1))           | :1
          return cmsgpack.unpack(string.char(0x81, 1):rep(2000))                          | 1000 levels in MessagePack
          """)
  void aDeepDocumentNeedsNoDeepStack(String script, String expected) throws Exception {
    RedisFixture redis = new RedisFixture();
    redis.call(
        "EVAL",
        "return cjson.encode(cjson.decode('[1]')) .. #cmsgpack.unpack(cmsgpack.pack({1}))",
        "0");
    FutureTask<String> reply =
        new FutureTask<>(() -> ReplyText.of(redis.call("EVAL", script, "0")));
    Thread.ofPlatform().stackSize(160 << 10).start(reply);
    assertThat(reply.get()).contains(expected);
  }
}
