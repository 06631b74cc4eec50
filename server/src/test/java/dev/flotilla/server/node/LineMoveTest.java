package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.proto.client.v1.ErrorCode;
import dev.flotilla.proto.client.v1.Outcome;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.proto.kv.v1.CommandResult;
import dev.flotilla.proto.kv.v1.Status;
import dev.flotilla.raft.ClientChannel;
import dev.flotilla.raft.NodeHandler;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.layout.CurrentLayout;
import dev.flotilla.server.layout.FileLayout;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** The line protocol while the slot of its key moves from g1 to g2. */
final class LineMoveTest {
  private final ClusterConfig config =
      new LocalLayout(8_080, 2, 2, 2).config("c", Path.of("/data"));
  private final Deque<Status> answers = new ConcurrentLinkedDeque<>();
  private final List<Integer> asked = new CopyOnWriteArrayList<>();
  private volatile CurrentLayout layout = allIn(1);
  private boolean hostsTarget = true;

  private CurrentLayout allIn(int group) {
    return CurrentLayout.of(
        config,
        FileLayout.of(config).toProto().toBuilder()
            .clearSlotOwners()
            .addAllSlotOwners(Collections.nCopies(16_384, group))
            .build());
  }

  private Reply answer(int group) {
    asked.add(group);
    if (group == 2 && !hostsTarget) {
      return Reply.newBuilder().setError(ErrorCode.ERROR_CODE_UNKNOWN_GROUP).build();
    }
    Status status = answers.remove();
    if (status == Status.STATUS_WRONG_SHARD) {
      layout = allIn(2);
    }
    return Reply.newBuilder()
        .setOutcome(Outcome.OUTCOME_APPLIED)
        .setResult(CommandResult.newBuilder().setStatus(status).build().toByteString())
        .build();
  }

  private Map<String, ?> set() {
    NodeHandler node =
        (NodeHandler)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {NodeHandler.class},
                (_, _, arguments) -> {
                  int group = ((RequestBatch) arguments[1]).getRequests(0).getGroup();
                  ((ClientChannel) arguments[0]).reply(answer(group));
                  return null;
                });
    return new LineProtocol(() -> layout, config.node(1), node)
        .execute(ByteString.copyFromUtf8("SET a 1"), () -> true)
        .join();
  }

  @Test
  void aWriteWaitsOutThePauseAndFollowsItsSlot() {
    answers.addAll(List.of(Status.STATUS_SLOT_MOVING, Status.STATUS_WRONG_SHARD, Status.STATUS_OK));
    assertThat(set()).isEqualTo(Map.of("status", "OK"));
    assertThat(asked).containsExactly(1, 1, 2);
  }

  @Test
  void aSlotThatHasLeftTheNodeGivesAHint() {
    hostsTarget = false;
    answers.add(Status.STATUS_WRONG_SHARD);
    assertThat(set()).isEqualTo(Map.of("error", "NOT_LEADER", "leader_hint", "127.0.0.1:8082"));
  }
}
