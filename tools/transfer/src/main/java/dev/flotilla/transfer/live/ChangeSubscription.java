package dev.flotilla.transfer.live;

import static dev.flotilla.transfer.resp.RedisLink.command;

import dev.flotilla.redis.resp.Reply;
import dev.flotilla.transfer.resp.OutageException;
import dev.flotilla.transfer.resp.RedisLink;
import dev.flotilla.transfer.resp.RedisServerException;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * A Redis Pub/Sub connection that accumulates change notifications into a {@link ChangeBatch}. A
 * dedicated thread reads them at once, because Redis disconnects a subscriber that falls behind.
 */
final class ChangeSubscription implements AutoCloseable {
  private final RedisLink link;
  private final long maxBytes;
  private final BiConsumer<List<? extends Reply>, ChangeBatch> parser;
  private final Semaphore pongs = new Semaphore(0);
  private ChangeBatch batch;
  private volatile boolean hasEnded;

  /**
   * Starts the reader thread. The {@code parser} adds a message's changes to a batch, which drops
   * keys and is flagged as incomplete beyond {@code maxBytes} of memory.
   */
  ChangeSubscription(
      RedisLink link, long maxBytes, BiConsumer<List<? extends Reply>, ChangeBatch> parser) {
    this.link = link;
    this.maxBytes = maxBytes;
    this.parser = parser;
    this.batch = new ChangeBatch(maxBytes);
    link.disableReadTimeout();
    Thread.ofPlatform().daemon().name("redis-changes").start(this::listen);
  }

  private void listen() {
    try {
      while (true) {
        handle(link.receive());
      }
    } catch (RedisServerException e) {
      // The connection has failed. The next catchUp() reports the lost subscription.
    } finally {
      hasEnded = true;
      pongs.release();
    }
  }

  private synchronized void handle(Reply reply) {
    if (reply instanceof Reply.Array message && message.items().size() > 2) {
      parser.accept(message.items(), batch);
    } else if (reply.equals(RedisLink.REPLY_TOO_LARGE)) {
      batch.lossReason = ChangeBatch.NOTIFICATIONS_LOST;
    } else {
      pongs.release();
    }
  }

  /**
   * Waits until all earlier messages have been read, by sending a PING and awaiting its reply.
   * Returns false if no reply arrives.
   */
  boolean catchUp() throws InterruptedException {
    try {
      link.send(List.of(command("PING")));
    } catch (OutageException e) {
      return false;
    }
    if (!hasEnded && !pongs.tryAcquire(RedisLink.CALL_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
      hasEnded = true;
    }
    return !hasEnded;
  }

  synchronized ChangeBatch take() {
    ChangeBatch taken = batch;
    batch = new ChangeBatch(maxBytes);
    return taken;
  }

  @Override
  public void close() {
    link.close();
  }
}
