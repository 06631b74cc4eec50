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
    implements Protocol<List<RespProtocol.Answer>> {

  private static final byte[] SET = word("SET");
  private static final byte[] GET = word("GET");
  static final List<byte[]> WAITAOF = List.of(word("WAITAOF"), word("1"), word("1"), word("0"));
  private static final short CRLF = '\r' << 8 | '\n';
  private static final byte[] NONE = {};
  private static final Answer NUMBER = new Answer(":", NONE);
  static final Answer NUMBERS = new Answer("numbers, not all positive", NONE);
  static final Answer POSITIVE_NUMBERS = new Answer("*", NONE);

  /**
   * A decoded reply.
   *
   * @param line {@code +OK}, {@code -ERR ...}, or only the type prefix for other RESP types
   * @param value the content of a bulk string, or empty for other types
   */
  public record Answer(String line, byte[] value) {}

  /** Creates a protocol that writes with SET and reads with GET. */
  public RespProtocol(int depth, boolean waitsForDisks) {
    this(SetWords.INSTANCE, depth, waitsForDisks);
  }

  private enum SetWords implements Function<LoadOperation.Set, List<byte[]>> {
    INSTANCE;

    @Override
    public List<byte[]> apply(LoadOperation.Set set) {
      return List.of(SET, set.key(), set.value());
    }
  }

  public static byte[] word(String text) {
    return text.getBytes(US_ASCII);
  }

  @Override
  public void addDecoder(ChannelPipeline pipeline) {
    pipeline.addLast(
        new RedisDecoder(),
        new RedisBulkStringAggregator(),
        new RedisArrayAggregator(),
        new AnswerDecoder(depth + (waitsForDisks ? 1 : 0)));
  }

  @Override
  public void encode(LoadOperation operation, ByteBuf out) {
    for (LoadOperation each : commands(operation)) {
      switch (each) {
        case LoadOperation.Set set -> command(out, write.apply(set));
        case LoadOperation.Get get -> command(out, List.of(GET, get.key()));
        default -> throw new IllegalArgumentException("this driver only writes and gets");
      }
    }
    if (waitsForDisks) {
      command(out, WAITAOF);
    }
  }

  private static List<LoadOperation> commands(LoadOperation operation) {
    return operation instanceof LoadOperation.Pipeline all ? all.operations() : List.of(operation);
  }

  static void command(ByteBuf out, List<byte[]> words) {
    head(out, '*', words.size());
    for (byte[] word : words) {
      head(out, '$', word.length);
      out.writeBytes(word).writeShort(CRLF);
    }
  }

  private static void head(ByteBuf out, char type, int length) {
    out.writeByte(type).writeCharSequence(Integer.toString(length), US_ASCII);
    out.writeShort(CRLF);
  }

  @Override
  public CheckedAnswer check(LoadOperation operation, List<Answer> answers) {
    List<LoadOperation> commands = commands(operation);
    for (int i = 0; i < commands.size(); i++) {
      CheckedAnswer checked = checkOne(commands.get(i), answers.get(i));
      if (checked.failure() != null) {
        return checked;
      }
    }
    return waitsForDisks ? expect(POSITIVE_NUMBERS.line, answers.getLast()) : CheckedAnswer.OK;
  }

  private CheckedAnswer checkOne(LoadOperation command, Answer answer) {
    if (command instanceof LoadOperation.Get get) {
      return answer.line.equals("$")
          ? CheckedAnswer.ofValue(get, answer.value, 0, 0)
          : expect("$", answer);
    }
    return expect(write instanceof SetWords ? "+OK" : NUMBER.line, answer);
  }

  static CheckedAnswer expect(String line, Answer answer) {
    if (answer.line.startsWith("-")) {
      return CheckedAnswer.failed("REDIS_ERROR", Effect.UNKNOWN, answer.line);
    }
    return answer.line.equals(line) ? CheckedAnswer.OK : CheckedAnswer.mismatch(answer.line);
  }

  /**
   * Collects the replies of one operation. The replies are copied out of Netty's buffers, because
   * the consumer does not release buffers.
   */
  private static final class AnswerDecoder extends MessageToMessageDecoder<RedisMessage> {
    private final int replies;
    private List<Answer> answers = new ArrayList<>();

    AnswerDecoder(int replies) {
      this.replies = replies;
    }

    @Override
    protected void decode(ChannelHandlerContext context, RedisMessage reply, List<Object> out) {
      answers.add(
          switch (reply) {
            case FullBulkStringRedisMessage bulk ->
                new Answer("$", ByteBufUtil.getBytes(bulk.content()));
            case SimpleStringRedisMessage text -> new Answer("+" + text.content(), NONE);
            case ErrorRedisMessage error -> new Answer("-" + error.content(), NONE);
            case IntegerRedisMessage _ -> NUMBER;
            case ArrayRedisMessage array when arePositive(array.children()) -> POSITIVE_NUMBERS;
            case ArrayRedisMessage array
                when !array.children().isEmpty()
                    && array.children().stream().allMatch(IntegerRedisMessage.class::isInstance) ->
                NUMBERS;
            default -> new Answer(reply.toString(), NONE);
          });
      if (answers.size() == replies) {
        out.add(answers);
        answers = new ArrayList<>(replies);
      }
    }

    private static boolean arePositive(List<RedisMessage> items) {
      return !items.isEmpty()
          && items.stream()
              .allMatch(item -> item instanceof IntegerRedisMessage number && number.value() > 0);
    }
  }
}
