package dev.flotilla.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.TextFormat;
import dev.flotilla.proto.client.v1.ReadConsistency;
import dev.flotilla.proto.client.v1.Reply;
import dev.flotilla.proto.client.v1.Request;
import dev.flotilla.proto.client.v1.RequestBatch;
import dev.flotilla.raft.ClientChannel;
import dev.flotilla.raft.NodeMetrics;
import dev.flotilla.raft.NodeOptions;
import dev.flotilla.raft.env.ManualClock;
import dev.flotilla.raft.request.CommandFrame;
import dev.flotilla.raft.request.InflightLimit;
import dev.flotilla.testing.Fuzzer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Each request of a batch is either refused or queued. */
@Isolated("the fuzzer reads System.out")
final class ClientRequestFuzzTest {
  private static final RequestBatch BATCH =
      RequestBatch.newBuilder()
          .addRequests(
              Request.newBuilder()
                  .setId(1)
                  .setGroup(1)
                  .setTimeoutMillis(500)
                  .setCommand(ByteString.copyFromUtf8("command")))
          .addRequests(
              Request.newBuilder()
                  .setId(2)
                  .setGroup(1)
                  .setMinIndex(7)
                  .setConsistency(ReadConsistency.READ_CONSISTENCY_STALE)
                  .setQuery(ByteString.copyFromUtf8("query")))
          .build();

  @Test
  void requests() {
    Fuzzer.of("client requests")
        .allow(InvalidProtocolBufferException.class)
        .example(BATCH.toByteArray())
        .run(input -> submit(RequestBatch.parseFrom(input)));
  }

  @Test
  void everyFuzzedTextFormatRequestIsQueuedOrRefused() {
    Fuzzer.of("client requests as text")
        .allow(TextFormat.ParseException.class)
        .examples(BATCH.toString())
        .run(input -> {
          RequestBatch.Builder batch = RequestBatch.newBuilder();
          TextFormat.merge(new String(input, StandardCharsets.UTF_8), batch);
          submit(batch.build());
        });
  }

  private static void submit(RequestBatch batch) {
    EventQueue queue = new EventQueue(1_000);
    ClientIngress ingress =
        new ClientIngress(
            NodeOptions.Limits.DEFAULT,
            Map.of(
                1,
                new ClientIngress.Group(
                    1 << 10, (_, _) -> false, new InflightLimit(10, 1_000).newShare(), _ -> {})),
            new ManualClock(),
            queue,
            new NodeMetrics(1));
    List<Reply> refused = new ArrayList<>();
    ingress.submit(
        new ClientChannel() {
          @Override
          public void reply(Reply reply) {
            refused.add(reply);
          }

          @Override
          public void flush() {}
        },
        batch);
    EventQueue.PassInput delivery = new EventQueue.PassInput();
    queue.drainInto(delivery);
    assertThat(delivery.calls.size() + refused.size()).isEqualTo(batch.getRequestsCount());
  }

  @Test
  void frames() {
    Fuzzer.of("command frames")
        .allow(IllegalArgumentException.class)
        .example(CommandFrame.encodeInternal(new byte[] {1, 2, 3}))
        .example(
            CommandFrame.encode(
                List.of(ByteString.copyFromUtf8("first"), ByteString.copyFromUtf8("second"))))
        .run(input -> {
          assertThat(CommandFrame.decode(input)).isNotNull();
          CommandFrame.isFromClients(input);
        });
  }
}
