package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.view.Channels;
import dev.flotilla.redis.waiting.Watches;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The pub/sub broker of one balancer, which connects local subscribers to the feeds of published
 * messages and keyspace notifications. Confined to the engine loop.
 */
public final class Broker {
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

  final Subscriptions subscriptions;

  private final UnconfirmedChanges pending = new UnconfirmedChanges();

  final TaskLoop loop;
  private final MessageFeed messages;

  /** The messages of SPUBLISH, whereas {@link #messages} has those of PUBLISH. */
  private final MessageFeed shardedMessages;

  final MemoryPool memory;

  private final NotificationSetting notifications;

  private final KeyEvents keyEvents;

  /** Creates a broker. The range {@code keys} covers all Redis databases. */
  public Broker(
      KvService router,
      Watches watches,
      TaskLoop loop,
      KeyInterval keys,
      MemoryPool memory,
      MessageDelivery.TextReader texts) {
    this.memory = memory;
    this.loop = loop;
    this.subscriptions = new Subscriptions(router, loop);
    this.messages =
        new MessageFeed(
            router, watches, loop, subscriptions, texts, memory, /* isSharded= */ false);
    this.shardedMessages =
        new MessageFeed(router, watches, loop, subscriptions, texts, memory, /* isSharded= */ true);
    this.notifications = new NotificationSetting(router, loop);
    this.keyEvents = new KeyEvents(watches, loop, keys, subscriptions, notifications);
  }

  public NotificationSetting notifications() {
    return notifications;
  }

  public SubscriberCounter subscriberCounter() {
    return subscriptions.counter;
  }

  public Channels channels() {
    return subscriptions;
  }

  /**
   * Returns a future that the command must wait for before it runs, as its {@code SessionAction}
   * describes, or null if there is none. The wait takes at most a few seconds.
   */
  public @Nullable CompletableFuture<?> prerequisiteOf(
      CommandSpec spec, List<ByteString> arguments) {
    return switch (spec.sessionHandling()) {
      case PUBLISH -> pending.pendingFor(arguments.get(1));
      case COUNT_SUBSCRIBERS -> subscriberCounter().refresh();
      default -> null;
    };
  }

  /**
   * Finds a safe point to change subscriptions. Calls back with true when all earlier messages have
   * been delivered and all later ones are certain to be, or with false on failure or timeout.
   */
  void catchUp(List<Topic> topics, boolean withKeyEvents, Consumer<Boolean> applyChange) {
    Runnable end = pending.begin(topics);
    MessageFeed feed = topics.getFirst().isSharded() ? shardedMessages : messages;
    Consumer<OneShotCallback> catchUp = done -> feed.catchUp(topics, done);
    Consumer<Boolean> callback =
        caughtUp -> {
          end.run();
          applyChange.accept(caughtUp);
        };
    if (withKeyEvents) {
      runWithTimeout(
          keyEvents::whenLive,
          begun -> {
            if (begun) {
              runWithTimeout(catchUp, done -> callback.accept(done && keyEvents.isLive()));
            } else {
              callback.accept(false);
            }
          });
    } else {
      runWithTimeout(catchUp, callback);
    }
  }

  private void runWithTimeout(Consumer<OneShotCallback> step, Consumer<Boolean> callback) {
    OneShotCallback outcome = new OneShotCallback(callback);
    loop.after(TIMEOUT_NANOS, () -> outcome.complete(/* success= */ false));
    step.accept(outcome);
  }
}
