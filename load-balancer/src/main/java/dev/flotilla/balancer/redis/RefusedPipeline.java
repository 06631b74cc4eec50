package dev.flotilla.balancer.redis;

import io.netty.channel.EventLoop;
import java.util.concurrent.TimeUnit;

/**
 * Finds the end of a pipeline of which a command was refused. The protocol does not mark it, and
 * its rest may still be on its way. So the error is held back until the client has stopped sending,
 * and what comes after that is a new pipeline.
 */
final class RefusedPipeline {
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /**
   * A connection that many callers share never stops sending. After these ticks its errors leave,
   * and its pipeline ends wherever a tick finds no command waiting or half arrived.
   */
  private static final int MAX_HELD_TICKS = 10;

  private final EventLoop loop;
  private final CommandReader reader;
  private final Runnable whenReleased;
  private boolean open;
  private int ticks;
  private long bytesAtLastTick;

  /**
   * @param whenReleased runs when replies may leave again
   */
  RefusedPipeline(EventLoop loop, CommandReader reader, Runnable whenReleased) {

    this.loop = loop;
    this.reader = reader;
    this.whenReleased = whenReleased;
  }

  void begin() {
    if (!open) {
      open = true;
      ticks = 0;
      awaitTick();
    }
  }

  boolean isOpen() {
    return open;
  }

  boolean holdsReplies() {
    return open && (ticks < MAX_HELD_TICKS || reader.isBetweenCommands());
  }

  private void awaitTick() {
    bytesAtLastTick = reader.receivedBytes();
    if (!loop.isShuttingDown()) {
      var _ = loop.schedule(this::tick, TICK_NANOS, TimeUnit.NANOSECONDS);
    }
  }

  private void tick() {
    ticks = Math.min(ticks + 1, MAX_HELD_TICKS);
    boolean isSilent = reader.receivedBytes() == bytesAtLastTick;
    open = !(reader.isBetweenCommands() && (isSilent || ticks == MAX_HELD_TICKS));
    if (open) {
      awaitTick();
    }
    if (!holdsReplies()) {
      whenReleased.run();
    }
  }
}
