package dev.flotilla.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class TextLinesTest {
  private static TextLines lines(byte[] bytes) throws IOException {
    return new TextLines(new ByteArrayInputStream(bytes), 30_000);
  }

  private static String text(byte[] bytes) throws IOException {
    return lines(bytes).reader().readAllAsString();
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
  void everyEncodingAndLineEndGivesTheSameText(String charset) throws IOException {
    String clean = "a \u00fc\n\n" + "\ud83d\ude00x".repeat(5_000) + "\nlast\n";
    for (String mark : List.of("", "\ufeff")) {
      for (String end : List.of("\n", "\r\n", "\r")) {
        byte[] saved = (mark + clean.replace("\n", end)).getBytes(Charset.forName(charset));
        assertThat(text(saved)).isEqualTo(clean);
      }
    }
  }

  @Test
  void aReturnInsideALineStaysUnlessTheFirstLineEndsWithOne() throws IOException {
    assertThat(text("a\nb\rc".getBytes(UTF_8))).isEqualTo("a\nb\rc\n");
    assertThat(text("a\rb\r\nc\rd\n".getBytes(UTF_8))).isEqualTo("a\nb\nc\nd\n");
  }

  @Test
  void joinedFilesLoseAllTheirMarks() throws IOException {
    assertThat(text("\ufeffa\n\ufeffb\n".getBytes(UTF_8))).isEqualTo("a\nb\n");
  }

  @Test
  void aBadLineIsNamedAndPassedOver() throws IOException {
    TextLines lines = lines(("gr\u00fcn\n" + "x".repeat(30_001) + "\nok").getBytes(ISO_8859_1));
    assertThatThrownBy(lines::next).hasMessageContainingAll("line 1", "UTF-8", "0xFC", "column 3");
    assertThatThrownBy(lines::next).hasMessageContaining("line 2 is too long");
    assertThat(lines.next()).contains("ok");
    assertThat(lines.next()).isEmpty();
  }

  @Test
  void whatIsNotTextIsNamed() {
    assertThatThrownBy(() -> text(new byte[] {0x1f, (byte) 0x8b, 8, 0}))
        .hasMessageContaining("compressed");
    assertThatThrownBy(() -> text(Arrays.copyOf("abc".getBytes(UTF_16LE), 5)))
        .hasMessageContaining("UTF-16LE text, but is damaged or cut off");
  }
}
