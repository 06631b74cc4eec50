package dev.flotilla.redis.session;

import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.pubsub.Subscriber;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.runtime.CommandOutcome;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Forwards a connection's SUBSCRIBE and UNSUBSCRIBE commands to its {@link Subscriber} on the
 * engine loop. Replies and messages return through a {@link PushChannel}.
 */
final class SessionSubscriptions {
  private record EngineSide(PushChannel channel, Subscriber subscriber) {}

  /** The subscription counts as of the last reply to a subscription change. */
  Subscriber.Counts counts = Subscriber.Counts.NONE;

  private final SessionContext context;
  private final CommandQueue queue;
  private final Supplier<PushChannel> channelFactory;
  private @Nullable EngineSide engineSide;
  private @Nullable Subscriber lastClosed;

  SessionSubscriptions(
      SessionContext context, CommandQueue queue, Supplier<PushChannel> channelFactory) {
    this.context = context;
    this.queue = queue;
    this.channelFactory = channelFactory;
  }

  boolean isSubscriber() {
    return counts.hasAny();
  }

  void change(PendingCommand command, CommandSpec spec) {
    if (engineSide == null) {
      PushChannel channel = channelFactory.get();
      engineSide =
          new EngineSide(
              channel, new Subscriber(context.broker(), channel, context.events()::limitExceeded));
    }
    EngineSide target = engineSide;
    Consumer<Reply> onReply =
        reply -> {
          Subscriber.Counts newCounts = target.subscriber.counts();
          target.channel.send(() -> confirm(command, reply, newCounts));
        };
    // One catch-up also covers the pipelined commands that had arrived when it began, so pass the
    // sequence number of the last one.
    var change =
        new Subscriber.Change(spec, command.arguments, command.number, queue.lastNumber(), onReply);
    context.link().toEngine().execute(() -> target.subscriber.submit(change));
  }

  private void confirm(PendingCommand command, Reply reply, Subscriber.Counts newCounts) {
    counts = newCounts;
    queue.complete(command, reply, CommandOutcome.ofUnexecuted(reply));
  }

  CompletableFuture<?> whenCounted() {
    Subscriber ended = lastClosed;
    return ended == null
        ? CompletableFuture.allOf()
        : context.callOnEngine(() -> ended.whenUncounted().thenApply(_ -> true));
  }

  /** Ends all subscriptions without a confirmation. No further message is delivered. */
  void close() {
    if (engineSide != null) {
      engineSide.channel.close();
      context.link().toEngine().executeAndFlush(engineSide.subscriber::close);
      lastClosed = engineSide.subscriber;
      engineSide = null;
      counts = Subscriber.Counts.NONE;
    }
  }
}
