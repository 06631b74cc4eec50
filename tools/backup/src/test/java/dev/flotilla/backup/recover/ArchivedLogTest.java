package dev.flotilla.backup.recover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.archive.RestorePoint;
import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.backup.replay.Replay;
import dev.flotilla.backup.replay.Workspace;
import dev.flotilla.proto.control.v1.GroupSpec;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class ArchivedLogTest {
  @Test
  void aGroupIsRecoveredFromAnEarlierBackupIfTheNewestIsDamaged() throws IOException {
    ArchiveRig rig = new ArchiveRig();
    rig.start(Duration.ofSeconds(14), Duration.ofDays(1), 1 << 30);
    rig.rounds(6);
    rig.target.flipBit(rig.ownObject(rig.generation().backups().getLast()));
    RestorePoint end = rig.archive.choose(new RestoreGoal.End(), (String) null);
    LogSource log = new ArchivedLog(rig.archive, end, false).logOf(1).orElseThrow();
    Workspace workspace = Workspace.inMemory(ArchiveRig.disk());
    try (Replay group = log.replay(GroupSpec.getDefaultInstance(), workspace, ArchiveRig.SILENT)) {
      assertThat(group.machine().stateHash()).isEqualTo(rig.cluster.hashes().get(1));
    }
  }
}
