package dev.flotilla.redis.sort;

import static dev.flotilla.redis.command.CommandFlag.DENYOOM;
import static dev.flotilla.redis.command.CommandFlag.READONLY;
import static dev.flotilla.redis.command.CommandFlag.WRITE;
import static dev.flotilla.redis.command.CommandTrait.notifies;

import dev.flotilla.redis.command.CommandGroup;
import dev.flotilla.redis.command.CommandTable;
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.view.KeyEvent;
import java.util.List;

/** Registers the SORT and SORT_RO commands. */
public final class SortCommands {
  private static final String SYNTAX =
      " key [BY pattern] [LIMIT offset count] [GET pattern [GET pattern ...]] [ASC | DESC] [ALPHA]";

  private SortCommands() {}

  public static void register(CommandTable.Builder api) {
    api.group(CommandGroup.GENERIC);
    api.define(
            "SORT" + SYNTAX + " [STORE destination]",
            "Returns or stores the sorted elements of a list, a set or a sorted set.")
        .keys(
            new KeyPositions.FirstAndStoreOption(
                2, List.of("STORE"), SortCommands::optionArgumentCount))
        .traits(WRITE, DENYOOM, notifies(KeyEvent.SORTSTORE))
        .runs((context, arguments) -> Sorting.run(context, arguments, /* mayStore= */ true));
    api.define("SORT_RO" + SYNTAX, "Returns the sorted elements of a list, a set or a sorted set.")
        .keys(new KeyPositions.FirstAndStoreOption(2, List.of(), SortCommands::optionArgumentCount))
        .traits(READONLY)
        .runs((context, arguments) -> Sorting.run(context, arguments, /* mayStore= */ false));
  }

  private static int optionArgumentCount(String option) {
    return switch (option) {
      case "BY", "GET" -> 1;
      case "LIMIT" -> 2;
      default -> 0;
    };
  }
}
