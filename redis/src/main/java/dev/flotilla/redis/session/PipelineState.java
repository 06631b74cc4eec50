package dev.flotilla.redis.session;

import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import java.util.concurrent.TimeUnit;

/**
 * Keeps a connection's errors harmless, whatever its library does next. A <i>pipeline</i> is all
 * that a client sends before it can have read a reply.
 *
 * <p>go-redis and Redisson send commands again after TRYAGAIN or LOADING, the former whole
 * pipelines. So once a command is refused, the rest of its pipeline is refused too.
 */
final class PipelineState {
  static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** How long a blocking command or a subscription may wait at a rate limit. */
  private static final long MAX_BLOCKING_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** How long a pipeline's MULTIs may wait at a rate limit. Redisson resends them after 3 s. */
  private static final long MAX_MULTI_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** A MULTI of so many commands may wait like a blocking command, or it could never pass. */
  private static final int LONG_MULTI_COMMANDS = 10_000;

  private boolean hasUsedKeys;

  // The state of the current pipeline.
  long firstCommand;
  private boolean pipelineHasUsedKeys;
  private boolean refused;
  private long pausedNanos;

  void begin(long commandNumber) {
    firstCommand = commandNumber;
    pipelineHasUsedKeys = false;
    refused = false;
    pausedNanos = 0;
  }

  void noteUseOfKeys() {
    hasUsedKeys = true;
    pipelineHasUsedKeys = true;
  }

  void refuse() {
    refused = true;
  }

  boolean isRefused() {
    return refused;
  }

  /** Whether the command must not run. A subscription changes no data, and needs its reply. */
  boolean refuses(CommandSpec command) {
    return refused && command.needsCluster() && !command.action().changesSubscriptions();
  }

  /**
   * Whether a rate-limited command retries after a pause; if so, counts the pause. Queue workers
   * exit when a pop or a MULTI fails, and subscribers stop listening.
   *
   * @param queued the commands in the open MULTI, or -1 if there is none
   */
  boolean pauses(CommandSpec command, int queued) {
    boolean expectsToWait =
        command.has(CommandFlag.BLOCKING) || command.action().changesSubscriptions();
    boolean waitsLong = queued < 0 ? expectsToWait : queued >= LONG_MULTI_COMMANDS;
    long maxNanos = waitsLong ? MAX_BLOCKING_PAUSE_NANOS : queued < 0 ? 0 : MAX_MULTI_PAUSE_NANOS;
    if (pausedNanos >= maxNanos) {
      return false;
    }
    pausedNanos += PAUSE_NANOS;
    return true;
  }

  /**
   * Whether to answer LOADING, on which Celery's and RQ's workers reconnect, instead of TRYAGAIN,
   * on which they exit. redis-py then repeats the whole pipeline, so none of it may have taken
   * effect. Only on a new connection is that certain, because a pipeline may arrive in pieces.
   *
   * @param standsAlone true for a blocking command or a MULTI, which libraries send alone
   */
  boolean shouldConnectAgain(boolean standsAlone) {
    return !(standsAlone ? pipelineHasUsedKeys : hasUsedKeys);
  }
}
