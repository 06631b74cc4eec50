package dev.flotilla.raft.core;

import static dev.flotilla.raft.core.RaftMessageBuilder.from;
import static dev.flotilla.raft.core.TestReplica.MILLIS;
import static dev.flotilla.raft.core.TestReplica.only;
import static dev.flotilla.raft.core.TestReplica.sent;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.raft.core.Message.Heartbeat;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class QuiescenceTest {
  /** A leader after five regular heartbeats that these followers answered. */
  private static TestReplica leaderAnsweredBy(Integer... followers) {
    TestReplica leader =
        TestReplica.settledLeaderOfThree(TestReplica.options(true).withQuiesce(true));
    for (int i = 0; i < 5 && !leader.core.isQuiescent(); i++) {
      for (Heartbeat heartbeat : only(sent(leader.tickAtDeadline()), Heartbeat.class)) {
        if (Set.of(followers).contains(heartbeat.to())) {
          leader.receive(
              from(heartbeat.to())
                  .to(1)
                  .term(leader.term())
                  .round(heartbeat.round())
                  .heartbeatReply());
        }
      }
    }
    return leader;
  }

  private static TestReplica quiescentFollower() {
    TestReplica follower = TestReplica.ofThree(2);
    follower.receive(new Heartbeat(1, 2, 1, 1, 0, 0, true));
    follower.sync();
    return follower;
  }

  /** Lets time pass in which only keep-alives of these nodes arrive. */
  private static List<Effect> keepAlive(TestReplica replica, int millis, int... nodes) {
    List<Effect> effects = new ArrayList<>();
    for (int passed = 0; passed < millis; passed += 100) {
      replica.now += 100 * MILLIS;
      for (int node : nodes) {
        effects.addAll(replica.step(new Input.PeerAlive(node)));
      }
      effects.addAll(replica.tick());
    }
    return effects;
  }

  @Test
  void heartbeatsPauseOnlyWhenAllFollowersHaveAnswered() {
    assertThat(keepAlive(leaderAnsweredBy(2, 3), 500, 2, 3)).isEmpty();
    assertThat(leaderAnsweredBy(2).core.isQuiescent()).isFalse();
  }

  @Test
  void h56ASilentNodeEndsThePause() {
    assertThat(only(sent(keepAlive(leaderAnsweredBy(2, 3), 600, 2)), Heartbeat.class))
        .isNotEmpty()
        .noneMatch(Heartbeat::quiesce);
  }

  @Test
  void aLeaderThatIsCutOffStepsDownInTheUsualTime() {
    TestReplica leader = leaderAnsweredBy(2, 3);
    keepAlive(leader, 100, 2, 3);
    long endNanos = leader.now + 1_100 * MILLIS;
    while (leader.core.nextDeadlineNanos() < endNanos) {
      leader.now = leader.core.nextDeadlineNanos() + MILLIS; // timers are late
      leader.tick();
    }
    assertThat(leader.role()).isNotEqualTo(Role.LEADER);
  }

  @Test
  void keepAlivesConfirmNoReadAndExtendNoLease() {
    TestReplica leader = leaderAnsweredBy(2, 3);
    keepAlive(leader, 500, 2, 3);
    assertThat(only(leader.step(new Input.Read(1, true)), Effect.ReadReady.class)).isEmpty();
    assertThat(only(keepAlive(leader, 500, 2, 3), Effect.ReadReady.class)).isEmpty();
  }

  @Test
  void h55KeepAlivesStandInForALeaderDuringOnePauseOnly() {
    TestReplica follower = quiescentFollower();
    assertThat(keepAlive(follower, 4_000, 1)).isEmpty();
    keepAlive(follower, 1_000, 1);
    assertThat(follower.role()).isEqualTo(Role.PRE_CANDIDATE);
  }

  @Test
  void keepAlivesStandInForFollowersDuringOnePauseOnly() {
    TestReplica leader = leaderAnsweredBy(2, 3);
    keepAlive(leader, 5_200, 2, 3);
    assertThat(leader.role()).isNotEqualTo(Role.LEADER);
  }

  @Test
  void onlyTheLeadersNodeKeepsAFollowerWaiting() {
    TestReplica follower = quiescentFollower();
    keepAlive(follower, 1_000, 3);
    assertThat(follower.role()).isEqualTo(Role.PRE_CANDIDATE);
  }

  @Test
  void aNodeThatReconnectsIsNotTakenForTheLeader() {
    TestReplica follower = quiescentFollower();
    follower.step(new Input.PeerUnreachable(1));
    keepAlive(follower, 200, 1);
    assertThat(follower.role()).isEqualTo(Role.PRE_CANDIDATE);
  }
}
