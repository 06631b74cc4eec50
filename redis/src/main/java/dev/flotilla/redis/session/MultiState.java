package dev.flotilla.redis.session;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.SessionAction;
import dev.flotilla.redis.job.Invocation;
import dev.flotilla.redis.resp.InputLimits;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.EngineEvents;
import dev.flotilla.redis.view.CommandError;
import dev.flotilla.redis.view.RedisLimit;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The Redis transaction state of one connection: its open MULTI and its watched keys. */
final class MultiState {
  private static final Reply PREVIOUS_ERRORS =
      Reply.error("EXECABORT Transaction discarded because of previous errors.");

  /**
   * The transaction that an EXEC submits. The {@code watched} revisions must still be current at
   * commit. An {@code abortReply}, unless null, is sent instead of running the transaction.
   */
  record Exec(MultiQueue queue, Map<ByteString, Long> watched, @Nullable Reply abortReply) {}

  private final WatchedKeys watched = new WatchedKeys();
  private final InputLimits limits;

  private final EngineEvents events;

  private @Nullable MultiQueue queue;

  MultiState(InputLimits limits, EngineEvents events) {
    this.limits = limits;
    this.events = events;
  }

  boolean isOpen() {
    return queue != null;
  }

  /** Returns the database for the next command, taking queued SELECTs into account. */
  int database(int selected) {
    return queue == null ? selected : queue.database();
  }

  /** Returns the number of queued commands, or -1 if no MULTI is open. */
  int queued() {
    return queue == null ? -1 : queue.commands().size();
  }

  int watchedKeyCount() {
    return watched.size();
  }

  boolean watchesKeys() {
    return !watched.isEmpty();
  }

  /** Returns whether EXEC would run nothing but one FLUSHDB or FLUSHALL, unconditionally. */
  boolean isOnlyAFlush() {
    return queue != null
        && watched.isEmpty()
        && queue.commands().size() == 1
        && switch (queue.commands().getFirst().spec().sessionHandling()) {
          case FLUSH_DATABASE, FLUSH_ALL_DATABASES -> true;
          default -> false;
        };
  }

  long heapBytes() {
    return (queue == null ? 0 : queue.bytes()) + watched.heapBytes();
  }

  Reply begin(int database) {
    if (queue != null) {
      return Reply.error("ERR MULTI calls can not be nested");
    }
    queue = new MultiQueue(database);
    return Reply.OK;
  }

  /** Queues the command, or throws {@link CommandError} if the MULTI cannot take it. */
  Reply add(Invocation command) {
    MultiQueue open = Objects.requireNonNull(queue);
    if (!open.add(command, limits.maxBytes() - watched.heapBytes())) {
      String error = limits.tooManyBytes("a MULTI may queue");
      Invocation first = open.commands().isEmpty() ? command : open.commands().getFirst();
      open.markAborted(execAbortError(Reply.error(error)));
      throw reportLimitExceeded("exec", first, error);
    }
    return Reply.QUEUED;
  }

  private CommandError reportLimitExceeded(String name, Invocation command, String error) {
    ByteString key = command.keys().isEmpty() ? ByteString.EMPTY : command.keys().getFirst();
    events.limitExceeded(RedisLimit.MEMORY, name, key, error);
    return new CommandError(error);
  }

  Exec exec() {
    if (queue == null) {
      throw new CommandError("ERR EXEC without MULTI");
    }
    Reply abortReply =
        queue.abortError() == null && watched.hasFailed() ? Reply.NULL_ARRAY : queue.abortError();
    Exec exec = new Exec(queue, watched.revisions(), abortReply);
    end();
    return exec;
  }

  Reply discard() {
    if (queue == null) {
      return Reply.error("ERR DISCARD without MULTI");
    }
    end();
    return Reply.OK;
  }

  void end() {
    queue = null;
    watched.clear();
  }

  /** Throws {@link CommandError} if a WATCH is inside a MULTI or exceeds the limits. */
  void checkWatch(Invocation watch) {
    if (queue != null) {
      throw new CommandError("ERR WATCH inside MULTI is not allowed");
    }
    String error = watched.rejectionReason(watch, limits);
    if (error != null) {
      throw reportLimitExceeded("watch", watch, error);
    }
  }

  void watch(Map<ByteString, Long> revisions) {
    revisions.forEach(watched::add);
  }

  Reply unwatch() {
    watched.clear();
    return Reply.OK;
  }

  /** Makes the next EXEC fail if the failed command is a WATCH outside a MULTI. */
  void recordFailure(CommandSpec spec) {
    if (queue == null && spec.sessionHandling() == SessionAction.WATCH) {
      watched.recordFailedWatch();
    }
  }

  /** Returns the reply to a rejected command (null if unknown), and makes an open MULTI fail. */
  Reply reject(@Nullable CommandSpec spec, Reply error) {
    if (spec != null
        && spec.sessionHandling() == SessionAction.EXEC
        && error instanceof Reply.Failure failure) {
      end();
      return execAbortError(failure);
    }
    if (queue != null) {
      queue.markAborted(PREVIOUS_ERRORS);
    }
    return error;
  }

  /**
   * Rejects an oversized command. Unlike in {@link #reject}, the error inside a MULTI is deferred
   * to EXEC, as for the other size limits. With an earlier error, redis-py would copy the whole
   * command into its exception message. Celery would then try to store that message, which is also
   * too large, and its worker would exit.
   */
  Reply rejectOversized(@Nullable CommandSpec spec, Reply.Failure error) {
    if (spec != null) {
      recordFailure(spec);
    }
    if (queue == null) {
      return error;
    }
    queue.markAborted(execAbortError(error));
    return Reply.QUEUED;
  }

  private static Reply execAbortError(Reply.Failure failure) {
    return Reply.error("EXECABORT Transaction discarded because of: " + failure.explanation());
  }
}
