package dev.flotilla.redis.batch;

import com.google.protobuf.ByteString;
import dev.flotilla.redis.command.Arguments;
import dev.flotilla.redis.command.CommandFlag;
import dev.flotilla.redis.command.CommandSpec;
import dev.flotilla.redis.command.CommandTrait;
import dev.flotilla.redis.job.Job;
import dev.flotilla.redis.job.JobSource;
import dev.flotilla.redis.pubsub.ChangeNote;
import dev.flotilla.redis.view.Item;
import dev.flotilla.redis.view.KeyEvent;
import dev.flotilla.redis.view.RedisKeys;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Records the keys that one run of a {@link Job} reads and changes, and derives their keyspace
 * events. The events reach a key's watchers as a {@link ChangeNote} attached to the committed
 * write. A trace is kept only if the connection uses CLIENT TRACKING, the job expires hash fields,
 * or keyspace notifications are enabled.
 */
final class JobTrace {

  /** The number of bytes that each event counts against a batch's write limit. */
  private static final int EVENT_BYTES = 8;

  /** A key's state before the running command, and the events that the command has reported. */
  record PriorState(BatchKey.@Nullable Version version, boolean existed, List<KeyEvent> reported) {}

  private final BatchWorkspace workspace;

  private final Job job;
  private final Set<BatchKey> accessedKeys = new LinkedHashSet<>();

  /**
   * The uncommitted version of each key that the first reading command observed, or empty if that
   * command observed the stored state.
   */
  private final Map<BatchKey, Optional<BatchKey.Version>> read = new LinkedHashMap<>();

  private final Map<BatchKey, List<KeyEvent>> changed = new LinkedHashMap<>();
  private final Map<BatchKey, PriorState> priorStates = new LinkedHashMap<>();

  /** The events for the fields that the running command found expired, which precede its own. */
  private final Map<BatchKey, List<KeyEvent>> expiries = new LinkedHashMap<>();

  private boolean onlyReads;
  private boolean hasExpiredFields;

  JobTrace(BatchWorkspace workspace, Job job) {
    this.job = job;
    this.workspace = workspace;
  }

  /**
   * Stores the revisions that the job read and wrote in its result. Client tracking invalidates a
   * client's cached value when the key changes at a higher revision than the one read. A read that
   * observed the batch's last write already has the committed value, and so gets the commit's
   * revision.
   */
  @SuppressWarnings("ReferenceEquality") // each write creates a distinct Version
  void fillResult() {
    if (job.source.tracksKeys) {
      job.result.keysRead = new LinkedHashMap<>();
      job.result.keysChanged = new LinkedHashMap<>();
      read.forEach((key, seen) -> {
        long committed = seen.orElse(null) == key.version ? key.committedRevision : 0;
        job.result.keysRead.put(key.name, Math.max(key.changeRevision, committed));
      });
      for (BatchKey key : changed.keySet()) {
        job.result.keysChanged.put(
            key.name, Math.max(key.changeRevision + 1, key.committedRevision));
      }
    }
  }

  /** Resets the per-command state. Called before each run of a command's handler. */
  void begin(boolean isRead) {
    onlyReads = isRead;
    priorStates.clear();
    expiries.clear();
  }

  void recordAccess(BatchKey key, boolean write) {
    accessedKeys.add(key);
    if (write) {
      capturePriorState(key);
    } else if (onlyReads) {
      read.putIfAbsent(key, Optional.ofNullable(key.version));
      // If a tracking client reads an uncommitted write of this batch, the commit must obtain that
      // write's revision for fillResult().
      key.trackedAfterWrite |= key.version != null && job.source.tracksKeys;
    }
  }

  private PriorState capturePriorState(BatchKey key) {
    PriorState before = priorStates.get(key);
    if (before == null) {
      if (workspace.context.notifications.wantsNewKeys()) {
        // The "new" event depends on whether the key existed, so even a blind write must load it.
        workspace.recordRead(key);
      }
      before = new PriorState(key.version, key.current() != null, new ArrayList<>(0));
      priorStates.put(key, before);
    }
    return before;
  }

  /** Records an event that the running command raises besides that of its {@link CommandSpec}. */
  void report(ByteString name, KeyEvent event) {
    capturePriorState(workspace.reads.key(name)).reported.add(event);
  }

  void recordFieldExpiry(BatchKey key) {
    hasExpiredFields = true;
    priorStates.remove(key);
    expiries.put(
        key,
        key.current() == null
            ? List.of(KeyEvent.HEXPIRED, KeyEvent.DEL)
            : List.of(KeyEvent.HEXPIRED));
  }

  /** Records the events of a command that has succeeded. */
  @SuppressWarnings("ReferenceEquality") // each write creates a distinct Version
  void end(CommandSpec spec, List<ByteString> arguments, int database) {
    expiries.forEach(this::add);
    CommandTrait.Notifies notification = spec.notifies();
    BatchKey first =
        notification != null && notification.always()
            ? workspace.reads.key(RedisKeys.of(database, spec.keys(arguments).getFirst()))
            : null;
    if (first != null) {
      capturePriorState(first);
    }
    priorStates.forEach((key, before) -> {
      if (key.version != before.version && isSilent(spec, workspace)) {
        add(key, List.of());
      } else if (key.version != before.version || (key == first && key.current() != null)) {
        add(
            key,
            eventsOf(key, before, spec, arguments, workspace.context.notifications.wantsNewKeys()));
      } else if (!before.reported.isEmpty()) {
        add(key, before.reported);
      }
    });
    begin(/* isRead= */ false);
  }

