package dev.flotilla.backup.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.backup.fixture.ArchiveRig;
import dev.flotilla.backup.storage.MemoryTarget;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests which backup targets share a writer lease with the target that a running service writes to.
 */
final class CopiedTargetTest {
  private final ArchiveRig rig = new ArchiveRig();

  @BeforeEach
  void startTheService() throws IOException {
    rig.start();
    rig.rounds(2);
  }

  private ArchiveRig at(String location, MemoryTarget objects) {
    ArchiveRig other = new ArchiveRig(rig.cluster, objects);
    other.target.location = location;
    return other;
  }

  private void assertASecondTarget(ArchiveRig second, String lease) throws IOException {
    rig.rounds(1);
    second.create();
    rig.rounds(1);
    second.create();

    second.assertIntact();
    rig.assertIntact();
    assertThat(rig.cluster.readBackupRecord().getRecord().getTargetsMap())
        .containsOnlyKeys("memory", lease);
    try (WriterSession _ = second.session()) {
      assertThatThrownBy(at("/link", second.target.objects)::create).hasMessageContaining("lease");
    }
  }

  @Test
  void aCopyIsASecondTarget() throws IOException {
    assertASecondTarget(at("/copy", rig.target.objects.copy()), "/copy");
  }

  @Test
  void aDeclaredCopyBecomesASecondTargetOnceTheLeaseExpires() throws IOException {
    ArchiveRig copy = at("/copy", rig.target.objects.copy());
    assertThatThrownBy(() -> openKnowingThatItIsACopy(copy)).hasMessageContaining("lease");

    rig.cluster.pass(WriterSession.LEASE_TTL);
    rig.cluster.expireLeases();
    openKnowingThatItIsACopy(copy);

    assertThat(rig.cluster.readBackupRecord().getRecord().getTargetsMap()).containsKey("/copy");
  }

  private static void openKnowingThatItIsACopy(ArchiveRig copy) throws IOException {
    WriterSession.open(copy.cluster, copy.archive, "test", copy.cluster, "memory"::equals).close();
  }

  @Test
  void aCopyWithTheSameLocationNameIsASecondTarget() throws IOException {
    assertASecondTarget(at("memory", rig.target.objects.copy()), "memory (2)");
  }

  @Test
  void anEmptyTargetWithTheSameLocationNameIsASecondTarget() throws IOException {
    assertASecondTarget(at("memory", new MemoryTarget()), "memory (2)");
  }

  @Test
  void anotherPathToTheSameTargetSharesItsLeaseEvenIfTheLogTailIsLost() throws IOException {
    // Only the inventory shows that a segment is lost, and it records the log once a minute.
    List<String> before = rig.numberedInventories();
    for (int round = 0; round < 20 && rig.numberedInventories().equals(before); round++) {
      rig.rounds(1);
    }
    rig.target.objects.delete(
        rig.target.names().stream().filter(name -> name.contains("/log/")).toList().getLast());

    assertThatThrownBy(at("/mnt/elsewhere", rig.target.objects)::create)
        .hasMessageContaining("lease");
  }
}
