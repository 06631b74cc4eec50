package dev.flotilla.transfer.live;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.transfer.resp.RedisEndpoint;
import dev.flotilla.transfer.resp.RedisLink;
import dev.flotilla.transfer.resp.RedisTls;
import dev.flotilla.transfer.resp.ScriptedRedis;
import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class LibraryCopierTest {
  @Test
  void targetThatHidesItsLibrariesKeepsThem() throws IOException {
    String library = ScriptedRedis.array("library_name", "lib", "library_code", "code");
    Map<String, String> answers =
        Map.of(
            "FUNCTION LOAD code", "-ERR Library 'lib' already exists\r\n",
            "FUNCTION LOAD REPLACE code", "+lib\r\n");
    try (ScriptedRedis source =
            new ScriptedRedis(
                command -> command.startsWith("FUNCTION") ? "*1\r\n" + library : "+OK\r\n");
        ScriptedRedis target =
            new ScriptedRedis(command -> answers.getOrDefault(command, "-NOPERM\r\n"));
        RedisEndpoint from = new RedisEndpoint(source.address(), RedisTls.DEFAULT);
        RedisLink into = new RedisLink(target.address(), RedisTls.DEFAULT, 100)) {
      assertThat(
              new LibraryCopier(/* replacesExisting= */ false)
                  .copy(
                      new RedisSource(from, new RedisScope(null, "", null)),
                      new SourceState(Map.of(), 0),
                      into,
                      /* shouldLoad= */ true))
          .containsExactly("the library lib: ERR Library 'lib' already exists");
    }
  }
}
