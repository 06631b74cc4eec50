package dev.flotilla.launcher.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.commands.CommandTree;
import dev.flotilla.launcher.terminal.Table;
import dev.flotilla.launcher.terminal.Terminal;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that users' text becomes neither a command nor a terminal's control sequence. */
final class HostileTextTest {
  private static final String CODES = "a\u001b[31m\u001b]0;b\u0007\u009b2J\r";
  private static final String ESCAPED = "a\\u001b[31m\\u001b]0;b\\u0007\\u009b2J\\r";

  private final ByteArrayOutputStream shown = new ByteArrayOutputStream();
  private final PrintStream stream = new PrintStream(shown, true, UTF_8);
  private final Terminal screen =
      new Terminal(stream, stream, /* interactive= */ true, /* colour= */ true);

  @TempDir Path temp;

  @ParameterizedTest
  @ValueSource(
      strings = {"user/$(touch ran) x", "it's `id`; *", "-o", "a\nb\u001b'\\", "~", "{a,b}"})
  void aPastedRemedyNamesTheKeyAndDoesNothingElse(String key) throws Exception {
    try (FakeBalancer balancer = new FakeBalancer()) {
      balancer.put(key, "1");
      CommandRun run = new CommandRun();
      run.run("cas", "-c", balancer.url(), "--", key, "7", "8");
      run.run("set", "-c", balancer.url(), "--if-absent", "--", key, "2");

      List<String> lines = run.err().lines().toList();
      assertThat(lines).hasSize(4);
      for (String advice : List.of(lines.get(1), lines.get(3))) {
        List<String> words = paste(advice.substring(advice.indexOf("flotilla get")));
        assertThat(words.getLast()).isEqualTo(key);
        assertThat(words.contains("--")).isEqualTo(key.startsWith("-"));
      }
      assertThat(temp).isEmptyDirectory();
    }
  }

  private List<String> paste(String command) throws Exception {
    String script = "flotilla() { printf '%s\\0' \"$@\"; }; " + command;
    Process bash = new ProcessBuilder("bash", "-c", script).directory(temp.toFile()).start();
    return List.of(new String(bash.getInputStream().readAllBytes(), UTF_8).split("\0", 0));
  }

  @Test
  void onlyTheTerminalsOwnColoursReachIt() {
    screen.line(screen.green("ok ") + CODES);
    screen.printErr(CODES);

    assertThat(shown.toString(UTF_8).lines())
        .containsExactly("\u001b[32mok \u001b[0m" + ESCAPED, ESCAPED);
  }

  @Test
  void aCellStaysInItsRow() {
    assertThat(new Table("A", "B").row("x\nroot", "y").lines(text -> text))
        .containsExactly("A        B", "x\\nroot  y");
  }

  @Test
  void aValueIsEscapedOnATerminalButNotInAPipe() {
    try (FakeBalancer balancer = new FakeBalancer()) {
      balancer.put("k", CODES);
      CommandTree.execute(screen, "get", "k", "-c", balancer.url());
      CommandRun pipe = new CommandRun();
      pipe.run("get", "k", "-c", balancer.url());

      assertThat(shown.toString(UTF_8)).isEqualTo(ESCAPED + "\n");
      assertThat(pipe.out()).isEqualTo(CODES + "\n");
    }
  }

  @Test
  void theParsersErrorsAreEscapedToo() {
    CommandTree.execute(screen, "get", "k", CODES);

    assertThat(shown.toString(UTF_8)).contains(ESCAPED);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "get k --cluster http://ann:hunter2@127.0.0.1:1",
        "get k --cluster ann:hunter2@127.0.0.1:1",
        "get k --cluster ann:hunter2@127.0.0.1",
        "get k --cluster redis://:hunter2@127.0.0.1:1",
        "get k --cluster http://ann:hunter2/x#@127.0.0.1:1",
        "stop --cluster http://ann:hunter2@127.0.0.1:1",
        "init --cluster http://ann:hunter2@127.0.0.1:1",
        "status http://ann:hunter2@127.0.0.1:1",
        "backup list s3://ann:hunter2@bucket/x",
        "backup list https://ann:hunter2@127.0.0.1:1/x"
      })
  void aPasswordInAnAddressIsNotRepeated(String command) {
    assertThat(CommandTree.execute(screen, command.split(" ", -1))).isEqualTo(2);
    assertThat(shown.toString(UTF_8)).isNotEmpty().doesNotContain("hunter2");
  }
}
