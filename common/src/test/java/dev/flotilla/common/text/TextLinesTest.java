package dev.flotilla.common.text;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.nio.charset.Charset;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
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
    String clean = "a \u00fc\n\n" + "\ud83d\udc00x".repeat(5_000) + "\nlast\n";
    for (String mark : charset.equals("UTF-8") ? List.of("", "\ufeff") : List.of("\ufeff")) {
      for (String end : List.of("\n", "\r\n", "\r")) {
        byte[] saved = (mark + clean.replace("\n", end)).getBytes(Charset.forName(charset));
        assertThat(text(saved)).isEqualTo(clean);
      }
    }
  }

  @Test
  void aCarriageReturnEndsALineOnlyIfTheFirstLineEndsWithOne() throws IOException {
    assertThat(text("a\nb\rc".getBytes(UTF_8))).isEqualTo("a\nb\rc\n");
    assertThat(text("a\rb\r\nc\rd\n".getBytes(UTF_8))).isEqualTo("a\nb\nc\nd\n");
  }

  @Test
  void byteOrderMarksOfConcatenatedFilesAreStripped() throws IOException {
    assertThat(text("\ufeffa\n\ufeffb\n".getBytes(UTF_8))).isEqualTo("a\nb\n");
  }

  @Test
  void aBadLineIsNamedAndPassedOver() throws IOException {
    TextLines lines =
        lines(("gr\u00fcn\n" + "\u00c3\u00bc".repeat(15_001) + "\nok").getBytes(ISO_8859_1));
    assertThatThrownBy(lines::next).hasMessageContainingAll("line 1", "UTF-8", "column 3");
    assertThatThrownBy(lines::next).hasMessageContaining("line 2 is too long");
    assertThat(lines.next()).contains("ok");
    assertThat(lines.next()).isEmpty();
  }

  @Test
  void compressedOrTruncatedInputIsRefusedWithAReason() {
    assertThatThrownBy(() -> text(new byte[] {0x1f, (byte) 0x8b, 8, 0}))
        .hasMessageContaining("compressed");
    assertThatThrownBy(() -> text(Arrays.copyOf("\ufeffabc".getBytes(UTF_16LE), 7)))
        .hasMessageContainingAll("line 1 is not UTF-16LE text", "column 3");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
  void wideTextWithoutAByteOrderMarkIsRefusedWithAReason(String charset) {
    for (String text : List.of("a", "\nset a 1\n", "\u00fc\n")) {
      assertThatThrownBy(() -> text(text.getBytes(charset)))
          .hasMessageContainingAll("without a byte order mark", "save it as UTF-8");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE"})
  void aWholeFileLosesItsByteOrderMark(String charset) throws IOException {
    for (String text : List.of("", "-----BEGIN \u00fc\r\n")) {
      byte[] saved = ("\ufeff" + text).getBytes(charset);
      assertThat(TextEncoding.toUtf8(saved)).isEqualTo(text.getBytes(UTF_8));
      assertThat(text(saved).strip()).isEqualTo(text.strip());
    }
  }

  @Test
  void aBinaryCertificateIsNotConverted() throws IOException {
    byte[] der = HexFormat.of().parseHex("30820100ff00fe");
    assertThat(TextEncoding.toUtf8(der)).isEqualTo(der);
  }

  @ParameterizedTest
  @CsvSource({
    "0, 524544495330303131fa09, RDB",
    "0, fffe52004500440049005300300030003100, saved as text",
    "0, 56414c4b4559303830fa0a, RDB",
    "0, 2a320d0a24360d0a53454c4543540d0a, BGSAVE",
    "0, 1f8b0800, gzip",
    "0, 425a6839314159265359ff, bzip2",
    "0, 28b52ffd, zstd",
    "0, fd377a585a00, xz",
    "0, 04224d1864, lz4",
    "0, 377abcaf271c, 7z",
    "0, 504b0304, ZIP",
    "257, 757374617200, tar",
    "16, edda0ced02, import --etcd",
    "0, 466c6f74696c6c61536e617073686f7400000001, flotilla restore",
    "0, 53514c69746520666f726d6174203300, SQLite",
    "0, 504152311504, Parquet",
    "0, d0cf11e0a1b11ae1, Office",
    "0, 30820a0102010330ff, binary data"
  })
  void aFileOfAnotherKindIsNamedAndNotTakenForAnEncoding(int offset, String hex, String words) {
    byte[] file = HexFormat.of().parseHex("00".repeat(offset) + hex);
    assertThatThrownBy(() -> text(file)).hasMessageContaining(words).hasMessageNotContaining("UTF");
  }

  @ParameterizedTest
  @ValueSource(strings = {"REDIS2024\n", "BZh9\n", "PAR1\n", "*2\n", "FlotillaSnapshot\n"})
  void textThatBeginsLikeAFileSignatureIsStillRead(String password) throws IOException {
    assertThat(text(password.getBytes(UTF_8))).isEqualTo(password);
  }

  @Test
  void aPipeIsNotReadBeyondItsFirstLine() throws IOException {
    InputStream waiting =
        new InputStream() {
          @Override
          public int read() {
            throw new AssertionError("this would block");
          }
        };
    InputStream pipe =
        new SequenceInputStream(new ByteArrayInputStream("get a\n".getBytes(UTF_8)), waiting);
    assertThat(new TextLines(pipe, 100).next()).contains("get a");
  }
}
