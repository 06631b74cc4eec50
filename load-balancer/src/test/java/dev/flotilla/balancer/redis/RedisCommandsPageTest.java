package dev.flotilla.balancer.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.MissingCommands;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;

/**
 * docs/reference/redis-commands.md lists the commands of a port. Only its introduction is written
 * by hand.
 */
final class RedisCommandsPageTest {
  private static final Path PAGE = Path.of("..", "docs/reference/redis-commands.md");

  @Test
  void thePageHasEveryCommand() throws Exception {
    CommandTable table;
    try (TestRedisPort port = new TestRedisPort()) {
      table = port.commands();
    }
    StringBuilder page =
        new StringBuilder(Files.readString(PAGE).split("\n## ", 2)[0].strip()).append('\n');
    for (CommandGroup group : CommandGroup.values()) {
      page.append("\n## %s\n\n| command | what it does |\n| --- | --- |\n".formatted(title(group)));
      table.all().stream()
          .filter(command -> command.group() == group && !command.name().endsWith("|help"))
          .filter(command -> table.subcommands(command).isEmpty() || command.accepts(1))
          .sorted(Comparator.comparing(RedisCommandsPageTest::usage))
          .forEach(command -> page.append(row(command)));
    }
    page.append(
        """

        ## Missing commands and options

        Redis 8.8 also has these commands. Their error says `not supported`.

        %s.

        So does the error of these options: %s.
        """
            .formatted(listed(MissingCommands.COMMANDS), listed(MissingCommands.OPTIONS)));
    if ("write".equals(System.getProperty("flotilla.docs"))) {
      Files.writeString(PAGE, page);
    }
    assertThat(PAGE)
        .as("the page follows from the code; run this test with -Dflotilla.docs=write")
        .hasContent(page.toString());
  }

  private static String listed(List<String> names) {
    return "`" + String.join("`, `", names) + "`";
  }

  private static String usage(CommandSpec command) {
    return (command.name().replace('|', ' ').toUpperCase(Locale.ROOT) + " " + command.syntax())
        .strip();
  }

  private static String row(CommandSpec command) {
    return "| `%s` | %s |\n".formatted(usage(command).replace("|", "\\|"), command.summary());
  }

  private static String title(CommandGroup group) {
    return switch (group) {
      case CONNECTION -> "Connection";
      case SERVER -> "Server";
      case GENERIC -> "Keys";
      case STRING -> "Strings";
      case BITMAP -> "Bitmaps";
      case HASH -> "Hashes";
      case LIST -> "Lists";
      case SET -> "Sets";
      case SORTED_SET -> "Sorted sets";
      case STREAM -> "Streams";
      case HYPERLOGLOG -> "HyperLogLogs";
      case GEO -> "Geospatial";
      case TRANSACTIONS -> "Transactions";
      case SCRIPTING -> "Scripts";
      case PUBSUB -> "Pub/Sub";
    };
  }
}
