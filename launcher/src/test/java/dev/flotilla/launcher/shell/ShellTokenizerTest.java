package dev.flotilla.launcher.shell;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.flotilla.launcher.exit.CommandFailure;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ShellTokenizerTest {
  private List<String> split(String line) {
    return ShellTokenizer.split(line);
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
          user:'ann'
          {u}:"42"
          {"42"}:name
          ["a"]:name
          "a","b"
          "say "hi" now"
          name="x"
          'it''s'
          O'Brien's
          C:\\temp\\new
          \\\\server\\share
          ^\\d+\\.\\d+$
          """)
  void aWordThatShWouldChangeIsRefusedWithAQuotingThatKeepsIt(String typed) {
    CommandFailure refusal =
        catchThrowableOfType(CommandFailure.class, () -> split("set k " + typed + " -o json"));

    assertThat(split(refusal.advice().split("write: ", 2)[1])).containsExactly(typed);
  }

  @Test
  void partsOfAWordMayBeQuotedWhereTheyNeedIt() {
    assertThat(split("user/\"42\"/name a\"b c\"d")).containsExactly("user/42/name", "ab cd");
    assertThat(
            split(
                "'it'\\''s' 'a'\"'\"'b' {u}/\"a b\" --ttl=\"5s\" a\\\\b \\{\\\"a\\\":1\\} \"C:\\t\""))
        .containsExactly("it's", "a'b", "{u}/a b", "--ttl=5s", "a\\b", "{\"a\":1}", "C:\\t");
  }

  @ParameterizedTest
  @ValueSource(strings = {"set a 'b", "set a \"b\\\"", "set a b\\", "get a > f", "get a;get b"})
  void aLineThatShWouldParseDifferentlyIsRefused(String line) {
    assertThatThrownBy(() -> split(line)).isInstanceOf(CommandFailure.class);
  }
}
