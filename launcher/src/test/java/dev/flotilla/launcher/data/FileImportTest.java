package dev.flotilla.launcher.data;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.client.Outcome;
import dev.flotilla.client.WriteResult;
import java.io.ByteArrayInputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class FileImportTest {
  private static void importOneKey(Outcome<WriteResult> outcome) {
    byte[] line = "{\"key\":\"a\",\"value\":\"b\"}".getBytes(StandardCharsets.UTF_8);
    new FileImport(_ -> List.of(outcome), false).read(new ByteArrayInputStream(line));
  }

  @Test
  void aRefusedKeyWasNotWritten() {
    Outcome<WriteResult> refused = new Outcome.NotApplied<>(Outcome.Reason.INVALID, "too large");
    assertThatThrownBy(() -> importOneKey(refused))
        .hasMessage("The key of line 1 was not written: too large.");
  }

  @Test
  void anUnknownOutcomeIsReportedAsUnknown() {
    assertThatThrownBy(() -> importOneKey(new Outcome.Unknown<>("no answer")))
        .hasMessage("The key of line 1 may or may not have been written: no answer.");
  }
}
