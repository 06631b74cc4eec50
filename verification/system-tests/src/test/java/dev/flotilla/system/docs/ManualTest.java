package dev.flotilla.system.docs;

import static dev.flotilla.system.docs.MarkdownPage.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.commands.CommandTree;
import dev.flotilla.testing.Checkout;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/** Each command of the manual is run by {@link ManualIT}, or has a note that says why it is not. */
final class ManualTest {
  /**
   * The port option of the second cluster, which {@link ManualIT} starts in the directory {@code
   * restored}.
   */
  static final String SECOND_PORT = "--base-port 9080";

  private static final Pattern PROGRAM =
      Pattern.compile(
          "(?s)((flotilla|curl|etcdctl|redis-cli|echo|printf|export|source) |\\w+=(\\S+$|\\$\\(curl )).*");

  /** Matches commands that would reach outside the test's clusters and directory, or never exit. */
  private static final Pattern ELSEWHERE =
      Pattern.compile(
          String.join(
              "|",
              "://",
              "\\d+\\.\\d+\\.\\d+\\.\\d+",
              "-\\S+[ =]\\S+:\\d{2,5}\\b",
              "[ =>](/(?!dev/null)|~|\\.\\./)",
              "\\b(sudo|ssh|docker|systemctl)\\b",
              "^(?!flotilla cert).* (-c|--cluster|--data-dir) (?!cluster\\.yaml|restored\\b)",
              "\\bcurl (?!.*(LOCAL|\\$\\{?kv))",
              "\\bredis-cli (?!-u LOCAL)",
              "&$",
              "flotilla (up|demo|balancer|bench|simulate|backup run)\\b",
              "flotilla start\\b(?!.* --data-dir restored " + SECOND_PORT + ")",
              "flotilla stop\\b(?! --cluster restored)",
              "flotilla watch(-cluster)?( |$)(?!.*--count)"));

  private static final Pattern REASON_NOT_TO_RUN =
      Pattern.compile(
          "it (is the build itself|needs (Kubernetes|systemd as the machine's init|an image"
              + " registry))([,;].*)?");

  private static final Pattern OPTION = Pattern.compile("(?<=[ '])--[a-z][a-z0-9-]*");

  /** Options that locate a cluster. Each test chooses its own, so they are not compared. */
  private static final Set<String> PLACES = Set.of("--cluster", "--data-dir", "--base-port");

  /** A command that the start script handles, so the parser does not know it. */
  private static final String REHEARSE = "rehearse";

  private static final CommandLine FLOTILLA = CommandTree.of(new CommandRun().terminal);

  private final List<MarkdownPage> pages = MarkdownPage.manual();
  private final List<ManualNote> notes = ManualNote.all();
  private final List<ManualCommand> commands =
      pages.stream().flatMap(page -> ManualCommand.of(page).stream()).toList();

  ManualTest() throws IOException {}

  /**
   * Returns whether a command needs only the cluster of {@code flotilla up} and a working
   * directory.
   */
  static boolean isLocal(ManualCommand command) {
    String text =
        command
            .line()
            .replaceAll(
                "(http://|redis://)?127\\.0\\.0\\.1[: ](8080|8081|2379|6379|7001)\\b", "LOCAL");
    return PROGRAM.matcher(text).matches() && !ELSEWHERE.matcher(text).find();
  }

  private Stream<ManualCommand> toRun() {
    return commands.stream().filter(command -> ManualNote.of(command, notes).isEmpty());
  }

  private List<ManualCommand> noted(String kind) {
    return commands.stream()
        .filter(command ->
            ManualNote.of(command, notes).filter(note -> note.kind().equals(kind)).isPresent())
        .toList();
  }

  private ManualNote note(ManualCommand command) {
    return ManualNote.of(command, notes).orElseThrow();
  }

  @Test
  void eachCommandIsRunOrHasANote() {
    assertThat(toRun()).hasSizeGreaterThan(100);
    assertThat(toRun().filter(command -> !isLocal(command)))
        .as("commands that need a line in " + ManualNote.FILE)
        .isEmpty();
    assertThat(notes.stream().filter(note -> commands.stream().noneMatch(note::isAbout)))
        .as("notes without a command")
        .isEmpty();
    assertThat(noted("not run"))
        .filteredOn(command -> !REASON_NOT_TO_RUN.matcher(note(command).argument()).matches())
        .as("commands that a test could run")
        .isEmpty();
  }

  @Test
  void aTestThatCoversACommandHasItsNameAndOptions() throws IOException {
    Map<String, Path> files = testFiles();
    assertThat(notes)
        .filteredOn(note -> note.kind().endsWith(" by"))
        .allSatisfy(note -> assertThat(note.files()).isNotEmpty().isSubsetOf(files.keySet()));

    for (ManualCommand command : noted("covered by")) {
      StringBuilder source = new StringBuilder();
      for (String file : note(command).files()) {
        source.append(Files.readString(files.get(file)));
      }
      // Arguments in a row become one string, in Java and in a pom.
      String joined =
          source
              .toString()
              .replaceAll("</?argument>", "\"")
              .replaceAll("\",?\\s+\"", " ")
              .concat(note(command).argument().replaceFirst(".*?(without|$)", ""));
      String covers = "%s is covered by %s".formatted(command, note(command).argument());
      assertThat(
              Pattern.compile("[\"/](flotilla )?" + name(command) + "\\b").matcher(joined).find())
          .as(covers)
          .isTrue();
      assertThat(options(command))
          .as(covers)
          .allMatch(option -> Pattern.compile(option + "(?![\\w-])").matcher(joined).find());
    }
  }

