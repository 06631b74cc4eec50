package dev.flotilla.backup.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.backup.fixture.Harm;
import dev.flotilla.proto.archive.v1.BackupManifest;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that a restore bypasses damaged objects, or reports what can still be restored. */
final class DamageFallbackTest {
  private static final RestoreGoal NEWEST = new RestoreGoal.NewestCut();

  private final ArchiveRig rig = new ArchiveRig();

  @ParameterizedTest
  @EnumSource
  void anEarlierBackupAndItsLogGiveTheSamePoint(Harm harm) throws IOException {
    rig.start(Duration.ofSeconds(14), Duration.ofDays(1), 1 << 30);
    rig.rounds(6);
    harm.apply(rig.target, rig.ownObject(rig.generation().backups().getLast()));
    assertThat(rig.restoreAroundDamage(NEWEST)).isEqualTo(rig.cluster.hashes());
    assertThat(rig.restoreAroundDamage(new RestoreGoal.End())).isEqualTo(rig.cluster.hashes());
  }

  @ParameterizedTest
  @EnumSource
  void theRefusalNamesTheNewestBackupThatIsWhole(Harm harm) throws IOException {
    String whole = rig.create().manifest().getId();
    rig.target.flipBit(rig.ownObject(rig.create().manifest()));
    String object = rig.ownObject(rig.create().manifest());
    harm.apply(rig.target, object);
    assertThatThrownBy(() -> rig.restoreAroundDamage(NEWEST))
        .hasMessageContaining(object)
        .hasMessageEndingWith("The backup %1$s is whole. Restore it with --to %1$s", whole);
  }

  @Test
  void theRefusalNamesTheLastCutBeforeADamagedSegment() throws IOException {
    rig.start();
    rig.rounds(5);
    List<Long> cuts = rig.cuts();
    List<String> segments = rig.target.names().stream().filter(it -> it.contains("/log/")).toList();
    for (int damaged : List.of(4, 3)) {
      rig.target.flipBit(segments.get(damaged));
      assertThatThrownBy(() -> rig.restoreAroundDamage(NEWEST))
          .hasMessageEndingWith("--to " + Instant.ofEpochMilli(cuts.get(damaged - 1)));
    }
  }

  @Test
  void withoutAWholeBackupNoneIsRecommended() throws IOException {
    BackupManifest only = rig.create().manifest();
    rig.target.flipBit(rig.ownObject(only));
    assertThatThrownBy(() -> rig.restoreAroundDamage(NEWEST))
        .hasMessageContaining("No backup of the generation")
        .hasMessageNotContaining("--to");
  }
}
