package dev.flotilla.redis.session;

import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import java.util.concurrent.TimeUnit;

/**
 * Decides how to report transient errors on a connection, so that they are safe however the client
 * library reacts. A <i>pipeline</i> is everything that a client sends before it can have read a
 * reply.
 *
 * <p>Once a command is refused with TRYAGAIN or LOADING, the rest of its pipeline is refused too.
 * go-redis and Redisson resend the refused command, which would otherwise take effect after the
 * later ones. go-redis even resends the whole pipeline, so the later commands would run twice.
 */
final class PipelineState {
  static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /** How long a rate limit may delay a blocking command or a subscription. */
  private static final long MAX_BLOCKING_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** How long a rate limit may delay a pipeline's MULTIs. Redisson resends them after 3 s. */
  private static final long MAX_MULTI_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

  /**
   * The number of commands from which a MULTI may be delayed as long as a blocking command. Such a
   * MULTI could otherwise never get past the rate limit.
   */
  private static final int LONG_MULTI_COMMANDS = 10_000;

  /** Whether any command has accessed a key since the connection was opened. */
  private boolean hasUsedKeys;

  // The state of the current pipeline.
  /** The sequence number of the pipeline's first command. */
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

  void recordKeyAccess() {
    hasUsedKeys = true;
    pipelineHasUsedKeys = true;
  }

  void refuse() {
    refused = true;
  }

  boolean isRefused() {
    return refused;
  }

  /**
   * Returns whether the command must be refused with the rest of its pipeline. Commands that the
   * balancer answers without the nodes are exempt. So are subscription changes, because they modify
   * no data and the client needs their confirmation.
   */
  boolean mustRefuse(CommandSpec command) {
    return refused && command.needsCluster() && !command.sessionHandling().changesSubscriptions();
  }

  /**
   * Returns whether a rate-limited command should be retried after a pause instead of failing, and
   * if so records the pause. Task queue workers exit when a pop or a MULTI fails, and subscribers
   * stop listening. {@code queued} counts the open MULTI's commands, or is -1.
   */
  boolean tryPause(CommandSpec command, int queued) {
    boolean expectsToWait =
        command.has(CommandFlag.BLOCKING) || command.sessionHandling().changesSubscriptions();
    boolean waitsLong = queued < 0 ? expectsToWait : queued >= LONG_MULTI_COMMANDS;
    long maxNanos = waitsLong ? MAX_BLOCKING_PAUSE_NANOS : queued < 0 ? 0 : MAX_MULTI_PAUSE_NANOS;
    if (pausedNanos >= maxNanos) {
      return false;
    }
    pausedNanos += PAUSE_NANOS;
    return true;
  }

  /**
   * Returns whether to reply with LOADING, which makes Celery and RQ workers reconnect, instead of
   * TRYAGAIN, which makes them exit. redis-py then resends the whole pipeline, so any command of it
   * that has taken effect would run twice. A pipeline that arrives in fragments looks like several,
   * so LOADING is in general safe only on a connection that has not accessed any key yet.
   *
   * @param sentAlone true for a blocking command or a MULTI, which client libraries do not pipeline
   *     with other commands
   */
  boolean shouldReconnect(boolean sentAlone) {
    return !(sentAlone ? pipelineHasUsedKeys : hasUsedKeys);
  }
}
