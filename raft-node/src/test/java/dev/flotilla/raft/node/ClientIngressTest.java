package dev.flotilla.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.common.task.BackgroundKind;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.proto.kv.v1.MoveCommand;
import dev.flotilla.proto.kv.v1.Trim;
import dev.flotilla.raft.NodeMetrics;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.env.SystemClock;
import dev.flotilla.raft.request.ClientCall;
import dev.flotilla.raft.request.InflightLimit;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class ClientIngressTest {

  @Test
  void onlyInternalRequestsMayExceedTheCommandSizeLimit() {
    EventQueue queue = new EventQueue(1_000);
    InflightLimit.Share inflight = new InflightLimit(10, 64 << 20).newShare();
    ClientIngress ingress =
        new ClientIngress(
            NodeOptions.Limits.DEFAULT,
            Map.of(1, new ClientIngress.Group(1 << 10, (_, _) -> false, inflight, _ -> {})),
            new SystemClock(),
            queue,
            new NodeMetrics(1));
    ByteString page = ByteString.copyFrom(new byte[(4 << 20) + (64 << 10)]);
    RequestBatch batch =
        RequestBatch.newBuilder()
            .addRequests(Request.newBuilder().setGroup(1).setCommand(page))
            .build();
    ingress.submit(new RecordingClient(), batch, /* internal= */ false);
    ingress.submit(new RecordingClient(), batch, /* internal= */ true);

    EventQueue.PassInput delivery = new EventQueue.PassInput();
    queue.drainInto(delivery);
    assertThat(delivery.calls).hasSize(1);
  }

  @Test
  void theFlagOfAnOldDriverNamesAMove() {
    EventQueue queue = new EventQueue(1_000);
    InflightLimit.Share inflight = new InflightLimit(10, 1_000).newShare();
    ClientIngress ingress =
        new ClientIngress(
            NodeOptions.Limits.DEFAULT,
            Map.of(1, new ClientIngress.Group(1 << 10, (_, _) -> false, inflight, _ -> {})),
            new SystemClock(),
            queue,
            new NodeMetrics(1));
    MoveCommand.Builder step =
        MoveCommand.newBuilder().setMoveId(7).setTrim(Trim.getDefaultInstance());
    RequestBatch.Builder batch = RequestBatch.newBuilder();
    batch.addRequestsBuilder().setGroup(1).setCommand(step.build().toByteString());
    batch
        .addRequestsBuilder()
        .setGroup(1)
        .setCommand(step.setBackground(true).build().toByteString());
    ingress.submit(new RecordingClient(), batch.build(), /* internal= */ true);

    EventQueue.PassInput delivery = new EventQueue.PassInput();
    queue.drainInto(delivery);
    assertThat(delivery.calls)
        .map(call -> call.background() == BackgroundKind.MOVE)
        .containsExactly(false, true);
  }

  @Test
  void theStateMachineMayAcceptALargerRequest() {
    EventQueue queue = new EventQueue(1_000);
    InflightLimit.Share inflight = new InflightLimit(10, 1_000).newShare();
    ClientIngress ingress =
        new ClientIngress(
            NodeOptions.Limits.DEFAULT,
            Map.of(
                1,
                new ClientIngress.Group(
                    2, (bytes, isCommand) -> isCommand && bytes[0] == 'y', inflight, _ -> {})),
            new SystemClock(),
            queue,
            new NodeMetrics(1));
    ByteString yes = ByteString.copyFromUtf8("yes");
    ingress.submit(
        new RecordingClient(),
        RequestBatch.newBuilder()
            .addRequests(
                Request.newBuilder().setGroup(1).setCommand(ByteString.copyFromUtf8("not")))
            .addRequests(Request.newBuilder().setGroup(1).setQuery(yes))
            .addRequests(Request.newBuilder().setGroup(1).setCommand(yes))
            .build());

    EventQueue.PassInput delivery = new EventQueue.PassInput();
    queue.drainInto(delivery);
    assertThat(delivery.calls).map(ClientCall::kind).containsExactly(ClientCall.Kind.COMMAND);
    assertThat(delivery.calls).map(ClientCall::body).containsExactly(yes);
  }

  @Test
  void aClientsTimeoutIsCappedAtTheMaximum() {
    SystemClock clock = new SystemClock();
    EventQueue queue = new EventQueue(1_000);
    ClientIngress ingress =
        new ClientIngress(
            NodeOptions.Limits.DEFAULT,
            Map.of(
                1,
                new ClientIngress.Group(
                    1 << 10, (_, _) -> false, new InflightLimit(10, 1_000).newShare(), _ -> {})),
            clock,
            queue,
            new NodeMetrics(1));
    Request forever =
        Request.newBuilder()
            .setGroup(1)
            .setCommand(ByteString.copyFromUtf8("x"))
            .setTimeoutMillis(-1)
            .build();
    ingress.submit(new RecordingClient(), RequestBatch.newBuilder().addRequests(forever).build());

    EventQueue.PassInput delivery = new EventQueue.PassInput();
    queue.drainInto(delivery);
    assertThat(delivery.calls).hasSize(1);
    assertThat(delivery.calls.getFirst().deadlineNanos() - clock.nanoTime())
        .isLessThanOrEqualTo(TimeUnit.MILLISECONDS.toNanos(ClientIngress.MAX_TIMEOUT_MILLIS));
  }
}
