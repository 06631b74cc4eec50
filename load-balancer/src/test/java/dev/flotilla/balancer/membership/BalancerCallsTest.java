package dev.flotilla.balancer.membership;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.balancer.etcd.LocalKeyspace;
import dev.flotilla.balancer.etcd.ManualEnvironment;
import dev.flotilla.balancer.membership.TestBalancers.Instance;
import dev.flotilla.client.history.HistoryReader;
import dev.flotilla.client.meta.MetaException;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.client.routing.request.MvccAnswer;
import dev.flotilla.client.routing.request.MvccRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class BalancerCallsTest {
  private final TestBalancers balancers = new TestBalancers();
  private final List<String> handled = new ArrayList<>();

  private Instance start(String name, String answer) {
    Instance instance = balancers.start(name);
    instance
        .membership
        .calls()
        .serve(request -> {
          handled.add(name + " " + request.toStringUtf8());
          return CompletableFuture.completedFuture(ByteString.copyFromUtf8(answer));
        });
    balancers.pass(500);
    return instance;
  }

  private static CompletableFuture<List<String>> call(Instance caller, String request) {
    return caller
        .membership
        .calls()
        .callOthers(/* caller= */ request, ByteString.copyFromUtf8(request))
        .thenApply(answers -> answers.stream().map(ByteString::toStringUtf8).toList());
  }

  private void assertNoKeyRemains() {
    var keys =
        TestBalancers.store(balancers.meta, new ManualEnvironment().environment(1))
            .getAll("calls/");
    balancers.pass(100);
    assertThat(keys.resultNow().entries()).isEmpty();
  }

  @Test
  void everyOtherBalancerAnswersOnceAndWhole() {
    String large = "0123456789".repeat(200_000);
    Instance b1 = start("b1", "one");
    Instance b2 = start("b2", large);
    start("b3", "three");

    var first = call(b1, "first");
    var second = call(b2, "second");
    balancers.pass(1_000);

    assertThat(first.resultNow().equals(List.of(large, "three"))).isTrue();
    assertThat(second.resultNow()).containsExactly("one", "three");
    assertThat(handled).containsExactlyInAnyOrder("b2 first", "b3 first", "b1 second", "b3 second");
    assertNoKeyRemains();
  }

  @Test
  void aKilledBalancerIsAwaitedUntilItsLeaseEnds() {
    Instance b1 = start("b1", "one");
    start("b2", "two");
    start("b3", "three").kill();

    var answers = call(b1, "x");
    balancers.pass(7_000);
    assertThat(answers).isNotDone();
    balancers.pass(5_000);

    assertThat(answers.resultNow()).containsExactly("two");
  }

  @Test
  void aLiveBalancerThatDoesNotAnswerFailsTheCall() {
    Instance b1 = start("b1", "one");
    start("b2", "two").membership.calls().serve(_ -> new CompletableFuture<>());

    var answers = call(b1, "x");
    balancers.pass(16_000);

    assertThat(answers.exceptionNow()).isInstanceOf(MetaException.class).hasMessageContaining("b2");
  }

  @Test
  void aKilledCallerLeavesNothingBehind() {
    Instance b1 = start("b1", "one");
    Instance b2 = start("b2", "two");
    b2.frozen = true;
    var _ = call(b1, "x");
    balancers.pass(500);

    b1.kill();
    b2.frozen = false;
    balancers.pass(17_000);

    assertThat(handled).containsExactly("b2 x");
    assertNoKeyRemains();
  }

  @Test
  void onlyABalancerThatIsNotAloneNeedsTheMetadataGroup() {
    Instance b1 = start("b1", "one");
    b1.cutOff = true;
    assertThat(call(b1, "x").resultNow()).isEmpty();

    Instance b2 = start("b2", "two");
    b2.cutOff = true;
    var answers = call(b2, "x");
    balancers.pass(3_000);
    assertThat(answers.exceptionNow()).isInstanceOf(MetaException.class);
  }

  @Test
  void aCallWaitsForTheFirstRoster() {
    start("b1", "one");
    balancers.maxDelayMillis = 200;
    Instance b2 = balancers.start("b2");
    assertThat(b2.membership.hasRoster()).isFalse();

    var answers = call(b2, "x");
    balancers.pass(10_000);

    assertThat(answers.resultNow()).containsExactly("one");
  }

  @Test
  void oneUsersCallsLeaveRoomForAnothers() {
    Instance b1 = start("b1", "one");
    start("b2", "two");

    var flood = IntStream.range(0, 100).mapToObj(_ -> call(b1, "greedy")).toList();
    var modest = call(b1, "modest");
    balancers.pass(1_000);

    assertThat(flood.getLast()).isCompletedExceptionally();
    assertThat(modest.resultNow()).containsExactly("two");
  }

  @Test
  void largeAnswersDoNotPileUpInTheHistory() {
    Instance b1 = start("b1", "one");
    start("b2", "x".repeat(1 << 20));
    long revision = b1.membership.roster().revision();

    for (int i = 0; i < 17; i++) {
      var answers = call(b1, "x");
      balancers.pass(200);
      assertThat(answers).isCompleted();
    }

    var read =
        new MvccRequest.Read(
            LocalKeyspace.GROUP,
            HistoryReader.REVISION_RANGE_QUERY,
            Consistency.LINEARIZABLE,
            0,
            /* large= */ false);
    var state = (MvccAnswer.Read) balancers.meta.execute(read, CallOptions.DEFAULT).join();
    assertThat(state.result().getCompactRevision()).isGreaterThan(revision + 7 * 4);
  }
}
