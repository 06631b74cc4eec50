package dev.flotilla.transfer.jsonl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.transfer.Copier;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyProgress;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.KeySource;
import dev.flotilla.transfer.TransferException;
import dev.flotilla.transfer.cluster.StoreConnection;
import dev.flotilla.transfer.cluster.StoreTarget;
import dev.flotilla.transfer.file.InputFile;
import dev.flotilla.transfer.file.ScratchFiles;
import dev.flotilla.transfer.rdb.RdbSource;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.json.JsonMapper;

class FileImportTest {

  private static final KvAnswer APPLIED = new KvAnswer.Written(1, 1, 1, false);
  private static final KvAnswer UNKNOWN =
      KvAnswer.Failed.unanswered(1, 1, KvAnswer.FailureCode.TIMEOUT, true, "no answer");

  private Function<KvRequest, KvAnswer> answers = _ -> APPLIED;
  private boolean isDirect = true;
  private boolean skipsSuperseded;
  private final List<KvRequest> sent = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();

  private void importOneKey(KvAnswer answer) throws Exception {
    answers = _ -> answer;
    written("{\"key\":\"a\",\"value\":\"b\"}");
  }

  private long written(byte[] bytes, boolean partial) throws Exception {
    StoreConnection cluster =
        new StoreConnection() {
          @Override
          public CompletableFuture<KvAnswer> send(KvRequest request) {
            sent.add(request);
            return CompletableFuture.completedFuture(answers.apply(request));
          }

          @Override
          public boolean batchesWrites() {
            return isDirect;
          }
        };
    InputFile input = InputFile.open(null, () -> new ByteArrayInputStream(bytes), !partial);
    CopyReport report = new CopyReport("not imported", warnings::add);
    LongSupplier clock = () -> 1_800_000_000_000L;
    KeySource source;
    if (input.isRdb()) {
      RdbSource.check(input, CopyProgress.silent());
      source = new RdbSource(input, partial, clock, report);
    } else {
      RepeatedKeys repeated =
          partial ? null : JsonSource.check(input, clock, CopyProgress.silent());
      JsonSource lines =
          new JsonSource(
              input,
              partial,
              clock,
              report,
              (line, text) -> warnings.add("Line " + line + ": " + text));
      if (repeated != null && skipsSuperseded) {
        lines.skipSuperseded(repeated);
      }
      source = lines;
    }
    Copier.copy(
        source,
        new StoreTarget(cluster, true, new Random(1), ScratchFiles.ofSystem(), report),
        CopyProgress.silent());
    return report.total(CopyOutcome.COPIED);
  }

  private long written(String input) throws Exception {
    return written(input.getBytes(StandardCharsets.UTF_8), false);
  }

  private static String export(int keys, int valueBytes) throws Exception {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ExportMarkers.Writer writer = new ExportMarkers.Writer(out);
    byte[] value = "v".repeat(valueBytes).getBytes(StandardCharsets.UTF_8);
    for (int i = 0; i < keys; i++) {
      writer.add(new ExportedKey(new byte[] {(byte) ('a' + i)}, value, 1, OptionalLong.empty()));
    }
    writer.finish();
    return out.toString(StandardCharsets.UTF_8);
  }

