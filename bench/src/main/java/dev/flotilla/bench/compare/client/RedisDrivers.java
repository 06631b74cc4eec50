package dev.flotilla.bench.compare.client;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.driver.OperationFailure.Effect;
import dev.flotilla.bench.protocol.Protocol;
import dev.flotilla.bench.protocol.SocketDriver;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.DecoderException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** One connection per concurrent operation, like redis-benchmark. */
public final class RedisDrivers implements SystemDrivers {

  public static final String RESP = "resp";

  @Override
  public Driver.Factory shaped(String shape, String cluster, List<String> servers) {
    return connections ->
        new SocketDriver<>(
            SystemDrivers.address(servers.getFirst()),
            connections,
            new Resp(),
            TimeUnit.SECONDS.toNanos(10));
  }

  /** SET and GET in RESP 2. */
  static final class Resp implements Protocol<Resp.Answer> {
    private static final byte[] SET = "*3\r\n$3\r\nSET\r\n".getBytes(US_ASCII);
    private static final byte[] GET = "*2\r\n$3\r\nGET\r\n".getBytes(US_ASCII);
    private static final byte[] END = {'\r', '\n'};

    /**
     * @param line the first line: {@code +OK}, {@code -ERR ...}, {@code $128}
     * @param value the content of a bulk string; otherwise empty
     */
    record Answer(String line, byte[] value) {}

    @Override
    public void addDecoder(ChannelPipeline pipeline) {
      pipeline.addLast(new AnswerDecoder());
    }

    @Override
    public void encode(LoadOperation operation, ByteBuf out) {
      switch (operation) {
        case LoadOperation.Set set -> {
          out.writeBytes(SET);
          argument(out, set.key());
          argument(out, set.value());
        }
        case LoadOperation.Get get -> {
          out.writeBytes(GET);
          argument(out, get.key());
        }
        case LoadOperation.SetIf _, LoadOperation.Scan _ ->
            throw new IllegalArgumentException("a comparison only sets and gets");
      }
    }

    private static void argument(ByteBuf out, byte[] bytes) {
      out.writeBytes(("$" + bytes.length + "\r\n").getBytes(US_ASCII));
      out.writeBytes(bytes).writeBytes(END);
    }

    @Override
    public CheckedAnswer check(LoadOperation operation, Answer answer) {
      if (answer.line.startsWith("-")) {
        return CheckedAnswer.failed("REDIS_ERROR", Effect.UNKNOWN, answer.line);
      }
      if (operation instanceof LoadOperation.Get get && answer.line.startsWith("$")) {
        return CheckedAnswer.ofValue(get, answer.value, 0, 0);
      }
      return answer.line.equals("+OK") ? CheckedAnswer.OK : CheckedAnswer.mismatch(answer.line);
    }
  }

  /** Decodes single-line replies and bulk strings, the only replies to SET and GET. */
  private static final class AnswerDecoder extends ByteToMessageDecoder {
    private static final int MAX_LINE_BYTES = 1 << 10;

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
      int start = in.readerIndex();
      int lineBytes = in.bytesBefore((byte) '\n') + 1;
      if (lineBytes == 0) {
        if (in.readableBytes() > MAX_LINE_BYTES) {
          throw new DecoderException("a line without an end");
        }
        return;
      }
      String line = in.toString(start, lineBytes, US_ASCII).strip();
      boolean hasValue = line.startsWith("$") && !line.equals("$-1");
      int length = hasValue ? Integer.parseInt(line.substring(1)) : 0;
      int answerBytes = lineBytes + (hasValue ? length + 2 : 0);
      if (in.readableBytes() < answerBytes) {
        return;
      }
      byte[] value = new byte[length];
      in.getBytes(start + lineBytes, value).skipBytes(answerBytes);
      out.add(new Resp.Answer(line, value));
    }
  }
}
