package dev.flotilla.system.behaviour;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.regex.Pattern;

/**
 * Extracts and compares the column headers of the tables that commands print. One line describes a
 * table, as in {@code flotilla scan => KEY | SIZE}. Columns without a header are not detected.
 */
final class Columns {
  private static final String SEPARATOR = " | ";

  /** Matches a header row: no lower-case letters, and at least two spaces between headers. */
  private static final Pattern HEADS = Pattern.compile("[A-Z][^a-z]* {2}[^a-z]+");

  /** Releases without {@code flotilla quota} complain about its option instead of its name. */
  private static final String UNKNOWN_COMMAND =
      "Unmatched argument.* index 0:|Unknown option: '--bytes'";

  private Columns() {}

  /**
   * The result has a line for each printed table. A command may fail without a table only if the
   * release lacks that command, so that no table drops out of a recording unnoticed.
   */
  static List<String> of(List<Answer> answers) {
    return answers.stream().flatMap(answer -> tablesIn(answer).stream()).toList();
  }

  private static List<String> tablesIn(Answer answer) {
    List<String> tables =
        answer
            .facts()
            .path("out")
            .valueStream()
            .map(line -> line.asString("").strip())
            .filter(HEADS.asMatchPredicate())
            .map(heads -> answer.step() + " => " + heads.replaceAll(" {2,}", SEPARATOR))
            .toList();
    if (tables.isEmpty() && answer.facts().path("exit").asInt(0) != 0) {
      assertThat(answer.facts().path("err").toString())
          .as("the error of %s", answer.step())
          .containsPattern(UNKNOWN_COMMAND);
    }
    return tables;
  }

  /**
   * Returns the released tables whose headers are not a prefix of a current table's headers for the
   * same step.
   */
  static List<String> broken(List<String> released, List<String> today) {
    return released.stream()
        .filter(old -> today.stream().noneMatch(now -> keeps(now, old)))
        .toList();
  }

  private static boolean keeps(String now, String old) {
    return now.equals(old) || now.startsWith(old + SEPARATOR);
  }
}
