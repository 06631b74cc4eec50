package dev.flotilla.launcher.docs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A line of manual/commands.txt, which explains its own format. */
record ManualNote(String page, String prefix, String kind, String argument) {
  static final String FILE = "launcher/src/test/resources/manual/commands.txt";

  private static final Pattern LINE =
      Pattern.compile("(.+?) +=> (run by|covered by|same as|not run|before|after):? (.+)");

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
    return ManualCommand.of(page).stream()
        .filter(command -> notes.stream().noneMatch(note -> note.excuses(command)))
        .toList();
  }

  boolean isAbout(ManualCommand command) {
    return (page.equals("*") || page.equals(command.page()))
        && (prefix.equals("*") || begins(command));
  }

  /** The prefix {@code flotilla up} is not about {@code flotilla upgrade}. */
  boolean begins(ManualCommand command) {
    return Pattern.compile(Pattern.quote(prefix) + "(?!(?<=\\w)\\w)")
        .matcher(command.text())
        .lookingAt();
  }

  private boolean excuses(ManualCommand command) {
    return isAbout(command) && !kind.equals("before") && !kind.equals("after");
  }
}
