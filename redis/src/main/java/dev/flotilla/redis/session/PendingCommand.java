package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.job.Invocation;
import dev.flotilla.redis.job.JobResult;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.CommandOutcome;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state of one command in its connection's {@link CommandQueue}, from arrival until reply. The
 * balancer's network layer subclasses this class to add its accounting. That layer may <i>drop</i>
 * a command, for example an oversized one: it discards the arguments, and queues only an error.
 */
public class PendingCommand {
  /** The command's definition, or null if it is unknown or was dropped before its name arrived. */
  public final @Nullable CommandSpec spec;

  /** The command's name and arguments, or empty if the connection has dropped the command. */
  public final List<ByteString> arguments;

  @Nullable PendingCommand next;

  /** The command's sequence number on its connection, starting at 1. */
  long number;

  /** Whether later commands wait until this one has left the queue. */
  boolean isBarrier;

  /** Whether the command must not start yet, for example because it is waiting out a rate limit. */
  boolean isPaused;

  boolean isFromCache;

  /** The error of a command that the connection has dropped. */
  @Nullable Reply dropError;

  boolean isOversized;

  /** The reads that CLIENT TRACKING must register before the reply, or null if none are left. */
  SessionTracking.@Nullable Reads trackedReads;

  /** The commands that this EXEC runs, or empty. */
  List<Invocation> transaction = List.of();

  @Nullable Reply reply;
  @Nullable JobResult result;
  CommandOutcome outcome = CommandOutcome.ANSWERED;

  public PendingCommand(@Nullable CommandSpec spec, List<ByteString> arguments) {
    this.spec = spec;
    this.arguments = arguments;
  }

  /** Makes the command fail with this error instead of starting, which aborts an open MULTI. */
  public final PendingCommand markDropped(Reply error, boolean oversized) {
    dropError = error;
    isOversized = oversized;
    return this;
  }

  public final Reply reply() {
    return Objects.requireNonNull(reply);
  }

  /** Returns whether the command took effect, and whether its client may retry it. */
  public final CommandOutcome commandOutcome() {
    return outcome;
  }

  /** Returns the job's result, or null if the command was cached or did not need the cluster. */
  public final @Nullable JobResult result() {
    return result;
  }

  public final boolean changesSubscriptions() {
    return spec != null && spec.sessionHandling().changesSubscriptions();
  }

  public final boolean isReadOnly() {
    return spec != null && spec.has(CommandFlag.READONLY);
  }

  /**
   * Returns whether this is a blocking command. The network layer may rerun a read whose reply did
   * not fit into memory, but not a blocking one: a rerun XREAD would resolve {@code $} to the
   * stream's new last ID, and skip the entries of the discarded reply.
   */
  public final boolean mayBlock() {
    return spec != null && spec.has(CommandFlag.BLOCKING);
  }
}
