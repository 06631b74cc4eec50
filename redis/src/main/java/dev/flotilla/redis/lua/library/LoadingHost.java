package dev.flotilla.redis.lua.library;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.resp.Reply;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * The {@link ScriptHost} used while a Redis function library is loaded. The library only registers
 * its functions at that time, and cannot call commands.
 */
record LoadingHost(boolean isOnShortTaskThread, BiConsumer<Integer, String> logger)
    implements ScriptHost {
  @Override
  public void log(int level, String text) {
    logger.accept(level, text);
  }

  @Override
  public Reply call(List<ByteString> command) {
    throw new IllegalStateException("a library has called a command while it was loaded");
  }

  @Override
  public Boolean permits(List<ByteString> command) {
    return false;
  }

  @Override
  public long commandSteps() {
    return 0;
  }

  @Override
  public long randomSeed() {
    return 0;
  }

  @Override
  public boolean isDiscarded() {
    return false;
  }

  @Override
  public long nanoTime() {
    return 0;
  }
}
