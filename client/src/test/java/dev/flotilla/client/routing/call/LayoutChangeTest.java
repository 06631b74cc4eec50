package dev.flotilla.client.routing.call;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.client.ring.Tables;
import dev.flotilla.client.routing.CallOptions;
import dev.flotilla.client.routing.GroupKind;
import dev.flotilla.client.routing.GroupView;
import dev.flotilla.client.routing.Layout;
import dev.flotilla.client.routing.RouterEnvironment;
import dev.flotilla.client.routing.call.FakeNodes.Asked;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvAnswer.FailureCode;
import dev.flotilla.client.routing.request.KvAnswer.OutcomeCode;
import dev.flotilla.client.routing.request.KvRequest;
import dev.flotilla.client.routing.request.RawAnswer;
import dev.flotilla.client.routing.request.RawRequest;
import dev.flotilla.client.routing.request.RetryReason;
import dev.flotilla.common.level.Levels;
import dev.flotilla.proto.client.v1.Member;
import dev.flotilla.proto.client.v1.Members;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.kv.v1.Command;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the router when groups are added or removed and slots move while requests are in flight.
 */
final class LayoutChangeTest extends RouterScene {
  private static final int LATER = 2;
  private static final int LATER_NODE = 4;
  private static final Reply WRONG_SHARD = status(Status.STATUS_WRONG_SHARD);

  private static Reply status(Status status) {
    return FakeNodes.applied(3, CommandResult.newBuilder().setStatus(status).build());
  }

  /** All slots belong to {@code owner}. */
  private static Layout layout(long epoch, int owner, int... groups) {
    return new Layout(
        "",
        Tables.of(epoch, owner),
        Arrays.stream(groups)
            .mapToObj(id ->
                new GroupView(
                    id,
                    "g" + id,
                    GroupKind.KV,
                    List.of(new GroupView.Member(LATER_NODE, address(LATER_NODE)))))
            .toList(),
        Levels.NEWEST);
  }

  @BeforeEach
  void electLeaders() {
    warmUp(1, 3);
    nodes.lead(LATER, LATER_NODE, 1);
  }

  @Test
  void groupsComeAndGoWithTheirConnectionsAndBreakers() {
    List<List<Integer>> seen = new ArrayList<>();
    RouterEnvironment.Cancellable listener = router.onChange(now -> seen.add(now.kvGroups()));
    router.learn(layout(5, GROUP, GROUP, LATER));
    assertThat(nodes.wanted.keySet()).containsExactlyInAnyOrder(1, 2, 3, LATER_NODE);
    router.learn(layout(6, LATER, LATER));
    assertThat(nodes.wanted.keySet()).containsExactly(LATER_NODE);
    assertThat(router.table.routes()).extracting(route -> route.name).containsExactly("g2");
    listener.cancel();
    router.learn(layout(6, LATER, LATER, 3));

    assertThat(seen).containsExactly(List.of(GROUP), List.of(GROUP, LATER), List.of(LATER));
    assertThat(router.layout().level()).isEqualTo(Levels.NEWEST);
  }

  @Test
  void aLayoutFromALaggingReplicaChangesNothing() {
    router.learn(layout(7, LATER, LATER));
    router.learn(layout(6, GROUP, GROUP));
    assertThat(router.layout().kvGroups()).containsExactly(LATER);
  }

  @Test
  void aLaterGroupsNodeMayChangeItsAddress() {
    router.learn(layout(5, GROUP, GROUP, LATER));
    router.learn(
        LATER,
        Members.newBuilder()
            .addMembers(Member.newBuilder().setNode(LATER_NODE).setAddress("elsewhere:1"))
            .build());
    assertThat(nodes.wanted).containsEntry(LATER_NODE, "elsewhere:1");
  }

  @Test
  void aLayoutRoundTripsThroughProtobuf() {
    Layout sent = layout(6, LATER, GROUP, LATER);
    Layout received = Layout.of(sent.toProto());
    assertThat(received.toProto()).isEqualTo(sent.toProto());
    assertThat(received.level()).isEqualTo(Levels.NEWEST);
  }

