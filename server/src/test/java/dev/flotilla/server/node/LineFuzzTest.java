package dev.flotilla.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import dev.flotilla.server.config.ClusterConfig;
import dev.flotilla.server.config.LocalLayout;
import dev.flotilla.server.json.Json;
import dev.flotilla.server.layout.CurrentLayout;
import dev.flotilla.testing.Fuzzer;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Any first bytes on a node's HTTP port are treated as HTTP, executed as a command, or rejected
 * with a one-line error.
 */
@Tag("slow")
class LineFuzzTest {
  private final NodeHttpTest.FakeNode node = new NodeHttpTest.FakeNode();
  private final ClusterConfig config = new LocalLayout(8080, 1, 3).config("c", Path.of("/unused"));
  private final CurrentLayout layout = CurrentLayout.of(config);
  private final LineProtocol commands = new LineProtocol(() -> layout, config.node(1), node);
  private int decisions;

  private final FirstLineDecoder.Listener listener =
      new FirstLineDecoder.Listener() {
        @Override
        public void onHttp(Channel connection) {
          decisions++;
        }

        @Override
        public void onCommand(Channel connection, ByteString line) {
          decisions++;
          int before = node.submitted.get();
          CompletableFuture<Map<String, ?>> answer = commands.execute(line, () -> true);
          boolean executed = node.submitted.get() > before;
          assertThat(answer.isDone()).isNotEqualTo(executed);
          if (!executed) {
            assertThat(Json.text(answer.join())).startsWith("{\"error\":").doesNotContain("\n");
          }
        }

        @Override
        public void onRejected(Channel connection, Map<String, ?> reason) {
          decisions++;
        }

        @Override
        public boolean reserveLargeBuffer(Channel connection) {
          return true;
        }
      };

  @Test
  void firstLines() {
    Fuzzer.of("first lines")
        .examples(
            "SET user:100 two words\n",
            "get \u00fc\r\n",
            "DELETE a",
            "SET a HTTP/1.1\n",
            "SET /a HTTP/1.1\r\nHost: x\r\n\r\n",
            "GET /status?hash=true HTTP/1.1\r\nHost: x\r\n\r\n")
        .run(input -> {
          decisions = 0;
          EmbeddedChannel channel = new EmbeddedChannel(new FirstLineDecoder(1_000, listener));
          int half = input.length / 2;
          channel.writeInbound(Unpooled.copiedBuffer(input, 0, half));
          channel.writeInbound(Unpooled.copiedBuffer(input, half, input.length - half));
          channel.finishAndReleaseAll();
          assertThat(decisions).isEqualTo(input.length == 0 ? 0 : 1);
        });
  }
}
