package dev.flotilla.system.docs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A line of manual/commands.txt, which explains its own format. */
public record ManualNote(String page, String prefix, String kind, String argument) {
  static final String FILE = "verification/system-tests/src/test/resources/manual/commands.txt";

  private static final Pattern LINE =
      Pattern.compile("(.+?) +=> (run by|covered by|same as|not run|before|after):? (.+)");

  private static final Pattern FILE_NAME = Pattern.compile("\\b([A-Z]\\w+|[\\w-]+/pom\\.xml)");

  static List<ManualNote> all() throws IOException {
    Path file = MarkdownPage.ROOT.resolve(FILE);
    List<ManualNote> notes = new ArrayList<>();
    String page = "";
    for (String line : Files.readAllLines(file)) {
      Matcher note = LINE.matcher(line);
      if (line.startsWith("[")) {
        page = line.substring(1, line.length() - 1);
      } else if (!line.isBlank() && !line.startsWith("#")) {
        if (!note.matches()) {
          throw new IOException(file + " has a line that is no note: " + line);
        }
        notes.add(new ManualNote(page, note.group(1), note.group(2), note.group(3)));
      }
    }
    return notes;
  }

  /** The commands of a page that {@code ManualIT} runs. */
  static List<ManualCommand> toRun(MarkdownPage page, List<ManualNote> notes) {
    return ManualCommand.of(page).stream().filter(command -> of(command, notes).isEmpty()).toList();
  }

  /** The note that says why {@code ManualIT} does not run a command. */
  static Optional<ManualNote> of(ManualCommand command, List<ManualNote> notes) {
    return notes.stream().filter(note -> note.excuses(command)).findFirst();
  }

  /**
   * The commands below a heading that are noted as "run by" this test, without their comments.
   *
   * @param page from the checkout's root
   */
  public static List<String> runBy(Class<?> test, String page, String heading) throws IOException {
    List<ManualNote> notes = all();
    MarkdownPage section = MarkdownPage.read(MarkdownPage.ROOT.resolve(page)).section(heading);
    return ManualCommand.of(section).stream()
        .filter(command ->
            of(command, notes)
                .filter(note -> note.kind.equals("run by"))
                .filter(note -> note.files().contains(test.getSimpleName()))
                .isPresent())
        .map(ManualCommand::line)
        .toList();
  }

  /** The classes and poms that the note names. */
  List<String> files() {
    return FILE_NAME.matcher(argument).results().map(MatchResult::group).toList();
  }

  boolean isAbout(ManualCommand command) {
    return (page.equals("*") || page.equals(command.page()))
        && (prefix.equals("*") || begins(command));
  }

  /**
   * Matches the prefix at a word boundary, so that {@code flotilla up} does not match {@code
   * flotilla upgrade}.
   */
  private boolean begins(ManualCommand command) {
    return Pattern.compile(Pattern.quote(prefix) + "(?!(?<=\\w)\\w)")
        .matcher(command.text())
        .lookingAt();
  }

  private boolean excuses(ManualCommand command) {
    return isAbout(command) && !kind.equals("before") && !kind.equals("after");
  }
}
