package dev.flotilla.backup.service;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.backup.archive.OrderedExecutor;
import dev.flotilla.backup.archive.RestoreGoal;
import dev.flotilla.backup.fixture.ArchiveRig;
import java.io.IOException;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that the backup service reads the groups' logs concurrently, as a high-latency link
 * requires.
 */
final class DistantClusterTest {
  private static final int GROUPS = 8;
  private static final Duration DAY = Duration.ofDays(1);

  private final ArchiveRig rig = new ArchiveRig();

  @BeforeEach
  void addGroups() {
    rig.logReads = new OrderedExecutor(Thread::startVirtualThread, GROUPS);
    IntStream.rangeClosed(4, GROUPS).forEach(rig.cluster::addGroup);
  }

  private void assertArchivedToTheEnd(int ranges) throws IOException {
    rig.assertIntact();
    assertThat(rig.generation().ranges()).hasSize(ranges);
    assertThat(rig.restore(new RestoreGoal.End())).isEqualTo(rig.cluster.hashes());
  }

  @Test
  void allBusyGroupsAreAskedBeforeTheFirstAnswers() throws IOException {
    rig.start();
    rig.rounds(1);
    Set<Integer> asked = ConcurrentHashMap.newKeySet();
    CompletableFuture<Boolean> allAsked = new CompletableFuture<>();
    rig.cluster.beforeLogRead =
        group -> {
          asked.add(group);
          if (asked.size() == GROUPS - 1) {
            allAsked.complete(true);
          }
          allAsked.orTimeout(20, TimeUnit.SECONDS).join();
        };
    // This group needs several pages.
    IntStream.range(0, 5).forEach(_ -> rig.cluster.write(2, 10));
    rig.rounds(1);

    assertThat(asked).as("the idle group is not asked").doesNotContain(3);
    assertThat(rig.cuts()).hasSize(2);
    assertArchivedToTheEnd(1);
  }

  @Test
  void aGroupThatIsDownStopsCutsButNotLogArchiving() throws IOException {
    rig.start();
    rig.rounds(1);
    rig.cluster.down.add(1);
    rig.rounds(2);
    assertThat(rig.cuts()).hasSize(1);
    assertThat(rig.restore(new RestoreGoal.End())).isEqualTo(rig.cluster.hashes());

    rig.cluster.down.clear();
    rig.rounds(1);
    assertArchivedToTheEnd(1);
  }

  @Test
  void entriesThatSeveralGroupsHaveCompactedMakeOneGap() throws IOException {
    rig.start(DAY, DAY, 1 << 30);
    rig.rounds(2);
    rig.cluster.write(4, 10);
    rig.cluster.write(6, 10);
    rig.cluster.compactAll();
    rig.rounds(3);

    assertThat(rig.log)
        .filteredOn(line -> line.contains("has a gap"))
        .singleElement()
        .asString()
        .contains("group 4");
    assertArchivedToTheEnd(2);
  }
}
