package dev.flotilla.redis.lua;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.lua.library.ScriptHost;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.JobLimits;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Adapts the {@link CommandContext} of an EVAL or FCALL to a {@link ScriptHost}. The bytes that the
 * script's commands process are converted to steps of its CPU budget.
 */
final class CommandScriptHost implements ScriptHost {
  private static final int BYTES_PER_STEP = 64;

  private final CommandContext context;
  private final boolean readOnly;
  private final long bytesBefore;
  private final long maxSteps;

  CommandScriptHost(CommandContext context, boolean readOnly, long maxSteps) {
    this.maxSteps = maxSteps;
    this.context = context;
    this.readOnly = readOnly;
    this.bytesBefore = context.bytesTouched();
  }

  @Override
  public Reply call(List<ByteString> command) {
    return context.call(command, readOnly);
  }

  @Override
  public void log(int level, String text) {
    context.log(level, text);
  }

  @Override
  public JobLimits limits() {
    return context.limits();
  }

  @Override
  public long maxSteps() {
    return maxSteps;
  }

  @Override
  public long nanoTime() {
    return context.nanoTime();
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
  public long randomSeed() {
    return context.random().nextLong();
  }

  @Override
  public boolean isDiscarded() {
    return context.isDiscarded();
  }

  @Override
  public boolean isOnShortTaskThread() {
    return context.isOnShortTaskThread();
  }
}
