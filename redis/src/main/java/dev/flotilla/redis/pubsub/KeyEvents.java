package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.EventFilter;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.common.range.KeyInterval;
import dev.flotilla.proto.mvcc.v1.Event;
import dev.flotilla.redis.syntax.Glob;
import dev.flotilla.redis.view.CommandContext;
import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.view.RedisKeys;
import dev.flotilla.redis.waiting.OnDemandWatch;
import dev.flotilla.redis.waiting.Watches;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Watches key changes and delivers them to this balancer's subscribers as keyspace notifications.
 * The events come from a write's {@link ChangeNote}, or else are inferred from the change.
 */
@SuppressWarnings("EnumOrdinal") // the lists indexed by ordinal are built from KeyEvent.values()
final class KeyEvents implements OnDemandWatch.Listener {

  private record DatabaseChannels(ByteString keyspace, List<ByteString> keyevents) {
    static DatabaseChannels of(int number) {
      ByteString keyevent = ByteString.copyFromUtf8("__keyevent@" + number + "__:");
      return new DatabaseChannels(
          ByteString.copyFromUtf8("__keyspace@" + number + "__:"),
          EVENT_NAMES.stream().map(keyevent::concat).toList());
    }
  }

  private static final List<ByteString> PREFIXES =
      List.of(ByteString.copyFromUtf8("__keyspace@"), ByteString.copyFromUtf8("__keyevent@"));

  private static final List<ByteString> EVENT_NAMES =
      Stream.of(KeyEvent.values()).map(event -> ByteString.copyFromUtf8(event.text())).toList();

  private static final List<DatabaseChannels> DATABASES =
      IntStream.range(0, CommandContext.DATABASES).mapToObj(DatabaseChannels::of).toList();

  /** Returns the stored key whose notifications a channel carries, if it is named after one. */
  static Optional<ByteString> keyNamedBy(ByteString channel) {
    for (int database = 0; database < DATABASES.size(); database++) {
      ByteString prefix = DATABASES.get(database).keyspace;
      if (channel.startsWith(prefix)) {
        return Optional.of(RedisKeys.prefix(database).concat(channel.substring(prefix.size())));
      }
    }
    return Optional.empty();
  }

  private final Subscriptions subscriptions;

  private final NotificationSetting setting;
  private final OnDemandWatch watch;
  private List<OneShotCallback> waiting = new ArrayList<>();

  KeyEvents(
      Watches watches,
      TaskLoop loop,
      KeyInterval keys,
      Subscriptions subscriptions,
      NotificationSetting setting) {
    this.subscriptions = subscriptions;
    this.setting = setting;
    this.watch = new OnDemandWatch(watches, loop, keys, EventFilter.REMOVALS, this);
    setting.onChange(this::applySetting);
  }

  private void applySetting() {
    watch.setFilter(setting.filter());
    if (!waiting.isEmpty()) {
      ensureWatching();
    }
  }

  /** Returns whether a topic can match any keyspace notification, whatever the setting. */
  static boolean canMatch(Topic topic) {
    if (topic.isSharded()) {
      return false;
    }
    if (topic.isPattern()) {
      ByteString start = Glob.of(topic.name()).literalPrefix();
      return PREFIXES.stream()
          .anyMatch(prefix -> prefix.startsWith(start) || start.startsWith(prefix));
    }
    return PREFIXES.stream().anyMatch(topic.name()::startsWith);
  }

  boolean isLive() {
    return watch.isLive();
  }

  /** Starts the watch if necessary, and calls back with true on the event loop once it is live. */
  void whenLive(OneShotCallback done) {
    waiting.removeIf(OneShotCallback::isDone);
    waiting.add(done);
    if (setting.isKnown()) {
      ensureWatching();
    } else {
      setting.refresh(); // the watch's event filter depends on the setting
    }
  }

  private void ensureWatching() {
    watch.ensureOpen();
    if (watch.isLive()) {
      onLive();
    }
  }

  @Override
  public boolean needsWatch() {
    return !waiting.isEmpty() || subscriptions.wantsKeyEvents();
  }

  @Override
  public void onLive() {
    List<OneShotCallback> callbacks = waiting;
    waiting = new ArrayList<>();
    callbacks.forEach(done -> done.complete(/* success= */ true));
  }

