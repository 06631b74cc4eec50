package dev.flotilla.backup.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.proto.archive.v1.LogSegment;
import dev.flotilla.proto.client.v1.GroupKind;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.Forget;
import dev.flotilla.proto.level.Levels;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/**
 * A segment's feature level makes an earlier release reject the segment. Otherwise that release
 * would skip the commands it does not know.
 */
final class SegmentLevelTest {
  private static final Command OF_LEVEL_5 =
      Command.newBuilder().setForget(Forget.getDefaultInstance()).build();

  private final ArchiveRig rig = new ArchiveRig();

  private int levelOfTheNextSegment() throws IOException {
    rig.rounds(1);
    String name =
        rig.target.names().stream().filter(each -> each.contains("/log/")).toList().getLast();
    return rig.archive.store().get(name, LogSegment.parser()).getLevel();
  }

  @Test
  void aSegmentsLevelRisesAsSoonAsItContainsANewerCommand() throws IOException {
    rig.cluster.kind = GroupKind.GROUP_KIND_KV;
    rig.start();
    rig.rounds(2);
    assertThat(levelOfTheNextSegment()).isEqualTo(Levels.V0_3);

    rig.cluster.level = Levels.V0_4;
    rig.cluster.write(1, OF_LEVEL_5.toByteString());

    assertThat(levelOfTheNextSegment()).isEqualTo(Levels.V0_4);
    assertThat(levelOfTheNextSegment()).isEqualTo(Levels.V0_4);
  }

  @Test
  void etcdKeyspaceCommandsDoNotRaiseTheSegmentLevel() throws IOException {
    rig.start();
    rig.rounds(2);
    rig.cluster.write(1, OF_LEVEL_5.toByteString());

    assertThat(levelOfTheNextSegment()).isEqualTo(Levels.V0_3);
  }
}
