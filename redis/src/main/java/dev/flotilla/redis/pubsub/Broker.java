package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.range.KeyInterval;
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
 * messages and keyspace notifications. The broker is confined to the engine loop (the one event
 * loop that owns the state shared by all Redis connections).
 */
public final class Broker {
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

  final Subscriptions subscriptions;
  private final UnconfirmedChanges pending = new UnconfirmedChanges();
  final TaskLoop loop;
  private final MessageFeed messages;
  private final MessageFeed shardedMessages;

  /**
   * The memory limit for all subscriptions together. A single connection may use a quarter of it.
   */
  final long maxSubscriptionBytes;

  private final NotificationSetting notifications;
  private final KeyEvents keyEvents;

  /**
   * Creates a broker.
   *
   * @param keys the key range that covers all Redis databases
   */
  public Broker(
      KvService router, Watches watches, TaskLoop loop, KeyInterval keys, long subscriptionBytes) {
    this.maxSubscriptionBytes = Math.max(64 << 20, subscriptionBytes);
    this.loop = loop;
    this.subscriptions = new Subscriptions(router, loop);
    this.messages = new MessageFeed(router, watches, loop, subscriptions, false);
    this.shardedMessages = new MessageFeed(router, watches, loop, subscriptions, true);
    this.notifications = new NotificationSetting(router, loop);
    this.keyEvents = new KeyEvents(watches, loop, keys, subscriptions, notifications);
  }

  public NotificationSetting notifications() {
    return notifications;
  }

  public SubscriberCensus census() {
    return subscriptions.census;
  }

  public Channels channels() {
    return subscriptions;
  }

  /**
   * Returns a future that the command must wait for before it runs, or null if there is none. The
   * wait takes at most a few seconds. PUBLISH waits for this balancer's pending subscription
   * changes on the channel, and a command that counts subscribers waits for the other balancers'
   * counts.
   */
  public @Nullable CompletableFuture<?> awaitedBy(CommandSpec spec, List<ByteString> words) {
    return switch (spec.action()) {
      case PUBLISH -> pending.of(words.get(1));
      case COUNT_SUBSCRIBERS -> census().refresh();
      default -> null;
    };
  }

  /**
   * Finds a safe point to change subscriptions. Calls back with true when all earlier messages have
   * been delivered and all later ones are certain to be, or with false on failure or timeout.
   */
  void catchUp(List<Topic> changing, boolean withKeyEvents, Consumer<Boolean> change) {
    Runnable end = pending.begin(changing);
    MessageFeed feed = changing.getFirst().isSharded() ? shardedMessages : messages;
    Consumer<ChangeOutcome> catchUp = done -> feed.catchUp(changing, done);
    Consumer<Boolean> then =
        caughtUp -> {
          end.run();
          change.accept(caughtUp);
        };
    if (withKeyEvents) {
      within(
          keyEvents::begin,
          begun -> {
            if (begun) {
              within(catchUp, done -> then.accept(done && keyEvents.isLive()));
            } else {
              then.accept(false);
            }
          });
    } else {
      within(catchUp, then);
    }
  }

  private void within(Consumer<ChangeOutcome> step, Consumer<Boolean> then) {
    ChangeOutcome outcome = new ChangeOutcome(then);
    loop.after(TIMEOUT_NANOS, () -> outcome.complete(false));
    step.accept(outcome);
  }
}
