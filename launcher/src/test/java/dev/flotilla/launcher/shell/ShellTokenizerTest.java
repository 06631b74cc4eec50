package dev.flotilla.launcher.shell;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.flotilla.launcher.exit.CommandFailure;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ShellTokenizerTest {
  private final List<String> warnings = new ArrayList<>();

  private List<String> split(String line) {
    return ShellTokenizer.split(line, warnings::add);
  }

  @Test
  void quotesAndBackslashesWorkAsInSh() {
    assertThat(split(" set\ta\\ b 'c \\ \"d' \"e \\\" \\n $f\"g '' "))
        .containsExactly("set", "a b", "c \\ \"d", "e \" \\n $fg", "");
  }

  @Test
  void aCommentBeginsOnlyAtAWord() {
    assertThat(split("set a#1 '#2' # it's | ignored")).containsExactly("set", "a#1", "#2");
    assertThat(split("# nothing")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"a\":1,\"b\":\"x y\"}",
        "{\"a\": [1, 2]}",
        "[\"x y\"]",
        "\"{\"a\":1}\"",
      })
  void jsonThatWouldLoseItsQuotesIsRefusedWithAQuotingThatKeepsThem(String value) {
    CommandFailure refusal =
        catchThrowableOfType(CommandFailure.class, () -> split("set k " + value + " -o json"));

    assertThat(refusal).isNotNull();
    assertThat(split(refusal.advice().split(": ", 2)[1])).containsExactly(value);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          user:'ann'        | user:ann
          {u}:"42"          | {u}:42
          {"42"}:name       | {42}:name
          ["a"]:name        | [a]:name
          "a","b"           | a,b
          "say "hi" now"    | say hi now
          name="x"          | name=x
          'it''s'           | its
          O'Brien's         | OBriens
          C:\\temp\\new     | C:tempnew
          \\\\server\\share | \\servershare
          ^\\d+\\.\\d+$     | ^d+.d+$
          """)
  void aNonJsonWordIsUnquotedAsInShAndAWarningShowsHowToKeepItVerbatim(String typed, String read) {
    assertThat(split("set k " + typed + " -o json"))
        .containsExactly("set", "k", read, "-o", "json");

    assertThat(split(warnings.getFirst().split("write: ", 2)[1])).containsExactly(typed);
    assertThat(warnings).hasSize(1);
  }

  @Test
  void jsonIsRefusedAlsoBehindAWordWithAWarning() {
    assertThatThrownBy(() -> split("cas user:'ann' {\"a\": 1} {\"a\": 2}"))
        .isInstanceOf(CommandFailure.class);
  }

  @Test
  void partsOfAWordMayBeQuotedWhereTheyNeedIt() {
    assertThat(split("user/\"42\"/name a\"b c\"d")).containsExactly("user/42/name", "ab cd");
    assertThat(
            split(
                "'it'\\''s' 'a'\"'\"'b' {u}/\"a b\" --ttl=\"5s\" a\\\\b \\{\\\"a\\\":1\\} \"C:\\t\""))
        .containsExactly("it's", "a'b", "{u}/a b", "--ttl=5s", "a\\b", "{\"a\":1}", "C:\\t");
    assertThat(warnings).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"set a 'b", "set a \"b\\\"", "set a b\\", "get a > f", "get a;get b"})
  void aLineThatShWouldParseDifferentlyIsRefused(String line) {
    assertThatThrownBy(() -> split(line)).isInstanceOf(CommandFailure.class);
  }
}
