package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.level.Levels;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.common.range.RangeOrder;
import dev.flotilla.memory.MemoryPool;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.KeyPositions;
import dev.flotilla.redis.resp.Reply;
import dev.flotilla.redis.view.Channels;
import dev.flotilla.redis.waiting.Watches;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The pub/sub broker of one balancer, which connects local subscribers to the feeds of published
 * messages and keyspace notifications. Confined to the engine loop.
 */
public final class Broker {
  static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(3);

  final Subscriptions subscriptions;

  private final UnconfirmedChanges pending = new UnconfirmedChanges();

  final TaskLoop loop;
  private final MessageFeed messages;

  /** The messages of SPUBLISH, whereas {@link #messages} has those of PUBLISH. */
  private final MessageFeed shardedMessages;

  final MemoryPool memory;

  private final NotificationSetting notifications;

  private final KeyEvents keyEvents;
  private final KvService router;
  private final CountWriter counts;
  private final CountSweep sweep;
  private volatile Supplier<Roster> roster;

  /** The {@link Roster#since} with which the counts are stored, or 0 if they are not yet. */
  private long storedSince;

  /** Creates a broker. The range {@code keys} covers all Redis databases. */
  public Broker(
      KvService router,
      Watches watches,
      TaskLoop loop,
      KeyInterval keys,
      MemoryPool memory,
      MessageDelivery.TextReader texts,
      CountWriter.Runner runner) {
    this.router = router;
    this.memory = memory;
    this.loop = loop;
    this.subscriptions = new Subscriptions(router, loop, this::onCountChanged);
    this.messages =
        new MessageFeed(
            router, watches, loop, subscriptions, texts, memory, /* isSharded= */ false);
    this.shardedMessages =
        new MessageFeed(router, watches, loop, subscriptions, texts, memory, /* isSharded= */ true);
    this.notifications = new NotificationSetting(router, loop);
    this.keyEvents = new KeyEvents(watches, loop, keys, subscriptions, notifications);
    Roster unknown = Roster.unknown(loop.environment().random().nextLong());
    this.roster = () -> unknown;
    this.counts = new CountWriter(subscriptions, loop, runner, () -> roster.get(), this::feedOf);
    this.sweep = new CountSweep(router, loop, subscriptions, counts);
  }

  /** Sets the thread-safe source of the roster, before the first subscription. */
  public void setRoster(Supplier<Roster> source) {
    roster = source;
  }

  /**
   * Keeps the subscriber counts up to date. Must be called once per second. {@code othersExist}
   * means that another balancer is known.
   */
  public void maintainCounts(boolean othersExist) {
    if (!storesCounts()) {
      subscriptions.counter.publishCounts(othersExist);
    } else if (roster.get().revision() > 0) {
      sweep.step(roster.get());
    }
  }

  private boolean hasStoredCounts() {
    return router.layout().level() >= Levels.V0_8;
  }

  /**
   * Returns whether the cluster's level has stored counts. If the level has just risen, or this
   * balancer has registered again after others may have removed its counts, stores them all.
   */
  boolean storesCounts() {
    if (!hasStoredCounts()) {
      return false;
    }
    long since = roster.get().since();
    if (since != storedSince) {
      storedSince = since;
      subscriptions.forEachTopic(counts::onChanged);
    }
    return true;
  }

  private void onCountChanged(Topic topic) {
    if (storedSince != 0) {
      counts.onChanged(topic);
    }
  }

  /** Returns a future for when these logs' changed counts are stored, or that has failed. */
  CompletableFuture<?> whenCountsAreStored(Set<ByteString> heads) {
    return Objects.requireNonNullElseGet(
        counts.whenStoredIn(heads::contains), CompletableFuture::allOf);
  }

  private MessageFeed feedOf(Topic topic) {
    return topic.isSharded() ? shardedMessages : messages;
  }

  public NotificationSetting notifications() {
    return notifications;
  }

  /** Returns the subscriptions of this balancer. */
  public Channels channels() {
    return subscriptions;
  }

  /** Returns the patterns that have subscribers at this balancer. */
  public List<ByteString> patterns() {
    return subscriptions.patternNames();
  }

  /** Returns the subscriptions that a command sees. Called on any thread. */
  public Channels channels(StoredChannels.Source source) {
    return hasStoredCounts() ? new StoredChannels(source, roster.get()) : subscriptions;
  }

  /**
   * Returns a future that the command must wait for before it runs, as its {@code SessionAction}
   * describes, or null if there is none. The wait takes at most a few seconds.
   */
  public @Nullable CompletableFuture<?> prerequisiteOf(
      CommandSpec spec, List<ByteString> arguments) {
    return switch (spec.sessionHandling()) {
      case PUBLISH ->
          prerequisiteOfMessage(
              arguments.get(1), spec.keyPositions() instanceof KeyPositions.ShardedChannels);
      case COUNT_SUBSCRIBERS ->
          storesCounts()
              ? counts.whenStoredIn(logsCountedBy(arguments))
              : subscriptions.counter.refresh();
      default -> null;
    };
  }

  /** Returns a test for the heads of the logs that a subcommand of PUBSUB needs. */
  private static Predicate<ByteString> logsCountedBy(List<ByteString> arguments) {
    return switch (Arguments.keyword(arguments.get(1))) {
      case "SHARDCHANNELS" -> head -> !head.equals(MessageLog.HEAD);
      case "SHARDNUMSUB" ->
          arguments.stream()
                  .skip(2)
                  .map(MessageLog::shardedHead)
                  .collect(Collectors.toCollection(() -> new TreeSet<>(RangeOrder.BYTES)))
              ::contains;
      default -> MessageLog.HEAD::equals;
    };
  }

  private @Nullable CompletableFuture<?> prerequisiteOfMessage(
      ByteString channel, boolean isSharded) {
    CompletableFuture<?> confirmed = pending.pendingFor(channel);
    Topic topic = new Topic(channel, isSharded ? Topic.Kind.SHARDED_CHANNEL : Topic.Kind.CHANNEL);
    CompletableFuture<?> stored = storesCounts() ? counts.whenStored(topic) : null;
    if (confirmed == null || stored == null) {
      return confirmed == null ? stored : confirmed;
    }
    return CompletableFuture.allOf(confirmed, stored);
  }

  /**
   * Finds a safe point to change subscriptions. Calls back with true when all earlier messages have
   * been delivered and all later ones are certain to be, or with false on failure or timeout.
   */
  void catchUp(List<Topic> topics, boolean withKeyEvents, Consumer<Boolean> applyChange) {
    awaitSafePoint(
        topics,
        withKeyEvents,
        done -> feedOf(topics.getFirst()).catchUp(topics, done),
        applyChange);
  }

  /**
   * Like {@link #catchUp}, but also stores the new counts. The topics belong to one log, and {@link
   * CountWriter.Change} explains the other arguments.
   */
  void commit(
      List<Topic> topics,
      boolean withKeyEvents,
      Supplier<Map<Topic, Integer>> deltas,
      Consumer<Reply> onRefusal,
      Consumer<Boolean> applyChange) {
    Topic first = topics.getFirst();
    Consumer<OneShotCallback> commit =
        done ->
            runWithTimeout(
                feedOf(first)::whenLive,
                _ -> counts.submit(first, new CountWriter.Change(deltas, done, onRefusal)));
    awaitSafePoint(topics, withKeyEvents, commit, applyChange);
  }

  private void awaitSafePoint(
      List<Topic> topics,
      boolean withKeyEvents,
      Consumer<OneShotCallback> catchUp,
      Consumer<Boolean> applyChange) {
    Runnable end = pending.begin(topics);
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
