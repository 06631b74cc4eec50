package dev.flotilla.launcher.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class BatchLineTest {
  private static Optional<BatchLine> parse(boolean json, String line) {
    return BatchLine.parse(7, line, json ? BatchLine.Syntax.JSON : BatchLine.Syntax.TEXT).stream()
        .findFirst();
  }

  /** Returns the JSON that is sent for a line, or the reason why the line is rejected. */
  private static String text(String line) {
    return shown(parse(false, line));
  }

  private static String json(String line) {
    return shown(parse(true, line));
  }

  private static String shown(Optional<BatchLine> parsed) {
    return parsed.map(line -> line.canBeSent() ? line.json() : line.problem()).orElse("nothing");
  }

  @Test
  void theThreeVerbsAreUnderstoodInAnyCase() {
    assertThat(text("SET a 1")).isEqualTo("{\"op\":\"put\",\"key\":\"a\",\"value\":\"1\"}");
    assertThat(text("get a")).isEqualTo("{\"op\":\"get\",\"key\":\"a\"}");
    assertThat(text("  Delete \t a  ")).isEqualTo("{\"op\":\"delete\",\"key\":\"a\"}");
  }

  @Test
  void aValueIsAllThatFollowsTheBlankAfterTheKey() {
    assertThat(text("SET  a  two words  "))
        .isEqualTo("{\"op\":\"put\",\"key\":\"a\",\"value\":\" two words  \"}");
    assertThat(text("SET a ")).isEqualTo("{\"op\":\"put\",\"key\":\"a\",\"value\":\"\"}");
    assertThat(text("SET \u00fc \"x\\\""))
        .isEqualTo("{\"op\":\"put\",\"key\":\"\u00fc\",\"value\":\"\\\"x\\\\\\\"\"}");
  }

  @Test
  void blankLinesAndCommentsAreSkipped() {
    for (String line : new String[] {"", "   ", "\t", "# SET a 1", "  #"}) {
      assertThat(parse(false, line)).as(line).isEmpty();
      assertThat(parse(true, line)).as(line).isEmpty();
    }
  }

  @Test
  void anInvalidTextLineIsRefusedWithAReason() {
    assertThat(text("SET")).isEqualTo("SET needs a key.");
    assertThat(text("GET ")).isEqualTo("GET needs a key.");
    assertThat(text("SET a")).startsWith("SET needs a value");
    assertThat(text("GET a b")).startsWith("GET takes a key without blanks");
    assertThat(text("DELTE a")).contains("There is no DELTE (did you mean DELETE?)");
    assertThat(text("x".repeat(1_000))).hasSizeLessThan(200);
    assertThat(text("\u001b[31m a")).contains("base64:").doesNotContain("\u001b");
  }

  @Test
  void aValidJsonOperationIsPassedThrough() {
    String put =
        "{\"op\":\"put\",\"key_base64\":\"/w==\",\"value\":\"1\",\"ttl\":\"30s\",\"if_absent\":true}";
    assertThat(json(put)).isEqualTo(put);
    assertThat(json(" {\"op\":\"get\", \"key\":\"a b\"} "))
        .isEqualTo("{\"op\":\"get\",\"key\":\"a b\"}");
  }

  @Test
  void anInvalidJsonLineIsRefusedWithAReason() {
    assertThat(json("{")).startsWith("It is not JSON");
    assertThat(json("tru\u009b31m")).contains("tru\\u009b31m");
    assertThat(json("[1]")).startsWith("Expected an object");
    assertThat(json("{\"op\":\"get\",\"kei\":\"a\"}"))
        .isEqualTo("There is no field kei (did you mean key?).");
    assertThat(json("{\"op\":\"get\",\"key_base64\":\"*\"}")).contains("not base 64");
    assertThat(json("{\"op\":\"get\",\"key\":\"a\"} x")).startsWith("It is not JSON");
  }

  @Test
  void aKeyIsTheSameHoweverItIsSpelt() {
    BatchLine text = parse(true, "{\"op\":\"get\",\"key\":\"\u00fc\"}").orElseThrow();
    BatchLine bytes = parse(true, "{\"op\":\"get\",\"key_base64\":\"w7w=\"}").orElseThrow();
    assertThat(text.key()).isEqualTo(bytes.key());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          set k v px 500 nx       | {"op":"put","key":"k","value":"v","ttl":"500ms","if_absent":true}
          SET k "a b" XX          | {"op":"put","key":"k","value":"a b","if_present":true}
          SET k {"a": 1} EX 5     | {"op":"put","key":"k","value":"{\\"a\\": 1}","ttl":"5s"}
          SET k 'it'              | {"op":"put","key":"k","value":"it"}
          SET k ""                | {"op":"put","key":"k","value":""}
          SET k v KEEPTTL         | redis-cli
          SET k v EX 1.5          | redis-cli
          SET k v EX              | redis-cli
          SET k v IFEQ old        | redis-cli
          SET k v EX 60 # a note  | "ttl":"60s"
          SET k v NX;             | "if_absent":true
          SET k v --ttl 30s       | --json
          SET --if-absent k v     | --json
          SET k v EXAT 1800000000 | redis-cli
          SET k "\\xff"           | redis-cli
          SET "a b" {"c":1}       | --json
          SET "a b" c d           | --json
          GET "k"                 | {"op":"get","key":"k"}
          DEL 'k'                 | {"op":"delete","key":"k"}
          """)
  void aLineThatRedisWouldReadDifferentlyIsRefused(String line, String way) {
    BatchLine parsed = parse(false, line).orElseThrow();

    assertThat(parsed.canBeSent()).isFalse();
    assertThat(parsed.problem()).contains(way);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SET k two words",
        "SET k {\"a\":\"b\"}",
        "SET k \"hi\" she said",
        "SET o'brien it's",
        "SET k what you see is what you get",
        "SET k my ex wife",
        "SET k NX",
        "SET k EX 60",
        "GET o'brien"
      })
  void anOrdinaryLineIsSent(String line) {
    assertThat(parse(false, line).orElseThrow().problem()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          SETEX k 60 v   | {"op":"put","key":"k","value":"v","ttl":"60s"}
          SETNX k v      | {"op":"put","key":"k","value":"v","if_absent":true}
          DECRBY k 2     | {"op":"add","key":"k","delta":-2}
          PEXPIRE k 5    | {"op":"touch","key":"k","ttl":"5ms"}
          DEL "user 1"   | {"op":"delete","key":"user 1"}
          DEL a b        | a line for each key
          MSET a 1 b 2   | a SET for each key
          PUT a 1        | write SET
          MULTI          | flotilla txn
          HSET h f v     | redis-cli
          """)
  void anUnsupportedRedisCommandIsRefusedWithItsAlternative(String line, String way) {
    assertThat(parse(false, line).orElseThrow().problem()).contains(way).doesNotContain("you mean");
  }

  @Test
  void noBreakSpacesCodeFencesAndSlashCommentsAreDiagnosed() {
    assertThat(text("SET\u00a0a\u00a01")).contains("no-break space");
    assertThat(text("SET a\u00a0Ann Lee")).contains("no-break space");
    assertThat(json("```json")).contains("'`'");
    assertThat(json("// a note")).contains("begins with #");
  }
}
