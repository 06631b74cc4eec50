package dev.flotilla.redis.session;

import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.CommandOutcome;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Forwards a connection's SUBSCRIBE and UNSUBSCRIBE commands to its {@link Subscriber}, which runs
 * on the engine loop (the one event loop that owns all subscriptions).
 */
final class SessionSubscriptions {
  private record Remote(PushChannel channel, Subscriber subscriber) {}

  /** The subscription counts as of the last confirmation. */
  Subscriber.Counts counts = Subscriber.Counts.NONE;

  private final SessionContext context;
  private final CommandQueue queue;
  private final Supplier<PushChannel> channels;
  private @Nullable Remote remote;

  SessionSubscriptions(SessionContext context, CommandQueue queue, Supplier<PushChannel> channels) {
    this.context = context;
    this.queue = queue;
    this.channels = channels;
  }

  boolean isSubscriber() {
    return counts.hasAny();
  }

  void change(PendingCommand command, CommandSpec spec) {
    if (remote == null) {
      PushChannel channel = channels.get();
      remote = new Remote(channel, new Subscriber(context.broker(), channel));
    }
    Remote to = remote;
    Consumer<Reply> onEngine =
        reply -> {
          Subscriber.Counts after = to.subscriber.counts();
          to.channel.send(() -> confirm(command, reply, after));
        };
    var change =
        new Subscriber.Change(spec, command.words, command.number, queue.lastNumber(), onEngine);
    context.link().toEngine().execute(() -> to.subscriber.submit(change));
  }

  private void confirm(PendingCommand command, Reply reply, Subscriber.Counts after) {
    counts = after;
    queue.answer(command, reply, CommandOutcome.insteadOfRunning(reply));
  }

  /** Ends all subscriptions without a confirmation. No further message is delivered. */
  void close() {
    if (remote != null) {
      remote.channel.close();
      context.link().toEngine().executeAndFlush(remote.subscriber::close);
      remote = null;
      counts = Subscriber.Counts.NONE;
    }
  }
}
