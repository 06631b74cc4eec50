package dev.flotilla.client.routing.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.flotilla.client.ring.SlotTable;
import dev.flotilla.client.ring.Tables;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.GroupView.Leader;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.RouterOptions;
import dev.flotilla.client.routing.leader.GroupMembership;
import dev.flotilla.client.routing.leader.LeaderCache;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.client.v1.Members;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Tests routing to groups whose membership no longer matches the router's configuration. */
final class MembersTest extends RouterScene {

  private static Members members(long term, long index, int... nodes) {
    Members.Builder members = Members.newBuilder().setTerm(term).setIndex(index);
    for (int node : nodes) {
      members.addMembers(
          Member.newBuilder().setNode(node).setAddress(address(node)).setVoter(true));
    }
    return members.build();
  }

  private List<Integer> known() {
    return router.groups().getFirst().members().stream().map(GroupView.Member::node).toList();
  }

  @Test
  void aHintToANodeOutsideTheConfigurationIsFollowed() {
    warmUp(1, 3);
    nodes.lead(GROUP, 9, 4);
    nodes.believe(1, new Leader(9, 4));
    CompletableFuture<KvAnswer> answer = put("k");
    time.pass(Duration.ofMillis(2));
    assertThat(answer.join()).isInstanceOf(KvAnswer.Written.class);
    assertThat(nodesAsked()).containsExactly(1, 9);
    assertThat(nodes.wanted).containsEntry(9, address(9));
    assertThat(router.groups().getFirst().leader()).isEqualTo(new Leader(9, 4));
  }

  /** Otherwise the router would never retry an unconfigured leader after its connection broke. */
  @Test
  void aHintWithAKnownTermStillAddsTheForgottenLeaderAsAMember() {
    LeaderCache leaders = new LeaderCache();
    GroupMembership members =
        new GroupMembership(List.of(new GroupView.Member(1, address(1))), () -> {});
    leaders.learn(GROUP, new Leader(9, 4));
    leaders.forget(GROUP, new Leader(9, 4));
    boolean news =
        leaders.learnHint(
            GROUP, members, FakeNodes.refused(ErrorCode.ERROR_CODE_NOT_LEADER, new Leader(9, 4)));
    assertThat(news).isFalse();
    assertThat(members.has(9)).isTrue();
  }

  @Test
  void aHintToAnUnknownNodeWithoutAValidAddressIsIgnored() {
    GroupMembership members =
        new GroupMembership(List.of(new GroupView.Member(1, address(1))), () -> {});
    members.addHintedLeader(9, "");
    members.addHintedLeader(8, "not an address");
    assertThat(members.has(9)).isFalse();
    assertThat(members.has(8)).isFalse();
    assertThat(members.allKnown()).hasSize(1);
  }

  /**
   * Members may report addresses that only they can reach, and the metadata group may hold
   * addresses from before the cluster moved.
   */
  @Test
  void aConfiguredAddressWinsOverAReportedOne() {
    Members told =
        Members.newBuilder()
            .setTerm(2)
            .addMembers(Member.newBuilder().setNode(1).setAddress("inside:1"))
            .addMembers(Member.newBuilder().setNode(2).setAddress("inside:2"))
            .build();
    GroupMembership members =
        new GroupMembership(List.of(new GroupView.Member(1, "outside:1")), () -> {});
    members.learn(told);
    assertThat(members.allKnown())
        .extracting(GroupView.Member::address)
        .containsExactly("outside:1", "inside:2");
  }

  /** The metadata group may hold addresses from before the cluster moved. */
  @Test
  void aConfiguredAddressWinsOverOneThatAnotherGroupReports() {
    Members joined =
        Members.newBuilder()
            .setTerm(2)
            .addMembers(Member.newBuilder().setNode(1).setAddress(address(1)))
            .addMembers(Member.newBuilder().setNode(2).setAddress("before:2"))
            .addMembers(Member.newBuilder().setNode(3).setAddress("before:3"))
            .build();
    router =
        new Router(
            Tables.of(1, 1, 2),
            List.of(
                new GroupView(1, "g1", GroupKind.KV, List.of(new GroupView.Member(1, address(1)))),
                new GroupView(2, "g2", GroupKind.KV, List.of(new GroupView.Member(2, address(2))))),
            nodes,
            new RouterEnvironment(time, time, new Random(42)),
            RouterOptions.defaults(),
            counters);
    router.learn(1, joined);
    assertThat(nodes.wanted).containsEntry(2, address(2)).containsEntry(3, "before:3");

    Members.Builder moved = joined.toBuilder();
    moved.getMembersBuilder(2).setAddress("now:3");
    router.learn(1, moved.build());
    assertThat(nodes.wanted).containsEntry(3, "now:3");
  }

