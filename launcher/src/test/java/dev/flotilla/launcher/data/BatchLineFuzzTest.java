package dev.flotilla.launcher.data;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.server.json.Json;
import dev.flotilla.testing.Fuzzer;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/**
 * Every input line is either rejected with a one-line plain-text message or parsed into one JSON
 * object.
 */
class BatchLineFuzzTest {

  @Test
  void fuzzedTextLinesYieldValidJsonOrAPrintableError() {
    Fuzzer.of("batch lines")
        .examples(
            "SET a 1",
            "get \u00fc",
            "  Delete \t a  ",
            "# SET a 1",
            "SET \"a b\" 'c' EX 60 NX",
            "INCRBY a 5")
        .run(input -> acceptAll(input, BatchLine.Syntax.TEXT));
  }

  @Test
  void fuzzedJsonLinesYieldValidJsonOrAPrintableError() {
    Fuzzer.of("batch lines of JSON")
        .examples(
            "{\"op\":\"put\",\"key\":\"a\",\"value\":\"\\u00fc\",\"ttl\":\"5m\"}",
            "{\"op\":\"get\",\"key_base64\":\"YWI=\"}",
            "{\"op\":\"delete\",\"key\":\"a\",\"if_revision\":3}",
            "{\"ops\":[{\"op\":\"get\",\"key\":\"a\"},\n{\"op\":\"get\",\"key\":\"b\"}]}")
        .run(input -> acceptAll(input, BatchLine.Syntax.JSON));
  }

  private static void acceptAll(byte[] input, BatchLine.Syntax form) {
    BatchLine.parse(7, new String(input, StandardCharsets.UTF_8), form)
        .forEach(BatchLineFuzzTest::accept);
  }

  private static void accept(BatchLine line) {
    if (line.canBeSent()) {
      assertThat(Json.MAPPER.readTree(line.json()).isObject()).isTrue();
    } else {
      assertThat(line.problem().chars()).noneMatch(Character::isISOControl);
    }
  }
}
