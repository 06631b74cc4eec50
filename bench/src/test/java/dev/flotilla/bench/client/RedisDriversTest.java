package dev.flotilla.bench.client;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.LoadOperation;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;

/** What Redis is sent, and how its answers are read. */
final class RedisDriversTest {

  private static final LoadOperation SET = new LoadOperation.Set(bytes("key"), bytes("value"));
  private static final LoadOperation GET = new LoadOperation.Get(bytes("key"), bytes("va"), 5);

  private final RedisDrivers.Resp resp = new RedisDrivers.Resp();
  private final EmbeddedChannel channel =
      new EmbeddedChannel(
          new ChannelInitializer<>() {
            @Override
            protected void initChannel(io.netty.channel.Channel opened) {
              resp.addDecoder(opened.pipeline());
            }
          });

  private static byte[] bytes(String text) {
    return text.getBytes(US_ASCII);
  }

  private String sent(LoadOperation operation) {
    ByteBuf out = Unpooled.buffer();
    resp.encode(operation, out);
    return out.toString(US_ASCII);
  }

  private String code(LoadOperation operation, String answer) {
    channel.writeInbound(Unpooled.wrappedBuffer(bytes(answer)));
    CheckedAnswer checked = resp.check(operation, channel.readInbound());
    return checked.failure() == null ? "" : checked.failure().code();
  }

  @Test
  void commandsAreArraysOfBulkStrings() {
    assertThat(sent(SET)).isEqualTo("*3\r\n$3\r\nSET\r\n$3\r\nkey\r\n$5\r\nvalue\r\n");
    assertThat(sent(GET)).isEqualTo("*2\r\n$3\r\nGET\r\n$3\r\nkey\r\n");
  }

  @Test
  void anAnswerIsCompleteWithItsLastByteAndNotBefore() {
    String answer = "$5\r\nvalue\r\n";
    for (int i = 0; i < answer.length() - 1; i++) {
      assertThat(channel.writeInbound(Unpooled.wrappedBuffer(bytes(answer.substring(i, i + 1)))))
          .isFalse();
    }
    assertThat(code(GET, "\n")).isEmpty();
  }

  @Test
  void answersAreChecked() {
    assertThat(code(SET, "+OK\r\n")).isEmpty();
    assertThat(code(SET, "-MISCONF cannot write\r\n")).isEqualTo("REDIS_ERROR");
    assertThat(code(GET, "$5\r\nother\r\n")).isEqualTo("MISMATCH");
    assertThat(code(GET, "$-1\r\n")).isEqualTo("MISMATCH");
    assertThat(code(GET, "$5\r\nvalue\r\n")).isEmpty();
  }

  @Test
  void anEmptyValueLeavesNothingForTheNextAnswer() {
    assertThat(code(GET, "$0\r\n\r\n")).isEqualTo("MISMATCH");
    assertThat(code(SET, "+OK\r\n")).isEmpty();
  }
}
