package dev.flotilla.system.docs;

import static dev.flotilla.system.docs.MarkdownPage.anchor;
import static dev.flotilla.system.docs.MarkdownPage.row;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.launcher.commands.CommandRun;
import dev.flotilla.launcher.commands.CommandTree;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * Checks that docs/reference/commands.md matches the help text of every command and option. The
 * introduction, the section order and the examples are handwritten and survive regeneration. {@link
 * ManualIT} runs the examples.
 */
final class CommandsPageTest {
  private static final String SHARED = "Shared options";
  private static final String TITLES = "| argument | meaning |\n| --- | --- |\n";

  /** An option that this many commands have is explained once. */
  private static final int SHARED_BY = 5;

  private static final Pattern EXAMPLE =
      Pattern.compile("(?ms)^## (flotilla [^\\n]+)$(?:(?!^## ).)*?^(```console$.*?^```)$");

  private final List<CommandSpec> commands =
      below(CommandTree.of(new CommandRun().terminal).getCommandSpec()).toList();

  private static Stream<CommandSpec> below(CommandSpec parent) {
    return parent.subcommands().values().stream()
        .map(CommandLine::getCommandSpec)
        .distinct()
        .flatMap(command -> Stream.concat(Stream.of(command), below(command)));
  }

  @Test
  void thePageHasEveryCommandWithItsOptionsAndAnExample() throws IOException {
    String old = Files.readString(MarkdownPage.ROOT.resolve("docs/reference/commands.md"));
    Map<String, String> examples = new LinkedHashMap<>();
    EXAMPLE.matcher(old).results().forEach(found -> examples.put(found.group(1), found.group(2)));
    List<CommandSpec> ordered =
        commands.stream()
            .sorted(
                Comparator.comparingLong(command ->
                    Integer.toUnsignedLong(old.indexOf("\n## " + command.qualifiedName() + "\n"))))
            .toList();
    List<String> shared = sharedOptions();

    List<String> blocks = new ArrayList<>();
    blocks.add(old.substring(0, old.indexOf("\n## ")).strip());
    blocks.add("## All commands");
    blocks.add(
        ordered.stream()
            .filter(command -> command.parent().parent() == null)
            .map(command -> row(link(command), description(command).getFirst()))
            .collect(Collectors.joining("\n", "| command | what it does |\n| --- | --- |\n", "")));
    blocks.add("## " + SHARED);
    blocks.add(TITLES + String.join("\n", shared));
    for (CommandSpec command : ordered) {
      blocks.addAll(section(command, shared));
      blocks.add(examples.getOrDefault(command.qualifiedName(), ""));
    }
    blocks.removeIf(String::isBlank);
    MarkdownPage.assertGenerated("reference/commands.md", String.join("\n\n", blocks) + "\n");

    assertThat(commands)
        .filteredOn(command -> command.subcommands().isEmpty())
        .extracting(CommandSpec::qualifiedName)
        .as("the commands without a block ```console that shows them")
        .filteredOn(name -> !examples.getOrDefault(name, "").contains(name))
        .isEmpty();
  }

  private List<String> sharedOptions() {
    Map<String, Long> uses =
        commands.stream()
            .flatMap(CommandsPageTest::options)
            .collect(Collectors.groupingBy(CommandsPageTest::explained, Collectors.counting()));
    // Two shared options with the same name would be ambiguous, so keep the more common one.
    Map<String, String> byName = new LinkedHashMap<>();
    commands.stream()
        .flatMap(CommandsPageTest::options)
        .filter(option -> uses.get(explained(option)) >= SHARED_BY)
        .forEach(option ->
            byName.merge(
                name(option), explained(option), (a, b) -> uses.get(a) >= uses.get(b) ? a : b));
    return byName.keySet().stream().sorted().map(byName::get).toList();
  }

  private static List<String> section(CommandSpec command, List<String> shared) {
    List<String> blocks = new ArrayList<>(List.of("## " + command.qualifiedName()));
    blocks.add(String.join("\n", description(command)).replaceAll("(?m)^  +(?=\\S)", "    "));
    String own =
        Stream.concat(command.positionalParameters().stream(), options(command))
            .map(CommandsPageTest::explained)
            .filter(row -> !shared.contains(row))
            .collect(Collectors.joining("\n"));
    blocks.add(own.isEmpty() ? "" : TITLES + own);
    String others =
        options(command)
            .filter(option -> shared.contains(explained(option)))
            .map(option -> "`" + name(option) + "`")
            .sorted()
            .collect(Collectors.joining(", "));
    blocks.add(others.isEmpty() ? "" : "[%s](#%s): %s.".formatted(SHARED, anchor(SHARED), others));
    String subcommands =
        command.subcommands().values().stream()
            .map(below -> link(below.getCommandSpec()))
            .distinct()
            .sorted()
            .collect(Collectors.joining(", "));
    blocks.add(subcommands.isEmpty() ? "" : "Subcommands: " + subcommands + ".");
    return blocks;
  }

  private static Stream<OptionSpec> options(CommandSpec command) {
    return command.options().stream().filter(option -> !option.hidden() && !option.usageHelp());
  }

  private static String name(OptionSpec option) {
    return Stream.of(option.names())
        .filter(name -> name.startsWith("--"))
        .findFirst()
        .orElseThrow();
  }

  private static String explained(ArgSpec argument) {
    String written =
        switch (argument) {
          case OptionSpec option ->
              String.join("`, `", option.names())
                  + (option.arity().max() == 0 ? "" : " " + option.paramLabel());
          case PositionalParamSpec parameter ->
              (parameter.required() ? "%s" : "[%s]")
                  .formatted(parameter.paramLabel() + (parameter.isMultiValue() ? "..." : ""));
          default -> throw new AssertionError(argument);
        };
    return row("`" + written + "`", String.join(" ", argument.description()));
  }

  private static List<String> description(CommandSpec command) {
    return Stream.of(command.usageMessage().header(), command.usageMessage().description())
        .flatMap(Stream::of)
        .map(line -> line.replace("%n", "\n").replace("%%", "%"))
        .toList();
  }

  private static String link(CommandSpec command) {
    return "[`%s`](#%s)".formatted(command.name(), anchor(command.qualifiedName()));
  }
}
