package dev.flotilla.control.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.flotilla.client.meta.MetaCopy;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.common.level.Levels;
import dev.flotilla.control.ring.Ring;
import dev.flotilla.control.ring.RingGroup;
import dev.flotilla.proto.control.v1.NodeSpec;
import dev.flotilla.proto.kv.v1.Settings;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Raising the state of an old cluster to the minimum level. */
final class OldStateTest {
  private static final List<GroupView.Member> MEMBERS =
      List.of(new GroupView.Member(1, "a:1"), new GroupView.Member(2, "a:2"));
  private static final GroupView G1 = new GroupView(1, "g1", GroupKind.KV, MEMBERS);
  private static final GroupView G2 = new GroupView(2, "g2", GroupKind.KV, MEMBERS);

  private static InitialClusterState file(int weightOfG1, GroupView... groups) {
    List<RingGroup> ring = List.of(new RingGroup(1, "g1", weightOfG1), new RingGroup(2, "g2", 1));
    return new InitialClusterState(
        new Layout("c", Ring.table(ring, 1), List.of(groups)),
        ring,
        Settings.getDefaultInstance(),
        Stream.of(1, 2, 3)
            .map(id -> NodeSpec.newBuilder().setId(id).setName("n" + id).build())
            .toList());
  }

  private static ClusterState ofRelease01() {
    SortedMap<String, MetaCopy.Entry> entries =
        new TreeMap<>(file(1, G1, G2).state().rawEntries().entries());
    entries
        .keySet()
        .removeIf(key -> !key.equals(StateKeys.SLOTS) && !key.startsWith(StateKeys.GROUPS));
    return ClusterState.of(new MetaCopy(1, entries)).orElseThrow();
  }

  @Test
  void afterRelease01OnlyTheLevelChangesWhateverTheFileSays() {
    ClusterState old =
        new StateChange(file(1, G1, G2).state()).put(ClusterState.levelRecord(3)).result();
    ClusterState raised = file(2, G1, G2).raiseToMinimum(old).result();
    assertThat(raised.featureLevel()).isEqualTo(Levels.MINIMUM);
    assertThat(raised.groupSpecs()).isEqualTo(old.groupSpecs());
  }

  @Test
  void release01GetsTheGroupsOfTheFileAndThoseNodesThatAreMembers() {
    GroupView jobs = new GroupView(102, "jobs", GroupKind.MVCC, MEMBERS);
    ClusterState raised = file(1, G1, G2, jobs).raiseToMinimum(ofRelease01()).result();
    assertThat(raised.featureLevel()).isEqualTo(Levels.MINIMUM);
    assertThat(raised.groupSpecs()).containsOnlyKeys(1, 2, 102);
    assertThat(raised.members(102)).hasSize(2);
    assertThat(raised.nodes()).containsOnlyKeys(1, 2);
  }

  @Test
  void otherWeightsThanTheFoundingOnesAreRefused() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> file(2, G1, G2).raiseToMinimum(ofRelease01()));
  }
}
