package dev.flotilla.launcher.shell;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.flotilla.launcher.exit.CommandFailure;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ShellWordsTest {
  @Test
  void quotesAndBackslashesWorkAsInSh() {
    assertThat(ShellWords.split(" set\ta\\ b 'c \\ \"d' \"e \\\" \\n $f\"g '' "))
        .containsExactly("set", "a b", "c \\ \"d", "e \" \\n $fg", "");
  }

  @Test
  void aCommentBeginsOnlyAtAWord() {
    assertThat(ShellWords.split("set a#1 '#2' # it's | ignored"))
        .containsExactly("set", "a#1", "#2");
    assertThat(ShellWords.split("# nothing")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"a\":1,\"b\":\"x y\"}",
        "{\"a\": [1, 2]}",
        "[\"x y\"]",
        "\"{\"a\":1}\"",
        "\"a\",\"b\"",
        "\"say \"hi\" now\"",
        "name=\"x\"",
        "'it''s'",
        "O'Brien's",
        "C:\\temp\\new",
        "\\\\server\\share",
        "^\\d+\\.\\d+$"
      })
  void aWordThatWouldLoseCharactersIsRefusedWithAQuotingThatKeepsThem(String value) {
    CommandFailure refusal =
        catchThrowableOfType(
            CommandFailure.class, () -> ShellWords.split("set k " + value + " -o json"));

    assertThat(refusal).isNotNull();
    assertThat(ShellWords.split(refusal.advice().split(": ", 2)[1])).containsExactly(value);
  }

  @Test
  void partsOfAWordMayBeQuotedWhereTheyNeedIt() {
    assertThat(ShellWords.split("user/\"42\"/name a\"b c\"d"))
        .containsExactly("user/42/name", "ab cd");
    assertThat(
            ShellWords.split(
                "'it'\\''s' 'a'\"'\"'b' {u}/\"a b\" --ttl=\"5s\" a\\\\b \\{\\\"a\\\":1\\} \"C:\\t\""))
        .containsExactly("it's", "a'b", "{u}/a b", "--ttl=5s", "a\\b", "{\"a\":1}", "C:\\t");
  }

  @ParameterizedTest
  @ValueSource(strings = {"set a 'b", "set a \"b\\\"", "set a b\\", "get a > f", "get a;get b"})
  void whatShWouldReadDifferentlyIsRefused(String line) {
    assertThatThrownBy(() -> ShellWords.split(line)).isInstanceOf(CommandFailure.class);
  }
}
