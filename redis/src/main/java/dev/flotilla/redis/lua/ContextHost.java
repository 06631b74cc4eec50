package dev.flotilla.redis.lua;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.lua.library.ScriptHost;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandContext;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Gives a script the keys of its command. */
final class ContextHost implements ScriptHost {
  private static final int BYTES_PER_STEP = 64;

  private final CommandContext context;
  private final boolean readOnly;
  private final long bytesBefore;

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
  public boolean isDiscarded() {
    return context.isDiscarded();
  }

  @Override
  public boolean mustBeBrief() {
    return context.mustBeBrief();
  }
}
