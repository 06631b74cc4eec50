package dev.flotilla.common.liveness;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.common.liveness.GroupLiveness.State;
import dev.flotilla.common.liveness.GroupLiveness.Wait;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class GroupLivenessTest {
  private static final long MILLI = 1_000_000;

  private long now = Long.MAX_VALUE - 100 * MILLI; // the clock overflows during each test
  private final Liveness all = new Liveness(() -> now);
  private final GroupLiveness group = all.of(2);

  @Test
  void aSilentGroupIsLateAndThenDownUntilItAnswers() {
    Wait write = group.await(/* isWrite= */ true);

    assertThat(stateAfter(49)).isEqualTo(State.LIVE);
    assertThat(stateAfter(1)).isEqualTo(State.LATE);
    assertThat(all.lateGroups().stream()).containsExactly(2);
    assertThat(stateAfter(500)).isEqualTo(State.DOWN);
    write.recordAnswer();
    assertThat(stateAfter(10_000)).isEqualTo(State.LIVE);
  }

  @Test
  void oneSlowRequestIsNoSilenceWhileOthersAreAnswered() {
    var _ = group.await(/* isWrite= */ false);
    answerWritesAfter(/* millis= */ 10, /* rounds= */ 100);

    assertThat(group.state()).isEqualTo(State.LIVE);
    assertThat(stateAfter(50)).isEqualTo(State.LATE);
  }

  @Test
  void answersToReadsDoNotHideAStalledDisk() {
    long start = now;
    var _ = group.await(/* isWrite= */ true);
    stateAfter(600);
    group.await(/* isWrite= */ false).recordAnswer();

    assertThat(group.state()).isEqualTo(State.DOWN);
    assertThat(group.silentNanosSince(start)).isEqualTo(600 * MILLI);
  }

  @Test
  void aGroupThatIsAlwaysSlowIsLive() {
    answerWritesAfter(/* millis= */ 200, /* rounds= */ 16);
    var _ = group.await(/* isWrite= */ true);

    assertThat(stateAfter(300)).isEqualTo(State.LIVE);
    assertThat(stateAfter(300)).isEqualTo(State.LATE);
  }

  @Test
  void aPauseDoesNotHideTheNextOne() {
    List<Wait> paused = awaitWrites(100);
    stateAfter(5_000);
    paused.forEach(Wait::recordAnswer);
    var _ = group.await(/* isWrite= */ true);

    assertThat(stateAfter(50)).isEqualTo(State.LATE);
  }

  @Test
  void aRequestThatGivesUpEarlyLeavesNoSilence() {
    Wait hasty = group.await(/* isWrite= */ true);
    stateAfter(100);
    hasty.giveUp();
    hasty.recordAnswer();
    hasty.giveUp();

    assertThat(stateAfter(1_000)).isEqualTo(State.LIVE);
    var _ = group.await(/* isWrite= */ true);
    assertThat(stateAfter(100)).as("the first wait has ended only once").isEqualTo(State.LATE);
  }

  @Test
  void lostRequestsOpenTheBreakerWhichPassesProbesUntilOneIsAnswered() {
    loseWritesAfter(/* millis= */ 3_000);
    assertThat(passed()).isZero();

    for (int i = 0; i < 2; i++) {
      assertThat(stateAfter(100)).isEqualTo(State.DOWN);
      assertThat(passed()).as("a probe, although earlier ones hang").isOne();
    }
    assertThat(group.tryPassBreaker(/* isWrite= */ false)).as("a read").isTrue();
    group.await(/* isWrite= */ true).recordAnswer();
    assertThat(passed()).isEqualTo(100);
  }

  @Test
  void requestsThatGiveUpDuringAnElectionDoNotOpenTheBreaker() {
    loseWritesAfter(/* millis= */ 1_500);

    assertThat(group.state()).isEqualTo(State.DOWN);
    assertThat(passed()).isEqualTo(100);
  }

  @Test
  void anOldOutageDoesNotRefuseTheNextBurst() {
    loseWritesAfter(/* millis= */ 3_000);

    assertThat(stateAfter(60_000)).isEqualTo(State.LIVE);
    assertThat(passed()).isEqualTo(100);
  }

  private State stateAfter(long millis) {
    now += millis * MILLI;
    return group.state();
  }

  private List<Wait> awaitWrites(int count) {
    return Stream.generate(() -> group.await(/* isWrite= */ true)).limit(count).toList();
  }

  private void answerWritesAfter(long millis, int rounds) {
    for (int i = 0; i < rounds; i++) {
      Wait write = group.await(/* isWrite= */ true);
      stateAfter(millis);
      write.recordAnswer();
    }
  }

  private void loseWritesAfter(long millis) {
    List<Wait> waits = awaitWrites(64);
    stateAfter(millis);
    waits.forEach(Wait::giveUp);
  }

  private long passed() {
    return IntStream.range(0, 100).filter(_ -> group.tryPassBreaker(/* isWrite= */ true)).count();
  }
}