  private void add(BatchKey key, List<KeyEvent> events) {
    if (key.version == null) {
      // Add a no-op write, because only a write can carry a note.
      workspace.writes.change(key, key.current(), /* valueChanged= */ false);
    }
    changed.computeIfAbsent(key, _ -> new ArrayList<>(2)).addAll(events);
    workspace.writes.grow(EVENT_BYTES * events.size());
  }

  /** Returns whether the command's changes have no events, as those of a flush. */
  static boolean isSilent(CommandSpec spec, BatchWorkspace workspace) {
    return spec.has(CommandFlag.MASS_DELETION) && workspace.context.notifications.isExact();
  }

  /** Returns the events of a key that the command has changed. */
  static List<KeyEvent> eventsOf(
      BatchKey key,
      PriorState before,
      CommandSpec spec,
      List<ByteString> arguments,
      boolean wantsNewKeys) {
    KeyEvent commandEvent = spec.notifies() == null ? null : spec.notifies().event();
    List<KeyEvent> events = new ArrayList<>(2);
    Item item = key.current();
    if (item == null && !before.existed && key.isRead()) {
      return events; // The key was never created, because its expiry was in the past.
    }
    if (item == null) {
      if (commandEvent != null && commandEvent.removesElements()) {
        events.add(commandEvent);
      }
      events.addAll(before.reported);
      events.add(
          commandEvent == KeyEvent.RENAME_TO
              ? KeyEvent.RENAME_FROM
              : commandEvent == KeyEvent.MOVE_TO ? KeyEvent.MOVE_FROM : KeyEvent.DEL);
      return events;
    }
    // Redis deletes the destination of these commands first, so the key counts as new.
    boolean isNew =
        !before.existed
            || commandEvent == KeyEvent.RENAME_TO
            || commandEvent == KeyEvent.COPY_TO
            || commandEvent == KeyEvent.RESTORE;
    if (isNew && wantsNewKeys) {
      events.add(KeyEvent.NEW);
    }
    boolean hasNewTtl = key.version != null && key.version.ttlMillis() != 0;
    boolean expires = hasNewTtl || item.expiresAtMillis() != 0;
    if (commandEvent != null) {
      events.add(commandEvent == KeyEvent.EXPIRE && !expires ? KeyEvent.PERSIST : commandEvent);
    }
    if (commandEvent == KeyEvent.SET && (hasNewTtl || (expires && !keepsTtl(arguments)))) {
      events.add(KeyEvent.EXPIRE);
    }
    events.addAll(before.reported);
    return events;
  }

  private static boolean keepsTtl(List<ByteString> arguments) {
    return arguments.stream().skip(3).anyMatch(argument -> Arguments.is(argument, "KEEPTTL"));
  }

  /** Returns the encoded note for each changed key that needs one. */
  static Map<BatchKey, ByteString> encodeNotes(
      List<JobTrace> traces, @Nullable GenericEvents generic) {
    if (traces.isEmpty() && (generic == null || generic.size() == 0)) {
      return Map.of();
    }
    Map<BatchKey, ChangeNote> notes = new LinkedHashMap<>();
    // If hash fields have expired, attach notes even if no Redis client wants them. "flotilla
    // export --redis" watches the keys, and uses a note's events to tell field expiry from client
    // writes. A key that a job without a trace has also written gets no such note, because the note
    // would lack that job's events, and make its write look like mere expiry.
    boolean hasExpiry =
        traces.stream()
            .anyMatch(trace -> trace.hasExpiredFields || trace.job.source.reclaimsExpiredFields);
    for (JobTrace trace : traces) {
      JobSource source = trace.job.source;
      boolean isWanted =
          source.noLoopId != 0 || trace.workspace.context.notifications.wantsKeyspaceEvents();
      trace.changed.forEach((key, events) -> {
        if (isWanted || (hasExpiry && !key.hasUntracedWrite)) {
          notes.computeIfAbsent(key, _ -> newNote(key, source, traces)).events().addAll(events);
        }
      });
    }
    if (generic != null) {
      generic.addTo(notes);
    }
    Map<BatchKey, ByteString> encoded = new LinkedHashMap<>();
    notes.forEach((key, note) -> encoded.put(key, withoutOriginIfExpired(note).encode()));
    return encoded;
  }

  /** Removes the origin from a note of expired fields, which are not a connection's own write. */
  private static ChangeNote withoutOriginIfExpired(ChangeNote note) {
    return note.events().contains(KeyEvent.HEXPIRED) ? new ChangeNote(0, note.events()) : note;
  }

  /**
   * Creates an empty note. It has an origin only if no other connection in the batch has accessed
   * the key, because NOLOOP must not hide another connection's write.
   */
  private static ChangeNote newNote(BatchKey key, JobSource source, List<JobTrace> traces) {
    Predicate<JobTrace> accessedBySource =
        trace -> trace.job.source == source && trace.accessedKeys.contains(key);
    boolean isOnlyAccessor =
        source.noLoopId != 0
            && traces.stream().filter(accessedBySource).count() == key.accessingJobs;
    return new ChangeNote(isOnlyAccessor ? source.noLoopId : 0, new ArrayList<>());
  }
}
