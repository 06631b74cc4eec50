package dev.flotilla.bench.client;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.Driver;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.driver.OperationFailure.Effect;
import dev.flotilla.bench.protocol.Protocol;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.MessageToMessageDecoder;
import io.netty.handler.codec.redis.ErrorRedisMessage;
import io.netty.handler.codec.redis.FullBulkStringRedisMessage;
import io.netty.handler.codec.redis.RedisBulkStringAggregator;
import io.netty.handler.codec.redis.RedisDecoder;
import io.netty.handler.codec.redis.RedisMessage;
import io.netty.handler.codec.redis.SimpleStringRedisMessage;
import java.util.List;

/** One connection per concurrent operation, like redis-benchmark. */
public final class RedisDrivers implements SystemDrivers {

  public static final String RESP = "resp";

  @Override
  public Driver.Factory factory(String clientType, String cluster, List<String> servers) {
    return new Resp().drivers(SystemDrivers.address(servers.getFirst()), TIMEOUT);
  }

  /** SET and GET in RESP 2. */
  static final class Resp implements Protocol<Resp.Answer> {
    private static final byte[] SET = "*3\r\n$3\r\nSET\r\n".getBytes(US_ASCII);
    private static final byte[] GET = "*2\r\n$3\r\nGET\r\n".getBytes(US_ASCII);
    private static final byte[] END = {'\r', '\n'};

    /**
     * @param line {@code +OK}, {@code -ERR ...}, or {@code $} for a bulk string
     * @param value the content of a bulk string; otherwise empty
     */
    record Answer(String line, byte[] value) {}

    @Override
    public void addDecoder(ChannelPipeline pipeline) {
      pipeline.addLast(new RedisDecoder(), new RedisBulkStringAggregator(), new AnswerDecoder());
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
        default -> throw new IllegalArgumentException("a comparison only sets and gets");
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

  /** Copies a reply out of Netty's buffers, because the driver releases nothing. */
  private static final class AnswerDecoder extends MessageToMessageDecoder<RedisMessage> {
    private static final byte[] NONE = {};

    @Override
    protected void decode(ChannelHandlerContext context, RedisMessage reply, List<Object> out) {
      out.add(
          switch (reply) {
            case FullBulkStringRedisMessage bulk ->
                new Resp.Answer("$", ByteBufUtil.getBytes(bulk.content()));
            case SimpleStringRedisMessage text -> new Resp.Answer("+" + text.content(), NONE);
            case ErrorRedisMessage error -> new Resp.Answer("-" + error.content(), NONE);
            default -> new Resp.Answer(reply.toString(), NONE);
          });
    }
  }
}
