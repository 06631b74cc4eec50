package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.EventFilter;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.range.KeyInterval;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.waiting.StandingWatch;
import dev.flotilla.redis.waiting.Watches;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Turns the removals of keys into the notifications {@code del} and {@code expired}. */
final class KeyEvents implements StandingWatch.User {
  private record Database(ByteString prefix, ByteString deleted, ByteString expired) {
    static Database of(int number) {
      return new Database(
          ByteString.copyFromUtf8("redis/" + number + "/"),
          ByteString.copyFromUtf8("__keyevent@" + number + "__:del"),
          ByteString.copyFromUtf8("__keyevent@" + number + "__:expired"));
    }
  }

  private static final List<Database> DATABASES =
      IntStream.range(0, CommandContext.DATABASES).mapToObj(Database::of).toList();

  private static final List<ByteString> CHANNELS =
      DATABASES.stream()
          .flatMap(database -> Stream.of(database.deleted, database.expired))
          .toList();

  private final Subscriptions subscriptions;
  private final StandingWatch watch;
  private List<ChangeOutcome> waiting = new ArrayList<>();

  KeyEvents(Watches watches, TaskLoop loop, KeyInterval keys, Subscriptions subscriptions) {
    this.subscriptions = subscriptions;
    this.watch = new StandingWatch(watches, loop, keys, EventFilter.REMOVALS, this);
  }

  /** Whether a subscription covers any of the notifications. */
  static boolean concerns(Topic topic) {
    return CHANNELS.stream().anyMatch(topic.matcher());
  }

  boolean isLive() {
    return watch.isLive();
  }

  /** Completes the outcome with true, on the loop, once the watch has begun. */
  void begin(ChangeOutcome done) {
    waiting.add(done);
    watch.need();
    if (watch.isLive()) {
      begun();
    }
  }

  @Override
  public boolean needsWatch() {
    return !waiting.isEmpty()
        || CHANNELS.stream().anyMatch(channel -> subscriptions.receivers(channel) > 0);
  }

  @Override
  public void begun() {
    List<ChangeOutcome> served = waiting;
    waiting = new ArrayList<>();
    served.forEach(done -> done.complete(true));
  }

  @Override
  public void changed(List<Event> events) {
    for (Event event : events) {
      ByteString key = event.getKv().getKey();
      for (Database database : DATABASES) {
        if (key.startsWith(database.prefix)) {
          ByteString channel = event.getExpired() ? database.expired : database.deleted;
          subscriptions.deliver(channel, key.substring(database.prefix.size()), key);
          break;
        }
      }
    }
    subscriptions.flush();
  }

  @Override
  public void interrupted() {
    for (Subscriber subscriber : subscriptions.all()) {
      if (subscriber.topics().stream().anyMatch(KeyEvents::concerns)) {
        subscriber.disconnectForGap();
      }
    }
  }

  @Override
  public void stillInterrupted() {
    waiting.removeIf(ChangeOutcome::isDone);
  }
}
