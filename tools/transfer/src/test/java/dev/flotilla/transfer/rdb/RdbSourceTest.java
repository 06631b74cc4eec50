package dev.flotilla.transfer.rdb;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.transfer.CopyOutcome;
import dev.flotilla.transfer.CopyReport;
import dev.flotilla.transfer.SourceKey;
import dev.flotilla.transfer.file.InputFile;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RdbSourceTest {
  /** A stream of Redis 8.8 with the pending entry ID, up to the consumers of its one group. */
  private static final String STREAM =
      "1b016b 00 00 0100 0000 0000 01 01 0167 0100 01 01 ID 0000000000000000 01";

  @ParameterizedTest
  @CsvSource({
    "01 0163 TIMES 01 ID 00, 00,                   ''",
    "01 00 TIMES 01 ID 00,   00,                   ''",
    "01 0163 TIMES 01 ID 00, 01 0170 00,           ''",
    "01 0163 TIMES 01 ID 00, 01 0170 01 0169 0100, IDMP",
    "00 01 ID,               00,                   XNACK"
  })
  void streamIsReportedOnlyIfItHasStateThatIsNotKept(String owners, String producers, String lost)
      throws Exception {
    String hex =
        (STREAM + owners + "0a0a" + producers + "0000 ff 0000000000000000")
            .replace("ID", "00000000000000010000000000000000")
            .replace("TIMES", "00".repeat(16))
            .replace(" ", "");
    ByteString file = ByteString.copyFromUtf8("REDIS0014").concat(ByteString.fromHex(hex));
    List<String> lines = new ArrayList<>();
    CopyReport report = new CopyReport("not imported", lines::add);
    RdbSource source =
        new RdbSource(InputFile.open(null, file::newInput, false), false, () -> 0, report);

    assertThat(((SourceKey) source.next()).value().read(_ -> {})).isNotNull();

    assertThat(report.total(CopyOutcome.CHANGED)).isEqualTo(lost.isEmpty() ? 0 : 1);
    assertThat(lines).allMatch(line -> line.contains("k in database 0") && line.contains(lost));
  }
}
