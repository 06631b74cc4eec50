package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.PlainSet;
import dev.flotilla.redis.pubsub.ChangeNote;
import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Collects the {@linkplain KeyEvent#isGeneric generic} keyspace events of one {@link BatchRun}.
 * They are enabled by default, so unlike a {@link JobTrace}, this class does no work for a command
 * that neither deletes a key nor has such an event of its own.
 */
final class GenericEvents {
  private static final List<KeyEvent> EXPIRE = List.of(KeyEvent.EXPIRE);
  private static final List<KeyEvent> DEL = List.of(KeyEvent.DEL);

  /** One command's events for a key. Without any, it keeps watchers from inferring {@code del}. */
  private record Change(BatchKey key, List<KeyEvent> events) {}

  private final BatchWorkspace workspace;
  private final List<Change> changes = new ArrayList<>();

  /** The number of changes before those that the running command has reported. */
  private int commandStart;

  private int deletionsBefore;

  GenericEvents(BatchWorkspace workspace) {
    this.workspace = workspace;
  }

  int size() {
    return commandStart;
  }

  /** Forgets all but the first changes, as their job or command has been rolled back. */
  void truncate(int size) {
    if (changes.size() > size) {
      changes.subList(size, changes.size()).clear();
    }
    commandStart = size;
  }

  /** Must be called before each run of a command's handler. */
  void beginCommand() {
    truncate(commandStart);
    deletionsBefore = workspace.writes.deletions();
  }

  /** Records an event that the running command raises besides that of its {@link CommandSpec}. */
  void report(BatchKey key, KeyEvent event) {
    changes.add(new Change(key, List.of(event)));
  }

  /** Records the events of a command that has succeeded, and began at the savepoint. */
  void endCommand(
      CommandSpec spec,
      List<ByteString> arguments,
      @Nullable PlainSet set,
      WriteBuffer.Savepoint start) {
    if (set != null) {
      if (set.ttlMillis() != 0) {
        changes.add(new Change(workspace.writes.lastWrittenKey(), EXPIRE));
      }
    } else if (changes.size() > commandStart) {
      changes.subList(commandStart, changes.size()).forEach(change -> ensureWrite(change.key));
    } else if (mayHaveEvents(spec)) {
      workspace.writes.forEachChange(start, (key, before) -> derive(spec, arguments, key, before));
    }
    commandStart = changes.size();
  }

  /** Only a write can carry a note. */
  private void ensureWrite(BatchKey key) {
    if (key.version == null) {
      workspace.writes.change(key, key.current(), /* valueChanged= */ false);
    }
  }

  private boolean mayHaveEvents(CommandSpec spec) {
    KeyEvent own = spec.notifies() == null ? null : spec.notifies().event();
    // The commands that a script has called have recorded their own events.
    return (workspace.writes.deletions() != deletionsBefore && !spec.has(CommandFlag.RUNS_SCRIPT))
        || (own != null && (own.isGeneric() || own == KeyEvent.SET));
  }

  private void derive(
      CommandSpec spec,
      List<ByteString> arguments,
      BatchKey key,
      BatchKey.@Nullable Version before) {
    if (RedisKeys.isInternal(key.name)) {
      return;
    }
    if (JobTrace.isSilent(spec, workspace)) {
      changes.add(new Change(key, List.of()));
      return;
    }
    boolean existed = (before == null ? key.stored : before.item()) != null;
    JobTrace.PriorState prior = new JobTrace.PriorState(before, existed, List.of());
    List<KeyEvent> events =
        JobTrace.eventsOf(key, prior, spec, arguments, /* wantsNewKeys= */ false);
    events.removeIf(event -> !event.isGeneric());
    if (!events.isEmpty()) {
      changes.add(new Change(key, events));
    }
  }

  /** Puts the events into the notes of the traced jobs, and adds the notes that are missing. */
  void addTo(Map<BatchKey, ChangeNote> notes) {
    Map<BatchKey, List<KeyEvent>> byKey = new LinkedHashMap<>();
    for (Change change : changes.subList(0, commandStart)) {
      byKey.computeIfAbsent(change.key, _ -> new ArrayList<>(1)).addAll(change.events);
    }
    byKey.forEach((key, events) -> {
      ChangeNote traced = notes.get(key);
      if (traced != null) {
        traced.events().removeIf(KeyEvent::isGeneric);
        traced.events().addAll(events);
      } else if (!isInferred(key, events)) {
        notes.put(key, new ChangeNote(0, events));
      }
    });
  }

  /** Returns whether watchers learn of the events from the removal of the stored key. */
  private static boolean isInferred(BatchKey key, List<KeyEvent> events) {
    return key.stored != null && key.current() == null && events.equals(DEL);
  }
}
