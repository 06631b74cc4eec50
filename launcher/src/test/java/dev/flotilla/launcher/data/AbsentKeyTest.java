package dev.flotilla.launcher.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.commands.CommandTree;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.launcher.terminal.Terminal;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class AbsentKeyTest {
  private static final String HINT = "The keys of Redis's database 0 begin with redis/0/.";

  private final FakeBalancer balancer = new FakeBalancer();

  @AfterEach
  void close() {
    balancer.close();
  }

  /** Returns standard error. */
  private String getAtATerminal(String key, String format) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream err = new PrintStream(bytes, true, StandardCharsets.UTF_8);
    Terminal terminal = new Terminal(new CommandRun().terminal.out(), err, true, false);
    assertThat(
            CommandTree.forCommand(terminal, "get")
                .setErr(new PrintWriter(err, true, StandardCharsets.UTF_8))
                .execute("get", key, "-o", format, "-c", balancer.url()))
        .isEqualTo(ExitCode.NOT_FOUND);
    return bytes.toString(StandardCharsets.UTF_8);
  }

  @Test
  void aTerminalGetsAHintAboutTheRedisPrefixIfTheClusterHasRedisKeys() {
    assertThat(getAtATerminal("bull:id", "text")).doesNotContain(HINT);

    balancer.put("redis/0/bull:id", "1");

    assertThat(getAtATerminal("bull:id", "text")).contains("There is no key bull:id.", HINT);
    assertThat(getAtATerminal("redis/0/other", "text")).doesNotContain(HINT);
    assertThat(getAtATerminal("bull:id", "json")).doesNotContain(HINT);
  }

  @Test
  void withoutATerminalAnAbsentKeyTriggersNoListRequest() {
    balancer.put("redis/0/bull:id", "1");

    assertThat(new CommandRun().run("get", "bull:id", "-c", balancer.url()))
        .isEqualTo(ExitCode.NOT_FOUND);
    assertThat(balancer.requests).noneMatch(request -> request.contains("/v1/kv?"));
  }
}
