package dev.flotilla.redis.lua;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.lua.library.ScriptHost;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.resp.RespEncoder;
import dev.flotilla.redis.resp.RespVersion;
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

  /** The total size of the script's arguments, the commands it has called, and their replies. */
  private long exchangedBytes;

  CommandScriptHost(CommandContext context, List<ByteString> arguments, boolean readOnly) {
    this.exchangedBytes = sizeOf(arguments.subList(2, arguments.size()));
    this.context = context;
    this.readOnly = readOnly;
    this.bytesBefore = context.bytesTouched();
  }

  @Override
  public Reply call(List<ByteString> command) {
    Reply reply = context.call(command, readOnly);
    exchangedBytes += sizeOf(command) + RespEncoder.heapBytes(RespVersion.RESP2, reply);
    return reply;
  }

  private static long sizeOf(List<ByteString> arguments) {
    long bytes = 0;
    for (int i = 0; i < arguments.size(); i++) {
      bytes += arguments.get(i).size();
    }
    return bytes;
  }

  @Override
  public JobLimits limits() {
    return context.limits();
  }

  /**
   * Returns the size of the data that the script works on, with which its step limit grows. The
   * size is capped at the bytes actually exchanged or touched (read or written), so that merely
   * opening a large collection does not prolong an endless loop.
   */
  @Override
  public long dataBytes() {
    return Math.min(context.dataBytes(), exchangedBytes + context.bytesTouched() - bytesBefore);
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