  @Test
  void aLeaderOutsideTheMembershipStaysKnownWhenThatIsReportedAgain() {
    router.learn(GROUP, members(3, 10, 1, 2, 3));
    warmUp(1, 3);
    nodes.lead(GROUP, 9, 4);
    nodes.believe(1, new Leader(9, 4));
    put("k");
    time.pass(Duration.ofMillis(2));
    router.learn(GROUP, members(3, 10, 1, 2, 3));
    assertThat(known()).containsExactly(1, 2, 3, 9);
    router.learn(GROUP, members(4, 11, 1, 2, 3));
    assertThat(known()).containsExactly(1, 2, 3);
  }

  @Test
  void onlyOneUnknownNodeIsKeptHoweverManyAreNamed() {
    GroupMembership members =
        new GroupMembership(List.of(new GroupView.Member(1, address(1))), () -> {});
    for (int node = 2; node < 1_000; node++) {
      members.addHintedLeader(node, address(node));
    }
    assertThat(members.members()).extracting(GroupView.Member::node).containsExactly(1, 999);
  }

  @Test
  void aGroupWhoseMembersWereAllReplacedStaysReachable() {
    warmUp(1, 3);
    int[][] steps = {{2, 3, 4}, {3, 4, 5}, {4, 5, 6}};
    int term = 3;
    for (int[] step : steps) {
      term++;
      router.learn(GROUP, members(term, term * 10, step));
      nodes.lead(GROUP, step[0], term);
      nodes.down(step[0] - 1);
    }
    assertThat(known()).containsExactly(4, 5, 6);
    assertThat(nodes.wanted.keySet()).containsExactlyInAnyOrder(1, 2, 3, 4, 5, 6);
    CompletableFuture<KvAnswer> answer = put("k");
    time.pass(Duration.ofMillis(500));
    assertThat(answer.join()).isInstanceOf(KvAnswer.Written.class);
    assertThat(nodesAsked()).endsWith(4);
  }

  /** A deposed leader's uncommitted membership may have a higher index, but never takes effect. */
  @Test
  void aMembershipOfANewerTermWinsOverAHigherIndex() {
    router.learn(GROUP, members(3, 900, 1, 2, 3, 9));
    assertThat(known()).containsExactly(1, 2, 3, 9);
    router.learn(GROUP, members(4, 700, 2, 3, 5));
    router.learn(GROUP, members(3, 900, 1, 2, 3, 9));
    assertThat(known()).containsExactly(2, 3, 5);
  }

  @Test
  void invalidMembershipReportsAreIgnored() {
    Members.Builder crowd = members(9, 9).toBuilder();
    for (int node = 1; node <= GroupMembership.MAX_MEMBERS + 1; node++) {
      crowd.addMembers(Member.newBuilder().setNode(node).setAddress(address(node)));
    }
    router.learn(GROUP, crowd.build());
    assertThat(known()).containsExactly(1, 2, 3);
    router.learn(GROUP, members(9, 10));
    assertThat(known()).containsExactly(1, 2, 3);
    router.learn(
        GROUP,
        Members.newBuilder()
            .setTerm(9)
            .setIndex(11)
            .addMembers(Member.newBuilder().setNode(2).setVoter(true))
            .addMembers(Member.newBuilder().setNode(8).setVoter(true))
            .build());
    // Node 2 has a configured address, but node 8 has no known address.
    assertThat(known()).containsExactly(2);
    router.learn(GROUP + 1, members(9, 12, 7)); // a group that is not known here
    assertThat(known()).containsExactly(2);
  }

  @Test
  void membersOfTheConfigurationAreAskedWhenNoOtherAnswers() {
    warmUp(1, 3);
    router.learn(GROUP, members(3, 10, 4, 5, 6));
    assertThat(known()).containsExactly(4, 5, 6);
    nodes.down(4);
    nodes.down(5);
    nodes.down(6);
    nodes.lead(GROUP, 3, 7);
    nodes.down(1);
    CompletableFuture<KvAnswer> answer = put("k");
    time.pass(Duration.ofMillis(500));
    assertThat(answer.join()).isInstanceOf(KvAnswer.Written.class);
    assertThat(nodesAsked()).endsWith(3);
  }

  @Test
  void aSlotTableIsReplacedByOneOfTheSameOrANewerEpochThatNamesKnownGroups() {
    SlotTable first = router.slots(); // of epoch 5
    router.learn(SlotTable.ofOwners(first.owners(), 4));
    assertThat(router.slots()).isSameAs(first);
    SlotTable next = SlotTable.ofOwners(first.owners(), 6);
    router.learn(next);
    assertThat(router.slots()).isSameAs(next);
    SlotTable foreign = Tables.of(7, GROUP + 1);
    assertThatThrownBy(() -> router.learn(foreign)).hasMessageContaining("unknown group 2");
    assertThat(router.slots()).isSameAs(next);
  }
}