  @Test
  void everyPartOfAnExportIsRefusedBeforeAnythingIsWritten() throws Exception {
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
  void aLongStreamIsCheckedBeforeAnythingIsWritten() throws Exception {
    String part = export(20, 1 << 20).lines().limit(19).collect(Collectors.joining("\n"));
    assertThatThrownBy(() -> written(part)).hasMessageStartingWith("The export is incomplete");
    assertThat(sent).isEmpty();
    assertThat(written(export(20, 1 << 20))).isEqualTo(20);
  }

  @Test
  void wholeExportsAreReadHoweverTheyWereSaved() throws Exception {
    String whole = export(3, 1);
    assertThat(written(export(0, 0))).isZero();
    assertThat(written(whole + whole)).isEqualTo(6);
    assertThat(written(String.join("\r", whole.lines().toList().reversed()))).isEqualTo(3);
    assertThat(written(whole.replace(",", ",\r\n\t").getBytes(StandardCharsets.UTF_16), false))
        .isEqualTo(3);
    assertThat(written("{\"key\":\"a\",\"value\":\"b\",\"revision\":7}\n")).isEqualTo(1);
  }

  @Test
  void everyLineOfAnExportIsAKey() throws Exception {
    assertThat(export(3, 1).lines().map(JsonMapper.shared()::readTree))
        .extracting(line -> line.path("key").asString() + line.path("value").asString())
        .containsExactly("av", "bv", "cv");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"\"expires_at_millis\":3601000", "\"expiresAtMillis\":3601000", "\"ttl\":\"1h\""})
  void everySpellingOfAnExpiryIsRead(String field) {
    String line = "{\"keyBase64\":\"/w==\",\"value\":\"b\",\"size\":1," + field + "}";
    ExportedKey key = ExportedKey.parse(JsonMapper.shared().readTree(line), 1_000);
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
          {"key":"a","size":70000}                    | only with --values
          [{"key":"a","value":"b"}]                   | begins a JSON array
          {"key":"a" "value":"b"}                     | (line 2, column 12)
          """)
  void aBadLineIsRefusedWithItsCause(String line, String cause) {
    assertThatThrownBy(() -> written("{\"key\":\"good\",\"value\":\"\"}\n" + line))
        .hasMessageContainingAll("Line 2", cause);
    assertThat(sent).isEmpty();
  }

  @Test
  void commentsAreSkippedAndCountAsLines() throws Exception {
    assertThat(written("# from staging\n" + export(2, 1) + "  # it's \"done\"")).isEqualTo(2);
    assertThat(written("{\"key\":\"#a\",\"value\":\"# b\"}")).isEqualTo(1);
    assertThatThrownBy(() -> written("# a note\n{\"key\":\"a\"}")).hasMessageContaining("Line 2");
    assertThatThrownBy(() -> written("# a note\n")).hasMessageContaining("incomplete");
  }

  @Test
  void anExportMayBeGzipped() throws Exception {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (OutputStream out = new GZIPOutputStream(packed)) {
      out.write(export(3, 10).getBytes(StandardCharsets.UTF_8));
    }
    assertThat(written(packed.toByteArray(), false)).isEqualTo(3);
  }

  @Test
  void aDumpOfRedisThatIsCutOffIsNamedAndNothingIsSaidToBeWritten() {
    byte[] dump = "REDIS0011\u00fa\tredis-ver\u00057.2.4".getBytes(StandardCharsets.ISO_8859_1);
    assertThatThrownBy(() -> written(dump, false))
        .hasMessageContainingAll("RDB", "cut off, at byte 26")
        .hasMessageNotContaining("UTF-8")
        .isInstanceOfSatisfying(
            TransferException.class,
            e -> assertThat(e.advice()).startsWith("Nothing was written."));
  }

  @Test
  void anExpiryInSecondsStillExpiresTheKeyButWithAWarning() throws Exception {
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
                    () -> InputFile.open(Path.of(source), InputStream::nullInputStream, true))
                .isInstanceOfSatisfying(
                    TransferException.class, e -> assertThat(e.advice()).contains(advice)));
  }

  @Test
  void anotherEncodingIsNamed() {
    byte[] line = "{\"key\":\"gr\u00fcn\",\"value\":\"\"}".getBytes(StandardCharsets.ISO_8859_1);
    assertThatThrownBy(() -> written(line, false)).hasMessageContaining("line 1 is not UTF-8");
  }

  @Test
  void aKeyAboveTheClustersLimitIsLeftOutWithItsLine() throws Exception {
    importOneKey(KvAnswer.Failed.notApplied(1, 1, KvAnswer.FailureCode.TOO_LARGE, "too large"));
    assertThat(warnings).containsExactly("not imported: a of line 1: too large");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'key':'','value':'v'}",
        "{'key':'a','value':'v','revision':-1}",
        "{'key':'a','type':'list','elements':[]}",
        "{'key':'a','type':'stream','elements':[{'id':'5-0','fields':[{'field':'f','value':''}]}],'last_id':'1-0'}"
      })
  void aKeyThatNoClusterTakesIsFoundBeforeAnythingIsWritten(String line) {
    assertThatThrownBy(() -> written(export(1, 1) + line.replace('\'', '"')))
        .message()
        .containsIgnoringCase("line 2");
    assertThat(sent).isEmpty();
  }

  @Test
  void onlyTheLastLineOfAKeyIsWritten() throws Exception {
    skipsSuperseded = true;
    assertThat(written(export(3, 1) + export(2, 2))).isEqualTo(3);
    assertThat(sent)
        .map(request -> ((KvRequest.Write) request).message().getPut())
        .map(put -> put.getKey().concat(put.getValue()).toStringUtf8())
        .containsExactly("cv", "avv", "bvv");
  }

  @Test
  void internalKeysStayOutButOtherKeysBelowTheirPrefixDoNot() throws Exception {
    String line = "{\"key\":\"redis/%s\",\"value\":\"\"}";
    assertThat(
            written(
                line.repeat(6)
                    .formatted(
                        "{pubsub}#0",
                        "clock",
                        "scripts/generation",
                        "settings/notify-keyspace-events",
                        "shards/1",
                        "host")))
        .isOne();
    assertThat(sent).singleElement().asString().contains("redis/host");
  }

  /** Only the Redis port could read it as a large string, and that cannot reach the key. */
  @Test
  void aLargeValueOutsideTheRedisDatabasesIsRefused() throws Exception {
    KvAnswer refused =
        KvAnswer.Failed.notApplied(1, 1, KvAnswer.FailureCode.TOO_LARGE, "too large");
    answers = request -> request instanceof KvRequest.Write ? refused : APPLIED;
    assertThat(written(export(1, (4 << 20) + 1))).isZero();
    assertThat(warnings).singleElement().asString().endsWith("too large");
    assertThat(sent).hasSize(1);
  }

  @Test
  void nothingIsSentAfterABatchThatFailed() {
    byte[] input = "{\"key\":\"a\",\"value\":\"b\"}\n".repeat(4).getBytes(StandardCharsets.UTF_8);
    answers = _ -> sent.size() == 2 ? UNKNOWN : APPLIED;
    assertThatThrownBy(() -> written(input, false))
        .hasMessageStartingWith("The key of line 2 may or may not");
    assertThat(sent).hasSize(2);
  }

  @Test
  void anUnknownOutcomeIsReportedAsUnknown() {
    assertThatThrownBy(() -> importOneKey(UNKNOWN))
        .hasMessage("The key of line 1 may or may not have been written: no answer.");
  }

  @Test
  void anExportOfNoKeysIsJsonAndComplete() throws Exception {
    String none = export(0, 0);

    assertThat(none.lines()).allMatch(line -> JsonMapper.shared().readTree(line).isObject());
    assertThat(written(none)).isZero();
    assertThat(written(none + export(2, 1) + none)).isEqualTo(2);
    assertThat(written(" ")).as("as 0.3 wrote it").isZero();
    assertThatThrownBy(() -> written(none + export(2, 1).lines().findFirst().orElseThrow()))
        .hasMessageStartingWith("The export is incomplete");
  }

  /** Returns a file with these records and then one key, without a checksum. */
  private static byte[] rdb(String records) {
    return ("REDIS0011" + records + "\0\1k\1v\377" + "\0".repeat(8))
        .getBytes(StandardCharsets.ISO_8859_1);
  }

  private static String aux(String name, String value) {
    return "\372" + (char) name.length() + name + (char) value.length() + value;
  }

  @Test
  void theBaseOfAnAppendOnlyFolderIsImportedOnlyAsPartial() throws Exception {
    byte[] base = rdb(aux("aof-base", "1"));

    assertThatThrownBy(() -> written(base, false))
        .isInstanceOfSatisfying(
            TransferException.class, e -> assertThat(e.advice()).contains("BGSAVE", "--partial"));
    assertThat(sent).isEmpty();
    assertThat(written(rdb(aux("aof-base", "0")), false)).isOne();
    assertThat(warnings).noneMatch(line -> line.contains("append-only"));
    assertThat(written(base, true)).isOne();
    assertThat(warnings).anyMatch(line -> line.contains("append-only"));
  }

  @ParameterizedTest
  @CsvSource({
    "aof-preamble, append-only",
    "slot-info, each master's file",
    "keydb-subexpire-key, not imported: the expiry",
    "search-index, not imported: the search indexes"
  })
  void dataThatAFileHasBesideItsKeysIsNamed(String field, String message) throws Exception {
    assertThat(written(rdb(aux(field, "1")), false)).isOne();
    assertThat(warnings).anyMatch(line -> line.contains(message));
  }

  @Test
  void theRecordsOfRedisEnterpriseAreSkipped() throws Exception {
    assertThat(written(rdb((char) 107 + "\5" + (char) 121 + "\101\7"), false)).isOne();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aKeyThatExistsIsNamedAndCostsItsNeighboursNothing(boolean direct) throws Exception {
    isDirect = direct;
    CommandResult empty = CommandResult.newBuilder().setStatus(Status.STATUS_OK).build();
    CommandResult other = empty.toBuilder().setValue(ByteString.copyFromUtf8("other")).build();
    answers =
        request -> {
          if (!request.isWrite()) {
            return new KvAnswer.Committed(1, 1, List.of(other, empty));
          }
          return request.toString().matches("(?s).*(queue|same).*")
              ? new KvAnswer.ConditionFailed(1, 1, 7)
              : APPLIED;
        };
    String line = "{\"key\":\"redis/2/%s\",\"value\":\"\"}";

    assertThat(written(line.repeat(4).formatted("a", "queue", "same", "b"))).isEqualTo(2);
    assertThat(warnings).containsExactly("exists already: queue in database 2");
    assertThat(sent).hasSize(direct ? 5 : 6);
  }

  @ParameterizedTest
  @CsvSource({
    "ttl, 1h, 1800000000005, 0",
    "ttl, 1h, 0, 1",
    "ttl, 1h, 1900000000000, 1",
    "expires_at_millis, 1800000000009, 1800000000009, 0",
    "expires_at_millis, 1800000000009, 1800000000005, 1"
  })
  void anExistingKeyIsEqualOnlyWithTheExpiryThatItsLineCouldHaveGivenIt(
      String field, String value, long stored, int kept) throws Exception {
    CommandResult found =
        CommandResult.newBuilder().setStatus(Status.STATUS_OK).setExpiresAtMillis(stored).build();
    answers =
        request ->
            request.isWrite()
                ? new KvAnswer.ConditionFailed(1, 1, 7)
                : new KvAnswer.Committed(1, 1, List.of(found));

    written("{\"key\":\"a\",\"value\":\"\",\"%s\":\"%s\"}".formatted(field, value));

    assertThat(warnings).hasSize(kept);
  }

  /** A key is stored with the difference of that moment, which shrinks as the clock catches up. */
  @ParameterizedTest
  @CsvSource({"'', 9000, ''", "'', 8875, unknown: a", "other, 8875, exists already: a"})
  void anExpiryThatHasShiftedWithAGroupsTimeIsNotCalledDifferent(
      String stored, long aheadMillis, String verdict) throws Exception {
    CommandResult found =
        CommandResult.newBuilder()
            .setStatus(Status.STATUS_OK)
            .setValue(ByteString.copyFromUtf8(stored))
            .setExpiresAtMillis(1_900_000_009_000L)
            .setAheadMillis(aheadMillis)
            .build();
    answers =
        request ->
            request.isWrite()
                ? new KvAnswer.ConditionFailed(1, 1, 7)
                : new KvAnswer.Committed(1, 1, List.of(found));

    written("{\"key\":\"a\",\"value\":\"\",\"expires_at_millis\":1900000000000}");

    assertThat(warnings)
        .hasSize(verdict.isEmpty() ? 0 : 1)
        .allMatch(line -> line.startsWith(verdict));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          'type':'list'                       | 1
          'type':'list','continued':true      | 1
          'type':'string','continued':true    | 1
          'type':'set','expires_at_millis':1000000000000 | 0
          """)
  void aPartialImportLeavesOutAKeyThatIsCutOff(String fields, int leftOut) throws Exception {
    String cut = "{'key':'redis/0/cut','more':true,'elements':['a']," + fields + "}";
    String input = export(1, 1) + cut.replace('\'', '"');

    assertThat(written(input.getBytes(StandardCharsets.UTF_8), true)).isOne();

    assertThat(sent).hasSize(1);
    assertThat(warnings).hasSize(leftOut).allMatch(line -> line.startsWith("not imported: cut"));
  }

  private static String hashWith(String... deadlines) {
    return Stream.of(deadlines)
        .map(at -> "{\"field\":\"f%s\",\"value\":\"v\",\"expires_at_millis\":%s}".formatted(at, at))
        .collect(
            Collectors.joining(
                ",", "{\"key\":\"redis/0/h\",\"type\":\"hash\",\"elements\":[", "]}"));
  }

  @Test
  void aDeadlineOfAFieldInSecondsIsRefused() {
    assertThatThrownBy(() -> written(hashWith("1900000000")))
        .hasMessageContaining("milliseconds since 1970");
  }
}