  @Test
  void aCommandThatIsTheSameAsOnAnotherPageIsRunThere() {
    List<ManualCommand> run = Stream.concat(toRun(), noted("run by").stream()).toList();
    assertThat(noted("same as"))
        .allMatch(command ->
            run.stream()
                .filter(other -> other.page().equals(note(command).argument()))
                .filter(other -> name(other).equals(name(command)))
                .anyMatch(other -> options(other).containsAll(options(command))));
  }

  /** The subcommands of flotilla, as in {@code backup create}, or another program's file name. */
  private static String name(ManualCommand command) {
    if (command.calls().isEmpty()) {
      return command.line().replaceFirst(" .*", "").replaceFirst(".*/", "");
    }
    List<String> words = command.calls().getFirst();
    CommandLine first = FLOTILLA.getSubcommands().get(words.getFirst());
    boolean hasSecond =
        words.size() > 1 && (first == null || first.getSubcommands().containsKey(words.get(1)));
    return String.join(" ", words.subList(0, hasSecond ? 2 : 1));
  }

  private static List<String> options(ManualCommand command) {
    return OPTION
        .matcher(command.line())
        .results()
        .map(MatchResult::group)
        .filter(option -> !PLACES.contains(option))
        .toList();
  }

  /** The modules' test classes by name, and their poms by path. */
  private static Map<String, Path> testFiles() throws IOException {
    Map<String, Path> found = new HashMap<>();
    try (Stream<Path> modules = Checkout.modules()) {
      for (Path module : modules.filter(path -> Files.exists(path.resolve("src/test"))).toList()) {
        found.put(module.getFileName() + "/pom.xml", module.resolve("pom.xml"));
        try (Stream<Path> files = Files.walk(module.resolve("src"))) {
          files.forEach(
              file -> found.put(file.getFileName().toString().replace(".java", ""), file));
        }
      }
    }
    return found;
  }

  /** Maven cannot run inside its own build, so a stub {@code mvn} prints its arguments. */
  @Test
  void theBuildCommandsNameTestsModulesAndProfilesThatExist(@TempDir Path bin) throws Exception {
    Files.writeString(bin.resolve("mvn"), "#!/bin/sh\necho \"$@\"\n").toFile().setExecutable(true);
    String pom = Files.readString(ROOT.resolve("pom.xml"));
    List<String> lines =
        commands.stream()
            .map(ManualCommand::line)
            .filter(line -> line.matches("(mvn|\\.ci/test) .*"))
            .toList();
    assertThat(lines).hasSizeGreaterThan(5);
    for (String line : lines) {
      String printed = line;
      if (line.startsWith(".ci/test ")) {
        ProcessBuilder builder = new ProcessBuilder("bash", "-c", line).directory(ROOT.toFile());
        builder.environment().put("PATH", bin + File.pathSeparator + System.getenv("PATH"));
        Process script = builder.redirectErrorStream(true).start();
        printed = script.inputReader().readAllAsString();
        assertThat(script.waitFor()).as("%s: %s", line, printed).isZero();
        assertThat(printed).contains("test=" + line.split(" ", -1)[1]);
      }
      for (MatchResult named :
          Pattern.compile(" -(P|pl )(\\S+)").matcher(printed).results().toList()) {
        String element = named.group(1).equals("P") ? "<id>%s</id>" : "<module>%s</module>";
        assertThat(named.group(2).replaceFirst("^\\./", "").split(","))
            .as(line)
            .allMatch(name -> pom.contains(element.formatted(name)));
      }
    }
  }

  /** The arguments of bench and simulate are parsed by tests in their own modules. */
  @Test
  void theParserAcceptsEveryCommandWordForWord() {
    assertThat(commands.stream().flatMap(command -> command.calls().stream()))
        .hasSizeGreaterThan(150)
        .flatMap(ManualTest::errors)
        .isEmpty();
    assertThat(List.of("sett a", "set --tll 1s a b", "get a -o xml", "groups ad g4", "get"))
        .allMatch(wrong -> !errors(List.of(wrong.split(" "))).isEmpty());
  }

  /** Commands in prose and help text may omit arguments and use uppercase placeholders. */
  @Test
  void theParserAcceptsTheCommandsInSentencesAndInTheHelp() {
    List<String> named = new ArrayList<>();
    pages.forEach(page -> named.addAll(ManualCommand.mentions(page)));
    addExamples(FLOTILLA.getCommandSpec(), named);

    assertThat(named.stream().flatMap(text -> new ManualCommand("", text, "").calls().stream()))
        .hasSizeGreaterThan(300)
        .flatMap(ManualTest::errors)
        .filteredOn(error -> !(error.getCause() instanceof MissingParameterException))
        .filteredOn(error -> !error.getCause().getMessage().matches(".*'[A-Z]+'.*"))
        .isEmpty();
  }

  private static void addExamples(CommandSpec command, List<String> examples) {
    String.join("\n", command.usageMessage().footer())
        .replaceAll("\\\\\n +", "")
        .lines()
        .forEach(line -> examples.add(line.strip().replaceAll("  .*", "")));
    command.subcommands().values().forEach(below -> addExamples(below.getCommandSpec(), examples));
  }

  private static List<AssertionError> errors(List<String> words) {
    try {
      if (!words.getFirst().equals(REHEARSE)) {
        FLOTILLA.parseArgs(words.toArray(String[]::new));
      }
      return List.of();
    } catch (ParameterException e) {
      return List.of(new AssertionError(String.join(" ", words) + ": " + e.getMessage(), e));
    }
  }

  /** The {@code install} of Ubuntu 25.10 cannot replace an existing file from a pipe. */
  @Test
  void noCommandInstallsAFileFromStandardInput() {
    assertThat(commands)
        .extracting(ManualCommand::line)
        .filteredOn(line -> line.matches("(?s).*\\binstall .*/dev/stdin.*"))
        .isEmpty();
  }
}
