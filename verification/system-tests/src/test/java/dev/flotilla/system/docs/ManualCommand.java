package dev.flotilla.system.docs;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A command that the manual tells its reader to run.
 *
 * @param text the command as written, with its comment and continuation lines, but without {@code
 *     ./} before {@code flotilla}
 * @param output the output that the page shows, or empty if the output is not compared
 */
record ManualCommand(String page, String text, String output) {
  private static final Pattern BLOCK_OR_SPAN =
      Pattern.compile("(?ms)^( *)```(\\w*)\\n(.*?)^ *```$|`([^`]+)`");
  private static final Pattern BEGINS_LIKE_A_COMMAND =
      Pattern.compile("(?![a-z ]+: |.*\\w\\.$)(\\$ |\\.?/|\\w+=|[a-z.][\\w./-]*( |$))[^─│]*");
  private static final Pattern CALL_IN_TEXT =
      Pattern.compile("(curl|etcdctl|echo) .*(127\\.0\\.0\\.1|\\$\\{?kv).*");
  private static final Pattern WORD =
      Pattern.compile("(?![#<>&]|2>)(?:'[^']*'|\"[^\"]*\"|[^\\s'\"|;)])+");

  /** Flotilla at the start, in a pipeline, in a container or as an image, with its arguments. */
  private static final Pattern CALL =
      Pattern.compile(
          "(?:^|\\(|(?:\\||&&| --| admin|…) )(?:\\S*/)?flotilla(?::[\\d.]+)?((?: +%s)+)"
              .formatted(WORD));

  private static final Pattern EXIT_CODE = Pattern.compile("#.*exit code (\\d+)$");

  /**
   * Returns the commands in a page's code blocks, and the complete server requests in its inline
   * code.
   */
  static List<ManualCommand> of(MarkdownPage page) {
    List<ManualCommand> commands = new ArrayList<>();
    for (MatchResult found : BLOCK_OR_SPAN.matcher(page.text()).results().toList()) {
      if (found.group(4) == null) {
        commands.addAll(ofBlock(page.name(), found.group(2), found.group(3).stripIndent().strip()));
      } else if (CALL_IN_TEXT.matcher(span(found)).matches()) {
        commands.add(new ManualCommand(page.name(), span(found), ""));
      }
    }
    return commands;
  }

  /** Returns the flotilla commands mentioned in inline code, which may lack arguments. */
  static List<String> mentions(MarkdownPage page) {
    return BLOCK_OR_SPAN
        .matcher(page.text())
        .results()
        .filter(found -> found.group(4) != null)
        .map(ManualCommand::span)
        .filter(text -> text.startsWith("flotilla "))
        .toList();
  }

  private static String span(MatchResult found) {
    return found
        .group(4)
        .replaceAll("\\s+", " ")
        .replace("\\|", "|")
        .replace("./flotilla", "flotilla");
  }

  private static List<ManualCommand> ofBlock(String page, String language, String block) {
    String first = block.lines().findFirst().orElse("");
    if (!List.of("sh", "bash", "shell", "console").contains(language)
        && !(language.isEmpty() && BEGINS_LIKE_A_COMMAND.matcher(first).matches())) {
      return List.of();
    }
    boolean hasPrompts = first.startsWith("$ ");
    List<ManualCommand> commands = new ArrayList<>();
    for (String line : block.split("(?<!\\\\)\n")) {
      if (hasPrompts ? line.startsWith("$ ") : !line.isBlank() && !line.matches("\\s*[{#].*")) {
        String text = line.strip().replaceFirst("^\\$ ", "").replace("./flotilla ", "flotilla ");
        commands.add(new ManualCommand(page, text, ""));
      } else if (language.equals("console") || (!hasPrompts && line.startsWith("{"))) {
        ManualCommand last = commands.removeLast();
        commands.add(new ManualCommand(page, last.text, last.output + line + "\n"));
      }
    }
    return commands;
  }

  /** Returns the command on one line, without its comment. */
  String line() {
    return text.replace("\\\n", " ").replaceAll("\\s+#.*", "");
  }

  /** The arguments that flotilla gets from each of its calls in the command. */
  List<List<String>> calls() {
    return CALL.matcher(line())
        .results()
        .map(call ->
            WORD.matcher(call.group(1))
                .results()
                .map(word -> word.group().replaceAll("'([^']*)'|\"([^\"]*)\"", "$1$2"))
                .toList())
        .toList();
  }

  /**
   * Returns the expected exit code, which is 0 unless the command's comment ends with "exit code
   * N".
   */
  int exitCode() {
    Matcher code = EXIT_CODE.matcher(text);
    return code.find() ? Integer.parseInt(code.group(1)) : 0;
  }

  /** Numbers and blanks may differ from the page's, and … stands for any text. */
  boolean matchesOutput(String printed) {
    String pattern = "\\Q" + plain(output).replaceAll(" ?… ?", "\\\\E.*\\\\Q") + "\\E";
    return output.isBlank() || plain(printed).matches(pattern);
  }

  private static String plain(String text) {
    return text.strip().replaceAll("\\d+([.,]\\d+)*", "0").replaceAll("\\s+", " ");
  }

  @Override
  public String toString() {
    return page + ": " + text;
  }
}
