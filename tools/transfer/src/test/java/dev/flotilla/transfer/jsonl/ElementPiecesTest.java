package dev.flotilla.transfer.jsonl;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.dump.Element;
import dev.flotilla.redis.tree.TreeStream;
import dev.flotilla.redis.view.KeyType;
import dev.flotilla.transfer.AbandonedValueException;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.file.InputFile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class ElementPiecesTest {
  private static final ByteString SMALL = ByteString.copyFromUtf8("s");

  /** The pieces end within characters. */
  private static final ByteString LARGE = ByteString.copyFromUtf8("€".repeat(1_500_000));

  private final CopyReport report = new CopyReport("not copied", _ -> {});

  private List<Element> read(String export) throws Exception {
    InputFile input =
        InputFile.open(null, () -> new ByteArrayInputStream(export.getBytes(UTF_8)), false);
    JsonSource source = new JsonSource(input, true, () -> 0, report, (_, _) -> {});
    List<Element> elements = new ArrayList<>();
    Objects.requireNonNull(source.next()).value().read(elements::add);
    return elements;
  }

  @ParameterizedTest
  @EnumSource(names = {"STRING", "LIST", "HASH", "STREAM"})
  void aLargeValueIsExportedInShortLinesAndImportedWholeOrNotAtAll(KeyType type) throws Exception {
    Element.Field small = new Element.Field(SMALL, SMALL);
    Element.Field large = new Element.Field(SMALL.concat(SMALL), LARGE);
    List<Element> elements =
        switch (type) {
          case STRING -> List.of(new Element.Value(LARGE));
          case HASH -> List.of(small, large.withExpiry(1_900_000_000_000L));
          case STREAM ->
              List.of(new Element.Entry(new TreeStream.Id(1, 1), List.of(small, large, small)));
          default ->
              List.of(new Element.Value(SMALL), new Element.Value(LARGE), new Element.Value(SMALL));
        };
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    JsonTarget target = new JsonTarget(new PrintStream(out, false, UTF_8), report);
    SourceKey.Value value =
        receiver -> {
          elements.forEach(receiver);
          return null;
        };
    target.write(new SourceKey(SMALL, type, 0, 1, 0, value));
    target.finish();
    List<String> lines = out.toString(UTF_8).lines().toList();

    assertThat(lines.stream().mapToInt(String::length).max().orElseThrow()).isLessThan(1_500_000);
    assertThat(read(String.join("\n", lines)).equals(elements)).isTrue();
    assertThatThrownBy(() -> read(String.join("\n", lines.subList(0, 3))))
        .isInstanceOf(AbandonedValueException.class);
    assertThat(report.total(CopyOutcome.LEFT_OUT)).isOne();
  }
}
