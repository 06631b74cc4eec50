package dev.flotilla.transfer.jsonl;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.testing.Fuzzer;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.DamagedInputException;
import dev.flotilla.transfer.TransferException;
import dev.flotilla.transfer.file.InputFile;
import java.io.ByteArrayInputStream;
import org.junit.jupiter.api.Test;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

final class JsonSourceFuzzTest {
  @Test
  void fuzzedLinesAreParsedOrRejectedAndNeverYieldExpiredKeys() {
    Fuzzer.of("exported keys")
        .allow(JacksonException.class)
        .allow(DamagedInputException.class)
        .allow(TransferException.class)
        .examples(
            "{\"key\":\"a\",\"value\":\"\u00fc\",\"revision\":3}",
            "{\"key_base64\":\"/w==\",\"value_base64\":\"\",\"expires_at_millis\":1800000000000}",
            "{\"key\":\"a\",\"value\":\"\",\"expires_at_millis\":-9223372036854775808}")
        .run(input -> {
          boolean isPast =
              JsonMapper.shared().readTree(input).path("expires_at_millis").asLong(1) <= 0;
          InputFile file = InputFile.open(null, () -> new ByteArrayInputStream(input), false);
          JsonSource source =
              new JsonSource(
                  file, true, () -> 1_700_000_000_000L, CopyReport.silent(), (_, _) -> {});
          assertThat(source.next() != null && isPast).isFalse();
        });
  }
}
