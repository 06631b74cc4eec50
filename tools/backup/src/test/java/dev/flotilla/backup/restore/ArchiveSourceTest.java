package dev.flotilla.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.fixture.ArchiveRig;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ArchiveSourceTest {
  private final ArchiveRig rig = new ArchiveRig();

  private List<String> notices(RestoreGoal goal) throws IOException {
    try (ArchiveSource source = ArchiveSource.open(rig.archive, () -> {}, goal, null)) {
      return source.notices();
    }
  }

  @Test
  void onlyARestorePointOutsideACutWarnsOfPartialTransactions() throws IOException {
    rig.start();
    rig.rounds(2);
    assertThat(notices(new RestoreGoal.NewestCut())).isEmpty();
    assertThat(notices(new RestoreGoal.End()))
        .singleElement()
        .asString()
        .contains("A transaction over several groups may be restored in part");
  }
}
