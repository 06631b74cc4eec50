package dev.flotilla.bench.protocol;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.LoadOperation;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how the benchmark encodes Redis commands and validates the replies. */
final class RespProtocolTest {

  private static final LoadOperation SET = new LoadOperation.Set(bytes("key"), bytes("value"));
  private static final LoadOperation GET = new LoadOperation.Get(bytes("key"), bytes("va"), 5);

  private final RespProtocol resp = new RespProtocol(1, false);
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
  void aPipelineSucceedsOnlyIfAllItsWritesAndTheWaitDo() {
    RespProtocol durable = new RespProtocol(2, true);
    LoadOperation both = new LoadOperation.Pipeline(List.of(SET, SET));
    ByteBuf out = Unpooled.buffer();
    durable.encode(both, out);

    assertThat(out.toString(US_ASCII).replace(sent(SET), "SET ").replace("\r\n", " "))
        .isEqualTo("SET SET *4 $7 WAITAOF $1 1 $1 1 $1 0 ");
    assertThat(succeeds(durable, both, "+OK +OK *2 :1 :2 ")).isTrue();
    assertThat(succeeds(durable, both, "+OK -OOM *2 :1 :2 ")).isFalse();
    assertThat(succeeds(durable, both, "+OK +OK *2 :1 :0 ")).isFalse();
  }

  @Test
  void otherWritesAreAnsweredWithANumber() {
    RespProtocol incr = new RespProtocol(set -> List.of(bytes("INCR"), set.key()), 1, false);

    assertThat(succeeds(incr, SET, ":7 ")).isTrue();
    assertThat(succeeds(incr, SET, "+OK ")).isFalse();
  }

  @Test
  void aTransactionSucceedsOnlyIfBothCommandsAndTheWaitDo() {
    RespTransactions durable = new RespTransactions(true);
    String queued = "+OK +QUEUED +QUEUED ";
    assertThat(succeeds(durable, SET, queued + "*2 :5 :0 *2 :1 :1 ")).isTrue();
    assertThat(succeeds(durable, SET, queued + "*2 :5 -WRONGTYPE *2 :1 :1 ")).isFalse();
    assertThat(succeeds(durable, SET, queued + "*-1 *2 :1 :1 ")).isFalse();
    assertThat(succeeds(durable, SET, queued + "*2 :5 :0 *2 :1 :0 ")).isFalse();
  }

  private static boolean succeeds(
      Protocol<List<RespProtocol.Reply>> protocol, LoadOperation operation, String lines) {
    EmbeddedChannel connection = new EmbeddedChannel();
    protocol.addDecoder(connection.pipeline());
    connection.writeInbound(Unpooled.wrappedBuffer(bytes(lines.replace(" ", "\r\n"))));
    return protocol.check(operation, connection.readInbound()).failure() == null;
  }

  @Test
  void anEmptyValueLeavesNothingForTheNextAnswer() {
    assertThat(code(GET, "$0\r\n\r\n")).isEqualTo("MISMATCH");
    assertThat(code(SET, "+OK\r\n")).isEmpty();
  }
}
