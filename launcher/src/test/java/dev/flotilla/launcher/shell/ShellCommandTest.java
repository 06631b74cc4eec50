package dev.flotilla.launcher.shell;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.FlotillaClient;
import dev.flotilla.common.text.Durations;
import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.commands.CommandTree;
import dev.flotilla.launcher.exit.ExitCode;
import dev.flotilla.server.json.Json;
import dev.flotilla.system.cluster.SmallCluster;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jline.terminal.Size;
import org.jline.terminal.Terminal.Signal;
import org.jline.terminal.impl.ExternalTerminal;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the shell against a real cluster, with input from a pipe and from a terminal. */
@Tag("slow")
final class ShellCommandTest {
  @TempDir private static Path temp;
  private static SmallCluster cluster;

  private final CommandRun run = new CommandRun();

  @BeforeAll
  static void start() throws IOException {
    cluster = new SmallCluster(temp);
    for (String command : List.of("scan", "health")) {
      await(() -> new CommandRun().run(command, "-c", cluster.balancer) == ExitCode.DONE);
    }
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await().pollDelay(Duration.ZERO).atMost(Duration.ofMinutes(2)).until(condition);
  }

  @Test
  void getNamesTheEtcdKeyspaceOnlyIfThatHasTheKey() {
    try (FlotillaClient client = FlotillaClient.connect(cluster.node)) {
      client.keyspace().put("services/web", "8080");
    }
    for (String key : List.of("services/web", "services/", "absent")) {
      CommandRun get = new CommandRun();
      assertThat(get.run("get", key, "-c", cluster.balancer)).isEqualTo(ExitCode.NOT_FOUND);
      assertThat(get.err()).contains("There is no key " + key + ".");
      assertThat(get.err().contains("etcdctl get")).as(key).isEqualTo(key.equals("services/web"));
    }
  }

  private int pipe(String lines, String... options) {
    InputStream before = System.in;
    System.setIn(new ByteArrayInputStream(lines.getBytes(UTF_8)));
    try {
      return run.run(
          Stream.concat(Stream.of("shell", "-c", cluster.balancer), Stream.of(options))
              .toArray(String[]::new));
    } finally {
      System.setIn(before);
    }
  }

  private ShellSession session() {
    return new ShellSession(
        CommandTree::forCommand, run.terminal, Map.of("--cluster", cluster.balancer));
  }

  @Test
  void linesRunInOrderUntilExit() {
    String lines = "# a note\r\nset 'a key' \"grüße\"\n\nflotilla get a\\ key\nexit\nget none\n";

    assertThat(pipe(lines)).as(run::err).isZero();

    assertThat(run.outLines()).hasSize(2).endsWith("grüße");
  }

  @Test
  void theFirstFailureEndsAPipeWithItsExitCode() {
    assertThat(pipe("incr first\nget none\nincr first\n")).isEqualTo(ExitCode.NOT_FOUND);

    assertThat(run.outLines()).containsExactly("1");
    assertThat(run.err()).contains("There is no key none.", "Line 2 ended with exit code 3.");
  }

  @Test
  void withKeepGoingEveryLineRunsAndEachMistakeIsExplained() {
    String lines = "get none\ngett a\nget\nup\nlogs -f\nset a -\nbatch\nset a 'b\nincr after\n";

    assertThat(pipe(lines, "--keep-going")).isEqualTo(ExitCode.NOT_FOUND);

    assertThat(run.outLines()).containsExactly("1");
    assertThat(run.err())
        .containsSubsequence(
            "There is no command gett.",
            "See: help get",
            "flotilla up needs a process of its own.",
            "flotilla logs --follow needs a process of its own.",
            "the shell reads its commands from there",
            "the shell reads its commands from there",
            "Line 8 ended with exit code 2.");
  }

  @Test
  void theShellsOptionsAreDefaultsThatALineOverrides() {
    pipe("incr n\nincr n -o text\nget none\n", "-o", "json");

    assertThat(run.outLines().getFirst()).startsWith("{\"key\":\"n\"");
    assertThat(run.outLines().getLast()).isEqualTo("2");
    assertThat(run.err()).startsWith("{\"error\":");
  }

  @Test
  void helpAlsoExplainsWhatNeedsItsOwnProcess() {
    assertThat(pipe("help\nhelp backup create\n")).as(run::err).isZero();

    assertThat(run.out()).contains("Commands:", "Usage: flotilla backup create");
  }

  @Test
  void commandsOptionsValuesAndKeysAreCompleted() {
    pipe("set shop/1 a\nset shop/2 b\n");
    ShellCompleter completer = new ShellCompleter(session());

    assertThat(completer.candidates(List.of(), "s"))
        .contains("set", "scan")
        .doesNotContain("shell");
    assertThat(completer.candidates(List.of("help", "groups"), "w")).containsExactly("weight");
    assertThat(completer.candidates(List.of("set"), "--if"))
        .containsExactly("--if-absent", "--if-revision");
    assertThat(completer.candidates(List.of("get", "--consistency"), "s")).containsExactly("stale");
    assertThat(completer.candidates(List.of("set", "--ttl", "1s"), "sho"))
        .containsExactly("shop/1", "shop/2");
    assertThat(completer.candidates(List.of("set", "shop/1"), "sho")).as("a value").isEmpty();
  }

