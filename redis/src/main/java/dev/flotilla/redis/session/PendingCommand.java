package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.lane.JobResult;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.CommandOutcome;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A command from its arrival to its reply. The port extends it with its own accounting. */
public class PendingCommand {
  /** Null if the command is unknown, or was dropped before its name arrived. */
  public final @Nullable CommandSpec spec;

  /** The name and the arguments; empty if the connection has dropped the command. */
  public final List<ByteString> words;

  @Nullable PendingCommand next;

  /** Counts the connection's commands from 1. */
  long number;

  /** Whether later commands wait until this one has left the queue. */
  boolean isBarrier;

  /** Whether the command may not start yet. */
  boolean isHeld;

  boolean isFromCache;

  /** The error of a command that the connection has dropped. */
  @Nullable Reply dropError;

  boolean isOversized;

  /** Not null while client tracking has yet to register the command's keys. */
  SessionTracking.@Nullable Reads tracked;

  @Nullable Reply reply;
  @Nullable JobResult result;
  CommandOutcome outcome = CommandOutcome.ANSWERED;

  public PendingCommand(@Nullable CommandSpec spec, List<ByteString> words) {
    this.spec = spec;
    this.words = words;
  }

  /** Makes the command fail with this error instead of starting. That also aborts a MULTI. */
  public final PendingCommand dropped(Reply error, boolean oversized) {
    dropError = error;
    isOversized = oversized;
    return this;
  }

  public final Reply reply() {
    return Objects.requireNonNull(reply);
  }

  public final CommandOutcome commandOutcome() {
    return outcome;
  }

  /** Null if the command was answered without the cluster, or from the cache. */
  public final @Nullable JobResult result() {
    return result;
  }

  public final boolean changesSubscriptions() {
    return spec != null && spec.action().changesSubscriptions();
  }

  public final boolean onlyReads() {
    return spec != null && spec.has(CommandFlag.READONLY);
  }

  /** Such a read must not run twice: XREAD would resolve its {@code $} anew, and skip entries. */
  public final boolean mayBlock() {
    return spec != null && spec.has(CommandFlag.BLOCKING);
  }
}
