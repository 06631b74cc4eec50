package dev.flotilla.launcher.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.client.Outcome;
import dev.flotilla.client.Request;
import dev.flotilla.client.WriteResult;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.launcher.exit.CommandFailure;
import dev.flotilla.proto.level.Levels;
import dev.flotilla.server.json.Json;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class FileImportTest {
  private static final Function<KvRequest, CompletableFuture<KvAnswer>> NO_EXCHANGE =
      request -> {
        throw new AssertionError("strings need no exchange: " + request);
      };

  private final List<Request<WriteResult>> sent = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();

  private static void importOneKey(Outcome<WriteResult> outcome) throws IOException {
    byte[] line = "{\"key\":\"a\",\"value\":\"b\"}".getBytes(StandardCharsets.UTF_8);
    read(importer(_ -> List.of(outcome), _ -> {}), line, false);
  }

  private static FileImport importer(
      Function<List<Request<WriteResult>>, List<Outcome<WriteResult>>> executeAll,
      Consumer<String> warnings) {
    return new FileImport(
        new ImportTarget(executeAll, NO_EXCHANGE, () -> Levels.NEWEST, false),
        new LineWarnings(warnings));
  }

  private static FileImport.Counts read(FileImport importer, byte[] input, boolean partial)
      throws IOException {
    return importer.read(
        ImportSource.open(null, () -> new ByteArrayInputStream(input), !partial), partial);
  }

  private long written(byte[] input, boolean partial) throws IOException {
    FileImport importer =
        importer(
            batch -> {
              sent.addAll(batch);
              return Collections.nCopies(
                  batch.size(), new Outcome.Applied<>(new WriteResult(1, false)));
            },
            warnings::add);
    return read(importer, input, partial).written();
  }

  private long written(String input) throws IOException {
    return written(input.getBytes(StandardCharsets.UTF_8), false);
  }

  private static String export(int keys, int valueBytes) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ExportMarks.Writer writer = new ExportMarks.Writer(out);
    byte[] value = "v".repeat(valueBytes).getBytes(StandardCharsets.UTF_8);
    for (int i = 0; i < keys; i++) {
      writer.add(new ExportedKey(new byte[] {(byte) ('a' + i)}, value, 1, OptionalLong.empty()));
    }
    writer.finish();
    return out.toString(StandardCharsets.UTF_8);
  }

  @Test
  void everyPartOfAnExportIsRefusedBeforeAnythingIsWritten() throws IOException {
    String whole = export(10, 1);
    List<String> lines = whole.lines().toList();
    for (String part :
        List.of(
            "",
            "\n",
            String.join("\n", lines.subList(0, 4)),
            String.join("\n", lines.subList(3, 6)),
            String.join("\n", lines.subList(6, 10)),
            whole.substring(0, whole.length() - 5),
            whole + lines.getFirst())) {
      assertThatThrownBy(() -> written(part)).hasMessageStartingWith("The export is incomplete");
    }
    assertThat(sent).isEmpty();
    assertThat(written(lines.getFirst().getBytes(StandardCharsets.UTF_8), true)).isEqualTo(1);
    assertThat(written(new byte[0], true)).isZero();
  }

  @Test
  @Tag("slow")
  void aLongStreamIsFoundIncompleteAtItsEnd() throws IOException {
    String part = export(20, 1 << 20).lines().limit(19).collect(Collectors.joining("\n"));
    assertThatThrownBy(() -> written(part)).hasMessageStartingWith("The export is incomplete");
    assertThat(sent).hasSize(19);
  }

  @Test
  void wholeExportsAreReadHoweverTheyWereSaved() throws IOException {
    String whole = export(3, 1);
    assertThat(written(export(0, 0))).isZero();
    assertThat(written(whole + whole)).isEqualTo(6);
    assertThat(written(String.join("\r", whole.lines().toList().reversed()))).isEqualTo(3);
    assertThat(written(whole.replace(",", ",\r\n\t").getBytes(StandardCharsets.UTF_16), false))
        .isEqualTo(3);
    assertThat(written("{\"key\":\"a\",\"value\":\"b\",\"revision\":7}\n")).isEqualTo(1);
  }

  @Test
  void everyLineOfAnExportIsAKey() throws IOException {
    assertThat(export(3, 1).lines().map(Json.MAPPER::readTree))
        .extracting(line -> line.path("key").asString() + line.path("value").asString())
        .containsExactly("av", "bv", "cv");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"\"expires_at_millis\":3601000", "\"expiresAtMillis\":3601000", "\"ttl\":\"1h\""})
  void everySpellingOfAnExpiryIsRead(String field) {
    String line = "{\"keyBase64\":\"/w==\",\"value\":\"b\",\"size\":1," + field + "}";
    ExportedKey key = ExportedKey.parse(Json.MAPPER.readTree(line), 1_000);
    assertThat(key.expiresAtMillis()).hasValue(3_601_000);
    assertThat(key.key()).containsExactly(0xff);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          {"key":"a","value":"b","expires":5}         | there is no field expires
          {"Key":"a","value":"b"}                     | did you mean key?
          {"key":"a","value":5}                       | value is a number, not a string
          {"key":"a","value":"b","value":"c"}         | Duplicate
          {"key":"a","value":"b","value_base64":""}   | both value and value_base64
          {"key":"a","value":"b","ttl":"soon"}        | ttl is not a duration
          {"key":"\\ud83d","value":"b"}               | half of a surrogate pair
          {"key":"a","value":"b","ttl":3600}          | "3600s"
          {"key":"a","value":"b","ttl":"3600"}        | "3600s"
          {"key":"a","value":"b","ttl":-1}            | leave it out
          {"key":"a","value":"b","ttl":null}          | leave it out
          {"key":"a","value":NaN}                     | NaN is not a number that JSON allows
          {"op":"put","key":"a","value":"b"}          | flotilla batch --json
          {"ops":[]}                                  | flotilla batch --json
          {"key":"a","size":70000}                    | only up to 64 KiB
          [{"key":"a","value":"b"}]                   | begins a JSON array
          {"key":"a" "value":"b"}                     | (line 2, column 12)
          """)
  void aBadLineIsRefusedWithItsCause(String line, String cause) {
    assertThatThrownBy(() -> written("\n" + line)).hasMessageContainingAll("Line 2", cause);
    assertThat(sent).isEmpty();
  }

  @Test
  void commentsAreSkippedAndCountAsLines() throws IOException {
    assertThat(written("# from staging\n" + export(2, 1) + "  # it's \"done\"")).isEqualTo(2);
    assertThat(written("{\"key\":\"#a\",\"value\":\"# b\"}")).isEqualTo(1);
    assertThatThrownBy(() -> written("# a note\n{\"key\":\"a\"}")).hasMessageContaining("Line 2");
    assertThatThrownBy(() -> written("# a note\n")).hasMessageContaining("incomplete");
  }

  @Test
  void anExportMayBeGzipped() throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (OutputStream out = new GZIPOutputStream(packed)) {
      out.write(export(3, 10).getBytes(StandardCharsets.UTF_8));
    }
    assertThat(written(packed.toByteArray(), false)).isEqualTo(3);
  }

  @Test
  void aDumpOfRedisThatIsCutOffIsNamedAndNothingIsSaidToBeWritten() {
    byte[] dump = "REDIS0011\u00fa\tredis-ver\u00057.2.4".getBytes(StandardCharsets.ISO_8859_1);
    ImportTarget untouched = new ImportTarget(_ -> List.of(), NO_EXCHANGE, () -> 0, false);
    assertThatThrownBy(() ->
            new RdbImport(untouched, () -> 0, warnings::add)
                .read(ImportSource.open(null, () -> new ByteArrayInputStream(dump), true)))
        .hasMessageContainingAll("RDB", "cut off, at byte 26")
        .hasMessageNotContaining("UTF-8")
        .isInstanceOfSatisfying(
            CommandFailure.class, e -> assertThat(e.advice()).startsWith("Nothing was written."));
  }

  @Test
  void anExpiryInSecondsStillExpiresTheKeyButWithAWarning() throws IOException {
    String line = "{\"key\":\"a\",\"value\":\"b\",\"expires_at_millis\":%d}\n";

    assertThat(written(line.formatted(1_000_000_000_000L) + line.formatted(4_000_000_000L)))
        .isZero();

    assertThat(warnings).singleElement().asString().contains("Line 2", "seconds");
  }

  @Test
  void aSourceThatIsNoFileLeadsToItsCommand() {

    Map.of(".", "flotilla restore", "redis://127.0.0.1:1", "--redis")
        .forEach((source, advice) ->
            assertThatThrownBy(
                    () -> ImportSource.open(Path.of(source), InputStream::nullInputStream, true))
                .isInstanceOfSatisfying(
                    CommandFailure.class, e -> assertThat(e.advice()).contains(advice)));
  }

  @Test
  void anotherEncodingIsNamed() {
    byte[] line = "{\"key\":\"gr\u00fcn\",\"value\":\"\"}".getBytes(StandardCharsets.ISO_8859_1);
    assertThatThrownBy(() -> written(line, false)).hasMessageContaining("line 1 is not UTF-8");
  }

  @Test
  void aRefusedKeyWasNotWritten() {
    Outcome<WriteResult> refused = new Outcome.NotApplied<>(Outcome.Reason.INVALID, "too large");
    assertThatThrownBy(() -> importOneKey(refused))
        .hasMessage("The key of line 1 was not written: too large.");
  }

  @Test
  void nothingIsSentAfterABatchThatFailed() {
    byte[] input = "{\"key\":\"a\",\"value\":\"b\"}\n".repeat(4).getBytes(StandardCharsets.UTF_8);
    FileImport importer =
        importer(
            batch -> {
              sent.addAll(batch);
              return List.of(
                  sent.size() == 2
                      ? new Outcome.Unknown<>("no answer")
                      : new Outcome.Applied<>(new WriteResult(1, false)));
            },
            warnings::add);
    assertThatThrownBy(() -> read(importer, input, false))
        .hasMessageStartingWith("The key of line 2 may or may not");
    assertThat(sent).hasSize(2);
  }

  @Test
  void anUnknownOutcomeIsReportedAsUnknown() {
    assertThatThrownBy(() -> importOneKey(new Outcome.Unknown<>("no answer")))
        .hasMessage("The key of line 1 may or may not have been written: no answer.");
  }

  @Test
  void anExportOfNoKeysIsJsonAndComplete() throws IOException {
    String none = export(0, 0);

    assertThat(none.lines()).allMatch(line -> Json.MAPPER.readTree(line).isObject());
    assertThat(written(none)).isZero();
    assertThat(written(none + export(2, 1) + none)).isEqualTo(2);
    assertThat(written(" ")).as("as 0.3 wrote it").isZero();
    assertThatThrownBy(() -> written(none + export(2, 1).lines().findFirst().orElseThrow()))
        .hasMessageStartingWith("The export is incomplete");
  }
}
