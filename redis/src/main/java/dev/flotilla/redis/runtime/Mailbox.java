package dev.flotilla.redis.runtime;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An ordered message channel from one event loop to another. The messages of one loop iteration are
 * submitted as a single task, so that they wake the receiver only once. Only the sending loop may
 * use a mailbox.
 *
 * <p>A mailbox needs no size limit, because each Redis connection limits its commands in flight and
 * the bytes of the push messages, such as Pub/Sub's, that are on their way to it.
 */
public final class Mailbox implements Executor {
  private static final Logger LOG = LoggerFactory.getLogger(Mailbox.class);

  private final Executor sender;
  private final Executor receiver;
  private List<Runnable> messages = new ArrayList<>();

  public Mailbox(Executor sender, Executor receiver) {
    this.sender = sender;
    this.receiver = receiver;
  }

  @Override
  public void execute(Runnable message) {
    if (messages.isEmpty()) {
      sender.execute(this::flush);
    }
    messages.add(message);
  }

  /**
   * Sends the message without waiting for the end of the loop iteration, so that no later message
   * from another loop can overtake it. For example, a message that cancels a client's BLPOP must
   * arrive before a later push from another connection, or the BLPOP would still take the element.
   */
  public void executeAndFlush(Runnable message) {
    messages.add(message);
    flush();
  }

  private void flush() {
    if (!messages.isEmpty()) {
      List<Runnable> batch = messages;
      messages = new ArrayList<>();
      receiver.execute(() -> batch.forEach(Mailbox::deliver));
    }
  }

  private static void deliver(Runnable message) {
    try {
      message.run();
    } catch (RuntimeException e) {
      LOG.error("a message between the Redis port's event loops failed", e);
    }
  }
}
