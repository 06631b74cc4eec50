package dev.flotilla.bench.protocol;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.LoadOperation;
import dev.flotilla.bench.driver.OperationFailure.Effect;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.MessageToMessageDecoder;
import io.netty.handler.codec.redis.ArrayRedisMessage;
import io.netty.handler.codec.redis.ErrorRedisMessage;
import io.netty.handler.codec.redis.FullBulkStringRedisMessage;
import io.netty.handler.codec.redis.IntegerRedisMessage;
import io.netty.handler.codec.redis.RedisArrayAggregator;
import io.netty.handler.codec.redis.RedisBulkStringAggregator;
import io.netty.handler.codec.redis.RedisDecoder;
import io.netty.handler.codec.redis.RedisMessage;
import io.netty.handler.codec.redis.SimpleStringRedisMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Encodes benchmark operations as Redis commands in RESP2, and validates the replies.
 *
 * @param write builds the command for a write operation. The expected reply is OK for SET, and an
 *     integer for any other command
 * @param depth the number of commands per operation; above 1, operations are {@link
 *     LoadOperation.Pipeline}s
 * @param waitsForDisks whether {@code WAITAOF 1 1 0} is sent together with each operation
 */
public record RespProtocol(
    Function<LoadOperation.Set, List<byte[]>> write, int depth, boolean waitsForDisks)
    implements Protocol<List<RespProtocol.Reply>> {

  private static final byte[] SET = ascii("SET");
  private static final byte[] GET = ascii("GET");
  static final List<byte[]> WAITAOF = List.of(ascii("WAITAOF"), ascii("1"), ascii("1"), ascii("0"));
  private static final short CRLF = '\r' << 8 | '\n';
  private static final byte[] NONE = {};
  private static final Reply INTEGER = new Reply(":", NONE);

  /**
   * Stands for an array of integers that are not all positive. WAITAOF has succeeded only if both
   * of its counts are positive.
   */
  static final Reply INTEGER_ARRAY = new Reply("numbers, not all positive", NONE);

  static final Reply POSITIVE_INTEGER_ARRAY = new Reply("*", NONE);

  /**
   * A decoded reply.
   *
   * @param line {@code +OK}, {@code -ERR ...}, or only the type prefix for other RESP types
   * @param value the content of a bulk string, or empty for other types
   */
  public record Reply(String line, byte[] value) {}

  /** Creates a protocol that writes with SET and reads with GET. */
  public RespProtocol(int depth, boolean waitsForDisks) {
    this(SetCommand.PLAIN, depth, waitsForDisks);
  }

  /** Returns a protocol whose SETs expire after an hour. */
  public static RespProtocol withExpiry() {
    return new RespProtocol(SetCommand.EXPIRING, 1, /* waitsForDisks= */ false);
  }

  private enum SetCommand implements Function<LoadOperation.Set, List<byte[]>> {
    PLAIN,
    EXPIRING;

    @Override
    public List<byte[]> apply(LoadOperation.Set set) {
      return this == PLAIN
          ? List.of(SET, set.key(), set.value())
          : List.of(SET, set.key(), set.value(), ascii("EX"), ascii("3600"));
    }
  }

  public static byte[] ascii(String text) {
    return text.getBytes(US_ASCII);
  }

  @Override
  public void addDecoder(ChannelPipeline pipeline) {
    pipeline.addLast(
        new RedisDecoder(),
        new RedisBulkStringAggregator(),
        new RedisArrayAggregator(),
        new ReplyDecoder(depth + (waitsForDisks ? 1 : 0)));
  }

  @Override
  public void encode(LoadOperation operation, ByteBuf out) {
    for (LoadOperation each : commands(operation)) {
      switch (each) {
        case LoadOperation.Set set -> writeCommand(out, write.apply(set));
        case LoadOperation.Get get -> writeCommand(out, List.of(GET, get.key()));
        default -> throw new IllegalArgumentException("this driver only writes and gets");
      }
    }
    if (waitsForDisks) {
      writeCommand(out, WAITAOF);
    }
  }

  private static List<LoadOperation> commands(LoadOperation operation) {
    return operation instanceof LoadOperation.Pipeline all ? all.operations() : List.of(operation);
  }

  static void writeCommand(ByteBuf out, List<byte[]> arguments) {
    writeHeader(out, '*', arguments.size());
    for (byte[] argument : arguments) {
      writeHeader(out, '$', argument.length);
      out.writeBytes(argument).writeShort(CRLF);
    }
  }

  private static void writeHeader(ByteBuf out, char type, int length) {
    out.writeByte(type).writeCharSequence(Integer.toString(length), US_ASCII);
    out.writeShort(CRLF);
  }

  @Override
  public CheckedAnswer check(LoadOperation operation, List<Reply> replies) {
    List<LoadOperation> commands = commands(operation);
    for (int i = 0; i < commands.size(); i++) {
      CheckedAnswer checked = checkOne(commands.get(i), replies.get(i));
      if (checked.failure() != null) {
        return checked;
      }
    }
    return waitsForDisks
        ? expect(POSITIVE_INTEGER_ARRAY.line, replies.getLast())
        : CheckedAnswer.OK;
  }

  private CheckedAnswer checkOne(LoadOperation command, Reply reply) {
    if (command instanceof LoadOperation.Get get) {
      // The Raft group and the revision are reported as 0 (unknown).
      return reply.line.equals("$")
          ? CheckedAnswer.ofValue(get, reply.value, 0, 0)
          : expect("$", reply);
    }
    return expect(write instanceof SetCommand ? "+OK" : INTEGER.line, reply);
  }

  static CheckedAnswer expect(String line, Reply reply) {
    if (reply.line.startsWith("-")) {
      return CheckedAnswer.failed("REDIS_ERROR", Effect.UNKNOWN, reply.line);
    }
    return reply.line.equals(line) ? CheckedAnswer.OK : CheckedAnswer.mismatch(reply.line);
  }

  /**
   * Collects the replies of one operation. The replies are copied out of Netty's buffers, so that
   * later handlers need not release them.
   */
  private static final class ReplyDecoder extends MessageToMessageDecoder<RedisMessage> {
    private final int replyCount;
    private List<Reply> replies = new ArrayList<>();

    ReplyDecoder(int replyCount) {
      this.replyCount = replyCount;
    }

    @Override
    protected void decode(ChannelHandlerContext context, RedisMessage reply, List<Object> out) {
      replies.add(
          switch (reply) {
            case FullBulkStringRedisMessage bulk ->
                new Reply("$", ByteBufUtil.getBytes(bulk.content()));
            case SimpleStringRedisMessage text -> new Reply("+" + text.content(), NONE);
            case ErrorRedisMessage error -> new Reply("-" + error.content(), NONE);
            case IntegerRedisMessage _ -> INTEGER;
            case ArrayRedisMessage array when arePositive(array.children()) ->
                POSITIVE_INTEGER_ARRAY;
            case ArrayRedisMessage array
                when !array.children().isEmpty()
                    && array.children().stream().allMatch(IntegerRedisMessage.class::isInstance) ->
                INTEGER_ARRAY;
            default -> new Reply(reply.toString(), NONE);
          });
      if (replies.size() == replyCount) {
        out.add(replies);
        replies = new ArrayList<>(replyCount);
      }
    }

    private static boolean arePositive(List<RedisMessage> items) {
      return !items.isEmpty()
          && items.stream()
              .allMatch(item -> item instanceof IntegerRedisMessage number && number.value() > 0);
    }
  }
}