  @Test
  void aPartOfTheKeysDoesNotDecideWhatTabInserts() {
    pipe(
        IntStream.range(0, 100)
            .mapToObj(i -> "set many/a" + i + " v\n")
            .collect(Collectors.joining("", "set many/b v\n", "")));

    assertThat(new ShellCompleter(session()).candidates(List.of("get"), "many/"))
        .hasSize(101)
        .startsWith("many/");
  }

  @Test
  void tabCompletesCtrlCEndsACommandAndTheNextShellHasTheHistory() throws Exception {
    Path history = Prompt.historyFile(Map.of("HOME", temp.toString()));
    try (Typist typist = new Typist(history)) {
      typist.enter("set 'typed key' 'wow!!  \\n'");
      typist.enter("set two \\");
      typist.enter("lines");
      typist.enter("get two");
      typist.enter(" set secret hidden");
      typist.enter("watch");
      await(() -> run.err().contains("Watching"));
      typist.console.raise(Signal.INT);
      typist.enter("ge\ttyp\t");
    }
    assertThat(run.outLines()).contains("lines").endsWith("wow!!  \\n");
    assertThat(run.err()).doesNotContain("error");
    assertThat(history).content(UTF_8).contains("typed key").doesNotContain("hidden");
    assertThat(Files.getPosixFilePermissions(history.getParent()))
        .isEqualTo(PosixFilePermissions.fromString("rwx------"));

    try (Typist typist = new Typist(history)) {
      typist.enter("\u0010"); // Ctrl-P recalls the previous line
    }
    assertThat(run.outLines()).endsWith("wow!!  \\n", "wow!!  \\n");
  }

  @Test
  void theWordsOfOtherShellsWork() {
    String lines = "SET t 1\nttl t\nEXPIRE t 600\nttl t\nexpire t 2h\nTtl t -o json\ndel t\n";

    assertThat(pipe(lines + "ttl t\nexpire t 1m\nEXIT\nincr t\n", "--keep-going"))
        .as(run::err)
        .isEqualTo(ExitCode.NOT_FOUND);

    assertThat(run.outLines()).hasSize(7).endsWith("deleted");
    assertThat(run.outLines().get(1)).isEqualTo("none");
    assertThat(Durations.parse(run.outLines().get(3)))
        .isBetween(Duration.ofMinutes(1), Duration.ofMinutes(10));
    assertThat(Json.MAPPER.readTree(run.outLines().get(5)).path("expiresInMillis").asLong())
        .isBetween(3_600_000L, 7_200_000L);
    assertThat(run.err())
        .contains("Line 8 ended with exit code 3", "Line 9 ended with exit code 3");
  }

  @Test
  void aBackslashContinuesALineAndNoPartRunsAlone() {
    String lines =
        "set long \\\r\n  \"a\\\nb\" # c\\\nget long\nset p C:\\x \\\nincr p\nget p\nset q r\\";

    assertThat(pipe(lines, "--keep-going")).isEqualTo(ExitCode.USAGE);

    assertThat(run.outLines()).hasSize(2).endsWith("ab");
    assertThat(run.err()).contains("There is no key p.", "ends with a backslash");
  }

  @ParameterizedTest
  @ValueSource(strings = {"scan", "export", "delete --prefix", "delete"})
  void aPatternThatMatchesNothingGetsAHint(String command) {
    pipe("set acct/1 x\n" + command + " \"acct/*\"\n");

    assertThat(run.err()).contains("not a pattern", "prefix acct/.");
  }

  @Test
  void aStarThatBelongsToAKeyGetsNoHint() {
    assertThat(pipe("set star/* x\nscan star/*\nscan nothing/\ndelete --prefix star/*\n")).isZero();

    assertThat(run.err()).isEmpty();
  }

  @Test
  void aWatchOfAPatternGetsAHintAtOnce() throws InterruptedException {
    Thread watch = Thread.startVirtualThread(() -> session().run("watch --sharded acct/*"));
    await(() -> run.err().contains("Watching"));
    watch.interrupt();
    watch.join();

    assertThat(run.err()).contains("not a pattern");
  }

  /** Starts an interactive shell and types each line once its prompt has appeared. */
  private final class Typist implements AutoCloseable {
    /** JLine turns on bracketed paste before each prompt. */
    private static final Pattern READS_A_LINE = Pattern.compile("\\e\\[\\?2004h");

    private final ByteArrayOutputStream screen = new ByteArrayOutputStream();
    private final OutputStream keys;
    private final ExternalTerminal console;
    private final FutureTask<Boolean> shell;
    private int typed;

    Typist(Path history) throws IOException {
      Pipe pipe = Pipe.open();
      keys = Channels.newOutputStream(pipe.sink());
      console =
          new ExternalTerminal(
              "test", "xterm", Channels.newInputStream(pipe.source()), screen, UTF_8);
      console.setSize(Size.of(120, 40));
      Prompt prompt = new Prompt(session(), run.terminal, console, history);
      shell =
          new FutureTask<>(() -> {
            prompt.run();
            return true;
          });
      Thread.ofPlatform().daemon().start(shell);
    }

    void enter(String line) throws IOException {
      Awaitility.await()
          .atMost(Duration.ofMinutes(2))
          .until(
              () -> screen.toString(UTF_8),
              shown -> READS_A_LINE.matcher(shown).results().count() > typed);
      typed++;
      keys.write((line + "\r").getBytes(UTF_8));
    }

    @Override
    public void close() throws IOException {
      try (keys;
          console) {
        enter("exit");
        assertThat(shell).succeedsWithin(2, TimeUnit.MINUTES);
      }
    }
  }
}
