package dev.flotilla.redis.pubsub;

import com.google.protobuf.ByteString;
import dev.flotilla.client.history.EventFilter;
import dev.flotilla.client.history.TaskLoop;
import dev.flotilla.client.routing.request.KvAnswer;
import dev.flotilla.client.routing.request.KvService;
import dev.flotilla.common.level.Levels;
import dev.flotilla.redis.view.KeyEvent;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * This balancer's cached copy of the cluster-wide {@code notify-keyspace-events} setting, which is
 * stored in a key. Only the engine loop may refresh or change it, but any thread may read it.
 */
public final class NotificationSetting {

  public static final ByteString KEY =
      ByteString.copyFromUtf8("redis/settings/notify-keyspace-events");

  private static final EventFlags UNSET_AT_LEVEL_8 = new EventFlags("xE");

  private final KvService router;

  private final StoredSetting storage;
  private Runnable changeListener = () -> {};

  /** The stored flags, or null if the setting is unset. */
  private volatile @Nullable EventFlags stored;

  /** Which events writers list in a {@link ChangeNote}, as watchers cannot infer them. */
  private enum Notes {
    NONE,
    GENERIC,
    ALL
  }

  private volatile Notes notes = Notes.NONE;
  private volatile boolean isExact;

  /** True from the first refresh until the value is known. */
  private volatile boolean awaitingFirstRead;

  private boolean isKnown;

  NotificationSetting(KvService router, TaskLoop loop) {
    this.router = router;
    this.storage = new StoredSetting(router, loop, KEY, this::update);
    chooseNotes();
  }

  void onChange(Runnable listener) {
    changeListener = listener;
  }

  /** Returns whether commits must list all their keyspace events in a {@link ChangeNote}. */
  public boolean wantsKeyspaceEvents() {
    return notes == Notes.ALL || awaitingFirstRead;
  }

  /**
   * Returns whether commits must list just their {@linkplain KeyEvent#isGeneric generic} events.
   */
  public boolean wantsGenericEvents() {
    return notes == Notes.GENERIC && !awaitingFirstRead;
  }

  /**
   * Returns whether exactly the events that the setting names are sent. Below level 9, balancers of
   * the previous release may be serving, which send {@code expired} and a {@code del} for every
   * removal under any setting, and no other event while it is unset.
   */
  public boolean isExact() {
    return isExact;
  }

  /** Returns the filter for the changes from which the enabled events follow. */
  EventFilter filter() {
    return switch (notes) {
      case NONE -> EventFilter.REMOVALS;
      case GENERIC -> EventFilter.REMOVALS_AND_NOTES;
      case ALL -> EventFilter.NOTES;
    };
  }

  /** Returns whether the value has been read. */
  boolean isKnown() {
    return isKnown;
  }

  /** Returns whether commits must also report which keys they create. */
  public boolean wantsNewKeys() {
    return notes == Notes.ALL && flags().has(KeyEvent.NEW.flag());
  }

  EventFlags flags() {
    return Objects.requireNonNullElse(stored, isExact ? EventFlags.DEFAULT : UNSET_AT_LEVEL_8);
  }

  /** Returns the value as CONFIG GET reports it. */
  public String text() {
    return Objects.requireNonNullElse(stored, EventFlags.DEFAULT).text();
  }

  /** Returns whether the given flags are already in effect. */
  public boolean isSetTo(EventFlags requested) {
    return flags().equals(requested);
  }

  /**
   * Returns whether the requested events are among those in effect. CONFIG SET then succeeds even
   * for a client that may not change the setting.
   */
  public boolean covers(EventFlags requested) {
    return requested.isEnabled()
        && (requested.isSubsetOf(flags())
            || (!isExact && requested.isSubsetOf(EventFlags.DEFAULT)));
  }

  /**
   * Reads the setting from the cluster. Until the first response, commits list their events in case
   * notifications are enabled.
   */
  public void refresh() {
    awaitingFirstRead = !isKnown;
    storage.refresh();
  }

  /** Stores a new value, as {@link StoredSetting#change} describes. */
  public CompletableFuture<KvAnswer> change(EventFlags requested) {
    return storage.change(requested.text());
  }

  private void update(@Nullable String text) {
    isKnown = true;
    stored = text == null ? null : EventFlags.parse(text);
    chooseNotes();
    awaitingFirstRead = false;
    changeListener.run();
  }

  private void chooseNotes() {
    isExact = router.layout().level() >= Levels.V0_8;
    EventFlags flags = flags();
    if (flags.hasTypedEvents() || (flags.hasGenericEvents() && !isExact)) {
      notes = Notes.ALL;
    } else {
      notes = flags.hasGenericEvents() ? Notes.GENERIC : Notes.NONE;
    }
  }
}
