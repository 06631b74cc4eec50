package dev.flotilla.bench.protocol;

import static dev.flotilla.bench.protocol.RespProtocol.ascii;
import static dev.flotilla.bench.protocol.RespProtocol.writeCommand;
import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.flotilla.bench.driver.CheckedAnswer;
import dev.flotilla.bench.driver.LoadOperation;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelPipeline;
import java.util.List;

/**
 * Sends each write as a Redis transaction over two keys: MULTI, INCR, HSET and EXEC.
 *
 * @param waitsForDisks whether {@code WAITAOF 1 1 0} follows each transaction
 */
public record RespTransactions(boolean waitsForDisks)
    implements Protocol<List<RespProtocol.Reply>> {
  private static final int COMMANDS = 4;

  @Override
  public void addDecoder(ChannelPipeline pipeline) {
    new RespProtocol(COMMANDS, waitsForDisks).addDecoder(pipeline);
  }

  @Override
  public void encode(LoadOperation operation, ByteBuf out) {
    LoadOperation.Set set = (LoadOperation.Set) operation;
    writeCommand(out, List.of(ascii("MULTI")));
    writeCommand(out, List.of(ascii("INCR"), ascii(new String(set.key(), US_ASCII) + "-count")));
    writeCommand(out, List.of(ascii("HSET"), set.key(), ascii("field"), set.value()));
    writeCommand(out, List.of(ascii("EXEC")));
    if (waitsForDisks) {
      writeCommand(out, RespProtocol.WAITAOF);
    }
  }

  @Override
  public CheckedAnswer check(LoadOperation operation, List<RespProtocol.Reply> replies) {
    // line() is a text that identifies the type of a decoded reply. EXEC may return any integers,
    // whereas WAITAOF must count at least one local and one replica fsync.
    String positive = RespProtocol.POSITIVE_INTEGER_ARRAY.line();
    RespProtocol.Reply exec = replies.get(COMMANDS - 1);
    if (!exec.line().equals(positive) && !exec.line().equals(RespProtocol.INTEGER_ARRAY.line())) {
      return RespProtocol.expect(positive, exec);
    }
    return waitsForDisks ? RespProtocol.expect(positive, replies.getLast()) : CheckedAnswer.OK;
  }
}
