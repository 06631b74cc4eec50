package dev.flotilla.balancer.redis;

import io.netty.channel.EventLoop;
import java.util.concurrent.TimeUnit;

/**
 * Detects the end of a Redis pipeline in which a command was rejected, so that the rest of that
 * pipeline can be rejected too. RESP does not mark the end of a pipeline, and the remaining
 * commands may still be in transit. The error reply is therefore delayed until the client stops
 * sending, and later input counts as a new pipeline.
 */
final class RefusedPipeline {
  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  /**
   * Bounds the delay, because a connection that many callers share never stops sending. After this
   * many ticks the errors are sent, and the pipeline ends at the first tick that finds no buffered
   * or partly received command.
   */
  private static final int MAX_DELAY_TICKS = 10;

  private final EventLoop loop;
  private final CommandReader reader;
  private final Runnable onRelease;
  private boolean open;
  private int ticks;
  private long bytesAtLastTick;

  /** Creates one connection's detector. {@code onRelease} runs when replies may be sent again. */
  RefusedPipeline(EventLoop loop, CommandReader reader, Runnable onRelease) {

    this.loop = loop;
    this.reader = reader;
    this.onRelease = onRelease;
  }

  void begin() {
    if (!open) {
      open = true;
      ticks = 0;
      scheduleTick();
    }
  }

  boolean isOpen() {
    return open;
  }

  boolean delaysReplies() {
    return open && (ticks < MAX_DELAY_TICKS || reader.isBetweenCommands());
  }

  private void scheduleTick() {
    bytesAtLastTick = reader.receivedBytes();
    if (!loop.isShuttingDown()) {
      var _ = loop.schedule(this::tick, TICK_NANOS, TimeUnit.NANOSECONDS);
    }
  }

  private void tick() {
    ticks = Math.min(ticks + 1, MAX_DELAY_TICKS);
    boolean receivedNothing = reader.receivedBytes() == bytesAtLastTick;
    open = !(reader.isBetweenCommands() && (receivedNothing || ticks == MAX_DELAY_TICKS));
    if (open) {
      scheduleTick();
    }
    if (!delaysReplies()) {
      onRelease.run();
    }
  }
}
