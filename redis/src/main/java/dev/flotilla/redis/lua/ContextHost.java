package dev.flotilla.redis.lua;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.lua.library.ScriptHost;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.NotReadYet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Gives a script the keys of its command. */
final class ContextHost implements ScriptHost {
  /** A script that waits for a key to appear would otherwise use up its steps in vain. */
  private static final long MAX_STEPS_OF_DISCARDED_RUN = 1_000_000;

  private static final int BYTES_PER_STEP = 128;

  private final CommandContext context;
  private final boolean readOnly;
  private final long bytesBefore;
  private long discardedAt = -1;

  ContextHost(CommandContext context, boolean readOnly) {
    this.context = context;
    this.readOnly = readOnly;
    this.bytesBefore = context.bytesTouched();
  }

  @Override
  public Reply call(List<ByteString> command) {
    return context.call(command, readOnly);
  }

  @Override
  public @Nullable Boolean permits(List<ByteString> command) {
    return context.permits(command);
  }

  @Override
  public long commandSteps() {
    return (context.bytesTouched() - bytesBefore) / BYTES_PER_STEP;
  }

  @Override
  public long seed() {
    return context.random().nextLong();
  }

  @Override
  public void progress(long steps) {
    if (discardedAt < 0 && context.isDiscarded()) {
      discardedAt = steps;
    }
    if (discardedAt >= 0 && steps - discardedAt > MAX_STEPS_OF_DISCARDED_RUN) {
      throw NotReadYet.INSTANCE;
    }
  }
}
