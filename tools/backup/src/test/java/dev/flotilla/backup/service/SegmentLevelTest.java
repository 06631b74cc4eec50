package dev.flotilla.backup.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.common.level.Levels;
import dev.flotilla.proto.archive.v1.LogSegment;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/**
 * A segment's feature level makes an earlier release reject the segment. Otherwise that release
 * would skip the commands it does not know.
 */
final class SegmentLevelTest {
  private final ArchiveRig rig = new ArchiveRig();

  private int levelOfTheNextSegment() throws IOException {
    rig.rounds(1);
    String name =
        rig.target.names().stream().filter(each -> each.contains("/log/")).toList().getLast();
    return rig.archive.store().get(name, LogSegment.parser()).getLevel();
  }

  @Test
  void aSegmentsLevelFollowsTheClusters() throws IOException {
    rig.start();
    rig.rounds(2);
    assertThat(levelOfTheNextSegment()).isEqualTo(Levels.MINIMUM);

    rig.cluster.level = Levels.NEWEST;
    rig.rounds(14);
    assertThat(levelOfTheNextSegment()).isEqualTo(Levels.NEWEST);
  }

  @Test
  void aClusterBelowTheMinimumLevelIsRefused() {
    rig.cluster.level = Levels.MINIMUM - 1;
    assertThatThrownBy(rig::create).hasMessageContaining("upgrade its nodes first");
  }
}
