package dev.flotilla.bench.protocol;

import static dev.flotilla.bench.protocol.RespProtocol.command;
import static dev.flotilla.bench.protocol.RespProtocol.word;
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
    implements Protocol<List<RespProtocol.Answer>> {
  private static final int COMMANDS = 4;

  @Override
  public void addDecoder(ChannelPipeline pipeline) {
    new RespProtocol(COMMANDS, waitsForDisks).addDecoder(pipeline);
  }

  @Override
  public void encode(LoadOperation operation, ByteBuf out) {
    LoadOperation.Set set = (LoadOperation.Set) operation;
    command(out, List.of(word("MULTI")));
    command(out, List.of(word("INCR"), word(new String(set.key(), US_ASCII) + "-count")));
    command(out, List.of(word("HSET"), set.key(), word("field"), set.value()));
    command(out, List.of(word("EXEC")));
    if (waitsForDisks) {
      command(out, RespProtocol.WAITAOF);
    }
  }

  @Override
  public CheckedAnswer check(LoadOperation operation, List<RespProtocol.Answer> answers) {
    String positive = RespProtocol.POSITIVE_NUMBERS.line();
    RespProtocol.Answer exec = answers.get(COMMANDS - 1);
    if (!exec.line().equals(positive) && !exec.line().equals(RespProtocol.NUMBERS.line())) {
      return RespProtocol.expect(positive, exec);
    }
    return waitsForDisks ? RespProtocol.expect(positive, answers.getLast()) : CheckedAnswer.OK;
  }
}
