package dev.flotilla.control.restart;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.control.FakeCluster;
import dev.flotilla.control.state.StateChange;
import dev.flotilla.proto.control.v1.ReplicaMove;
import dev.flotilla.proto.control.v1.Restart;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RestartPermitTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private final FakeCluster meta = new FakeCluster(1, 4);
  private final RestartScene scene = new RestartScene(3);
  private final RestartPermit ann = operator("ann", 0);
  private final RestartPermit bob = operator("bob", 0);

  private RestartPermit operator(String name, long aheadMillis) {
    return new RestartPermit(
        meta, scene::view, () -> scene.nowMillis + aheadMillis, name, name.hashCode());
  }

  private static Restart taken(RestartPermit operator, int node) {
    return operator.tryAcquire(node, false, MINUTE).restart().orElseThrow();
  }

  private static List<String> refusal(RestartPermit operator, int node) {
    RestartPermit.Answer answer = operator.tryAcquire(node, false, MINUTE);
    assertThat(answer.restart()).isEmpty();
    return answer.obstacles();
  }

  @Test
  void theSecondOperatorWaitsEvenForTheSameNode() {
    Restart first = taken(ann, 2);

    assertThat(refusal(bob, 3)).containsExactly("ann restarts n2 (the permit expires in 60 s)");
    assertThat(refusal(bob, 2)).isEqualTo(bob.check(3, false));
    assertThat(meta.state.restart(scene.nowMillis)).contains(first);

    ann.release(first);
    assertThat(meta.state.restart()).isEmpty();
    assertThat(taken(bob, 3).getNode()).isEqualTo(3);
  }

  @Test
  void onlyOneOfTwoConcurrentRequestsGetsThePermit() {
    meta.beforeCommit = () -> taken(bob, 3);

    assertThat(refusal(ann, 2)).isNotEmpty();
    assertThat(ann.current().orElseThrow().getHolder()).isEqualTo("bob");
  }

  @Test
  void aRestartThatBeganAndWasGivenUpInBetweenMakesTheViewStale() {
    meta.beforeCommit =
        () -> {
          Restart between = taken(bob, 3);
          scene.down.add(3);
          bob.release(between);
        };

    assertThat(refusal(ann, 2)).containsExactly("another change came between");
    assertThat(refusal(ann, 2)).containsExactly("g1 would lose its majority: n3 does not answer");
  }

  @Test
  void aConcurrentReplicaMoveMakesThePermitRequestFail() {
    ReplicaMove move = ReplicaMove.newBuilder().setFrom(3).setTo(4).build();
    meta.beforeCommit =
        () ->
            meta.apply(
                new StateChange(meta.state)
                    .put(meta.state.groupSpecs().get(1).toBuilder().setReplicaMove(move).build()));

    assertThat(refusal(ann, 2)).isNotEmpty();
  }

  @Test
  void anAttemptWhoseAnswerWasLostMayBeRepeated() {
    assertThat(taken(ann, 2)).isEqualTo(taken(ann, 2));
  }

  @Test
  void anAbandonedPermitIsTakenOverAndItsHolderCannotTouchTheNextOne() {
    Restart abandoned = taken(ann, 2);
    assertThat(refusal(bob, 3)).isNotEmpty();
    scene.nowMillis += MINUTE.toMillis();

    Restart next = taken(bob, 3);

    assertThat(ann.renew(abandoned, MINUTE)).isFalse();
    ann.release(abandoned);
    assertThat(bob.current()).contains(next);
  }

  @Test
  void aClockThatIsAnHourAheadTakesNothingFromAHolderThatRenews() {
    RestartPermit ahead = operator("eve", Duration.ofHours(1).toMillis());
    Restart restart = taken(ann, 2);

    for (int round = 0; round < 30; round++) {
      assertThat(refusal(ahead, 3)).isNotEmpty();
      scene.nowMillis += RestartPermit.RENEWAL_INTERVAL.toMillis();
      assertThat(refusal(ahead, 3)).isNotEmpty();
      assertThat(ann.renew(restart, MINUTE)).isTrue();
    }
  }
}