  @Test
  void aCommandWhoseAnswerWasLostTakesEffectOnceAtTheNewOwner() {
    int before = nodes.effects;
    nodes.loseAnswers();
    CompletableFuture<KvAnswer> answer = put("k");
    nodes.script(1, WRONG_SHARD, WRONG_SHARD, WRONG_SHARD, WRONG_SHARD, WRONG_SHARD);
    nodes.breakStreams();
    while (!counters.retries.contains(RetryReason.WRONG_SHARD)) {
      time.pass(Duration.ofMillis(1));
    }
    router.learn(layout(6, LATER, GROUP, LATER));
    time.pass(Duration.ofMillis(100));

    assertThat(answer.join()).isInstanceOf(KvAnswer.Written.class);
    assertThat(answer.join().group()).isEqualTo(LATER);
    assertThat(nodes.asked.stream().map(Asked::command).distinct()).hasSize(1);
    assertThat(nodes.effects).isEqualTo(before + 1);
    assertThat(router.inFlight()).isZero();
  }

  @Test
  void anUnknownOutcomeStaysUnknownAtTheNewOwner() {
    nodes.loseAnswers();
    CompletableFuture<KvAnswer> answer = put("k");
    router.learn(layout(6, LATER, GROUP, LATER));
    nodes.noLeader(LATER);
    nodes.breakStreams();
    time.pass(Duration.ofSeconds(6));
    assertThat(failed(answer).outcome()).isEqualTo(OutcomeCode.UNKNOWN);
  }

  @Test
  void aCommandThatLeftItsGroupIsNotAcknowledgedUntilItIsAnswered() {
    nodes.script(1, WRONG_SHARD);
    nodes.frozen(LATER_NODE);
    put("k");
    Command moved = nodes.asked.getLast().command();
    router.learn(layout(6, LATER, GROUP, LATER));
    time.pass(Duration.ofMillis(5));
    router.learn(layout(7, GROUP, GROUP, LATER));
    put("other");
    assertThat(nodes.asked.getLast().command().getAckedBelow()).isEqualTo(moved.getSeq());

    time.pass(Duration.ofSeconds(1));
    put("last");
    Command last = nodes.asked.getLast().command();
    assertThat(last.getAckedBelow()).isEqualTo(last.getSeq());
  }

  @Test
  void aRequestSurvivesTheRemovalOfItsSilentGroup() {
    List.of(1, 2, 3).forEach(nodes::frozen);
    CompletableFuture<KvAnswer> answer = put("k");
    router.learn(layout(6, LATER, LATER));
    time.pass(Duration.ofSeconds(1));
    assertThat(answer.join()).isInstanceOf(KvAnswer.Written.class);
  }

  @Test
  void aRequestAddressedToARemovedGroupFailsAsUnavailable() {
    List.of(1, 2, 3).forEach(nodes::down);
    CompletableFuture<KvAnswer> answer =
        router.execute(new KvRequest.WriteProbe(GROUP), CallOptions.DEFAULT);
    router.learn(layout(6, LATER, LATER));
    time.pass(Duration.ofMillis(200));
    assertThat(failed(answer).code()).isEqualTo(FailureCode.UNAVAILABLE);
  }

  @Test
  void aRecreatedClusterIsReportedAsATermRegression() {
    nodes.lead(GROUP, 2, 1);
    CompletableFuture<KvAnswer> answer = put("k");
    time.pass(Duration.ofSeconds(6));
    assertThat(failed(answer).message()).contains("term went back from 3 to 1");
  }

  @Test
  void rawBytesPassUnchanged() throws Exception {
    Command command = Command.newBuilder().setSeq(77).build();
    ByteString bytes = command.toByteString();
    CompletableFuture<RawAnswer> answer =
        router.execute(new RawRequest.Command(GROUP, bytes), CallOptions.DEFAULT);
    time.pass(Duration.ofMillis(5));
    assertThat(nodes.asked.getLast().command()).isEqualTo(command);
    assertThat(CommandResult.parseFrom(((RawAnswer.Answered) answer.join()).result()).getStatus())
        .isEqualTo(Status.STATUS_OK);
  }
}
