package dev.flotilla.launcher.shell;

import dev.flotilla.launcher.terminal.Terminal;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jline.reader.Candidate;
import org.jline.reader.Completer;
import org.jline.reader.LineReader;
import org.jline.reader.ParsedLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import tools.jackson.databind.json.JsonMapper;

/** Provides tab completion in {@code flotilla shell} for commands, options, values and keys. */
final class ShellCompleter implements Completer {
  private static final int MAX_KEYS = 100;
  private static final Set<String> KEY_COMMANDS =
      Set.of("get", "set", "delete", "del", "cas", "incr", "ttl", "expire", "scan", "export");

  private final ShellSession session;

  ShellCompleter(ShellSession session) {
    this.session = session;
  }

  @Override
  public void complete(LineReader reader, ParsedLine line, List<Candidate> candidates) {
    String partialWord = line.word().substring(0, line.wordCursor());
    for (String word : candidates(line.words().subList(0, line.wordIndex()), partialWord)) {
      candidates.add(new Candidate(word));
    }
  }

  /** Returns the completions of the word that is being typed. */
  List<String> candidates(List<String> precedingWords, String partialWord) {
    List<String> words =
        precedingWords.stream().dropWhile(Set.of("flotilla", "help")::contains).toList();
    CommandSpec command = session.commandSpec(words.isEmpty() ? "" : words.getFirst());
    OptionSpec pendingOption = null;
    int parameters = 0;
    for (String word : words) {
      if (pendingOption != null) {
        pendingOption = null;
      } else if (command.subcommands().containsKey(word)) {
        command = command.subcommands().get(word).getCommandSpec();
      } else if (word.startsWith("-")) {
        OptionSpec option = command.optionsMap().get(word);
        pendingOption = option != null && option.arity().min() > 0 ? option : null;
      } else {
        parameters++;
      }
    }
    List<String> found = new ArrayList<>();
    if (pendingOption != null) {
      if (pendingOption.completionCandidates() != null) {
        pendingOption.completionCandidates().forEach(found::add);
      }
    } else if (partialWord.startsWith("-")) {
      command.options().stream()
          .filter(option -> !option.hidden())
          .flatMap(option -> Stream.of(option.names()))
          .forEach(found::add);
    } else if (words.isEmpty()) {
      found.addAll(command.subcommands().keySet());
      found.removeAll(ShellSession.STANDALONE_COMMANDS);
      found.addAll(List.of("help", "exit"));
      found.addAll(session.isInTransaction() ? List.of("commit", "abort") : List.of("begin"));
    } else if (parameters == 0) {
      found.addAll(
          KEY_COMMANDS.contains(words.getFirst())
              ? keys(partialWord)
              : command.subcommands().keySet());
    }
    return found.stream().filter(word -> word.startsWith(partialWord)).sorted().toList();
  }

  /** Lists keys with the prefix, or none if the cluster is slow or the user may not list them. */
  private List<String> keys(String prefix) {
    ByteArrayOutputStream listed = new ByteArrayOutputStream();
    session.execute(
        new Terminal(
            new PrintStream(listed, true, StandardCharsets.UTF_8),
            new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8),
            /* interactive= */ false,
            /* colour= */ false),
        List.of("scan", "-o=json", "--timeout=3s", "--limit=" + MAX_KEYS, "--", prefix));
    List<String> lines = listed.toString(StandardCharsets.UTF_8).lines().toList();
    Stream<String> keys =
        lines.stream()
            .map(line -> JsonMapper.shared().readTree(line).path("key").asString(""))
            .filter(key -> !key.isEmpty() && key.chars().noneMatch(Character::isISOControl));
    // If the list is truncated, its keys may have a longer common prefix than all matching keys do.
    // Adding the typed prefix as a candidate keeps Tab from inserting that longer prefix.
    return (lines.size() < MAX_KEYS ? keys : Stream.concat(Stream.of(prefix), keys))
        .distinct()
        .toList();
  }
}
