package dev.flotilla.client.routing.call;

import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.KvRequest.Consistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests routing over a WAN. The leader, node 1, is 150 ms from both the router and its majority.
 * Node 3 is next to the router.
 */
final class DistantRouterTest extends RouterScene {
  private static final Duration FAR = Duration.ofMillis(150);

  private int unreachable;

  @BeforeEach
  void placeNodes() {
    nodes.place(FAR, 150, 100, 1);
    nodes.lead(GROUP, 1, 1);
    router.setUnreachableAction(() -> unreachable++);
  }

  private void pass(long millis) {
    time.pass(Duration.ofMillis(millis));
  }

  private void findLeader() {
    router.warmUp();
    pass(1_000);
    nodes.probesAt.clear();
  }

  /** Performs a stale read and returns the nodes that it queried. */
  private List<Integer> readStale() {
    nodes.asked.clear();
    CompletableFuture<KvAnswer> answer =
        router.execute(
            KvRequest.Read.ofValue(bytes("k"), 100, Consistency.STALE), CallOptions.DEFAULT);
    pass(1_000);
    assertThat(answer.getNow(null)).isInstanceOf(KvAnswer.Absent.class);
    return nodesAsked();
  }

  @Test
  void aHealthyGroupNeverCountsAsUnreachable() {
    nodes.place(Duration.ofMillis(280), 280, 280, 280);
    CompletableFuture<KvAnswer> answer = put("k");
    pass(1_125);

    assertThat(answer.getNow(null)).isInstanceOf(KvAnswer.Written.class);
    assertThat(unreachable).isZero();
  }

  @Test
  void aSilentGroupCountsAsUnreachable() {
    List.of(1, 2, 3).forEach(nodes::frozen);
    var unused = put("k");
    pass(1_000);

    assertThat(unreachable).isPositive();
  }

  @Test
  void aHealthyWriteCausesNoSearchForALeader() {
    findLeader();
    CompletableFuture<KvAnswer> answer = put("k");
    pass(300);

    assertThat(answer).isCompleted();
    assertThat(nodes.probesAt).isEmpty();
  }

  @Test
  void theSuccessorOfASilentLeaderIsFoundOneRoundAfterItCanAnswer() {
    findLeader();
    nodes.frozen(1);
    CompletableFuture<KvAnswer> answer = put("k");
    pass(1_500);
    nodes.lead(GROUP, 2, 2);

    // Allow for the next round of probes, its response, and the write.
    pass(150 + 250 + 250);
    assertThat(answer.getNow(null)).isInstanceOf(KvAnswer.Written.class);
  }

  @Test
  void noAttemptBeginsSoLateThatItsOutcomeStaysUnknown() {
    findLeader();
    Reply moving =
        FakeNodes.applied(
            1, CommandResult.newBuilder().setStatus(Status.STATUS_SLOT_MOVING).build());
    nodes.script(1, Collections.nCopies(10, moving).toArray(Reply[]::new));
    CompletableFuture<KvAnswer> answer = put("k", new CallOptions(900_000_000, null));
    pass(900);

    assertThat(failed(answer).outcome()).isEqualTo(KvAnswer.OutcomeCode.NOT_APPLIED);
  }

  @Test
  void aStaleReadTakesTheNearestReplica() {
    findLeader();

    assertThat(readStale()).containsExactly(3);
    assertThat(nodes.probesAt).isEmpty();
  }

  @Test
  void aStaleReadTakesTheNearestReplicaWhileNoLeaderIsKnown() {
    assertThat(List.of(readStale(), readStale())).containsOnly(List.of(3));
  }

  @Test
  void aStaleReadStaysAtTheLeaderIfItWouldSaveUnderTenMilliseconds() {
    nodes.place(FAR, 10, 100, 1);
    findLeader();

    assertThat(readStale()).containsExactly(1);
  }

  @Test
  void membersThatWereNeverAskedAreMeasured() {
    findLeader();
    nodes.unmeasured.add(3);
    readStale();

    assertThat(readStale()).containsExactly(3);
  }

  @Test
  void staleReadsTemporarilyAvoidAReplicaWithoutALeader() {
    findLeader();
    nodes.cutOff.add(3);
    assertThat(readStale()).containsExactly(3, 1);
    assertThat(readStale()).containsExactly(2);

    nodes.cutOff.clear();
    pass(5_000);
    assertThat(readStale()).containsExactly(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void staleReadsAvoidAReplicaThatIsDownOrFrozen(boolean frozen) {
    findLeader();
    if (frozen) {
      nodes.frozen(3);
    } else {
      nodes.down(3);
    }

    assertThat(readStale()).containsExactly(3, 1);
    assertThat(readStale()).containsExactly(2);
  }
}
