package dev.flotilla.backup.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.backup.storage.MemoryTarget;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests that the backup service reports only restorable progress to the cluster, and logs whatever
 * blocks it.
 */
final class ReportedProgressTest {
  private final ArchiveRig rig = new ArchiveRig();

  private List<String> names(String part) {
    return rig.target.names().stream().filter(name -> name.contains(part)).toList();
  }

  @Test
  void aLogWhoseBackupHasLostItsObjectsIsNotRestorable() throws IOException {
    for (boolean restart : List.of(false, true)) {
      ArchiveRig rig = new ArchiveRig();
      rig.start();
      rig.rounds(3);
      rig.target.names().stream()
          .filter(name -> name.contains("/objects/"))
          .forEach(rig.target.objects::delete);
      rig.cluster.refusesCheckpoints = true;

      if (restart) {
        rig.start().tasks().getFirst().step();
      } else {
        rig.rounds(14);
      }

      assertThat(rig.cluster.reported().getRestorableMillis()).isLessThanOrEqualTo(1);
      assertThat(rig.cluster.reported().getBackupMillis()).isLessThanOrEqualTo(1);
    }
  }

  @Test
  void afterALostSegmentOnlyTheLogBeforeItIsRestorable() throws IOException {
    rig.start();
    rig.rounds(5);
    rig.target.objects.delete(names("/log/").get(2));
    rig.cluster.refusesCheckpoints = true;

    rig.rounds(12);

    assertThat(rig.cluster.reported().getRestorableMillis()).isEqualTo(rig.cuts().getLast());
  }

  @Test
  void aDamagedSegmentIsNotForgottenWhileNoBackupSucceeds() throws IOException {
    rig.start();
    rig.rounds(5);
    long lastIntact = rig.cuts().get(1);
    rig.target.flipBit(names("/log/").get(2));
    rig.cluster.refusesCheckpoints = true;

    rig.rounds(36);

    assertThat(rig.cluster.reported().getRestorableMillis()).isEqualTo(lastIntact);
  }

  @Test
  void aLogThatCannotBeReadIsLogged() throws IOException {
    rig.start();
    rig.rounds(1);
    rig.cluster.refusesLogs = true;

    rig.rounds(2);

    assertThat(rig.log).anyMatch(line -> line.startsWith("collecting the log has failed"));
  }

  @Test
  void aTaskWithABugIsLoggedAndRunsAgain() throws IOException {
    List<ServiceTask> tasks = rig.start().tasks();
    rig.spool.beforeWrite =
        () -> {
          throw new IllegalStateException("a bug");
        };

    assertThat(tasks.getFirst().runOnceCatchingUnchecked()).isPositive();
    assertThat(rig.log).singleElement().asString().contains("IllegalStateException: a bug");

    rig.spool.beforeWrite = () -> {};
    rig.rounds(2);
    assertThat(rig.restore(new RestoreGoal.End())).isEqualTo(rig.cluster.hashes());
  }

  @Test
  void aServiceDoesNotStartAnewInAnEmptiedTargetUntilABackupIsCreatedThere() throws IOException {
    ArchiveRig mounted = new ArchiveRig();
    mounted.start();
    mounted.rounds(2);
    long restorable = mounted.cluster.reported().getRestorableMillis();
    ArchiveRig unmounted = new ArchiveRig(mounted.cluster, new MemoryTarget());
    assertThatThrownBy(unmounted::start).hasMessageContainingAll("is empty", "backup create");
    assertThat(unmounted.target.names()).isEmpty();
    assertThat(mounted.cluster.reported().getRestorableMillis()).isEqualTo(restorable);

    mounted.cluster.expireLeases();
    unmounted.create();
    unmounted.start();
    unmounted.rounds(2);
    unmounted.assertIntact();
  }
}
