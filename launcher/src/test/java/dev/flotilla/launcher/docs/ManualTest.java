package dev.flotilla.launcher.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.commands.CommandTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Each command of the manual is run by {@link ManualIT}, or has a note that says why it is not. */
final class ManualTest {
  private static final Pattern PROGRAM =
      Pattern.compile(
          "(?s)((flotilla|curl|etcdctl|echo|printf|export|source) |\\w+=(\\S+$|\\$\\(curl )).*");

  /** These would reach beyond the test's cluster and folder, or never end. */
  private static final Pattern ELSEWHERE =
      Pattern.compile(
          String.join(
              "|",
              "://",
              "\\d+\\.\\d+\\.\\d+\\.\\d+",
              "-\\S+[ =]\\S+:\\d{2,5}\\b",
              "[ =>](/(?!dev/null)|~|\\.\\./)",
              "\\b(sudo|ssh|docker|systemctl)\\b",
              "^(?!flotilla cert).* (-c|--cluster|--data-dir) (?!cluster\\.yaml)",
              "\\bcurl (?!.*(LOCAL|\\$\\{?kv))",
              "&$",
              "flotilla (up|start|stop|demo|balancer|bench|simulate|backup run)\\b",
              "flotilla watch(-cluster)?( |$)(?!.*--count)"));

  private static final Set<String> OF_THE_SCRIPT = Set.of("rehearse");

  private final List<MarkdownPage> pages = MarkdownPage.manual();
  private final List<ManualNote> notes = ManualNote.all();

  ManualTest() throws IOException {}

  /** Whether a command needs nothing but the cluster of {@code flotilla up} and a folder. */
  static boolean isLocal(ManualCommand command) {
    String text =
        command
            .text()
            .replaceAll("\\s+#.*", "")
            .replaceAll("(http://)?127\\.0\\.0\\.1[: ](8080|8081|2379|7001)\\b", "LOCAL");
    return PROGRAM.matcher(text).matches() && !ELSEWHERE.matcher(text.replace('\n', ' ')).find();
  }

  private Stream<ManualCommand> toRun() {
    return pages.stream().flatMap(page -> ManualNote.toRun(page, notes).stream());
  }

  @Test
  void eachCommandIsRunOrHasANote() {
    assertThat(toRun()).hasSizeGreaterThan(100);
    assertThat(toRun().filter(command -> !isLocal(command)))
        .as("commands that need a line in " + ManualNote.FILE)
        .isEmpty();
  }

  @Test
  void eachNoteIsAboutACommandAndNamesWhatExists() throws IOException {
    List<ManualCommand> all =
        pages.stream().flatMap(page -> ManualCommand.of(page).stream()).toList();
    Set<String> files;
    try (Stream<Path> modules = Files.list(MarkdownPage.ROOT)) {
      files = modules.flatMap(ManualTest::tests).collect(Collectors.toSet());
    }
    assertThat(notes.stream().filter(note -> all.stream().noneMatch(note::isAbout)))
        .as("notes without a command")
        .isEmpty();
    assertThat(notes)
        .filteredOn(note -> note.kind().endsWith(" by"))
        .allMatch(note -> files.contains(note.argument() + ".java"));
    assertThat(notes)
        .filteredOn(note -> note.kind().equals("same as"))
        .allMatch(note ->
            toRun().anyMatch(other -> other.page().equals(note.argument()) && note.begins(other)));
  }

  private static Stream<String> tests(Path module) {
    Path folder = module.resolve("src/test/java");
    try (Stream<Path> files = Files.isDirectory(folder) ? Files.walk(folder) : Stream.empty()) {
      return files.map(file -> file.getFileName().toString()).toList().stream();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  /** Also those that are not run: in sentences, with a note, and in the help's examples. */
  @Test
  void everyCommandAndOptionThatIsNamedExists() {
    CommandSpec root = CommandTree.of(new CommandRun().terminal).getCommandSpec();
    List<String> named = new ArrayList<>();
    for (MarkdownPage page : pages) {
      named.addAll(ManualCommand.mentions(page));
      ManualCommand.of(page).forEach(command -> named.add(command.text().replace("\\\n", " ")));
    }
    addExamples(root, named);
    named.removeIf(text -> !text.startsWith("flotilla "));

    assertThat(named).hasSizeGreaterThan(400);
    assertThat(named.stream().filter(text -> !exists(root, text))).isEmpty();
    assertThat(List.of("flotilla sett a", "flotilla set --tll 1s a", "flotilla groups ad g4"))
        .noneMatch(text -> exists(root, text));
  }

  private static void addExamples(CommandSpec command, List<String> examples) {
    for (String line : command.usageMessage().footer()) {
      examples.add(line.strip().replaceAll("  .*", ""));
    }
    command.subcommands().values().forEach(below -> addExamples(below.getCommandSpec(), examples));
  }

  private static boolean exists(CommandSpec root, String text) {
    CommandSpec command = root;
    boolean hasOption = false;
    String[] words = text.replaceAll("'[^']*'", "''").replaceAll(" ([#|>]|-- ).*", "").split(" +");
    for (String word : List.of(words).subList(1, words.length)) {
      CommandLine below = command.subcommands().get(word);
      if (command.parser().unmatchedArgumentsAllowed() || OF_THE_SCRIPT.contains(word)) {
        return true;
      } else if (below != null) {
        command = below.getCommandSpec();
      } else if (word.matches("--?[a-z].*")) {
        hasOption = true;
        if (!command.optionsMap().containsKey(word.replaceFirst("=.*", ""))) {
          return false;
        }
      } else if (!hasOption
          && word.matches("[a-z-]+")
          && command.positionalParameters().isEmpty()) {
        return false;
      }
    }
    return true;
  }
}
