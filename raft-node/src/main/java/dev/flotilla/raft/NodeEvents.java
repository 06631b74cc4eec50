package dev.flotilla.raft;

import dev.flotilla.common.audit.MassDeletions;
import dev.flotilla.proto.admin.v1.EventKind;
import dev.flotilla.proto.admin.v1.MassDeletion;
import dev.flotilla.proto.admin.v1.NodeEvent;
import dev.flotilla.raft.env.Clock;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A bounded in-memory log of a node's recent events, such as elections, membership changes and
 * replica failures. A listener can persist the events. Thread-safe; events are rare, so a lock is
 * cheap enough.
 */
public final class NodeEvents {
  static final int MAX_EVENTS = 256;

  /**
   * The number of events retained for mass deletions. Flushes of a whole Redis database and
   * deletions of a prefix or range each have this limit, so that neither crowds out other events.
   */
  static final int MAX_DELETION_EVENTS = 24;

  /** Event numbers start at the wall-clock time times this, so they ascend across restarts. */
  private static final long NUMBERS_PER_MILLI = 1_000;

  private final Clock clock;
  private final Deque<NodeEvent> recent = new ArrayDeque<>();
  private long lastEventNumber;
  private @Nullable Consumer<NodeEvent> listener;

  public NodeEvents(Clock clock) {
    this.clock = clock;
    this.lastEventNumber = clock.wallMillis() * NUMBERS_PER_MILLI;
  }

  public void publish(EventKind kind, String text) {
    add(NodeEvent.newBuilder().setKind(kind).setText(text));
  }

  public synchronized void add(NodeEvent.Builder event) {
    NodeEvent numbered = event.setNumber(++lastEventNumber).setAtMillis(clock.wallMillis()).build();
    append(numbered, numbered);
  }

  /**
   * Adds an event for the deletion of a whole database, prefix or range, with its start time. Only
   * the listener's copy of the event includes the key range.
   */
  public synchronized void addDeletion(MassDeletion deletion) {
    NodeEvent event =
        NodeEvent.newBuilder()
            .setNumber(++lastEventNumber)
            .setAtMillis(deletion.getAtMillis())
            .setKind(EventKind.EVENT_KIND_MASS_DELETION)
            .setCaller(deletion.getCaller())
            .setWholeDatabase(deletion.getKey().isEmpty())
            .setText(MassDeletions.describeWithoutKeys(deletion))
            .build();
    List<NodeEvent> similar =
        recent.stream()
            .filter(old ->
                old.getKind() == event.getKind()
                    && old.getWholeDatabase() == event.getWholeDatabase())
            .toList();
    if (similar.size() == MAX_DELETION_EVENTS) {
      recent.remove(similar.getFirst());
    }
    append(event, event.toBuilder().setText(MassDeletions.describe(deletion)).build());
  }

  private void append(NodeEvent kept, NodeEvent logged) {
    if (recent.size() == MAX_EVENTS) {
      recent.removeFirst();
    }
    recent.addLast(kept);
    if (listener != null) {
      listener.accept(logged);
    }
  }

  /**
   * Passes the events in memory, then every new one, to the listener. Calls are serialized and run
   * on the node's threads, so they must be short.
   */
  public synchronized void follow(Consumer<NodeEvent> newListener) {
    recent.forEach(newListener);
    listener = newListener;
  }

  /** Returns the retained events with a number above {@code seen}, in ascending order. */
  public synchronized List<NodeEvent> after(long seen) {
    return recent.stream().filter(event -> event.getNumber() > seen).toList();
  }
}
