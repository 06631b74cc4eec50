package dev.flotilla.launcher.shell;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
  @ValueSource(strings = {"set a 'b", "set a \"b\\\"", "set a b\\", "get a > f", "get a;get b"})
  void whatShWouldReadDifferentlyIsRefused(String line) {
    assertThatThrownBy(() -> ShellWords.split(line)).isInstanceOf(CommandFailure.class);
  }
}