  @Override
  public void onEvents(List<Event> changes) {
    EventFlags flags = setting.flags();
    boolean isExact = setting.isExact();
    for (Event change : changes) {
      ByteString key = change.getKv().getKey();
      int database = RedisKeys.databaseOf(key);
      if (database < 0 || (isExact && change.getRemovedByFlush())) {
        continue;
      }
      ChangeNote note =
          change.hasNote()
              ? ChangeNote.decode(change.getNote())
              : new ChangeNote(0, inferEvents(change, isExact));
      for (KeyEvent event : note.events()) {
        if (flags.has('K') && flags.has(event.flag())) {
          ByteString channel = DATABASES.get(database).keyspace.concat(nameOf(database, key));
          subscriptions.deliver(channel, EVENT_NAMES.get(event.ordinal()), key);
        }
        if ((flags.has('E') && flags.has(event.flag()))
            || (!isExact && event == KeyEvent.EXPIRED)) {
          sendKeyevent(database, event, key);
        }
      }
      if (note.isCutShort()) {
        disconnectReceivers(flags, database, key);
      }
      if (!isExact
          && !(flags.has('E') && flags.hasGenericEvents())
          && change.getType() == Event.EventType.DELETE
          && (!change.getExpired() || change.getEmptied())) {
        sendKeyevent(database, KeyEvent.DEL, key);
      }
    }
    subscriptions.flush();
  }

  /** Disconnects the subscribers that a lost event of the key might have reached. */
  private void disconnectReceivers(EventFlags flags, int database, ByteString key) {
    List<ByteString> channels = new ArrayList<>();
    if (flags.has('K')) {
      channels.add(DATABASES.get(database).keyspace.concat(nameOf(database, key)));
    }
    for (KeyEvent event : KeyEvent.values()) {
      // An expiry or eviction is never in a note.
      boolean mayBeLost = event != KeyEvent.EXPIRED && event != KeyEvent.EVICTED;
      if (mayBeLost && flags.has('E') && flags.has(event.flag())) {
        channels.add(DATABASES.get(database).keyevents.get(event.ordinal()));
      }
    }
    subscriptions.flush();
    channels.stream()
        .flatMap(channel -> subscriptions.receiversOf(channel, /* isSharded= */ false).stream())
        .filter(subscriber -> subscriber.mayRead(key))
        .forEach(Subscriber::disconnectForMissedMessages);
  }

  private static List<KeyEvent> inferEvents(Event change, boolean isExact) {
    // A "noted" change is followed by a separate watch event that carries its note. Inferring
    // events here too would report the write twice.
    if (change.getNoted()) {
      return List.of();
    }
    if (change.getType() == Event.EventType.PUT) {
      // Value type 0 is a string. Apart from Redis commands, only {@code flotilla import} writes
      // collections, which is reported like a RESTORE.
      return List.of(change.getValueType() == 0 ? KeyEvent.SET : KeyEvent.RESTORE);
    }
    if (change.getExpired()) {
      // "Emptied" means that a hash was removed because its last field expired.
      return change.getEmptied()
          ? List.of(KeyEvent.HEXPIRED, KeyEvent.DEL)
          : List.of(KeyEvent.EXPIRED);
    }
    if (change.getEvicted()) {
      return isExact ? List.of(KeyEvent.EVICTED) : List.of(KeyEvent.EVICTED, KeyEvent.DEL);
    }
    return List.of(KeyEvent.DEL);
  }

  private void sendKeyevent(int database, KeyEvent event, ByteString key) {
    subscriptions.deliver(
        DATABASES.get(database).keyevents.get(event.ordinal()), nameOf(database, key), key);
  }

  private static ByteString nameOf(int database, ByteString key) {
    return key.substring(RedisKeys.prefix(database).size());
  }

  /** Disconnects the affected subscribers, because changes may be lost until the watch is live. */
  @Override
  public void onInterrupted() {
    for (Subscriber subscriber : subscriptions.all(/* isSharded= */ false)) {
      if (subscriber.topics().stream().anyMatch(KeyEvents::canMatch)) {
        subscriber.disconnectForMissedMessages();
      }
    }
  }

  @Override
  public void onTickWhileInterrupted() {
    waiting.removeIf(OneShotCallback::isDone);
  }
}
