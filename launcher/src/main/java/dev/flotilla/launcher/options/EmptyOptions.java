package dev.flotilla.launcher.options;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Refuses options with an empty value, which is usually an unset shell variable. It would otherwise
 * mean the default cluster, all keys or no condition, and picocli reads {@code --insecure=} as
 * true.
 */
public final class EmptyOptions {
  /** The options, after their commands' names, whose empty value is a valid key or name. */
  private static final Set<String> ALLOWED =
      Set.of("scan --from", "scan --to", "undelete --prefix", "logs --grep", "node --zone");

  private static final Map<String, String> ADVICE =
      Map.of(
          "--read", "For all keys, write --read-all.",
          "--write", "For all keys, write --write-all.");

  private EmptyOptions() {}

  /** Throws a {@link ParameterException} for the first empty option of a command line. */
  public static void refuse(ParseResult parsed) {
    for (CommandLine command : parsed.asCommandLineList()) {
      for (OptionSpec option : command.getParseResult().matchedOptions()) {
        String name = option.longestName();
        if (isEmpty(option, parsed.originalArgs())
            && !ALLOWED.contains(command.getCommandName() + " " + name)) {
          throw new ParameterException(
              command,
              "%s is empty. %s"
                  .formatted(
                      name.equals("--data-dir") ? "--cluster" : name,
                      ADVICE.getOrDefault(name, "Give it a value, or leave it out.")));
        }
      }
    }
  }

  private static boolean isEmpty(OptionSpec option, List<String> arguments) {
    if (!option.typeInfo().isBoolean()) {
      return option.originalStringValues().stream().anyMatch(String::isEmpty);
    }
    return Stream.of(option.names())
        .anyMatch(name -> arguments.stream().anyMatch(word -> word.strip().equals(name + "=")));
  }
}
